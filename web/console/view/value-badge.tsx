import type { FieldDescription } from '../../spaces.js';
import { getCellValue, type ApiRow } from '../graphql/records.js';
import { formatValue } from '../state/values.js';

/** The number of background colors in badges.css. */
const tintCount = 6;

/** True if the field is an enum or a boolean, and has a value in this row. A reference shows the label of its row instead. */
export function hasBadge(row: ApiRow, field: FieldDescription): boolean {
  const hasFewValues = field.values !== null || field.input === 'boolean';
  return hasFewValues && field.relation === null && getCellValue(row, field) !== null;
}

/** Shows the value of an enum or a boolean as a badge. The text tells the value; the color only helps to scan a column. */
export function ValueBadge({ row, field }: { readonly row: ApiRow; readonly field: FieldDescription }) {
  const value = String(getCellValue(row, field));
  const variant = field.values === null ? `is-${value}` : `tint-${field.values.indexOf(value) % tintCount}`;
  return <span class={`value-badge ${variant}`}>{formatValue(row, field)}</span>;
}
