import {
  type Cache,
  InMemoryCache,
  type OperationVariables,
  type Reference,
  type TypePolicies,
} from '@apollo/client';
import { hasLiveResults, type LiveQueries } from './live-queries.js';
import { createPagePolicies, pageTypes } from './page-merger.js';
import { dataIdFromObject, exemptVersions, noteVersions } from './versions.js';

/**
 * Apollo's cache, adapted to the versions of rows, to live queries, and to a change of user.
 *
 * This class and the objects that it holds use `private`, not `#`: an application can put its client behind a deep proxy, such as
 * `reactive` of Vue, through which a `#` member cannot be read.
 */
export class GatewayCache extends InMemoryCache {
  private readonly liveQueries: LiveQueries;
  /** Null unless writes are discarded. */
  private discardedCount: number | null = null;
  /**
   * True from the write of a live result until the next change or microtask. A write in a batch reaches its watchers only when the
   * batch ends.
   */
  private isAfterLiveResult = false;

  constructor(typePolicies: TypePolicies, liveQueries: LiveQueries) {
    const pagePolicies = createPagePolicies(() => this.isAfterLiveResult);
    super({
      dataIdFromObject,
      possibleTypes: pageTypes,
      typePolicies: { ...pagePolicies, ...exemptVersions(typePolicies) },
    });
    this.liveQueries = liveQueries;
  }

  /** Runs `work`, and discards what it writes synchronously. Returns true if there was such a write. */
  discardWritesOf(work: () => void): boolean {
    this.discardedCount = 0;
    try {
      work();
      return this.discardedCount > 0;
    } finally {
      this.discardedCount = null;
    }
  }

  override write<Data = unknown, Variables extends OperationVariables = OperationVariables>(
    options: Cache.WriteOptions<Data, Variables>,
  ): Reference | undefined {
    if (this.discardedCount !== null) {
      this.discardedCount += 1;
      return undefined;
    }
    noteVersions(options.query, options.result);
    this.isAfterLiveResult = hasLiveResults(options.query);
    if (this.isAfterLiveResult) queueMicrotask(() => (this.isAfterLiveResult = false));
    return super.write(options);
  }

  override evict(options: Cache.EvictOptions): boolean {
    this.isAfterLiveResult = false;
    return super.evict(options);
  }

  override modify<Entity extends Record<string, unknown>>(options: Cache.ModifyOptions<Entity>): boolean {
    this.isAfterLiveResult = false;
    return super.modify(options);
  }

  /**
   * Apollo fetches a query again when another result leaves its data incomplete, such as by a new row with other fields. If that
   * result is live too, an open live query gets the row from the gateway anyway, so its watchers keep their data until then.
   */
  override watch<Data = unknown, Variables extends OperationVariables = OperationVariables>(
    watch: Cache.WatchOptions<Data, Variables>,
  ): () => void {
    const { callback, query, variables = {} } = watch;
    // Apollo keeps its own state in this object, so a copy would not do.
    watch.callback = (diff, lastDiff) => {
      const isDisplaced = !diff.complete && this.isAfterLiveResult;
      if (isDisplaced && this.liveQueries.isOpen(query, variables)) return;
      callback(diff, lastDiff);
    };
    return super.watch(watch);
  }
}
