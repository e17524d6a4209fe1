import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { SpaceDescription } from '../../../spaces.js';
import type { ReferenceLookup } from '../../api/find-rows.js';
import type { ApiRow } from '../../graphql/records.js';
import { ApiError } from '../../graphql/response.js';
import { describeError } from '../../state/messages.js';
import { isChoiceText, keepTypedPart, selectExactMatches, formatChoiceText } from '../../state/references.js';
import { formatRowName } from '../../state/values.js';
import { lazy } from '../lazy.js';
import { type RowLookupResult, useRowLookup } from './use-row-lookup.js';
import type { ChoiceLimits, ValueInputProps } from './value-input-props.js';

const SuggestionList = lazy(async () => (await import('./suggestion-list.js')).SuggestionList);

interface Props extends ValueInputProps, Pick<ChoiceLimits, 'sharedValues'> {
  /** The space that `field` refers to. */
  readonly space: SpaceDescription;
  /** Says whether a row that was found is suggested. By default, all are. */
  readonly isOffered?: (row: ApiRow) => boolean;
  /** True if the text is saved as soon as the focus leaves the input, as in a table cell. */
  readonly savesOnLeave?: boolean | undefined;
}

/**
 * A combobox for a reference. It suggests the rows whose id or words match the text, and shows which row the text stands for. Choosing a
 * row sets the text to its id; a generated id also gets a label: `12 · Research`.
 */
export function ReferencePicker({
  field,
  space,
  sharedValues,
  isOffered = () => true,
  savesOnLeave = false,
  value,
  onInput,
  ...attributes
}: Props) {
  const listId = useId();
  const input = useRef<HTMLInputElement>(null);
  const lookup = { field, space, text: value, sharedValues };
  const picker = usePickerState(lookup, { onInput, isOffered });
  const { isOpen, result, activeIndex } = picker;
  const hasFailed = isOpen && result instanceof ApiError;

  // The error message for an ambiguous text tells the user to choose from the list, so the list must be open.
  const isInvalid = attributes['aria-invalid'];
  function openIfInvalid(): void {
    if (isInvalid && document.activeElement === input.current) picker.open();
  }
  useLayoutEffect(openIfInvalid, [isInvalid]);

  return (
    <>
      <input
        {...attributes}
        ref={input}
        type="text"
        role="combobox"
        value={value}
        autocomplete="off"
        aria-autocomplete="list"
        aria-expanded={isOpen}
        aria-controls={listId}
        aria-activedescendant={activeIndex < 0 ? undefined : `${listId}-${activeIndex}`}
        onClick={picker.open}
        onFocus={openIfInvalid}
        onBlur={picker.close}
        onKeyDown={(event) => handlePickerKey(event, picker, { savesOnLeave })}
        onInput={({ currentTarget }) => picker.typeText(currentTarget)}
      />
      <span class={hasFailed ? 'chosen-row failed' : 'chosen-row'} aria-live="polite">
        {hasFailed ? `Cannot search. ${describeError(result)}` : describeMatchedRow(lookup, result)}
      </span>
      {/* The list is loaded on demand, which could fail for good after a failed search. */}
      {isOpen && result !== 'pending' && !hasFailed && (
        <SuggestionList
          id={listId}
          anchor={input.current}
          lookup={lookup}
          suggestions={picker.suggestions}
          activeIndex={activeIndex}
          foundCount={listSuggestions(result).length}
          onChoose={picker.choose}
        />
      )}
    </>
  );
}

type PickerState = ReturnType<typeof usePickerState>;

