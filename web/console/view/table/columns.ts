import { useLayoutEffect } from 'preact/hooks';
import { listColumns, type FieldDescription, type SpaceDescription } from '../../../spaces.js';
import type { ConsoleAddress } from '../../state/address.js';
import { findColumnByName } from '../../state/outdated-address.js';
import { navigate } from '../navigation.js';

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

/** Copies the stored choice into an address that has none, so that the URL shows the same columns in another browser. */
export function useColumnsInAddress(space: SpaceDescription, address: ConsoleAddress): void {
  // The effect follows each render, because another correction of the URL can drop the columns again.
  useLayoutEffect(() => {
    const isTableShown = address.row === '' && address.groups === '';
    if (!isTableShown || address.columns !== '') return;

    const columns = getVisibleColumns(space, address);
    const hidesColumns = columns.length < listColumns(space).length;
    if (hidesColumns) navigate({ columns: columns.map(({ name }) => name).join(',') }, 'same');
  });
}
