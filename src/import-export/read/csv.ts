import { isOptionalInNewRow } from './cell-mistakes.js';
import { reportMistake, type FileReadContext, type RowDraft } from './columns.js';
import type { BoundColumn } from './csv-columns.js';
import type { CsvHeader } from './csv-header.js';
import { isBlank, type CsvRecord } from './csv-records.js';
import { GridCells } from './grid-cells.js';
import type { GridBody } from './grid.js';
import { getFilledField } from './headers.js';
import { formatPositionName } from './ignored-columns.js';
import { askAboutNull, doubtfulMarkers, listNamedMarkers, nullMarkers } from './null-markers.js';
import { maxProblemsPerLine, CellMistake, quoteExcerpt, type FilePass } from './row-file.js';

/* Reads the rows of a CSV file or of a sheet. */

/** The field and the reader of each column. Null for a column without a header. */
type BoundColumns = readonly (BoundColumn | null)[];

/** Returns a function that reads the file from its start. */
export function createGridPass(body: GridBody, columns: BoundColumns, context: FileReadContext): FilePass {
  const reader = new RowReader(body, columns, context);
  return async function* startPass() {
    for await (const records of body.readRecords()) yield () => reader.readRows(records);
  };
}

/** Turns the records of one file, which are lists of strings, into rows of validated values. */
class RowReader {
  readonly #body: GridBody;
  readonly #cells: GridCells;
  readonly #columns: BoundColumns;
  readonly #context: FileReadContext;
  readonly #isSingleNullableColumn: boolean;
  /** If the user has named null markers, only these mean null, and an empty cell is the empty string. */
  readonly #emptyCell: '' | null;
  /** True if the user has named only markers such as `-`, and so may not expect that other cells stop being null. */
  readonly #warnsOfStrings: boolean;

  constructor(body: GridBody, columns: BoundColumns, context: FileReadContext) {
    this.#body = body;
    this.#cells = new GridCells(body, context.options);
    this.#columns = columns;
    this.#context = context;
    const fields = [...context.columns.headersByField.keys()];
    this.#isSingleNullableColumn = columns.length === 1 && fields.every(({ isNullable }) => isNullable);

    const markers = listNamedMarkers(context.options);
    this.#emptyCell = markers.length === 0 || markers.includes('') || body.isSheet ? null : '';
    this.#warnsOfStrings = markers.length > 0 && markers.every((marker) => doubtfulMarkers.includes(marker));
  }

  readRows(records: readonly CsvRecord[]): readonly RowDraft[] {
    const rows = [];
    for (const record of records) {
      if (!this.#cells.isBelowHeader(record)) continue;
      const row = this.#readRow(record);
      if (this.#hasData(record, row)) rows.push(row);
    }
    return rows;
  }

  /** False for a blank line that only serves as spacing. */
  #hasData(record: CsvRecord, row: RowDraft): boolean {
    if (!record.cells.every(isBlank)) return true;
    if (!this.#body.hasUtf8Mark || this.#body.header.isMissing) return false;
    // With the byte order mark, the file can be an export, in which a blank line can be a real row. That is so if the only column
    // is nullable, or if a cell has a value: a quoted empty string, or spaces.
    return this.#isSingleNullableColumn || row.values.some((value) => value !== null);
  }

  #readRow(record: CsvRecord): RowDraft {
    const { line } = record;
    const row: RowDraft = { line, values: [], problems: [] };
    if (this.#cells.repeatsHeader(record))
      row.problems.push({ line, column: null, message: 'This line repeats the header: remove it' });
    else this.#readCellsInto(row, record);
    return row;
  }

  #readCellsInto(row: RowDraft, record: CsvRecord): void {
    const cells = this.#cells;
    // Computed on demand, because most records have no null marker.
    let isQuotedString: readonly boolean[] | undefined;

    for (let index = 0; index < record.cells.length; index++) {
      if (row.problems.length >= maxProblemsPerLine) return;
      const cell = record.cells[index] ?? null;
      // The field of a hidden value is left unset, so an update keeps the stored value.
      if (cells.isHidden(cell)) continue;

      const column = this.#columns[index];
      if (!column) {
        if (!isBlank(cell))
          reportMistake(row, formatPositionName(index), cell ?? '', explainStrayCell(index, this.#body));
      } else if (cell === null) {
        column.read(row, this.#emptyCell);
      } else if (cells.looksLikeNullMarker(cell, record.kinds?.[index])) {
        isQuotedString ??= cells.findQuotedStrings(record);
        if (isQuotedString[index]) column.read(row, cells.unescape(cell));
        else this.#readNullMarkerInto(row, column, cell);
      } else if (record.kinds?.[index] === 'number') {
        column.readNumber(row, cell);
      } else {
        column.read(row, cells.unescape(cell));
      }
      if (column && this.#warnsOfStrings) this.#warnOfStoredMarker(row, column, cell ?? '');
    }
  }

  #warnOfStoredMarker({ values }: RowDraft, { name, target }: BoundColumn, cell: string): void {
    const field = getFilledField(target);
    const canBeNull = cell === '' ? this.#emptyCell === '' : nullMarkers.includes(cell);
    if (!canBeNull || !field?.isNullable || values[field.index] !== cell) return;

    const fact = `${quoteExcerpt(cell)} in the column ${quoteExcerpt(name)} is read as a string`;
    this.#context.columns.warnings.add(`${fact}. If it stands for no value, also name it with --null`);
  }

  /** Reads a marker as null if the user has named it. Otherwise reads it as a value, and asks the user if null is plausible too. */
  #readNullMarkerInto(row: RowDraft, { name, target, read }: BoundColumn, marker: string): void {
    const { options, columns } = this.#context;
    if (options.null !== undefined) {
      read(row, null);
      return;
    }

    const problemCountBefore = row.problems.length;
    const labelsBefore = row.labels;
    read(row, marker);

    // The user is asked only about an optional field outside the primary key.
    const field = getFilledField(target);
    if (field === null || field.isKey || !isOptionalInNewRow(field)) return;
    // Fields for numbers, dates and the like read a marker as null anyway.
    const wasReadAsNull = row.values[field.index] === null;
    const isEnumValue = field.values?.includes(marker);
    if (wasReadAsNull || isEnumValue) return;

    if (this.#body.isExport) {
      const fact = `${quoteExcerpt(marker)} in the column ${quoteExcerpt(name)} is read as a string, as in an export`;
      columns.warnings.add(`${fact}. If it stands for no value, name it with --null`);
      return;
    }

    // The question replaces the value, the label or the problem that `read` has added.
    row.values[field.index] = undefined;
    row.labels = labelsBefore;
    row.problems.length = problemCountBefore;
    reportMistake(row, name, marker, askAboutNull(marker));
  }
}

/** Returns the mistake for a value that has no header above it. */
function explainStrayCell(index: number, { header, isSheet }: GridBody): CellMistake {
  if (index >= header.cells.length && !isSheet) return explainSurplusCell(header);

  const name = formatPositionName(index);
  return new CellMistake(
    `is in a column without a header: name its field with --columns ${quoteExcerpt(`${name}=FIELD`)}, or skip it with --ignore ${quoteExcerpt(name)}`,
    { option: 'ignore', choices: [name] },
  );
}

function explainSurplusCell({ cells, delimiter, isMissing }: CsvHeader): CellMistake {
  const place = isMissing ? 'the first rows' : 'the header';
  return new CellMistake(
    `is beyond the ${cells.length} columns of ${place}: put quotes around a value that contains ${quoteExcerpt(delimiter)}`,
  );
}
