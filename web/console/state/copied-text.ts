import type { FieldDescription } from '../../spaces.js';
import { fieldValueOf, isInvalid, type Row } from '../graphql/records.js';
import { declaredText, formatValue, inputText, isNumber, relatedLabel } from './values.js';

/* Cells as a spreadsheet takes them from the clipboard. All functions are pure. */

/** What a cell shows, but not cut; empty without a value. */
export function wholeText(row: Row, field: FieldDescription): string {
  const value = fieldValueOf(row, field);
  if (value === null) return '';
  const shown = formatValue(row, field);
  return shown.endsWith('…') ? (relatedLabel(row, field) ?? String(value)) : shown;
}

/** What a spreadsheet would run, or an import would take for a marker: as in src/import-export/markers.ts. */
const special = /^'*(?:[\t\r\n]|\s*[-=+@－＝＋＠]|#HIDDEN$|#INCOMPLETE)/;

/** The cell that an import reads as this text. The quotes tell the empty text from null. */
export function cellOfText(whole: string): string {
  const text = special.test(whole) ? `'${whole}` : whole;
  return /^$|^"|[\t\n\r]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}

/** As in an export, so that it pastes back equal: a reference is its id, and an unknown value is left alone. */
export function copiedCell(row: Row, field: FieldDescription): string {
  const value = fieldValueOf(row, field);
  if (value === null) return !field.isReadable || field.hasReadRule || isInvalid(row, field) ? '#HIDDEN' : '';
  return isNumber(field) ? String(value) : cellOfText(declaredText(String(value), field));
}

/** The clipboard has the copied text in this type too. A paste then knows that `1.250` has a decimal point. */
export const ownCopyType = 'text/x-employee-gateway';

/** The clipboard has the values for the inputs of a console in this type. */
export const copiedValuesType = 'text/x-employee-gateway-values';

/** The text that gives an input the value of this cell; empty if the value is null or hidden. */
export function copiedValue(row: Row, field: FieldDescription): string {
  const value = fieldValueOf(row, field);
  if (value === null) return '';
  return field.input === 'time' ? inputText(row, field) : declaredText(String(value), field);
}

export const copiedText = (cells: readonly (readonly string[])[]): string =>
  cells.map((line) => line.join('\t')).join('\n');
