import { useLayoutEffect, useState } from 'preact/hooks';
import type { Row } from '../../graphql/records.js';
import { type Address, formatAddress } from '../../state/address.js';

/** The rows of a table whose checkboxes are checked. */
export interface RowSelection {
  /** The checked rows that are still on the page. An action must never affect rows that are out of sight. */
  readonly rows: readonly Row[];
  /** Replaces the selection. */
  readonly select: (rows: readonly Row[]) => void;
  /** The rows in the removal dialog; empty while it is closed. Live updates of the list do not change these rows. */
  readonly rowsToRemove: readonly Row[];
  readonly setRowsToRemove: (rows: readonly Row[]) => void;
}

/** Holds the selection. Any change of the address (the parsed URL fragment) clears it, except a change of the columns. */
export function useSelection(address: Address, pageRows: readonly Row[]): RowSelection {
  const [checkedRows, setCheckedRows] = useState<readonly Row[]>([]);
  const [rowsToRemove, setRowsToRemove] = useState<readonly Row[]>([]);

  const addressWithoutColumns = formatAddress({ ...address, columns: '' });
  useLayoutEffect(() => {
    setCheckedRows([]);
    setRowsToRemove([]);
  }, [addressWithoutColumns]);

  const rows = pageRows.filter((row) => includesRow(checkedRows, row));
  return { rows, select: setCheckedRows, rowsToRemove, setRowsToRemove };
}

/** Checks the rows, or unchecks them if all of them are checked. */
export function toggleRows(selection: RowSelection, rows: readonly Row[]): void {
  const areAllChecked = rows.every((row) => includesRow(selection.rows, row));
  const otherCheckedRows = selection.rows.filter((row) => !includesRow(rows, row));
  selection.select(areAllChecked ? otherCheckedRows : [...otherCheckedRows, ...rows]);
}

/** True if `rows` has a row with the same id. */
export function includesRow(rows: readonly Row[], row: Row): boolean {
  return rows.some(({ id }) => id === row.id);
}
