/* The focus of the browser is the place in the table. It moves at once, so the next key finds the new cell. */

export type Step = 'here' | 'up' | 'down' | 'left' | 'right' | 'first' | 'last' | 'pageUp' | 'pageDown';

/** The cells with a value. */
export const cellSelector = '[data-field]';

/** The cell that has the focus, or had it last; at first the top left one. */
export const currentCell = () => document.querySelector<HTMLElement>(`${cellSelector}[tabindex="0"]`);

/** The column of a cell, and the rows of the page from its own on. */
export interface Corner {
  readonly name: string;
  readonly ids: readonly string[];
}

/** Null unless a cell has the focus. */
export function focusedCorner(): Corner | null {
  const name = document.activeElement?.closest<HTMLElement>(cellSelector)?.dataset['field'];
  const ids = [];
  for (
    let row: Element | null | undefined = document.activeElement?.closest('tr');
    row;
    row = row.nextElementSibling
  )
    ids.push(row.getAttribute('data-id') ?? '');
  return name === undefined ? null : { name, ids };
}

const rowSteps: Partial<Record<Step, number>> = { up: -1, down: 1, pageUp: -10, pageDown: 10 };
const columnSteps: Partial<Record<Step, number>> = { left: -1, right: 1, first: -Infinity, last: Infinity };

const within = <Item>(items: readonly Item[], index: number): Item | undefined =>
  items[Math.max(0, Math.min(index, items.length - 1))];

const cellsOf = (row: Element | undefined) =>
  Array.from(row?.querySelectorAll<HTMLElement>(cellSelector) ?? []);

/** Moves the focus from the cell around an element. It stops at the edges, and returns false if it stays in that cell. */
export function focusNeighbor(from: Element, step: Step): boolean {
  const [cell, row] = [from.closest<HTMLElement>(cellSelector), from.closest('tr')];
  if (row === null) return false;
  const rows = Array.from(row.parentElement?.children ?? []);
  // From the checkbox or an action of a row, the keys lead to its first cell.
  const column = cell === null ? 0 : cellsOf(row).indexOf(cell) + (columnSteps[step] ?? 0);
  const next = within(cellsOf(within(rows, rows.indexOf(row) + (rowSteps[step] ?? 0))), column);
  next?.focus({ preventScroll: true });
  // `focus` alone would leave a cell that is partly hidden, and center one that is out of sight.
  next?.scrollIntoView({ block: 'nearest', inline: 'nearest' });
  return next !== cell;
}
