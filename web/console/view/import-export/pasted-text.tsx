import { useEffect, useState } from 'preact/hooks';
import { listColumns, type SpaceDescription } from '../../../spaces.js';
import type { ConsoleAddress } from '../../state/address.js';
import { formatFieldTitle } from '../../state/values.js';
import { type DropDownOptions, Select } from '../select.js';
import { getVisibleColumns } from '../table/columns.js';
import { emptyAnswer } from './import-answers.js';
import {
  beginsWithHeader,
  dropFirstLine,
  readFirstLineCells,
  guessFields,
  splitPastedLines,
  prependHeaderLine,
  prependIdColumn,
} from './pasted-rows.js';
import type { UploadSource } from './use-import.js';

const typingPauseMs = 300;

/** The import options for text that was copied from this console. Its format is known, so the user need not be asked. */
const consoleFormat = {
  decimal: 'point',
  null: emptyAnswer,
  escapes: 'none',
  apostrophes: 'remove',
  totals: 'keep',
};

interface Props {
  readonly space: SpaceDescription;
  readonly address: ConsoleAddress;
  readonly initialText: string;
  /** The last pasted text if it was copied from this console. Otherwise empty. */
  readonly textFromConsole: string;
  /** The fields of the table cells on which the text was pasted. Null if the text cannot overwrite cells. */
  readonly targetFields: readonly string[] | null;
  /** The ids of the rows whose cells the lines overwrite, in order. Null if the lines are imported as whole rows. */
  readonly targetRowIds: readonly string[] | null;
  /** Receives the text as a file to upload. Receives null as soon as an edit has made the previous file outdated. */
  readonly onSource: (source: UploadSource | null) => void;
}

/** The part of the import dialog in which the user corrects text from a spreadsheet, and assigns its columns to fields. */
export function PastedText(props: Props) {
  const { space, initialText, targetRowIds, onSource } = props;
  const { table, changeText, toggleHeader, assignField } = usePastedTable(props);
  const { text, dataText, hasHeader, fieldNames } = table;
  const overwritesCells = targetRowIds !== null;
  const hasTooManyLines = overwritesCells && [...splitPastedLines(dataText)].length > targetRowIds.length;
  const isEmpty = text.trim() === '';

  useEffect(() => {
    if (isEmpty || hasTooManyLines) return undefined;
    const delayMs = text === initialText ? 0 : typingPauseMs;
    const timer = setTimeout(() => onSource(buildSource(table, props)), delayMs);
    return () => clearTimeout(timer);
  }, [text, hasHeader, fieldNames.join(), targetRowIds]);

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
          onInput={({ currentTarget }) => changeText(currentTarget.value)}
        />
      </label>
      {hasTooManyLines && (
        <p class="problem" role="alert">
          The text has more lines than the page has rows from this cell on ({targetRowIds.length}). Remove
          lines, choose a larger page, or paste them with their ids.
        </p>
      )}
      {!isEmpty && (
        <label class="option">
          <input type="checkbox" checked={hasHeader} onChange={toggleHeader} />
          The text has a header
        </label>
      )}
      {!isEmpty && (overwritesCells || !hasHeader) && (
        <FieldChoices space={space} table={table} onAssign={assignField} />
      )}
    </>
  );
}

/** The text, and how its columns are understood. */
interface PastedTable {
  readonly text: string;
  /** The text without its header. */
  readonly dataText: string;
  readonly firstLineCells: readonly string[];
  readonly hasHeader: boolean;
  /** The field of each column, or '' to skip the column. Unused for whole rows with a header. */
  readonly fieldNames: readonly string[];
}

