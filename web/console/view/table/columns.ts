import { listColumns, type FieldDescription, type SpaceDescription } from '../../../spaces.js';
import type { ConsoleAddress } from '../../state/address.js';
import { findColumnByName } from '../../state/outdated-address.js';

/*
 * The user chooses which fields of a space are shown as columns. The choice is a comma-separated list of field names. It is kept in
 * the address (the URL fragment) and in local storage.
 */

export const getStorageKey = (space: SpaceDescription): string => `employee-gateway.columns.${space.many}`;

/** Returns the last choice made in this browser, or '' if there is no choice or storage is blocked. */
function readStoredChoice(space: SpaceDescription): string {
  try {
    return localStorage.getItem(getStorageKey(space)) ?? '';
  } catch {
    return '';
  }
}

/**
 * Returns the columns to show: the choice in the address, or else the stored choice, or else all fields.
 * The primary key is always included, because it tells rows apart.
 */
export function getVisibleColumns(
  space: SpaceDescription,
  address: ConsoleAddress,
): readonly FieldDescription[] {
  const choice = address.columns || readStoredChoice(space);
  const chosenFields = choice.split(',').map((name) => findColumnByName(space, name));
  const isChosen = (field: FieldDescription) => chosenFields.includes(field);

  const columns = listColumns(space);
  if (!columns.some(isChosen)) return columns;
  return columns.filter((field) => field.isKey || isChosen(field));
}
