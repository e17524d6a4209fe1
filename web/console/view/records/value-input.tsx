import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { FieldDescription, RelationDescription } from '../../../spaces.js';
import { query } from '../../api/query.js';
import { searchOperation, valueOf } from '../../graphql/records.js';
import { inputOf } from '../../state/inputs.js';
import { parseValue, referenceText } from '../../state/values.js';
import { type Options, Select } from '../select.js';

interface Props {
  readonly id?: string;
  readonly name: string;
  readonly field: FieldDescription;
  readonly value: string;
  readonly onInput: (value: string) => void;
  readonly type?: 'search' | 'text';
  readonly title?: string | undefined;
  readonly placeholder?: string | undefined;
  readonly required?: boolean;
  readonly 'aria-label'?: string;
  readonly 'aria-invalid': boolean;
  readonly 'aria-describedby'?: string | undefined;
}

/** Sends one query per word, not one per letter. */
export const typingPauseMs = 250;

const yesOrNo: Options = [
  ['true', 'Yes'],
  ['false', 'No'],
];

/** The input for values of a field. For a reference it suggests rows whose label contains the text. */
export function ValueInput({ field, value, onInput, type = 'text', ...attributes }: Props) {
  const { relation } = field;
  const { control } = inputOf(field);
  const [isUsed, setIsUsed] = useState(false);
  // Texts of other programs can have line breaks, which an `input` would drop.
  const [hadLines] = useState(value.includes('\n'));
  const suggestions = useSuggestions(isUsed ? relation : null, value);
  const input = ({ currentTarget }: { currentTarget: HTMLInputElement | HTMLTextAreaElement }) =>
    onInput(currentTarget.value);
  if (control === 'choice' || field.values !== null) {
    const options = field.values?.map((each) => [each, each] as const) ?? yesOrNo;
    const { placeholder, ...others } = attributes;
    const none = placeholder === undefined ? '' : `(${placeholder})`;
    return <Select {...others} value={value} options={[['', none], ...options]} onInput={onInput} />;
  }
  // Filters look for a part of a line.
  if ((field.isMultiline || control === 'lines' || hadLines) && type === 'text')
    return <textarea {...attributes} rows={5} value={value} onInput={input} />;
  if (control === 'time' || control === 'day')
    return <TimeInput {...attributes} hasTime={control === 'time'} value={value} onInput={onInput} />;
  const listId = `${attributes.name}-suggestions`;
  return (
    <>
      <input
        {...attributes}
        value={value}
        type={type}
        inputMode={control === 'number' ? 'decimal' : 'text'}
        autocomplete="off"
        list={relation === null ? undefined : listId}
        onFocus={() => setIsUsed(true)}
        onInput={input}
      />
      {relation !== null && (
        <datalist id={listId}>
          {suggestions.map(({ id, label, foundBy }) =>
            field.input === 'id' ? (
              <option key={id} value={referenceText(id, label)} label={foundBy} />
            ) : (
              <option key={id} value={id} label={foundBy ?? label} />
            ),
          )}
        </datalist>
      )}
    </>
  );
}

/** The text of a date that lacks a part. The browser reports it as '', like no date. */
const incomplete = 'incomplete';

function TimeInput({
  value,
  onInput,
  hasTime,
  ...attributes
}: Omit<Props, 'field' | 'type'> & { hasTime: boolean }) {
  const element = useRef<HTMLInputElement>(null);
  // The input would be empty with more digits. The text keeps them until it is edited.
  const shown = value.replace(/(\.\d{3})\d+$/, '$1');
  const typed = () =>
    element.current?.validity.badInput === true ? incomplete : (element.current?.value ?? '');
  /** As the browser writes it, which omits zero seconds. */
  const known = useRef('');
  useLayoutEffect(() => {
    if (element.current !== null && shown !== typed())
      element.current.value = shown === incomplete ? '' : shown;
    known.current = shown === incomplete ? shown : typed();
  }, [shown]);
  const report = () => typed() !== known.current && onInput(typed());
  // Browsers send no `input` event for a new date until it is complete.
  return (
    <input
      {...attributes}
      ref={element}
      type={hasTime ? 'datetime-local' : 'date'}
      step={1}
      onInput={report}
      onKeyUp={report}
      onBlur={report}
    />
  );
}

interface Suggestion {
  readonly id: string;
  readonly label: string;
  /** The label with the typed text, if it lacks that: browsers would hide `Café` from the suggestions for `cafe`. */
  readonly foundBy: string | undefined;
}

function suggest(id: string, label: string, typed: string): Suggestion {
  const isLiteral = label.toLowerCase().includes(typed.toLowerCase());
  return { id, label, foundBy: isLiteral ? undefined : `${label} (${typed})` };
}

/** The first rows with this text in their label. */
function useSuggestions(relation: RelationDescription | null, text: string): readonly Suggestion[] {
  const [suggestions, setSuggestions] = useState<readonly Suggestion[]>([]);
  const isChosen = parseValue(text, { input: 'id' }) !== null;
  useEffect(() => {
    const label = relation?.label ?? null;
    if (relation === null || label === null || isChosen) return undefined;
    const controller = new AbortController();
    const timer = window.setTimeout(() => {
      query(searchOperation(relation), { contains: text }, controller.signal).then(
        ({ page }) =>
          setSuggestions(page.nodes.map((row) => suggest(row.id, String(valueOf(row, label)), text))),
        // Without suggestions, an id can be entered.
        () => {},
      );
    }, typingPauseMs);
    return () => {
      window.clearTimeout(timer);
      controller.abort();
    };
  }, [relation, text]);
  return suggestions;
}

/** Turns the exact label of one row into the reference to it; any other text stays. Rejects as `query` does. */
export async function completeReference(field: FieldDescription, text: string): Promise<string> {
  const label = text.trim();
  if (field.relation?.label == null || label === '' || parseValue(text, field) !== null) return text;
  const { page } = await query(searchOperation(field.relation), { eq: label });
  const [row, ...others] = page.nodes;
  return row === undefined || others.length > 0 ? text : referenceText(row.id, label);
}
