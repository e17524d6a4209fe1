import {
  type Cache,
  InMemoryCache,
  type OperationVariables,
  type Reference,
  type TypePolicies,
} from '@apollo/client';
import type { LiveQueries } from './live-queries.js';
import { PageMerger } from './page-merger.js';
import { dataIdFromObject, exemptVersions, noteVersions } from './versions.js';

/** Apollo's cache, adapted to the versions of rows, to live queries, and to a change of user. */
export class GatewayCache extends InMemoryCache {
  readonly #liveQueries: LiveQueries;
  readonly #pageMerger: PageMerger;
  /** Null unless writes are discarded. */
  #discardedCount: number | null = null;
  /** True from a write until the next microtask. A write in a batch reaches its watchers only when the batch ends. */
  #hasJustWritten = false;

  constructor(typePolicies: TypePolicies, liveQueries: LiveQueries) {
    const pageMerger = new PageMerger();
    super({
      dataIdFromObject,
      possibleTypes: pageMerger.possibleTypes,
      typePolicies: { ...pageMerger.typePolicies, ...exemptVersions(typePolicies) },
    });
    this.#liveQueries = liveQueries;
    this.#pageMerger = pageMerger;
  }

  /** Runs `work`, and discards what it writes synchronously. Returns true if there was such a write. */
  discardWritesOf(work: () => void): boolean {
    this.#discardedCount = 0;
    try {
      work();
      return this.#discardedCount > 0;
    } finally {
      this.#discardedCount = null;
    }
  }

  override write<Data = unknown, Variables extends OperationVariables = OperationVariables>(
    options: Cache.WriteOptions<Data, Variables>,
  ): Reference | undefined {
    if (this.#discardedCount !== null) {
      this.#discardedCount += 1;
      return undefined;
    }
    noteVersions(options.query);
    this.#pageMerger.noteWriter(options.query);
    if (!this.#hasJustWritten) queueMicrotask(() => (this.#hasJustWritten = false));
    this.#hasJustWritten = true;
    return super.write(options);
  }

  /**
   * Apollo fetches a query again when another result leaves its data incomplete, such as by a new row with other fields. An open
   * live query gets that row from the gateway anyway, so its watchers keep their data until then.
   */
  override watch<Data = unknown, Variables extends OperationVariables = OperationVariables>(
    watch: Cache.WatchOptions<Data, Variables>,
  ): () => void {
    const { callback, query, variables = {} } = watch;
    // Apollo keeps its own state in this object, so a copy would not do.
    watch.callback = (diff, lastDiff) => {
      const isDisplaced = !diff.complete && this.#hasJustWritten;
      if (isDisplaced && this.#liveQueries.isOpen(query, variables)) return;
      callback(diff, lastDiff);
    };
    return super.watch(watch);
  }
}
