import { listColumns, type SpaceDescription } from '../../../spaces.js';
import { type ConsoleAddress, firstPage } from '../../state/address.js';
import { formatFieldTitle } from '../../state/values.js';
import { navigate } from '../navigation.js';
import { type DropDownOptions, Select } from '../select.js';

interface Props {
  readonly space: SpaceDescription;
  readonly address: ConsoleAddress;
}

/** Follows the name of an order in the value of an option, as it does in `address.thenBy`. */
const descendingSuffix = '-DESC';

/** Chooses the order of the list, and the second order, for rows that are equal in the first. */
export function SortChooser({ space, address }: Props) {
  const firstOrder = address.direction === 'ASC' ? address.order : address.order + descendingSuffix;
  // Ids are unique, so an order by id has no ties.
  const secondOptions = address.order === 'ID' ? [] : listOrderOptions(space, ['ID', address.order]);

  function changeFirstOrder(value: string): void {
    const order = value.replace(descendingSuffix, '');
    const direction = value.endsWith(descendingSuffix) ? 'DESC' : 'ASC';
    const thenBy = order === address.order ? address.thenBy : '';
    navigate({ ...firstPage, order, direction, thenBy });
  }

  return (
    <>
      <label>
        Sort by
        <Select value={firstOrder} options={listOrderOptions(space, [])} onInput={changeFirstOrder} />
      </label>
      {secondOptions.length > 0 && (
        <label>
          Then by
          <Select
            value={address.thenBy}
            options={[['', '–'], ...secondOptions]}
            onInput={(thenBy) => navigate({ ...firstPage, thenBy })}
          />
        </label>
      )}
    </>
  );
}

function listOrderOptions(space: SpaceDescription, excludedOrders: readonly string[]): DropDownOptions {
  return listColumns(space).flatMap((field): DropDownOptions => {
    // `order` is the API's name for sorting by this field, or null if the list cannot be sorted by it.
    const { order } = field;
    if (order === null || excludedOrders.includes(order)) return [];
    const title = formatFieldTitle(field);
    return [
      [order, title],
      [order + descendingSuffix, `${title}, descending`],
    ];
  });
}
