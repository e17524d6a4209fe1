import { EventEmitter, once } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';
import { ClusterUnavailableError, NodeOutdatedError, OverloadedError } from '../../../replicaset/errors.js';
import type { Space } from '../../model/space.js';
import type { ChangeLogEntry } from '../../protocol/changes.js';
import { CursorExpiredError } from '../../query/position.js';
import type { ChangeFeed } from '../changes/feed.js';
import { RecentChanges } from './recent-changes.js';
import { WatchIndex } from './watch-index.js';
import { toWatchedChange, type Watch, type WatchedChange } from './watch.js';

/** Provides the change logs of one shard. */
interface ShardSource {
  readonly feed: ChangeFeed;
  readonly shardName: () => string;
}

type Detach = () => void;

/**
 * Calls `attach` for each present and future shard of a space, and the function that `attach` has returned when the shard is
 * removed. Returns a function that detaches all shards.
 */
export type AttachSources = (space: Space, attach: (source: ShardSource) => Detach) => Detach;

/** A live query that depends on a space. */
export interface SpaceListener {
  /** True if the query waits, instead of failing, while the leader has an older version or config.yaml than the gateway. */
  readonly waitsForNodes: boolean;
  /** Called when changes can have been missed, so that the query must run again. */
  invalidate(): void;
  /** Called with a change that can affect one of the query's watches. A watch describes rows that the query depends on. */
  considerChange(watch: Watch, change: WatchedChange): void;
  /** Called when the space cannot be followed. */
  fail(error: unknown): void;
}

/** The delay before a failed read of a log, or a failed run of a live query, is first retried. */
export const liveRetryDelayMs = 100;

/**
 * True if a live query should retry after this error, as during a failover. An outdated node can lead for a while during an upgrade.
 * A query that has worked before tolerates that, whereas a new query normally reports it.
 */
export function isTemporaryOutage(
  error: unknown,
  { toleratesOutdatedNode }: { toleratesOutdatedNode: boolean },
): boolean {
  if (error instanceof ClusterUnavailableError || error instanceof OverloadedError) return true;
  return toleratesOutdatedNode && error instanceof NodeOutdatedError;
}

/** Reads the change logs of a space on all shards, once for all live queries. live-query.ts explains how the queries use it. */
export class FollowedSpace {
  readonly space: Space;
  readonly listeners = new Set<SpaceListener>();
  readonly recentChanges = new RecentChanges();
  readonly watchIndex = new WatchIndex<{ readonly watch: Watch; readonly listener: SpaceListener }>();
  /** Stops reading all logs. */
  readonly close: () => void;
  /** The number of the last handled entry of each shard whose log has been opened. */
  readonly #lastNumbers = new Map<ShardSource, number>();
  /** Emits `entry` whenever a number in `#lastNumbers` is set. Any number of queries can wait for that. */
  readonly #events = new EventEmitter().setMaxListeners(0);

  constructor(space: Space, attachSources: AttachSources) {
    this.space = space;
    this.close = attachSources(space, (source) => {
      const abortController = new AbortController();
      void this.#followWithRetries(source, abortController.signal);
      return () => abortController.abort();
    });
  }

  /** True once a log has been opened, which shows that the leader records the changes of the space. */
  get isReady(): boolean {
    return this.#lastNumbers.size > 0;
  }

  /** Resolves when all entries of a shard up to a number were handled. Rejects if the signal aborts first. */
  async waitForEntry(shard: string, number: number, signal: AbortSignal): Promise<void> {
    while (!this.hasReached(shard, number)) await once(this.#events, 'entry', { signal });
  }

  /** True if all entries of a shard up to a number were handled. */
  hasReached(shard: string, number: number): boolean {
    for (const [source, lastNumber] of this.#lastNumbers) {
      if (lastNumber >= number && source.shardName() === shard) return true;
    }
    return false;
  }

  /** True if a log of the space has been opened on this shard. */
  followsShard(shard: string): boolean {
    return this.hasReached(shard, 0);
  }

  async #followWithRetries(source: ShardSource, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      try {
        await this.#followFromEnd(source, signal);
      } catch (error) {
        if (signal.aborted) break;
        // An expired cursor fails no query: the retry starts at the end of the log, and runs all queries again.
        if (!(error instanceof CursorExpiredError)) this.#failListeners(error);
        await delay(liveRetryDelayMs);
      }
    }
    this.#lastNumbers.delete(source);
  }

  /** Ends each query for which the error is not temporary. The last query that ends closes this object, which stops the retries. */
  #failListeners(error: unknown): void {
    for (const listener of this.listeners) {
      const toleratesOutdatedNode = this.isReady || listener.waitsForNodes;
      if (!isTemporaryOutage(error, { toleratesOutdatedNode })) listener.fail(error);
    }
  }

  /** Handles the entries from the current end of a log on. Earlier changes are unknown, so every query runs again. */
  async #followFromEnd(source: ShardSource, signal: AbortSignal): Promise<void> {
    const end = await source.feed.readLogEnd(this.space);
    if (signal.aborted) return;

    const entries = source.feed.subscribe(this.space, end, (entry) => entry);
    const unsubscribe = () => void entries.return(undefined);
    signal.addEventListener('abort', unsubscribe);
    try {
      this.#markHandled(source, end.number);
      this.recentChanges.markIncomplete();
      for (const listener of this.listeners) listener.invalidate();

      for await (const entry of entries) {
        // A link only records that rows have moved between shards.
        if (entry.link === undefined) this.#dispatchChange(source.shardName(), entry);
        this.#markHandled(source, entry.number);
      }
    } finally {
      signal.removeEventListener('abort', unsubscribe);
    }
  }

  #markHandled(source: ShardSource, number: number): void {
    this.#lastNumbers.set(source, number);
    this.#events.emit('entry');
  }

  #dispatchChange(shard: string, entry: ChangeLogEntry): void {
    const { rows, changedFields } = toWatchedChange(this.space, entry);
    const change = { rows, changedFields, space: this.space, shard, number: entry.number };
    this.recentChanges.add(change);
    for (const row of rows)
      this.watchIndex.forEachCandidate(row, changedFields, ({ watch, listener }) =>
        listener.considerChange(watch, change),
      );
  }
}