/** Loads the suggestions, and tracks whether their list is open and which row is active (highlighted by the arrow keys). */
function usePickerState(
  lookup: ReferenceLookup,
  { onInput, isOffered }: Required<Pick<Props, 'onInput' | 'isOffered'>>,
) {
  const { field, space, text } = lookup;
  const [isOpen, setIsOpen] = useState(false);
  const [activeRowId, setActiveRowId] = useState<string | null>(null);

  // A text such as `12 · Research` needs no lookup: it was chosen from the list, or comes from a stored row.
  const isUnverifiedText = text !== '' && !isChoiceText(field, text);
  const result = useRowLookup(isOpen || isUnverifiedText ? lookup : null);
  const suggestions = listSuggestions(result).filter(isOffered);
  // The index is -1 if no row is active.
  const activeIndex = isOpen ? suggestions.findIndex(({ id }) => id === activeRowId) : -1;

  function open(): void {
    setIsOpen(true);
    setActiveRowId(null);
  }

  function close(): void {
    setIsOpen(false);
    setActiveRowId(null);
  }

  /** Activates the next or the previous suggestion, wrapping around at both ends. */
  function moveActiveRow(direction: 'down' | 'up'): void {
    const nextRow = suggestions[activeIndex + 1] ?? suggestions[0];
    const previousRow = suggestions[activeIndex - 1] ?? suggestions.at(-1);
    const row = direction === 'down' ? nextRow : previousRow;
    setIsOpen(true);
    setActiveRowId(row?.id ?? null);
  }

  function typeText(input: HTMLInputElement): void {
    const typed = input.value;
    const kept = keepTypedPart(field, { before: text, typed });
    if (kept !== typed) {
      const isIdKept = typed.startsWith(`${kept} · `);
      const droppedBeforeCursor = isIdKept ? 0 : typed.length - kept.length;
      const cursor = Math.max((input.selectionStart ?? typed.length) - droppedBeforeCursor, 0);
      input.value = kept;
      input.setSelectionRange(cursor, cursor);
    }
    open();
    onInput(kept);
  }

  function choose(row: ApiRow): void {
    close();
    onInput(formatChoiceText(field, space, row), { reference: field, space, row });
  }

  return {
    isOpen,
    isUnverifiedText,
    result,
    namedRow: findNamedRow(lookup, result),
    suggestions,
    activeIndex,
    open,
    close,
    moveActiveRow,
    typeText,
    choose,
  };
}

/** Handles the keys of the combobox. Unless `preventDefault` is called, the key also acts on the surrounding dialog or table cell. */
function handlePickerKey(
  event: KeyboardEvent,
  picker: PickerState,
  { savesOnLeave }: { readonly savesOnLeave: boolean },
): void {
  if (event.isComposing) return;
  const { key } = event;
  const activeRow = picker.suggestions[picker.activeIndex];
  const completion = findOnlyCompletion(picker);
  // The key that completes a text does not save it too, so that the user first sees the row in the input.
  const isNewToUser = activeRow === undefined && completion !== undefined && completion !== picker.namedRow;

  if (key === 'Tab') {
    const row = activeRow ?? completion;
    if (row !== undefined) picker.choose(row);
    if (isNewToUser && savesOnLeave) event.preventDefault();
  } else if (key === 'ArrowDown' || key === 'ArrowUp') {
    picker.moveActiveRow(key === 'ArrowDown' ? 'down' : 'up');
    event.preventDefault();
  } else if (key === 'Escape' && picker.isOpen) {
    picker.close();
    event.preventDefault();
  } else if (key === 'Enter' && activeRow !== undefined) {
    picker.choose(activeRow);
    event.preventDefault();
  } else if (key === 'Enter') {
    if (completion === undefined) picker.close();
    else picker.choose(completion);
    if (isNewToUser) event.preventDefault();
  }
}

/** Returns the suggestion for a typed text, if the open list has exactly one. */
function findOnlyCompletion({ isOpen, isUnverifiedText, suggestions }: PickerState): ApiRow | undefined {
  if (!isOpen || !isUnverifiedText) return undefined;
  return suggestions.length === 1 ? suggestions[0] : undefined;
}

/** Returns the rows that were found. A row whose id is the text comes first. */
function listSuggestions(result: RowLookupResult): readonly ApiRow[] {
  if (result === 'pending' || result instanceof ApiError) return [];
  return result.withId === undefined ? result.others : [result.withId, ...result.others];
}

/** Returns the row that the text identifies. Undefined if there is not exactly one such row, or no result. */
function findNamedRow(lookup: ReferenceLookup, result: RowLookupResult): ApiRow | undefined {
  if (result === 'pending' || result instanceof ApiError) return undefined;
  const rows = selectExactMatches(lookup, result);
  return rows.length === 1 ? rows[0] : undefined;
}

/** Names the row that the text identifies. Returns '' if there is not exactly one such row, and null without a result. */
function describeMatchedRow(lookup: ReferenceLookup, result: RowLookupResult): string | null {
  if (result === 'pending' || result instanceof ApiError) return null;
  const { field, space, text } = lookup;
  const row = findNamedRow(lookup, result);
  if (row === undefined) return '';

  // With a generated id (input kind `id`), the input can already show the name: `12 · Research`. The name is not repeated then.
  const isAlreadyNamedInInput = field.input === 'id' && text === formatChoiceText(field, space, row);
  return isAlreadyNamedInInput ? '' : `${row.id} · ${formatRowName(space, row)}`;
}
