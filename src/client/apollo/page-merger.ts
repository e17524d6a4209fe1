import { isReference, type PossibleTypesMap, type TypePolicies } from '@apollo/client';
import { getMainDefinition, isSubscriptionOperation } from '@apollo/client/utilities';
import { type DocumentNode, Kind } from 'graphql';
import { isObject } from '../json.js';
import { isLiveQuery } from './live-queries.js';

/** A supertype that no schema has. Its policy is inherited by the types that match a regular expression. */
const pageSupertype = '__Page';

/**
 * A page of a list has no id, so the cache replaces it with each result for the same arguments. This class merges the results of
 * live queries instead, each of which keeps its own fields current. Any other result still replaces the page, or an old
 * `totalCount` or cursor would stand beside new rows. `GatewayCache` explains why no member has a `#`.
 */
export class PageMerger {
  readonly possibleTypes: PossibleTypesMap = { [pageSupertype]: ['(Connection|PageInfo)_*$'] };
  readonly typePolicies: TypePolicies = {
    [pageSupertype]: { merge: (existing: unknown, incoming: unknown) => this.merge(existing, incoming) },
  };

  private readonly livePages = new WeakSet<object>();
  /** True if the latest write is a live result. */
  isWriterLive = false;

  /** Must be called before the cache writes a result of the document. */
  noteWriter(document: DocumentNode): void {
    this.isWriterLive = isLiveQuery(document) || isLiveSubscription(document);
  }

  private merge(existing: unknown, incoming: unknown): unknown {
    // A reference is a row of a space with a name like `connections`.
    if (!this.isWriterLive || !isObject(incoming) || isReference(incoming)) return incoming;
    const isExistingLive = isObject(existing) && this.livePages.has(existing);
    const page = isExistingLive ? { ...existing, ...incoming } : incoming;
    this.livePages.add(page);
    return page;
  }
}

function isLiveSubscription(document: DocumentNode): boolean {
  if (!isSubscriptionOperation(document)) return false;
  return getMainDefinition(document).selectionSet.selections.some(
    (each) => each.kind === Kind.FIELD && each.name.value === 'live',
  );
}
