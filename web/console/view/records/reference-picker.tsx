import type { ComponentChildren } from 'preact';
import { useEffect, useId, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { wordsOf, type SpaceDescription } from '../../../spaces.js';
import { findRows, type Lookup } from '../../api/find-rows.js';
import type { Row } from '../../graphql/records.js';
import { maxSuggestions } from '../../graphql/row-queries.js';
import { detailsOf, type Found, isChosen, meantRows, textOfChoice } from '../../state/references.js';
import { labelOf, nameOf } from '../../state/values.js';
import type { ValueInputProps } from './value-input-props.js';

/** Sends one query per word, not one per letter. */
export const typingPauseMs = 250;

interface Props extends ValueInputProps {
  /** That `field` refers to. */
  readonly space: SpaceDescription;
}

/** A combobox for a reference. It suggests rows by their ids and words, and shows which row its text stands for. */
export function ReferencePicker({ field, space, value, onInput, ...attributes }: Props) {
  const listId = useId();
  const input = useRef<HTMLInputElement>(null);
  const [isOpen, setIsOpen] = useState(false);
  const [activeId, setActiveId] = useState<string | null>(null);
  const lookup = { field, space, text: value };
  // The label in a text that was typed can be that of another id.
  const [typed, setTyped] = useState<string | null>(null);
  const isUnclear = value !== '' && (value === typed || !isChosen(field, value));
  const found = useFound(isOpen || isUnclear ? lookup : null);
  const isFound = typeof found === 'object';
  const rows = isFound ? [found.withId ?? [], found.others].flat() : [];
  const active = isOpen ? rows.findIndex(({ id }) => id === activeId) : -1;

  function show(isShown: boolean): void {
    setIsOpen(isShown);
    setActiveId(null);
  }
  // The message of a refused text says to choose from the list.
  const isInvalid = attributes['aria-invalid'];
  function offer(): void {
    if (isInvalid && document.activeElement === input.current) show(true);
  }
  useLayoutEffect(offer, [isInvalid]);
  function choose(row: Row): void {
    show(false);
    onInput(textOfChoice(field, space, row));
  }
  function onKeyDown(event: KeyboardEvent): void {
    const [{ key }, row] = [event, rows[active]];
    if (event.isComposing) return;
    if (key === 'Tab') {
      const taken = row ?? (isOpen && isUnclear && rows.length === 1 ? rows[0] : undefined);
      return taken && choose(taken);
    }
    if (key === 'ArrowDown' || key === 'ArrowUp') {
      const next = key === 'ArrowDown' ? (active + 1) % rows.length : Math.max(active, 0) - 1;
      setIsOpen(true);
      setActiveId(rows.at(next)?.id ?? null);
    } else if (key === 'Escape' && isOpen) show(false);
    else if (key === 'Enter' && row !== undefined) choose(row);
    else return key === 'Enter' ? show(false) : undefined;
    event.preventDefault();
  }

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
        aria-activedescendant={active < 0 ? undefined : `${listId}-${active}`}
        onClick={() => show(true)}
        onFocus={offer}
        onBlur={() => show(false)}
        onKeyDown={onKeyDown}
        onInput={({ currentTarget }) => {
          show(true);
          setTyped(currentTarget.value);
          onInput(currentTarget.value);
        }}
      />
      <span class="chosen-row" aria-live="polite">
        {isFound && describeChoice(lookup, found)}
      </span>
      {isOpen && found !== 'pending' && (
        <Popup anchor={input.current}>
          <div id={listId} role="listbox" aria-label="Suggestions">
            {rows.map((row, at) => (
              <div
                key={row.id}
                id={`${listId}-${at}`}
                ref={(element) => void (at === active && element?.scrollIntoView({ block: 'nearest' }))}
                role="option"
                aria-selected={at === active}
                onClick={() => choose(row)}
              >
                <span>{[row.id, labelOf(space, row) ?? []].flat().join(' · ')}</span>{' '}
                <small>{detailsOf(space, row, value)}</small>
              </div>
            ))}
          </div>
          {found === 'failed' && <p>The search has failed.</p>}
          {isFound && rows.length === 0 && <p>No {wordsOf(space.one)} was found.</p>}
          {rows.length >= maxSuggestions && <p>Type more to find others.</p>}
        </Popup>
      )}
    </>
  );
}

/** Empty if the input itself shows the row, or stands for none. */
function describeChoice(lookup: Lookup, found: Found): string {
  const { field, space, text } = lookup;
  const [row, ...others] = meantRows(lookup, found);
  if (row === undefined || others.length > 0) return '';
  if (field.input === 'id' && text === textOfChoice(field, space, row)) return '';
  return `${row.id} · ${nameOf(space, row)}`;
}

/** The rows for this text, never those of an earlier one. Null asks for none. */
function useFound(lookup: Lookup | null): Found | 'failed' | 'pending' {
  const [last, setLast] = useState<{ text: string; found: Found | 'failed' } | null>(null);
  useEffect(() => {
    if (lookup === null) return undefined;
    const { text } = lookup;
    const replaced = new AbortController();
    const find = () =>
      findRows(lookup, replaced.signal).then(
        (found) => setLast({ text, found }),
        () => replaced.signal.aborted || setLast({ text, found: 'failed' }),
      );
    const timer = setTimeout(() => void find(), text === '' ? 0 : typingPauseMs);
    return () => {
      clearTimeout(timer);
      replaced.abort();
    };
  }, [lookup?.text, lookup?.space]);
  return last !== null && last.text === lookup?.text ? last.found : 'pending';
}

/** Lies in the top layer, so that no dialog or table clips it; below the anchor and its error, or above if there is more room. */
function Popup({ anchor, children }: { anchor: HTMLElement | null; children: ComponentChildren }) {
  const element = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const popup = element.current;
    if (popup === null || anchor === null) return undefined;
    const place = (): void => {
      const { left, top, width } = anchor.getBoundingClientRect();
      const { bottom } = (
        anchor.parentElement?.querySelector('.field-problem') ?? anchor
      ).getBoundingClientRect();
      const { clientWidth, clientHeight } = document.documentElement;
      const [below, ownWidth] = [clientHeight - bottom, Math.min(Math.max(width, 320), clientWidth - 16)];
      const isAbove = below < 240 && top > below;
      Object.assign(popup.style, {
        width: `${ownWidth}px`,
        maxHeight: `${Math.min(360, (isAbove ? top : below) - 12)}px`,
        left: `${Math.max(8, Math.min(left, clientWidth - ownWidth - 8))}px`,
        top: isAbove ? 'auto' : `${bottom + 4}px`,
        bottom: isAbove ? `${clientHeight - top + 4}px` : 'auto',
      });
    };
    const closed = new AbortController();
    for (const type of ['scroll', 'resize'])
      addEventListener(type, place, { capture: true, signal: closed.signal });
    place();
    popup.showPopover();
    return () => closed.abort();
  }, []);
  return (
    // The input keeps the focus.
    <div
      ref={element}
      class="suggestions"
      popover="manual"
      tabIndex={-1}
      onMouseDown={(event) => event.preventDefault()}
    >
      {children}
    </div>
  );
}
