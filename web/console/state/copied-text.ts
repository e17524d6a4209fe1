import type { FieldDescription } from '../../spaces.js';
import { fieldValueOf, type Row } from '../graphql/records.js';
import { formatValue, isNumber, relatedLabel } from './values.js';

/* Cells as a spreadsheet takes them from the clipboard. All functions are pure. */

/** What a cell shows, but not cut; empty without a value. */
export function wholeText(row: Row, field: FieldDescription): string {
  const value = fieldValueOf(row, field);
  if (value === null) return '';
  const shown = formatValue(row, field);
  return shown.endsWith('…') ? (relatedLabel(row, field) ?? String(value)) : shown;
}

/** A text that a spreadsheet would run gets a `'` in front, as in an export. */
export function copiedCell(row: Row, field: FieldDescription): string {
  const whole = wholeText(row, field);
  const isFormula = /^\s*[=+\-@]/.test(whole) && (!isNumber(field) || field.relation !== null);
  const text = isFormula ? `'${whole}` : whole;
  return /^"|[\t\n\r]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}

export const copiedText = (cells: readonly (readonly string[])[]): string =>
  cells.map((line) => line.join('\t')).join('\n');
