import { EventEmitter, once } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';
import { ClusterUnavailableError, NodeOutdatedError, OverloadedError } from '../../../replicaset/errors.js';
import type { Space } from '../../model/space.js';
import type { Entry } from '../../protocol/changes.js';
import { CursorExpiredError } from '../../query/position.js';
import type { ChangeFeed } from '../changes/feed.js';
import { RecentChanges } from './recent-changes.js';
import { WatchIndex } from './watch-index.js';
import { changeIn, type Change, type Watch } from './watch.js';

/** The log of a space on one shard. */
export interface Source {
  readonly feed: ChangeFeed;
  readonly shardName: () => string;
}

/** Calls `attach` for each source of a space, and its result when that goes. Returns the function that ends this. */
export type AttachSources = (space: Space, attach: (source: Source) => () => void) => () => void;

export interface Listener {
  /** True if a leader that lacks the declaration is a pause, also before the log has begun. */
  readonly waitsForNodes: boolean;
  /** Its result can differ now. */
  invalidate(): void;
  /** The index has found one of its watches for a change. */
  consider(watch: Watch, change: Change): void;
  /** The space cannot be followed. */
  fail(error: unknown): void;
}

export const retryDelayMs = 100;

/** True for the errors of a failover. An older node can lead during an upgrade, but is no way to begin. */
export const isPause = (error: unknown, hasBegun: boolean): boolean =>
  error instanceof ClusterUnavailableError ||
  error instanceof OverloadedError ||
  (hasBegun && error instanceof NodeOutdatedError);

/** Follows the logs of a space for all of its live queries, and tells those that a change can concern. */
export class FollowedSpace {
  readonly space: Space;
  readonly listeners = new Set<Listener>();
  readonly recent = new RecentChanges();
  readonly watches = new WatchIndex<{ readonly watch: Watch; readonly listener: Listener }>();
  readonly close: () => void;
  /** The number of the last entry that was handled, by source. */
  readonly #ends = new Map<Source, number>();
  readonly #events = new EventEmitter().setMaxListeners(0);

  constructor(space: Space, attachSources: AttachSources) {
    this.space = space;
    this.close = attachSources(space, (source) => {
      const stopped = new AbortController();
      void this.#follow(source, stopped.signal);
      return () => stopped.abort();
    });
  }

  /** False until a leader has shown that it records the space. */
  get hasBegun(): boolean {
    return this.#ends.size > 0;
  }

  /** Resolves when all changes of a shard up to a number were handled. Rejects after the signal. */
  async reach(shard: string, number: number, signal: AbortSignal): Promise<void> {
    while (!this.hasReached(shard, number)) await once(this.#events, 'entry', { signal });
  }

  hasReached(shard: string, number: number): boolean {
    return [...this.#ends].some(([{ shardName }, end]) => end >= number && shardName() === shard);
  }

  async #follow(source: Source, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      try {
        await this.#read(source, signal);
      } catch (error) {
        if (signal.aborted) break;
        if (!(error instanceof CursorExpiredError)) this.#failListeners(error);
        await delay(retryDelayMs);
      }
    }
    return void this.#ends.delete(source);
  }

  /** Ends each query for which the error is no pause. The last listener that leaves stops all sources. */
  #failListeners(error: unknown): void {
    for (const listener of this.listeners) {
      if (!isPause(error, this.hasBegun || listener.waitsForNodes)) listener.fail(error);
    }
  }

  /** From the end of the log on. Whatever was before, every query runs again. */
  async #read(source: Source, signal: AbortSignal): Promise<void> {
    const end = await source.feed.endOf(this.space);
    if (signal.aborted) return;
    const entries = source.feed.subscribe(this.space, end, (entry) => entry);
    const stop = () => void entries.return(undefined);
    signal.addEventListener('abort', stop);
    try {
      this.#advance(source, end.number);
      this.recent.addGap();
      for (const listener of this.listeners) listener.invalidate();
      for await (const entry of entries) {
        if (entry.link === undefined) this.#handle(source.shardName(), entry);
        this.#advance(source, entry.number);
      }
    } finally {
      signal.removeEventListener('abort', stop);
    }
  }

  #advance(source: Source, number: number): void {
    this.#ends.set(source, number);
    this.#events.emit('entry');
  }

  #handle(shard: string, entry: Entry): void {
    const { rows, fields } = changeIn(this.space, entry);
    const change = { rows, fields, space: this.space, shard, number: entry.number };
    this.recent.add(change);
    for (const row of rows)
      this.watches.find(row, fields, ({ watch, listener }) => listener.consider(watch, change));
  }
}
