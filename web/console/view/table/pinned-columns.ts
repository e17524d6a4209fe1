import type { FieldDescription } from '../../../spaces.js';
import { hasNumberInput } from '../../state/values.js';
import type { Grid } from './grid.js';

/*
 * A pinned column stays in view while the table scrolls sideways: at the left edge once the user has scrolled past the column, and at
 * the right edge until then. table.css does the pinning. The functions here measure what it cannot know.
 */

/** Two columns are enough for a first and a last name. More would leave too little room for the other columns. */
const pinClasses = ['pinned first-pin', 'pinned second-pin'];

/** A label that begins further right would stick to the right edge, and cover the columns before it. */
const maxColumnsBeforeLabel = 2;

/** Returns the columns that tell which row this is: the label if it is among the first columns, or else the primary key. */
export function choosePinnedColumns({ space, columns }: Pick<Grid, 'space' | 'columns'>): Grid['columns'] {
  const labelColumns = columns.filter(({ name }) => space.labelFields.includes(name));
  const hasEarlyLabel = columns
    .slice(0, maxColumnsBeforeLabel + 1)
    .some((field) => labelColumns.includes(field));
  const namingColumns = hasEarlyLabel ? labelColumns : columns.filter(({ isKey }) => isKey);
  return namingColumns.slice(0, pinClasses.length);
}

/** Returns the CSS classes that pin a column, and that align a column of numbers. */
export function getColumnClass({ pinnedColumns }: Grid, field: FieldDescription): string {
  // A reference shows a label, even if it stores a number.
  const alignment = hasNumberInput(field) && field.relation === null ? 'number' : '';
  const pin = pinClasses[pinnedColumns.indexOf(field)] ?? '';
  return `${alignment} ${pin}`.trim();
}

const isSticky = (cell: Element): boolean => {
  const { position, left, right } = getComputedStyle(cell);
  return position === 'sticky' && (left !== 'auto' || right !== 'auto');
};

/** Sets a variable such as `--actions-width` for each column that can stick to an edge, so that these columns do not overlap. */
export function measurePinnedColumns(scroller: HTMLElement): void {
  const widths = ['select', 'first-pin', 'second-pin', 'actions'].map((name) => {
    const header = scroller.querySelector(`thead .${name}`);
    const width = header !== null && isSticky(header) ? header.getBoundingClientRect().width : 0;
    return { name, width };
  });
  for (const { name, width } of widths) scroller.style.setProperty(`--${name}-width`, `${width}px`);
  markScrolledEdges(scroller);
}

/** Tells pinned.css on which sides the table has columns out of view. */
export function markScrolledEdges(scroller: HTMLElement): void {
  const { scrollLeft, scrollWidth, clientWidth } = scroller;
  scroller.toggleAttribute('data-more-left', scrollLeft > 0);
  // The widths are rounded, and `scrollLeft` is not.
  scroller.toggleAttribute('data-more-right', scrollWidth - clientWidth - scrollLeft > 1);
}

/** Scrolls sideways until no pinned column covers the cell of this element. A browser takes a covered cell for visible. */
export function revealColumn(element: Element): void {
  const cell = element.closest('td, th');
  const scroller = element.closest('.scroll');
  if (cell === null || scroller === null || isSticky(cell)) return;

  const rowCells = Array.from(cell.parentElement?.children ?? []);
  const position = rowCells.indexOf(cell);
  const measureSticky = (cells: readonly Element[]) =>
    cells.filter(isSticky).reduce((sum, sticky) => sum + sticky.getBoundingClientRect().width, 0);

  const scrollerLeft = scroller.getBoundingClientRect().left;
  const freeLeft = scrollerLeft + measureSticky(rowCells.slice(0, position));
  const freeRight = scrollerLeft + scroller.clientWidth - measureSticky(rowCells.slice(position + 1));

  // An open editor can be wider than its cell. If there is too little room, the left edge is the one that is shown.
  const { left, right } = (element.closest('.editor') ?? cell).getBoundingClientRect();
  const hiddenOnRight = Math.max(0, right - freeRight);
  scroller.scrollBy(Math.min(hiddenOnRight, left - freeLeft), 0);
}
