import { isSerialId, type FieldDescription } from '../../../spaces.js';
import { cellOfText } from '../../state/copied-text.js';
import { isNumber } from '../../state/values.js';

/* Rows from a spreadsheet: lines with tabs between their cells. All functions are pure. */

/** A cell with a tab or a line break has quotation marks around it. */
const cellPattern = /("(?:[^"]|"")*"(?=[\t\r\n]|$)|[^\t\r\n]*)(\t|\r\n?|\n|$)/g;

/** The cells of each line, also of the empty ones. A line break at the end begins no line. */
export function* linesOf(text: string): Generator<readonly string[]> {
  const cells = [];
  for (const [whole, cell = '', end] of text.matchAll(cellPattern)) {
    if (whole === '' && cells.length === 0) return;
    cells.push(cell);
    if (end !== '\t') yield cells.splice(0);
  }
}

/** Those of the first line that is not empty. */
export function firstCellsOf(text: string): readonly string[] {
  const [cells = ['']] = linesOf(text.replace(/^\s*\n/, ''));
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
  const left = columns.filter((field) => hasId || !isSerialId(field));
  return cells.map((cell, at) => {
    // If columns are left out, a number or a date passes those of texts: `2 4.49` is an id and a price.
    const reachable = left.filter((_, skipped) => left.length - skipped >= cells.length - at);
    if (left[0]?.input === 'text' && !left[0].isKey)
      left.splice(
        0,
        reachable.findIndex((field) => looksLike(cell, field)),
      );
    return left.shift()?.name ?? '';
  });
}

const looksLike = (cell: string, field: FieldDescription): boolean =>
  /^\d+([-./])\d\d?\1\d/.test(cell)
    ? ['day', 'time'].includes(field.input)
    : isNumber(field) && /^\P{L}*$/u.test(cell) && /\d/.test(cell);

/** The fields that a text covers from the column `name` on. Null if it is rows of its own: with a key, or too wide. */
export function coveredFields(
  text: string,
  columns: readonly FieldDescription[],
  name: string,
): readonly string[] | null {
  const cells = firstCellsOf(text);
  const covered = columns.slice(columns.findIndex((field) => field.name === name)).slice(0, cells.length);
  return covered.length < cells.length || covered.some(({ isKey }) => isKey)
    ? null
    : covered.map((field) => field.name);
}

/** Puts an id in front of each line. */
export const withIds = (text: string, ids: readonly string[]): string =>
  Array.from(linesOf(text), (cells, at) => [cellOfText(ids[at] ?? ''), ...cells].join('\t')).join('\n');

/** A single line is a value, whatever it says. */
export const beginsWithHeader = (text: string, fields: readonly FieldDescription[]): boolean =>
  /[\r\n]/.test(text.trim()) && isHeader(firstCellsOf(text), fields);

/** The text below a header, and the names in that header of the columns without a field. */
export function withHeader(text: string, fields: readonly string[]) {
  const names = fields.map((name, at) => name || `#${at + 1}`);
  return { text: `${names.join('\t')}\n${text}`, skipped: names.filter((_, at) => fields[at] === '') };
}
