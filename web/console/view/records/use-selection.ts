import { useLayoutEffect, useState } from 'preact/hooks';
import type { ApiRow } from '../../graphql/records.js';
import { type ConsoleAddress, formatConsoleAddress } from '../../state/address.js';

/** The rows of a table whose checkboxes are checked. */
export interface RowSelection {
  /** The checked rows that are still on the page. An action must never affect rows that are out of sight. */
  readonly rows: readonly ApiRow[];
  /** Replaces the selection. */
  readonly select: (rows: readonly ApiRow[]) => void;
  /** The rows in the removal dialog; empty while it is closed. Live updates of the list do not change these rows. */
  readonly rowsToRemove: readonly ApiRow[];
  readonly setRowsToRemove: (rows: readonly ApiRow[]) => void;
}

/** Holds the selection. Any change of the address (the parsed URL fragment) clears it, except a change of the columns. */
export function useSelection(address: ConsoleAddress, pageRows: readonly ApiRow[]): RowSelection {
  const [checkedRows, setCheckedRows] = useState<readonly ApiRow[]>([]);
  const [rowsToRemove, setRowsToRemove] = useState<readonly ApiRow[]>([]);

  const addressWithoutColumns = formatConsoleAddress({ ...address, columns: '' });
  useLayoutEffect(() => {
    setCheckedRows([]);
    setRowsToRemove([]);
  }, [addressWithoutColumns]);

  const rows = pageRows.filter((row) => includesRow(checkedRows, row));
  return { rows, select: setCheckedRows, rowsToRemove, setRowsToRemove };
}

/** Checks the rows, or unchecks them if all of them are checked. */
export function toggleRows(selection: RowSelection, rows: readonly ApiRow[]): void {
  const areAllChecked = rows.every((row) => includesRow(selection.rows, row));
  const otherCheckedRows = selection.rows.filter((row) => !includesRow(rows, row));
  selection.select(areAllChecked ? otherCheckedRows : [...otherCheckedRows, ...rows]);
}

/** True if `rows` has a row with the same id. */
export function includesRow(rows: readonly ApiRow[], row: ApiRow): boolean {
  return rows.some(({ id }) => id === row.id);
}
