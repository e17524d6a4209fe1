import { isSerialId, type FieldDescription } from '../../../spaces.js';

/* Rows from a spreadsheet: lines with tabs between their cells. All functions are pure. */

/** A cell with a tab or a line break has quotation marks around it. */
const cell = /("(?:[^"]|"")*"(?=[\t\r\n]|$)|[^\t\r\n]*)(\t?)/y;

/** Those of the first line that is not empty. */
export function firstCellsOf(text: string): readonly string[] {
  const cells = [];
  cell.lastIndex = /^\s*\n/.exec(text)?.[0].length ?? 0;
  for (let match = cell.exec(text); match !== null; match = match[2] === '' ? null : cell.exec(text))
    cells.push(match[1] ?? '');
  return cells;
}

const loosely = (name: string): string => name.toLowerCase().replaceAll(/\(.*\)|[^\p{L}\p{N}]/gu, '');

/** True if at least half of the cells name a field. A single one can be a line of CSV. */
export function isHeader(cells: readonly string[], fields: readonly FieldDescription[]): boolean {
  const names = new Set(fields.flatMap(({ name, relation }) => [name, relation?.name ?? name]).map(loosely));
  const filled = (cells.length === 1 ? cells.join().split(/[,;]/) : cells)
    .map(loosely)
    .filter((each) => each !== '');
  return filled.length > 0 && filled.filter((each) => names.has(each)).length * 2 >= filled.length;
}

/** The field of each cell, from the columns of the table; empty for none. New rows usually come without their generated id. */
export function guessFields(
  cells: readonly string[],
  columns: readonly FieldDescription[],
): readonly string[] {
  const hasId = cells.length >= columns.length || /^\d*$/.test(cells[columns.findIndex(isSerialId)] ?? '');
  const names = columns.filter((field) => hasId || !isSerialId(field)).map(({ name }) => name);
  return cells.map((_, at) => names[at] ?? '');
}

/** The text below a header, and the names in that header of the columns without a field. */
export function withHeader(text: string, fields: readonly string[]) {
  const names = fields.map((name, at) => name || `#${at + 1}`);
  return { text: `${names.join('\t')}\n${text}`, skipped: names.filter((_, at) => fields[at] === '') };
}
