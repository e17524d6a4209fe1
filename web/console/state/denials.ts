import type { RowAction } from '../../../src/records/api/row-denials.js';
import type { FieldDescription, SpaceDescription } from '../../spaces.js';
import { type ApiRow, getCellValue, hasInvalidStoredValue } from '../graphql/records.js';

/* What row-level rules deny the user in a row. A row carries its denials as marks, under keys that no field can have. */

const toMarkKey = (action: RowAction): string => `${action} is denied`;

export function markDenials(row: ApiRow, actions: readonly RowAction[]): ApiRow {
  return { ...row, ...Object.fromEntries(actions.map((action) => [toMarkKey(action), true])) };
}

export const isDenied = (row: ApiRow, action: RowAction): boolean => toMarkKey(action) in row;

export const allowsAction = (space: SpaceDescription, row: ApiRow, action: 'update' | 'remove'): boolean =>
  space.can[action] && !isDenied(row, action);

/** True if the value is known to be hidden from the user, and not merely empty. */
export function isHiddenValue(row: ApiRow, field: FieldDescription): boolean {
  if (!field.isReadable) return true;
  if (field.hiddenWith === undefined || getCellValue(row, field) !== null) return false;
  if (field.hasReadRule && !field.isNullable) return !hasInvalidStoredValue(row, field);
  return field.hiddenWith.some((name) => isDenied(row, `read ${name}`));
}
