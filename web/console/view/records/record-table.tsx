import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { titleOf } from '../../../spaces.js';
import { copyCells } from '../table/copy-cells.js';
import type { Cursor, Grid } from '../table/grid.js';
import { TableHead } from '../table/table-head.js';
import { TableRow } from '../table/table-row.js';
import type { HeldRows } from '../table/use-held-rows.js';
import type { RecordsState } from './use-records.js';

interface Props extends Pick<Grid, 'space' | 'address' | 'columns' | 'selection'> {
  readonly records: RecordsState;
  readonly held: HeldRows;
}

/** The rows of a page, with the keys of a spreadsheet. */
export function RecordTable({ records: { page, isLoading }, held: { rows, hold }, ...list }: Props) {
  const { space, address, columns } = list;
  const [chosen, setCursor] = useState<Cursor | null>(null);
  const id = (rows.find(({ row }) => row.id === chosen?.id) ?? rows[0])?.row.id ?? '';
  const name = (columns.find((field) => field.name === chosen?.name) ?? columns[0])?.name ?? '';
  const grid: Grid = {
    ...list,
    listed: page?.nodes ?? [],
    cursor: { id, name, mode: id === chosen?.id && name === chosen.name ? chosen.mode : null },
    point: (rowId, field) => setCursor({ id: rowId, name: field, mode: null }),
    edit: ({ row, field }, mode) => {
      hold();
      setCursor({ id: row.id, name: field.name, mode });
    },
  };

  const scroller = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const element = scroller.current;
    if (element === null) return undefined;
    // The table ends with the window: see records.css.
    element.style.setProperty('--top', `${element.getBoundingClientRect().top + scrollY}px`);
    element.style.setProperty('--columns', String(columns.length));
    const copy = (event: ClipboardEvent) =>
      copyCells(event, element, { space, columns, rows: rows.map(({ row }) => row) });
    document.addEventListener('copy', copy);
    return () => document.removeEventListener('copy', copy);
  });
  useLayoutEffect(
    () => scroller.current?.scrollTo({ top: 0 }),
    [address.page, address.after, address.before, address.order, address.direction],
  );

  return (
    // Its cells scroll it: it needs no stop of its own.
    <div ref={scroller} class="scroll rows" tabIndex={-1}>
      <table class="records" role="grid" aria-multiselectable aria-busy={isLoading} data-testid={space.many}>
        <caption class="visually-hidden">{titleOf(space.many)}</caption>
        <TableHead grid={grid} />
        <tbody>
          {rows.map((each) => (
            <TableRow key={each.row.id} {...each} grid={grid} />
          ))}
        </tbody>
      </table>
    </div>
  );
}
