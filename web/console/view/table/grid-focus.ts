import { revealColumn } from './pinned-columns.js';

/*
 * Finds and moves the keyboard focus in the editable table. These functions work on the DOM, not on component state:
 * the focus moves without waiting for a render, so the next key already reaches the new cell.
 */

export type FocusMove =
  'sameCell' | 'up' | 'down' | 'left' | 'right' | 'firstColumn' | 'lastColumn' | 'pageUp' | 'pageDown';

const rowOffsets: Partial<Record<FocusMove, number>> = { up: -1, down: 1, pageUp: -10, pageDown: 10 };
const columnOffsets: Partial<Record<FocusMove, number>> = {
  left: -1,
  right: 1,
  firstColumn: -Infinity,
  lastColumn: Infinity,
};

/** Matches the cells that show a field, but not the cells with the checkbox or the actions of a row. */
export const cellSelector = '[data-field]';

/** Returns the cell that has the focus or had it last, initially the top left cell. Null if no cell is shown. */
export const findCurrentCell = () => document.querySelector<HTMLElement>(`${cellSelector}[tabindex="0"]`);

/** The top left corner of the area that pasted cells overwrite. */
export interface PasteCorner {
  /** The name of the field in the corner's column. */
  readonly fieldName: string;
  /** The ids of the corner's row and of all rows below it on the page. */
  readonly rowIds: readonly string[];
}

/** Returns the focused cell as the corner for a paste, or null if no cell has the focus. */
export function findPasteCorner(): PasteCorner | null {
  const cell = document.activeElement?.closest<HTMLElement>(cellSelector);
  const fieldName = cell?.dataset['field'];
  if (!cell || fieldName === undefined) return null;

  const rowIds = [];
  let row: Element | null = cell.closest('tr');
  while (row !== null) {
    rowIds.push(row.getAttribute('data-id') ?? '');
    row = row.nextElementSibling;
  }
  return { fieldName, rowIds };
}

/**
 * Focuses a cell relative to the cell that contains `origin`, stopping at the edges of the table.
 * Returns true if the focus has reached another cell.
 */
export function moveCellFocus(origin: Element, move: FocusMove): boolean {
  const cell = origin.closest<HTMLElement>(cellSelector);
  const row = origin.closest('tr');
  if (row === null) return false;

  const rows = Array.from(row.parentElement?.children ?? []);
  const rowOffset = rowOffsets[move] ?? 0;
  const targetRow = getAtClampedIndex(rows, rows.indexOf(row) + rowOffset);

  // From the checkbox or an action of a row, every move leads to the first column.
  const columnOffset = columnOffsets[move] ?? 0;
  const targetColumn = cell === null ? 0 : listCells(row).indexOf(cell) + columnOffset;
  const targetCell = getAtClampedIndex(listCells(targetRow), targetColumn);

  if (targetCell !== undefined) focusCell(targetCell);
  return targetCell !== cell;
}

/** Scrolls a cell into view and focuses it. `focus` alone would leave a partly hidden cell as it is, and center a cell that is out of sight. */
export function focusCell(cell: HTMLElement): void {
  cell.scrollIntoView({ block: 'nearest', inline: 'nearest' });
  revealColumn(cell);
  cell.focus({ preventScroll: true });
}

/** Returns null if the table does not show this cell. */
export const findCell = (rowId: string, fieldName: string) =>
  document.querySelector<HTMLElement>(`[data-id="${CSS.escape(rowId)}"] > [data-field="${fieldName}"]`);

function getAtClampedIndex<Item>(items: readonly Item[], index: number): Item | undefined {
  const clampedIndex = Math.max(0, Math.min(index, items.length - 1));
  return items[clampedIndex];
}

function listCells(row: Element | undefined): readonly HTMLElement[] {
  return Array.from(row?.querySelectorAll<HTMLElement>(cellSelector) ?? []);
}
