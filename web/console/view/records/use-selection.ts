import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { ApiRow } from '../../graphql/records.js';
import { type ConsoleAddress, formatConsoleAddress } from '../../state/address.js';

/** The rows of a table whose checkboxes are checked. */
export interface RowSelection {
  /** The checked rows that are still on the page. An action must never affect rows that are out of sight. */
  readonly rows: readonly ApiRow[];
  /** Replaces the selection. */
  readonly select: (rows: readonly ApiRow[]) => void;
  /** The id of the row at which a range begins: the row that was last clicked or toggled without Shift. */
  readonly anchorId: { current: string | null };
  /** The rows in the removal dialog; empty while it is closed. Live updates of the list do not change these rows. */
  readonly rowsToRemove: readonly ApiRow[];
  readonly setRowsToRemove: (rows: readonly ApiRow[]) => void;
}

/** Holds the selection. Any change of the address (the parsed URL fragment) clears it, except a change of the columns. */
export function useSelection(address: ConsoleAddress, pageRows: readonly ApiRow[]): RowSelection {
  const [checkedRows, setCheckedRows] = useState<readonly ApiRow[]>([]);
  const [rowsToRemove, setRowsToRemove] = useState<readonly ApiRow[]>([]);
  const anchorId = useRef<string | null>(null);

  const addressWithoutColumns = formatConsoleAddress({ ...address, columns: '' });
  useLayoutEffect(() => {
    setCheckedRows([]);
    setRowsToRemove([]);
    anchorId.current = null;
  }, [addressWithoutColumns]);

  const rows = pageRows.filter((row) => includesRow(checkedRows, row));
  return { rows, select: setCheckedRows, anchorId, rowsToRemove, setRowsToRemove };
}

/** Checks the rows, or unchecks them if all of them are checked. */
export function toggleRows(selection: RowSelection, rows: readonly ApiRow[]): void {
  if (rows.length === 1) selection.anchorId.current = rows[0]?.id ?? null;
  const areAllChecked = rows.every((row) => includesRow(selection.rows, row));
  const otherCheckedRows = selection.rows.filter((row) => !includesRow(rows, row));
  selection.select(areAllChecked ? otherCheckedRows : [...otherCheckedRows, ...rows]);
}

/**
 * Checks all rows from the anchor to `row`, or unchecks them if `row` is checked and the anchor is not. `shownRows` gives their order.
 * Without an anchor, the range is only `row`.
 */
export function selectRange(selection: RowSelection, row: ApiRow, shownRows: readonly ApiRow[]): void {
  const rowIndex = shownRows.findIndex(({ id }) => id === row.id);
  if (rowIndex < 0) return;
  const anchor = shownRows.find(({ id }) => id === selection.anchorId.current) ?? row;
  const anchorIndex = shownRows.findIndex(({ id }) => id === anchor.id);
  const range = shownRows.slice(Math.min(anchorIndex, rowIndex), Math.max(anchorIndex, rowIndex) + 1);
  selection.anchorId.current = anchor.id;

  const unchecks = includesRow(selection.rows, row) && !includesRow(selection.rows, anchor);
  const otherCheckedRows = selection.rows.filter((checked) => !includesRow(range, checked));
  selection.select(unchecks ? otherCheckedRows : [...otherCheckedRows, ...range]);
}

/** True if `rows` has a row with the same id. */
export function includesRow(rows: readonly ApiRow[], row: ApiRow): boolean {
  return rows.some(({ id }) => id === row.id);
}
