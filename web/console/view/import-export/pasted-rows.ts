import { isSerialId, type FieldDescription } from '../../../spaces.js';
import { escapeClipboardCell } from '../../state/copied-text.js';
import { hasNumberInput } from '../../state/values.js';

/*
 * Pure functions for text that was copied from a spreadsheet: lines with tabs between their cells.
 * They match the cells with the columns of the console's table, and prepare the text for an import.
 */

/** A cell in quotation marks, which can contain tabs, line breaks and doubled quotation marks. */
const quotedCell = /"(?:[^"]|"")*"(?=[\t\r\n]|$)/;
const plainCell = /[^\t\r\n]*/;
/** A tab, a line break, or the end of the text. */
const cellEnd = /\t|\r\n?|\n|$/;
/** Captures a cell, and the separator after it. */
const cellPattern = new RegExp(`(${quotedCell.source}|${plainCell.source})(${cellEnd.source})`, 'g');

const leadingBlankLines = /^\s*\n/;

/** Yields the cells of each line, with their quotation marks. Empty lines are yielded too, except after the final line break. */
export function* splitPastedLines(text: string): Generator<readonly string[]> {
  let cells: string[] = [];
  for (const [match, cell = '', separator] of text.matchAll(cellPattern)) {
    const isEndOfText = match === '';
    if (isEndOfText && cells.length === 0) return;

    cells.push(cell);
    if (separator !== '\t') {
      yield cells;
      cells = [];
    }
  }
}

/** Returns the cells of the first line that is not blank, or one empty cell if there is no line. */
export function readFirstLineCells(text: string): readonly string[] {
  const [firstLine] = splitPastedLines(text.replace(leadingBlankLines, ''));
  return firstLine ?? [''];
}

/** Drops case, text in parentheses, and all but letters and digits: `Unit price (EUR)` becomes `unitprice`. */
const normalizeName = (name: string): string => name.toLowerCase().replaceAll(/\(.*\)|[^\p{L}\p{N}]/gu, '');

/** True if at least half of the non-empty cells, and at least `minNames` of them, name a field or its relation. */
export function isHeader(
  cells: readonly string[],
  fields: readonly FieldDescription[],
  minNames = 1,
): boolean {
  const knownNames = new Set<string>();
  for (const { name, relation } of fields) {
    knownNames.add(normalizeName(name));
    if (relation !== null) knownNames.add(normalizeName(relation.name));
  }

  // A line without tabs can be CSV, with commas or semicolons.
  const titles = cells.length === 1 ? cells.flatMap((cell) => cell.split(/[,;]/)) : cells;
  const names = titles.map(normalizeName).filter((name) => name !== '');
  const matchCount = names.filter((name) => knownNames.has(name)).length;
  return matchCount >= minNames && matchCount >= names.length / 2;
}

/** True if the first line names fields. A text with only one line is always data. */
export function beginsWithHeader(text: string, fields: readonly FieldDescription[], minNames = 1): boolean {
  const hasSeveralLines = /[\r\n]/.test(text.trim());
  return hasSeveralLines && isHeader(readFirstLineCells(text), fields, minNames);
}

/** Assigns the columns to the cells of a line, from left to right. Returns each cell's field name, or '' if no column is left. */
export function guessFields(
  cells: readonly string[],
  columns: readonly FieldDescription[],
): readonly string[] {
  let remainingColumns = omitsGeneratedId(cells, columns)
    ? columns.filter((field) => !isSerialId(field))
    : columns;

  const fieldNames: string[] = [];
  for (const [cellIndex, cell] of cells.entries()) {
    // Columns can be skipped only as long as each later cell still gets a column.
    const remainingCellCount = cells.length - cellIndex;
    const spareColumnCount = Math.max(0, remainingColumns.length - remainingCellCount);
    const candidates = remainingColumns.slice(0, spareColumnCount + 1);

    const columnIndex = chooseColumnIndex(cell, candidates);
    fieldNames.push(candidates[columnIndex]?.name ?? '');
    remainingColumns = remainingColumns.slice(columnIndex + 1);
  }
  return fieldNames;
}

/**
 * True if a line seems to lack the auto-incremented id, as new rows usually do: the line has fewer cells than there are columns, and
 * the cell in the id's place is not an integer.
 */
function omitsGeneratedId(cells: readonly string[], columns: readonly FieldDescription[]): boolean {
  const idCell = cells[columns.findIndex(isSerialId)] ?? '';
  const hasNonDigit = /\D/.test(idCell);
  return cells.length < columns.length && hasNonDigit;
}

/**
 * Returns the index of the column for a cell, normally 0. A number or a date skips a text column in favor of a column of its
 * own type: with the columns id, title and price, the cells `2` and `4.49` are an id and a price.
 */
function chooseColumnIndex(cell: string, candidates: readonly FieldDescription[]): number {
  const [nextColumn] = candidates;
  const canSkip = nextColumn?.input === 'text' && !nextColumn.isKey;
  if (!canSkip) return 0;

  const matchIndex = candidates.findIndex((field) => fitsDateOrNumberField(cell, field));
  return matchIndex === -1 ? 0 : matchIndex;
}

/** Three numbers with the same separator between them, as in `2024-03-01`, `1.3.2024` or `3/1/24`. */
const datePattern = /^\d+([-./])\d\d?\1\d/;

function fitsDateOrNumberField(cell: string, field: FieldDescription): boolean {
  if (datePattern.test(cell)) return field.input === 'day' || field.input === 'time';

  const hasDigit = /\d/.test(cell);
  const hasLetter = /\p{L}/u.test(cell);
  return hasNumberInput(field) && hasDigit && !hasLetter;
}

/**
 * Returns the names of the fields that a text overwrites if it is pasted on a cell of the column `startFieldName`.
 * Null if the text would reach past the last column or overwrite the primary key: such a text is taken for whole rows.
 */
export function findOverwrittenFields(
  text: string,
  columns: readonly FieldDescription[],
  startFieldName: string,
): readonly string[] | null {
  const cellCount = readFirstLineCells(text).length;
  const startIndex = columns.findIndex((field) => field.name === startFieldName);
  const availableColumns = columns.slice(startIndex);
  if (availableColumns.length < cellCount) return null;

  const coveredColumns = availableColumns.slice(0, cellCount);
  if (coveredColumns.some(({ isKey }) => isKey)) return null;
  return coveredColumns.map((field) => field.name);
}

/** Returns the text without its first line. */
export function dropFirstLine(text: string): string {
  const [, ...otherLines] = splitPastedLines(text);
  return otherLines.map((cells) => `${cells.join('\t')}\n`).join('');
}

/** Returns the text with a new first column that has one id for each line. */
export function prependIdColumn(text: string, ids: readonly string[]): string {
  const lines = [...splitPastedLines(text)].map((cells, index) => {
    const idCell = escapeClipboardCell(ids[index] ?? '');
    return [idCell, ...cells].join('\t');
  });
  return lines.join('\n');
}

/**
 * Returns the text with a header line of field names. A column whose field name is empty gets a placeholder such as `#3`.
 * `skipped` lists these placeholders, so that the import can ignore their columns.
 */
export function prependHeaderLine(text: string, fieldNames: readonly string[]) {
  const headerCells = fieldNames.map((name, index) => name || `#${index + 1}`);
  const skipped = headerCells.filter((_, index) => fieldNames[index] === '');
  return { text: `${headerCells.join('\t')}\n${text}`, skipped };
}
