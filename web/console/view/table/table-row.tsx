import { useMemo } from 'preact/hooks';
import { titleOf } from '../../../spaces.js';
import type { Row } from '../../graphql/records.js';
import { formatAddress, toAddress } from '../../state/address.js';
import type { MarkedRow } from '../../state/marked-rows.js';
import { nameOf } from '../../state/values.js';
import { navigate } from '../navigation.js';
import { type Selection, toggleRows } from '../records/use-selection.js';
import { stateOf } from './cell-edits.js';
import { Cell, pageOfRow } from './cell.js';
import { onRowKey } from './grid-keys.js';
import type { Grid } from './grid.js';

export function TableRow({ grid, row, mark }: MarkedRow & { readonly grid: Grid }) {
  const { space, selection, cursor } = grid;
  const cells = useCells(grid, row);
  const name = nameOf(space, row);
  const hiddenName = <span class="visually-hidden"> {name}</span>;
  const tabIndex = cursor.id === row.id ? 0 : -1;
  const point = () => grid.point(row.id, cursor.name);
  const isListed = grid.listed.some(({ id }) => id === row.id);
  const actions = (['edit', 'remove'] as const).filter(
    (each) => space.can[each === 'edit' ? 'update' : each],
  );
  return (
    <tr
      class={isListed ? undefined : 'left'}
      aria-selected={selection.rows.some(({ id }) => id === row.id)}
      data-id={row.id}
      data-mark={mark}
      onKeyDown={(event) => onRowKey(event, grid, row)}
    >
      <td class="select" onFocusIn={point}>
        <Checkbox
          label={`Select ${name}`}
          rows={isListed ? [row] : []}
          selection={selection}
          tabIndex={tabIndex}
        />
      </td>
      {cells}
      <td class="actions" onFocusIn={point}>
        {mark !== undefined && <span class="row-mark">{mark}</span>}
        <a href={pageOfRow(grid, row)} tabIndex={tabIndex}>
          Open{hiddenName}
        </a>
        {actions.map((action) => (
          <button
            key={action}
            type="button"
            tabIndex={tabIndex}
            onClick={() => navigate({ [action]: toAddress(row.id) })}
          >
            {titleOf(action)}
            {hiddenName}
          </button>
        ))}
      </td>
    </tr>
  );
}

/** A page can have thousands of cells. A key or a reply renders only those of its row. */
function useCells(grid: Grid, row: Row) {
  const { space, address, columns, cursor } = grid;
  const states = columns.flatMap((field) => [field, ...Object.values(stateOf({ space, row, field }))]);
  return useMemo(
    () => columns.map((field) => <Cell key={field.name} grid={grid} row={row} field={field} />),
    [row, formatAddress(address), cursor.id === row.id && `${cursor.name} ${cursor.mode}`, ...states],
  );
}

interface CheckboxProps {
  readonly label: string;
  readonly rows: readonly Row[];
  readonly selection: Selection;
  readonly tabIndex?: number;
}

export function Checkbox({ label, rows, selection, tabIndex = 0 }: CheckboxProps) {
  const { length } = rows.filter((row) => selection.rows.some(({ id }) => id === row.id));
  return (
    <input
      type="checkbox"
      aria-label={label}
      tabIndex={tabIndex}
      checked={length > 0 && length === rows.length}
      indeterminate={length > 0 && length < rows.length}
      onChange={() => toggleRows(selection, rows)}
    />
  );
}
