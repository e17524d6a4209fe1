import type { SpaceDescription } from '../../spaces.js';
import type { Search } from '../graphql/records.js';
import type { Address } from './address.js';
import { type Filter, filterFieldsOf, filterOfCondition } from './conditions.js';

const pageSize = 10;

export interface ListRequest {
  /** All that the user may read. */
  readonly spaces: readonly SpaceDescription[];
  readonly space: SpaceDescription;
  readonly address: Address;
}

/** The declared search by words. Otherwise the search inside all texts; then the one that indexes serve, if there are any. Pure. */
export function searchesOf(space: SpaceDescription): readonly [Search, ...Search[]] {
  const searched = space.fields.filter(({ name }) => space.search?.fields.includes(name));
  if (searched.length > 0) return [{ operator: 'words', fields: searched }];
  const fields = space.fields.filter(({ operators }) => operators.includes('contains'));
  const indexed = fields.filter(({ order }) => order !== null);
  const inside: Search = { operator: 'contains', fields };
  return indexed.length === 0 ? [inside] : [inside, { operator: 'startsWith', fields: indexed }];
}

/** The variables of the query for a page, without `read`. Pure. */
export function variablesOf(request: ListRequest, search: Search) {
  const { order, direction, thenBy, after, before } = request.address;
  const [field, thenDirection = 'ASC'] = thenBy.split('-');
  return {
    ...(before === '' ? { first: pageSize, ...(after !== '' && { after }) } : { last: pageSize, before }),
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

function filterOfText(space: SpaceDescription, { operator, fields }: Search, text: string): Filter {
  if (space.search !== undefined) return { [space.search.key]: text };
  return { [space.filterKeys.or]: fields.map(({ name }) => ({ [name]: { [operator]: text } })) };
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
