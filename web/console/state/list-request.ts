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

/** The search inside all texts; then the one that indexes serve, if there are any. Pure. */
export function searchesOf(space: SpaceDescription): readonly [Search, ...Search[]] {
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
    ...(text === ''
      ? []
      : [{ [or]: search.fields.map(({ name }) => ({ [name]: { [search.operator]: text } })) }]),
  ];
  return merge(parts) ?? { [and]: parts };
}

/** One object is preferred to `and`, which a large space can refuse. Null if a part would overwrite another. */
function merge(parts: readonly Filter[]): Filter | null {
  const merged = new Map<string, object>();
  for (const [key, part] of parts.flatMap((each) => Object.entries(each))) {
    const known = merged.get(key);
    if (known !== undefined && Object.keys(part).some((name) => Object.hasOwn(known, name))) return null;
    merged.set(key, known === undefined ? part : { ...known, ...part });
  }
  return Object.fromEntries(merged);
}
