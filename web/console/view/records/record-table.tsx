import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { camelCaseToTitle } from '../../../spaces.js';
import type { ApiRow } from '../../graphql/records.js';
import { copyCells } from '../table/copy-cells.js';
import type { Grid, GridCursor } from '../table/grid.js';
import {
  choosePinnedColumns,
  markScrolledEdges,
  measurePinnedColumns,
  revealColumn,
} from '../table/pinned-columns.js';
import { TableHead } from '../table/table-head.js';
import { TableRow } from '../table/table-row.js';
import { useDenials } from '../use-denials.js';
import type { RecordsState } from './use-records.js';
import { includesRow } from './use-selection.js';

interface Props extends Pick<Grid, 'space' | 'address' | 'columns' | 'selection'> {
  readonly records: RecordsState;
}

/** Shows one page of rows as a table that is edited like a spreadsheet. Owns the cursor, which is the current cell. */
export function RecordTable({ space, address, columns, selection, records }: Props) {
  const rows = records.rows.map(({ row }) => row);
  const pageRows = records.page?.nodes ?? [];
  const withDenials = useDenials(space, [...pageRows, ...(records.page?.departed?.nodes ?? [])]);
  const [chosenCursor, setChosenCursor] = useState<GridCursor | null>(null);
  const grid: Grid = {
    space,
    address,
    columns,
    pinnedColumns: choosePinnedColumns({ space, columns }),
    selection,
    selectableRows: rows.filter((row) => includesRow(pageRows, row)),
    cursor: resolveCursor(chosenCursor, rows, columns),
    moveCursor: (rowId, fieldName) => setChosenCursor({ rowId, fieldName, mode: null }),
    setCellMode: ({ row, field }, mode) => {
      records.holdOrder();
      setChosenCursor({ rowId: row.id, fieldName: field.name, mode });
    },
  };

  const scroller = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const element = scroller.current;
    if (element === null) return undefined;
    setLayoutVariables(element, columns.length);

    const onCopy = (event: ClipboardEvent) => copyCells(event, element, { columns, rows });
    document.addEventListener('copy', onCopy);
    return () => document.removeEventListener('copy', onCopy);
  });

  // The widths of the columns change with the window, and with the values of the cells.
  useLayoutEffect(() => {
    const element = scroller.current;
    if (element === null) return undefined;
    const observer = new ResizeObserver(() => measurePinnedColumns(element));
    for (const header of element.querySelectorAll('thead th')) observer.observe(header);
    observer.observe(element);
    return () => observer.disconnect();
  }, [columns.map(({ name }) => name).join()]);

  // Scrolls to the first row when the user chooses another page or another order.
  useLayoutEffect(
    () => scroller.current?.scrollTo({ top: 0 }),
    [address.page, address.after, address.before, address.order, address.direction],
  );

  return (
    // The container is no tab stop: keyboard users scroll it by moving between cells.
    <div
      ref={scroller}
      class="scroll rows"
      tabIndex={-1}
      onFocusIn={revealKeyboardFocus}
      onScroll={({ currentTarget }) => markScrolledEdges(currentTarget)}
    >
      <table
        class={space.can.update ? 'records editable' : 'records'}
        role="grid"
        aria-multiselectable
        aria-busy={records.isLoading}
        data-testid={space.many}
      >
        <caption class="visually-hidden">{camelCaseToTitle(space.many)}</caption>
        <TableHead grid={grid} />
        <tbody>
          {records.rows.map((markedRow) => (
            <TableRow
              key={markedRow.row.id}
              {...markedRow}
              row={withDenials(markedRow.row)}
              isUnread={records.unreadIds.includes(markedRow.row.id)}
              grid={grid}
            />
          ))}
        </tbody>
      </table>
    </div>
  );
}

/** A click must not scroll the table: the second click of a double click would hit another cell. */
function revealKeyboardFocus({ target }: FocusEvent): void {
  if (target instanceof Element && target.matches(':focus-visible')) revealColumn(target);
}

/**
 * Returns the cursor that the user has chosen, if its cell is still shown. A missing row is replaced by the first row,
 * and a missing column by the first column. `chosen` is null until the user focuses a cell.
 */
function resolveCursor(
  chosen: GridCursor | null,
  rows: readonly ApiRow[],
  columns: Grid['columns'],
): GridCursor {
  const row = rows.find(({ id }) => id === chosen?.rowId) ?? rows[0];
  const column = columns.find(({ name }) => name === chosen?.fieldName) ?? columns[0];
  const rowId = row?.id ?? '';
  const fieldName = column?.name ?? '';

  const isChosenCell = chosen !== null && chosen.rowId === rowId && chosen.fieldName === fieldName;
  return { rowId, fieldName, mode: isChosenCell ? chosen.mode : null };
}

/** Sets the variables with which table.css fits the height of the table and the width of its columns to the window. */
function setLayoutVariables(scroller: HTMLElement, columnCount: number): void {
  const topInDocument = scroller.getBoundingClientRect().top + scrollY;
  scroller.style.setProperty('--top', `${topInDocument}px`);
  scroller.style.setProperty('--columns', String(columnCount));
}