/** Holds the user's edits. The header and the fields are guessed until the user chooses them. */
function usePastedTable(props: Props) {
  const { space, initialText, targetFields, onSource } = props;
  const [text, setText] = useState(initialText);
  const [headerChoice, setHeaderChoice] = useState<boolean | null>(null);
  const [chosenFields, setChosenFields] = useState<readonly string[]>(targetFields ?? []);

  const hasHeader = headerChoice ?? guessHasHeader(text, props);
  const dataText = hasHeader ? dropFirstLine(text) : text;
  const firstLineCells = readFirstLineCells(text);
  const hasChoiceForEachColumn = chosenFields.length === firstLineCells.length;
  const columnNames = hasChoiceForEachColumn ? chosenFields : proposeFields(firstLineCells, props);
  // The cells in the columns of derived fields are skipped.
  const fieldNames = columnNames.map((name) =>
    space.derived.some((field) => field.name === name) ? '' : name,
  );

  function changeText(nextText: string): void {
    if (nextText === text) return;
    onSource(null);
    setText(nextText);
  }

  function toggleHeader(): void {
    onSource(null);
    setHeaderChoice(!hasHeader);
  }

  function assignField(columnIndex: number, fieldName: string): void {
    if (fieldName === fieldNames[columnIndex]) return;
    onSource(null);
    setChosenFields(fieldNames.with(columnIndex, fieldName));
  }

  const table: PastedTable = { text, dataText, firstLineCells, hasHeader, fieldNames };
  return { table, changeText, toggleHeader, assignField };
}

/** Over cells, a line is a header only if it names all of their columns. Any other name can be a value. */
function guessHasHeader(text: string, { space, targetFields, targetRowIds }: Props): boolean {
  const columns = listColumns(space);
  if (targetRowIds === null || targetFields === null) return beginsWithHeader(text, columns);

  const targetColumns = columns.filter(({ name }) => targetFields.includes(name));
  return beginsWithHeader(text, targetColumns, targetColumns.length);
}

/**
 * Returns a field name for each cell. If the lines are whole rows, the fields are guessed. If the lines overwrite table cells, the fields
 * are the visible columns, starting at the cell on which the text was pasted.
 */
function proposeFields(cells: readonly string[], props: Props): readonly string[] {
  const { space, address, targetFields, targetRowIds } = props;
  const columns = getVisibleColumns(space, address);
  if (targetRowIds === null) {
    const storedColumns = columns.filter((field) => space.fields.includes(field));
    return guessFields(cells, cells.length > storedColumns.length ? columns : storedColumns);
  }

  const startIndex = columns.findIndex(({ name }) => name === targetFields?.[0]);
  return cells.map((_, index) => columns[startIndex + index]?.name ?? '');
}

/** Builds the file to upload. Adds a header line if the text lacks one, and a column of row ids if it overwrites cells. */
function buildSource({ text, dataText, hasHeader, fieldNames }: PastedTable, props: Props): UploadSource {
  const { space, textFromConsole, targetRowIds } = props;
  const knownFormat = text === textFromConsole ? consoleFormat : {};
  if (hasHeader && targetRowIds === null)
    return { body: new Blob([text]), extension: 'csv', addedLines: 0, parameters: knownFormat };

  const lines = targetRowIds === null ? text : prependIdColumn(dataText, targetRowIds);
  const header = targetRowIds === null ? fieldNames : [getIdColumnName(space), ...fieldNames];
  const file = prependHeaderLine(lines, header);
  const parameters = { ...knownFormat, delimiter: 'tab', ignore: file.skipped.join(',') };
  return { body: new Blob([file.text]), extension: 'csv', addedLines: hasHeader ? 0 : 1, parameters };
}

/** Returns the name of the primary key's field, or `id` for a composite key. */
function getIdColumnName(space: SpaceDescription): string {
  const [keyField, ...otherKeyFields] = space.fields.filter(({ isKey }) => isKey);
  return keyField !== undefined && otherKeyFields.length === 0 ? keyField.name : 'id';
}

interface FieldChoicesProps {
  readonly space: SpaceDescription;
  readonly table: PastedTable;
  readonly onAssign: (columnIndex: number, fieldName: string) => void;
}

/** Shows a drop-down of fields for each column, labeled with the column's first value. */
function FieldChoices({ space, table, onAssign }: FieldChoicesProps) {
  const fieldOptions: DropDownOptions = space.fields.map((field) => [field.name, formatFieldTitle(field)]);
  const options: DropDownOptions = [['', 'Skip'], ...fieldOptions];
  return (
    <div class="field-choices">
      {table.fieldNames.map((name, index) => (
        <label key={index}>
          <span class="caption">
            Column {index + 1}: {table.firstLineCells[index] || 'empty'}
          </span>
          <Select value={name} options={options} onInput={(value) => onAssign(index, value)} />
        </label>
      ))}
    </div>
  );
}
