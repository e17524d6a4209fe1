import { useEffect, useState } from 'preact/hooks';
import type { ListRequest } from '../../state/list-request.js';
import { firstCellsOf, guessFields, isHeader, withHeader } from './pasted-rows.js';
import { fieldTitle } from '../../state/values.js';
import { Select } from '../select.js';
import { columnsOf } from '../table/columns.js';
import type { Source } from './use-import.js';

const typingPauseMs = 300;

interface Props extends ListRequest {
  readonly pasted: string;
  readonly onSource: (source: Source | null) => void;
}

function sourceOf(text: string, fields: readonly string[] | null): Source {
  if (fields === null) return { body: new Blob([text]), ending: 'csv', addedLines: 0, parameters: {} };
  const named = withHeader(text, fields);
  const parameters = { delimiter: 'tab', ignore: named.skipped.join() };
  return { body: new Blob([named.text]), ending: 'csv', addedLines: 1, parameters };
}

/** The text of the clipboard, which can be corrected here, and the fields of its columns. */
export function PastedText({ space, address, pasted, onSource }: Props) {
  const [text, setText] = useState(pasted);
  const [chosenHeader, setChosenHeader] = useState<boolean | null>(null);
  const [chosenFields, setChosenFields] = useState<readonly string[]>([]);
  const cells = firstCellsOf(text);
  const hasHeader = chosenHeader ?? isHeader(cells, space.fields);
  const fields =
    chosenFields.length === cells.length ? chosenFields : guessFields(cells, columnsOf(space, address));
  const isEmpty = text.trim() === '';
  useEffect(() => {
    if (isEmpty) return undefined;
    const timer = setTimeout(
      () => onSource(sourceOf(text, hasHeader ? null : fields)),
      text === pasted ? 0 : typingPauseMs,
    );
    return () => clearTimeout(timer);
  }, [text, hasHeader, fields.join()]);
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
      {!isEmpty && (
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
