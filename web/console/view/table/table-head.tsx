import { camelCaseToTitle, type FieldDescription } from '../../../spaces.js';
import { type ConsoleAddress, firstPage } from '../../state/address.js';
import { FieldTitle } from '../field-title.js';
import { navigate } from '../navigation.js';
import type { Grid } from './grid.js';
import { getColumnClass } from './pinned-columns.js';
import { SelectionCheckbox } from './table-row.js';

type SortState = 'none' | 'ascending' | 'descending';

const sortArrows: Record<SortState, string> = { none: '', ascending: '↑', descending: '↓' };

/** The header row of the editable table. A click on a title sorts the list by changing the address (the URL fragment). */
export function TableHead({ grid }: { readonly grid: Grid }) {
  const { columns, selectableRows, selection } = grid;
  return (
    <thead>
      <tr>
        <th scope="col" class="select">
          <SelectionCheckbox label="Select all on this page" rows={selectableRows} selection={selection} />
        </th>
        {columns.map((field) => (
          <ColumnHeader key={field.name} field={field} grid={grid} />
        ))}
        <th scope="col" class="actions">
          <span class="visually-hidden">Actions</span>
        </th>
      </tr>
    </thead>
  );
}

function ColumnHeader({ field, grid }: { field: FieldDescription; grid: Grid }) {
  const { address } = grid;
  // `order` is the API's name for sorting by this field, or null if the list cannot be sorted by it.
  const { order } = field;
  const sortState = getSortState(field, address);
  return (
    <th
      scope="col"
      class={getColumnClass(grid, field)}
      aria-sort={sortState}
      data-type={formatFieldType(field)}
    >
      {order === null ? (
        <FieldTitle field={field} />
      ) : (
        <button type="button" class="order" onClick={() => sortBy(order, address)}>
          <FieldTitle field={field} />
          <span aria-hidden="true" class="mark">
            {sortArrows[sortState]}
          </span>
        </button>
      )}
    </th>
  );
}

/** Returns the text below the title of a column: the GraphQL type, or the space to which a reference leads. */
function formatFieldType({ type, values, relation }: FieldDescription): string {
  if (relation !== null) return `→ ${camelCaseToTitle(relation.many)}`;
  return values === null ? type : 'Enum';
}

function getSortState(field: FieldDescription, address: ConsoleAddress): SortState {
  if (field.order !== address.order) return 'none';
  return address.direction === 'ASC' ? 'ascending' : 'descending';
}

/** Reverses the direction if the list already has this order. Otherwise sorts ascending, and drops the second order. */
function sortBy(order: string, address: ConsoleAddress): void {
  if (order === address.order) {
    const direction = address.direction === 'ASC' ? 'DESC' : 'ASC';
    navigate({ ...firstPage, order, direction });
  } else {
    navigate({ ...firstPage, order, direction: 'ASC', thenBy: '' });
  }
}
