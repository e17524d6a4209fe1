import type { SpaceDescription } from '../../spaces.js';
import type { Search } from '../graphql/records.js';
import { type Address, formatAddress } from './address.js';
import { type Filter, filterFieldsOf, filterOfCondition } from './conditions.js';
import { windowOf } from './pages.js';
import { filterOfText } from './search.js';

export interface ListRequest {
  /** All that the user may read. */
  readonly spaces: readonly SpaceDescription[];
  readonly space: SpaceDescription;
  readonly address: Address;
}

/** Equal for addresses that list the same rows. Pure. */
export const listKeyOf = (address: Address): string =>
  formatAddress({ ...address, view: '', columns: '', groups: '', row: '', edit: '', remove: '' });

/** The variables of the query for a page, without `read`. Pure. */
export function variablesOf(request: ListRequest, search: Search) {
  const { order, direction, thenBy } = request.address;
  const [field, thenDirection = 'ASC'] = thenBy.split('-');
  return {
    ...windowOf(request.address),
    filter: filterOf(request, search),
    orderBy: {
      field: order,
      direction,
      ...(thenBy !== '' && { thenBy: { field, direction: thenDirection } }),
    },
  };
}

/** Reads from followers include the bookmark of the last mutation, so that they return the user's own writes. Pure. */
export function readOptionsOf({ read, node }: Address, bookmark: string | null) {
  const isFollower = node !== '' || read === 'REPLICA';
  return {
    ...(node === '' ? { consistency: read } : { node }),
    ...(isFollower && bookmark !== null && { bookmark }),
  };
}

function filterOf({ spaces, space, address }: ListRequest, search: Search): Filter {
  const { and, or } = space.filterKeys;
  const fields = filterFieldsOf(space, spaces);
  const conditions = address.filter
    .map((each) => filterOfCondition(fields, each))
    .filter((each) => each !== null);
  const text = address.search.trim();
  const parts = [
    ...(address.match === 'any' && conditions.length > 1 ? [{ [or]: conditions }] : conditions),
    ...(text === '' ? [] : [filterOfText(space, search, text)]),
  ];
  return merge(parts) ?? { [and]: parts };
}

/** One object is preferred to `and`, which a large space can refuse. Null if a part would overwrite another. */
function merge(parts: readonly Filter[]): Filter | null {
  const merged = new Map<string, object | string>();
  for (const [key, part] of parts.flatMap((each) => Object.entries(each))) {
    const known = merged.get(key);
    if (known === undefined) merged.set(key, part);
    else if (typeof known === 'string' || typeof part === 'string') return null;
    else if (Object.keys(part).some((name) => Object.hasOwn(known, name))) return null;
    else merged.set(key, { ...known, ...part });
  }
  return Object.fromEntries(merged);
}
