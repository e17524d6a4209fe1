import { unescapeText } from '../markers.js';
import { isOptionalInNewRow } from './cell-mistakes.js';
import { reportMistake, type FileReadContext, type RowDraft } from './columns.js';
import type { BoundColumn } from './csv-columns.js';
import type { CsvHeader } from './csv-header.js';
import { isBlank, type CsvRecord } from './csv-records.js';
import { hasRowsOfNulls, isRowOfNulls, skipEmptyEnd } from './empty-end.js';
import { GridCells } from './grid-cells.js';
import type { GridBody } from './grid.js';
import { getFilledField, isLabelTarget } from './headers.js';
import { formatPositionName } from './column-mapping.js';
import {
  placeholders,
  askAboutNull,
  doubtfulMarkers,
  emptyCellsMessage,
  emptyLineMessage,
  listNamedMarkers,
  nullMarkers,
  spreadsheetErrors,
  describeKeptMarker,
} from './null-markers.js';
import { lostDigits } from './number-cells.js';
import { maxProblemsPerLine, CellMistake, readChoices, quoteExcerpt, type FilePass } from './row-file.js';
import { findColumnRoles, skipTotals } from './totals.js';

/* Reads the rows of a CSV file or of a sheet. */

/** The field and the reader of each column. Null for a column without a header. */
type BoundColumns = readonly (BoundColumn | null)[];

/** Returns a function that reads the file from its start. */
export function createGridPass(body: GridBody, columns: BoundColumns, context: FileReadContext): FilePass {
  const reader = new RowReader(body, columns, context);
  const filledBody = reader.areAllNullable ? skipEmptyEnd(body, context) : body;
  const table = skipTotals(filledBody, findColumnRoles(body, columns, context.keys), context);
  return async function* startPass() {
    for await (const records of table.readRecords()) yield () => reader.readRows(records);
  };
}

/** Turns the records of one file, which are lists of strings, into rows of validated values. */
class RowReader {
  readonly #body: GridBody;
  readonly #cells: GridCells;
  readonly #columns: BoundColumns;
  readonly #context: FileReadContext;
  /** True if a row can consist of nulls, and so look like a blank line. */
  readonly areAllNullable: boolean;
  /** True unless the user has said what `NULL` means. A marker such as `-` does not say that. */
  readonly #judgesMarkers: boolean;
  /** The markers that show a dump: `\N`, and each marker that was found in place of a number, a date or the like. */
  readonly #dumpMarkers = new Set(['\\N']);
  /** The markers that were read as strings. */
  readonly #keptMarkers = new Set<string>();

  constructor(body: GridBody, columns: BoundColumns, context: FileReadContext) {
    this.#body = body;
    this.#cells = new GridCells(body, context.options);
    this.#columns = columns;
    this.#context = context;
    const fields = [...context.columns.headersByField.keys()];
    this.areAllNullable = fields.every(({ isNullable }) => isNullable);

    const markers = listNamedMarkers(context.options);
    this.#judgesMarkers = markers.every((marker) => doubtfulMarkers.includes(marker));
  }

