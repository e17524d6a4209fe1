import { isReference, type PossibleTypesMap, type TypePolicies } from '@apollo/client';
import { isObject } from '../json.js';

/*
 * A page of a list has no id, so the cache replaces it with each result for the same arguments. The results of live queries are merged
 * instead, since each of them keeps its own fields current. Any other result still replaces the page, or an old `totalCount` or cursor
 * would stand beside new rows.
 */

/** A supertype that no schema has. Its policy is inherited by the types that match a regular expression. */
const pageSupertype = '__Page';

export const pageTypes: PossibleTypesMap = { [pageSupertype]: ['(Connection|PageInfo)_*$'] };

/** Returns the policies of `pageTypes`. Apollo does not tell a policy whose result it merges, so the cache answers that question. */
export function createPagePolicies(isWritingLiveResult: () => boolean): TypePolicies {
  const livePages = new WeakSet<object>();

  function merge(existing: unknown, incoming: unknown): unknown {
    // A reference is a row of a space with a name like `connections`.
    if (!isWritingLiveResult() || !isObject(incoming) || isReference(incoming)) return incoming;
    const isExistingLive = isObject(existing) && livePages.has(existing);
    const page = isExistingLive ? { ...existing, ...incoming } : incoming;
    livePages.add(page);
    return page;
  }

  return { [pageSupertype]: { merge } };
}
