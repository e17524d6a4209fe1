/* Converts an address, which is the navigation state in the URL, to the variables of a list query. In an address, '' means not set. */

import type { FieldDescription, SpaceDescription } from '../../spaces.js';
import type { SearchStrategy } from '../graphql/records.js';
import { type ConsoleAddress, formatConsoleAddress } from './address.js';
import { type FilterVariable, listFilterFields, buildConditionFilter } from './conditions.js';
import { buildIndirectFilter } from './indirect-search.js';
import { buildPagingArguments } from './pages.js';
import { buildSearchTextFilter, joinFilters } from './search.js';

export interface ConsoleListRequest {
  /** All spaces that the user may read. */
  readonly spaces: readonly SpaceDescription[];
  /** The space whose rows are listed. */
  readonly space: SpaceDescription;
  readonly address: ConsoleAddress;
}

export interface TableRequest extends ConsoleListRequest {
  /** The derived fields among the visible columns. The nodes compute only these. */
  readonly derived: readonly FieldDescription[];
  /** The ids of further rows to read: those that have left the page, but keep their places in the table. */
  readonly departedIds?: readonly string[];
}

/** Returns a key that identifies the listed rows. It ignores the choices that affect only the display, such as columns and dialogs. */
export const buildListKey = (address: ConsoleAddress): string =>
  formatConsoleAddress({ ...address, view: '', columns: '', groups: '', row: '', edit: '', remove: '' });

/** Returns the paging, filter and order variables of the query for a page. */
export function buildListVariables(
  request: ConsoleListRequest,
  search: SearchStrategy,
  { sortsByIds = false } = {},
) {
  const { space, address } = request;
  const chooseName = (name: string) => (sortsByIds ? name : (findLabelOrder(space, name) ?? name));
  return {
    ...buildPagingArguments(address),
    filter: buildFilter(request, search),
    orderBy: buildOrder(address, chooseName),
  };
}

/** An address names the order of a reference by its field, as in `DEPARTMENT_ID`. Returns the order by its label, if there is one. */
const findLabelOrder = ({ fields }: SpaceDescription, name: string | undefined): string | undefined =>
  name === 'ID' ? undefined : fields.find(({ order }) => order === name)?.relation?.labelOrder;

/** True if the list is to be sorted by the label of a reference. */
export const hasLabelOrder = ({ space, address }: ConsoleListRequest): boolean =>
  [address.order, address.thenBy.split('-')[0]].some((name) => findLabelOrder(space, name) !== undefined);

interface OrderVariable {
  readonly field: string;
  readonly direction: string;
  readonly thenBy?: OrderVariable;
}

function buildOrder(
  { order, direction, thenBy }: ConsoleAddress,
  chooseName: (name: string) => string,
): OrderVariable {
  const primaryOrder = { field: chooseName(order), direction };
  if (thenBy === '') return primaryOrder;

  // `thenBy` has the form `NAME` or `NAME-DESC`.
  const [secondField = '', secondDirection = 'ASC'] = thenBy.split('-');
  return { ...primaryOrder, thenBy: { field: chooseName(secondField), direction: secondDirection } };
}

/**
 * Returns the `read` variable, which says where to read. `bookmark` identifies the user's last write, if there was one. A read that can go
 * to a follower includes the bookmark, so that the result contains that write.
 */
export function buildReadVariable({ read, node }: ConsoleAddress, bookmark: string | null) {
  const source = node === '' ? { consistency: read } : { node };
  const mayReadFromFollower = node !== '' || read === 'REPLICA';
  return mayReadFromFollower && bookmark !== null ? { ...source, bookmark } : source;
}

/** Combines the valid conditions and the text of the search box into one filter. */
function buildFilter({ spaces, space, address }: ConsoleListRequest, search: SearchStrategy): FilterVariable {
  const { and: andKey, or: orKey } = space.filterKeys;
  const fields = listFilterFields(space, spaces);
  const conditionFilters = address.filter
    .map((condition) => buildConditionFilter(fields, condition))
    .filter((filter) => filter !== null);

  const needsOr = address.match === 'any' && conditionFilters.length > 1;
  const requiredFilters: FilterVariable[] = needsOr ? [{ [orKey]: conditionFilters }] : conditionFilters;

  const searchText = address.search.trim();
  if (searchText !== '') {
    const ownFilter = buildSearchTextFilter(space, search, searchText);
    const indirectFilters = (search.indirect ?? []).map((column) =>
      buildIndirectFilter({ spaces, space }, column, searchText),
    );
    requiredFilters.push(joinFilters(orKey, [ownFilter, ...indirectFilters]));
  }

  // One merged object is preferred to an `and` list, which the gateway can refuse for a large space.
  return mergeFilters(requiredFilters) ?? { [andKey]: requiredFilters };
}

/**
 * Merges filters into one object: `{ age: { gt: 1 } }` and `{ age: { lt: 9 } }` become `{ age: { gt: 1, lt: 9 } }`.
 * Returns null if one filter would overwrite a part of another.
 */
function mergeFilters(filters: readonly FilterVariable[]): FilterVariable | null {
  const merged = new Map<string, object | string>();
  const entries = filters.flatMap((filter) => Object.entries(filter));

  for (const [key, value] of entries) {
    const existing = merged.get(key);
    if (existing === undefined) {
      merged.set(key, value);
      continue;
    }

    // A string is the text of a word search, as in `{ search: 'ada' }`, and cannot be merged.
    if (typeof existing === 'string' || typeof value === 'string') return null;
    // An array is the operand of `and` or `or`, and cannot be merged either.
    if (Array.isArray(value)) return null;
    const overlaps = Object.keys(value).some((name) => Object.hasOwn(existing, name));
    if (overlaps) return null;
    merged.set(key, { ...existing, ...value });
  }
  return Object.fromEntries(merged);
}