  readRows(records: readonly CsvRecord[]): readonly RowDraft[] {
    const rows = [];
    for (const record of records) {
      if (!this.#cells.isBelowHeader(record)) continue;
      const row = this.#readRow(record);
      if (this.#hasData(record, row)) rows.push(row);
      else if (this.areAllNullable && isRowOfNulls(record, this.#body)) rows.push(this.#judgeEmptyLine(row));
    }
    return rows;
  }

  /** False for a blank line that only serves as spacing. */
  #hasData(record: CsvRecord, row: RowDraft): boolean {
    if (!record.cells.every(isBlank)) return true;
    // In an export, a quoted empty string or spaces are values.
    return this.#body.isExport && row.values.some((value) => value !== null);
  }

  /**
   * With one column, the option `null` shows that a program has written the file, which adds no lines for spacing. Lines such as `,,` are
   * common in files from spreadsheets, so the option must name the empty cell.
   */
  #judgeEmptyLine(row: RowDraft): RowDraft {
    const markers = listNamedMarkers(this.#context.options);
    const isSingleColumn = this.#columns.length === 1;
    const isNamed = isSingleColumn ? markers.length > 0 : markers.includes('');
    const isRow = isNamed || hasRowsOfNulls(this.#body);
    const message = isSingleColumn ? emptyLineMessage : emptyCellsMessage;
    if (!isRow) row.problems.push({ line: row.line, column: null, message });
    return row;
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
    for (let index = 0; index < record.cells.length; index++) {
      const cell = record.cells[index] ?? null;
      if (row.problems.length >= maxProblemsPerLine) return;

      const text = this.#cells.read(record, index);
      // The field of a hidden value is left unset, so an update keeps the stored value.
      if (text === undefined) continue;

      const column = this.#columns[index];
      if (!column) {
        if (!isBlank(cell))
          reportMistake(row, formatPositionName(index), cell ?? '', explainStrayCell(index, this.#body));
        continue;
      }

      if (text !== null && this.#cells.hasDoubtfulApostrophe(text)) {
        readWithApostrophe(row, column, text);
        continue;
      }

      if (text !== null && record.kinds?.[index] === 'number')
        readSheetNumber(row, column, { text, float: record.floats?.[index] ?? text });
      else column.read(row, text);
      if (text === null) this.#warnOfErasedString(column, cell ?? '');
      else if (canStandForNull(cell) && !this.#cells.isQuotedString(record, index))
        this.#judgeMarker(row, column, text);
    }
  }

  /** `--null -` is mostly meant for a column of numbers, but applies to all columns. */
  #warnOfErasedString({ name, target }: BoundColumn, cell: string): void {
    if (!placeholders.includes(cell) || getFilledField(target)?.type !== 'string') return;
    this.#context.warnings.add(
      `${quoteExcerpt(cell)} is read as no value also among the strings of ${quoteExcerpt(name)}`,
    );
  }

  /** A cell such as `NULL` or `#N/A` stays a string, with a warning. The user is asked only if the file has another sign of a dump. */
  #judgeMarker(row: RowDraft, { name, target }: BoundColumn, marker: string): void {
    const field = getFilledField(target);
    const { options, warnings } = this.#context;
    // An exported workbook has no quotes, and needs none: each of its nulls is an empty cell.
    if (field === null || (this.#body.isExport && this.#body.isSheet)) return;
    if (spreadsheetErrors.includes(marker)) {
      if (options.null !== '' && row.values[field.index] === marker)
        warnings.add(describeKeptMarker(marker, name));
      return;
    }
    if (!this.#judgesMarkers || field.isKey || !isOptionalInNewRow(field) || field.values?.includes(marker))
      return;

    if (row.values[field.index] === null) {
      this.#dumpMarkers.add(marker);
    } else {
      this.#keptMarkers.add(marker);
      warnings.add(describeKeptMarker(marker, name));
    }

    const isDoubtful = this.#dumpMarkers.has(marker) && this.#keptMarkers.has(marker);
    if (isDoubtful && options.null === undefined && !this.#body.isExport)
      reportMistake(row, name, marker, askAboutNull(marker));
  }
}

const canStandForNull = (cell: string | null): boolean =>
  cell === null || nullMarkers.includes(cell) || (cell.startsWith('#') && spreadsheetErrors.includes(cell));

/** A spreadsheet keeps 15 digits of a number, and replaces the others by zeros. */
const smallestLongNumber = 1e15;

/** Only a float field takes a number that can have been rounded. `float` is the number with the error of binary arithmetic. */
function readSheetNumber(
  row: RowDraft,
  { name, target, readNumber }: BoundColumn,
  { text, float }: { readonly text: string; readonly float: string },
): void {
  const type = getFilledField(target)?.type;
  if (type === 'double' || type === 'number') return readNumber(row, float);

  const isLong = Math.abs(Number(text)) >= smallestLongNumber;
  if (isLong && target !== 'skipped') reportMistake(row, name, text, lostDigits);
  else readNumber(row, text);
}

/** Asks the user if the field can hold the apostrophe. Before a number or the like, it can only be an escape. */
function readWithApostrophe(row: RowDraft, { name, target, read }: BoundColumn, text: string): void {
  const field = isLabelTarget(target) ? target.field : getFilledField(target);
  const canHoldApostrophe = field === null ? target === 'id' : field.type === 'string';
  if (!canHoldApostrophe) return read(row, unescapeText(text));

  const reason =
    'begins with an apostrophe: use --apostrophes remove if it only guards against a formula, or --apostrophes keep';
  reportMistake(
    row,
    name,
    text,
    new CellMistake(reason, { option: 'apostrophes', choices: readChoices.apostrophes }),
  );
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
