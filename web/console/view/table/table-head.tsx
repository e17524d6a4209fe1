import { firstPage } from '../../state/address.js';
import { fieldTitle } from '../../state/values.js';
import { navigate } from '../navigation.js';
import { classOf } from './cell.js';
import type { Grid } from './grid.js';
import { Checkbox } from './table-row.js';

export function TableHead({ grid: { address, columns, listed, selection } }: { readonly grid: Grid }) {
  const { order: orderedBy, direction } = address;
  const orderBy = (order: string) =>
    navigate({
      ...firstPage,
      order,
      direction: order === orderedBy && direction === 'ASC' ? 'DESC' : 'ASC',
      ...(order !== orderedBy && { thenBy: '' }),
    });
  return (
    <thead>
      <tr>
        <th scope="col" class="select">
          <Checkbox label="Select all on this page" rows={listed} selection={selection} />
        </th>
        {columns.map((field) => {
          const { name, order } = field;
          const sort = order !== orderedBy ? 'none' : direction === 'ASC' ? 'ascending' : 'descending';
          return (
            <th key={name} scope="col" class={classOf(field)} aria-sort={sort}>
              {order === null ? (
                fieldTitle(field)
              ) : (
                <button type="button" class="order" onClick={() => orderBy(order)}>
                  {fieldTitle(field)}
                  <span aria-hidden="true" class="mark">
                    {sort === 'none' ? '' : sort === 'ascending' ? '↑' : '↓'}
                  </span>
                </button>
              )}
            </th>
          );
        })}
        <th scope="col" class="actions">
          <span class="visually-hidden">Actions</span>
        </th>
      </tr>
    </thead>
  );
}
