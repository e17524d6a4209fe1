import { useEffect, useState } from 'preact/hooks';
import type { ListRequest } from '../../state/list-request.js';
import { beginsWithHeader, firstCellsOf, guessFields, linesOf, withHeader, withIds } from './pasted-rows.js';
import { fieldTitle } from '../../state/values.js';
import { Select } from '../select.js';
import { columnsOf } from '../table/columns.js';
import { emptyAnswer } from './questions.js';
import type { Source } from './use-import.js';

const typingPauseMs = 300;

interface Props extends ListRequest {
  readonly pasted: string;
  /** The text that was pasted last, if a console has copied it. */
  readonly ownCopy: string;
  /** The fields from the cell on that the text was pasted on. */
  readonly covered: readonly string[] | null;
  /** The rows that the lines update; null if the lines are rows of their own. */
  readonly ids: readonly string[] | null;
  readonly onSource: (source: Source | null) => void;
}

function sourceOf(text: string, fields: readonly string[] | null, known: Source['parameters']): Source {
  if (fields === null) return { body: new Blob([text]), ending: 'csv', addedLines: 0, parameters: known };
  const named = withHeader(text, fields);
  const parameters = { ...known, delimiter: 'tab', ignore: named.skipped.join() };
  return { body: new Blob([named.text]), ending: 'csv', addedLines: 1, parameters };
}

/** The text of the clipboard, which can be corrected here, and the fields of its columns. */
export function PastedText({ space, address, pasted, ownCopy, covered, ids, onSource }: Props) {
  const [text, setText] = useState(pasted);
  const [chosenHeader, setChosenHeader] = useState<boolean | null>(null);
  const [chosenFields, setChosenFields] = useState<readonly string[]>(covered ?? []);
  const cells = firstCellsOf(text);
  const hasHeader = ids === null && (chosenHeader ?? beginsWithHeader(text, space.fields));
  const columns = columnsOf(space, address);
  const start = columns.findIndex(({ name }) => name === covered?.[0]);
  const guessed =
    ids === null ? guessFields(cells, columns) : cells.map((_, at) => columns[start + at]?.name ?? '');
  const fields = chosenFields.length === cells.length ? chosenFields : guessed;
  const isTooLong = ids !== null && [...linesOf(text)].length > ids.length;
  const [key, ...parts] = space.fields.filter(({ isKey }) => isKey);
  const idName = key === undefined || parts.length > 0 ? 'id' : key.name;
  const isEmpty = text.trim() === '';
  useEffect(() => {
    if (isEmpty || isTooLong) return undefined;
    const known = text === ownCopy ? { decimal: 'point', null: emptyAnswer, escapes: 'none' } : {};
    const timer = setTimeout(
      () =>
        onSource(
          ids === null
            ? sourceOf(text, hasHeader ? null : fields, known)
            : sourceOf(withIds(text, ids), [idName, ...fields], known),
        ),
      text === pasted ? 0 : typingPauseMs,
    );
    return () => clearTimeout(timer);
  }, [text, hasHeader, fields.join(), ids]);
  /** What was checked is no longer what the dialog shows. */
  function change<T>(set: (value: T) => void, value: T): void {
    onSource(null);
    set(value);
  }
  const options = [
    ['', 'Skip'] as const,
    ...space.fields.map((field) => [field.name, fieldTitle(field)] as const),
  ];

  return (
    <>
      <label>
        <span class="caption">Rows from a spreadsheet</span>
        <textarea
          rows={4}
          wrap="off"
          spellcheck={false}
          placeholder="Copy the cells, and paste them here"
          value={text}
          onInput={({ currentTarget: { value } }) => value !== text && change(setText, value)}
        />
      </label>
      {isTooLong && (
        <p class="problem" role="alert">
          The text has more lines than the page has rows from this cell on ({ids.length}). Remove lines,
          choose a larger page, or paste them with their ids.
        </p>
      )}
      {!isEmpty && ids === null && (
        <label class="option">
          <input type="checkbox" checked={hasHeader} onChange={() => change(setChosenHeader, !hasHeader)} />
          The text has a header
        </label>
      )}
      {!isEmpty && !hasHeader && (
        <div class="field-choices">
          {fields.map((name, at) => (
            <label key={at}>
              <span class="caption">
                Column {at + 1}: {cells[at] || 'empty'}
              </span>
              <Select
                value={name}
                options={options}
                onInput={(value) => value !== name && change(setChosenFields, fields.with(at, value))}
              />
            </label>
          ))}
        </div>
      )}
    </>
  );
}
