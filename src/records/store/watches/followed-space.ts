import { setTimeout as delay } from 'node:timers/promises';
import {
  ClusterUnavailableError,
  NodeOutdatedError,
  OverloadedError,
  RulesReplacedError,
} from '../../../replicaset/errors.js';
import type { Space } from '../../model/space.js';
import { CursorExpiredError, unknownLogEnd, type ChangeLogPosition } from '../../query/position.js';
import type { ChangeFeed } from '../changes/feed.js';
import type { Arrival } from './journal.js';
import type { LogStamps } from './log-stamps.js';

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

/** A live query or a subscription that depends on a space. */
export interface SpaceListener {
  /** True if the listener waits, instead of failing, while the leader has an older version or config.yaml than the gateway. */
  readonly waitsForNodes: boolean;
  /** Called when changes of the space can have been missed. */
  invalidate(space: Space): void;
  /** Called when rows have moved to another shard, or when the reading of a log has failed. Their further changes may never arrive from that log. */
  noteInterruption?(): void;
  /** Called now and then while the log grows. */
  noteProgress?(): void;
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

/** How long a read waits for log entries. The gateway normally gets them within milliseconds of their commit. */
export const logTimeoutMs = 1_000;
/** The least time between two calls of `noteProgress`, which cost time for each listener. */
const progressIntervalMs = 1_000;

interface FollowerOptions {
  readonly attachSources: AttachSources;
  readonly onChange: (arrival: Arrival) => void;
  /** Called before the listeners are invalidated. */
  readonly onGap: () => void;
}

interface OpenLog {
  /** The changes up to this number are unknown. */
  readonly startNumber: number;
  /** The last entry that has arrived. */
  position: ChangeLogPosition;
}

interface Waiter {
  readonly isDone: () => boolean;
  readonly finish: (isDone: boolean) => void;
}

/** Reads the change logs of a space on all shards, once for all listeners. */
export class FollowedSpace {
  readonly space: Space;
  readonly listeners = new Set<SpaceListener>();
  /** Resolves when `isReady` becomes true. It never does if the listeners fail instead. */
  readonly ready: Promise<void>;
  readonly #options: FollowerOptions;
  readonly #detach: Detach;
  /** The log of each shard. Null until it is open. */
  readonly #logs = new Map<ShardSource, OpenLog | null>();
  readonly #waiters = new Set<Waiter>();
  #isReady = false;
  readonly #readiness = Promise.withResolvers<void>();
  #readyTimer: NodeJS.Timeout | undefined;
  #progressTimer: NodeJS.Timeout | undefined;

  constructor(space: Space, options: FollowerOptions) {
    this.space = space;
    this.#options = options;
    this.ready = this.#readiness.promise;
    this.#detach = options.attachSources(space, (source) => {
      const abortController = new AbortController();
      void this.#followWithRetries(source, abortController.signal);
      return () => abortController.abort();
    });
  }

  /** True once the logs are open, which shows that the leader records the changes of the space. A shard that is down can be missing. */
  get isReady(): boolean {
    return this.#isReady;
  }

  /** The last entry that has arrived from each shard whose log is open. */
  get positions(): Map<string, ChangeLogPosition> {
    const positions = new Map<string, ChangeLogPosition>();
    for (const [source, log] of this.#logs) if (log !== null) positions.set(source.shardName(), log.position);
    return positions;
  }

  /** Stops reading all logs. */
  close(): void {
    this.#detach();
    clearTimeout(this.#readyTimer);
    clearTimeout(this.#progressTimer);
  }

  /** True if the shard can store rows of the space. */
  hasLogOn(shard: string): boolean {
    return this.#findSource(shard) !== undefined;
  }

  /** Returns the number of the last entry that has arrived from a shard, or `unknownLogEnd`. */
  findLastNumber(shard: string): number {
    return this.#findLog(shard)?.position.number ?? unknownLogEnd;
  }

  /** Asks a shard where its log ends now. Resolves to `unknownLogEnd` if the shard has no log. Rejects like `ChangeFeed.readLogEnd`. */
  async readLastNumber(shard: string): Promise<number> {
    const end = await this.#findSource(shard)?.feed.readLogEnd(this.space);
    return end?.number ?? unknownLogEnd;
  }

  /** Resolves to true if each change that the replies with these stamps can lack has arrived, or will arrive. */
  async hasStartedBefore(stamps: LogStamps): Promise<boolean> {
    await this.#waitUntil(() => this.#isReady);
    return this.#listOwnShards(stamps).every((shard) => {
      const startNumber = this.#findLog(shard)?.startNumber ?? Infinity;
      return startNumber <= stamps.findEnd('first', { space: this.space, shard });
    });
  }

  /** Resolves to true when each change that the replies with these stamps can include has arrived, or to false after a timeout. */
  async waitForStamps(stamps: LogStamps): Promise<boolean> {
    const ends = this.#listOwnShards(stamps).map((shard) => ({
      shard,
      number: stamps.findEnd('last', { space: this.space, shard }),
    }));
    if (ends.some(({ number }) => number === unknownLogEnd)) return false;
    return this.#waitUntil(() => ends.every(({ shard, number }) => this.findLastNumber(shard) >= number));
  }

  #listOwnShards(stamps: LogStamps): readonly string[] {
    return stamps.shards.filter((shard) => this.hasLogOn(shard));
  }

  #findSource(shard: string): ShardSource | undefined {
    for (const source of this.#logs.keys()) if (source.shardName() === shard) return source;
    return undefined;
  }

  #findLog(shard: string): OpenLog | null {
    const source = this.#findSource(shard);
    return (source && this.#logs.get(source)) ?? null;
  }

  /** Resolves to true when a condition on the logs holds, or to false after a timeout. */
  #waitUntil(isDone: () => boolean): boolean | Promise<boolean> {
    if (isDone()) return true;
    return new Promise((resolve) => {
      const finish = (result: boolean): void => {
        clearTimeout(timer);
        this.#waiters.delete(waiter);
        resolve(result);
      };
      const timer = setTimeout(finish, logTimeoutMs, false);
      const waiter = { isDone, finish };
      this.#waiters.add(waiter);
    });
  }

  #wakeWaiters(): void {
    for (const { isDone, finish } of this.#waiters) if (isDone()) finish(true);
  }

  async #followWithRetries(source: ShardSource, signal: AbortSignal): Promise<void> {
    this.#logs.set(source, null);
    while (!signal.aborted) {
      try {
        await this.#followFromEnd(source, signal);
      } catch (error) {
        if (signal.aborted) break;
        // An expired cursor fails no listener: the retry starts at the end of the log, and invalidates all of them.
        if (!(error instanceof CursorExpiredError)) this.#failListeners(error);
        for (const listener of this.listeners) listener.noteInterruption?.();
        await delay(liveRetryDelayMs);
      }
    }
    this.#logs.delete(source);
    // The shard was removed.
    for (const listener of this.listeners) listener.noteInterruption?.();
  }

  /** Ends each listener for which the error is not temporary. The last one that ends closes this object, which stops the retries. */
  #failListeners(error: unknown): void {
    for (const listener of this.listeners) {
      const toleratesOutdatedNode = this.#isReady || listener.waitsForNodes;
      // The feed has already given the gateway time to load the released files.
      const isFinal =
        error instanceof RulesReplacedError || !isTemporaryOutage(error, { toleratesOutdatedNode });
      if (isFinal) listener.fail(error);
    }
  }

  /** Passes on the entries from the current end of a log on. */
  async #followFromEnd(source: ShardSource, signal: AbortSignal): Promise<void> {
    const end = await source.feed.readLogEnd(this.space);
    if (signal.aborted) return;

    const entries = source.feed.subscribe(this.space, end, (entry) => entry);
    const unsubscribe = () => void entries.return(undefined);
    signal.addEventListener('abort', unsubscribe);
    try {
      const log: OpenLog = { startNumber: end.number, position: end };
      this.#logs.set(source, log);
      this.#noteOpenedLog();

      const { space } = this;
      for await (const entry of entries) {
        if (entry.link === undefined)
          this.#options.onChange({ space, shard: source.shardName(), entry, positionBefore: log.position });
        else for (const listener of this.listeners) listener.noteInterruption?.();
        log.position = entry;
        this.#wakeWaiters();
        this.#progressTimer ??= setTimeout(() => this.#reportProgress(), progressIntervalMs).unref();
      }
    } finally {
      signal.removeEventListener('abort', unsubscribe);
    }
  }

  #noteOpenedLog(): void {
    if (this.#isReady) {
      // Listeners have read rows already, and the changes before the start of this log are unknown.
      this.#options.onGap();
      for (const listener of this.listeners) listener.invalidate(this.space);
      this.#wakeWaiters();
    } else if ([...this.#logs.values()].includes(null)) {
      this.#readyTimer ??= setTimeout(() => this.#becomeReady(), logTimeoutMs);
    } else {
      this.#becomeReady();
    }
  }

  #becomeReady(): void {
    clearTimeout(this.#readyTimer);
    this.#isReady = true;
    this.#readiness.resolve();
    this.#wakeWaiters();
  }

  #reportProgress(): void {
    this.#progressTimer = undefined;
    for (const listener of this.listeners) listener.noteProgress?.();
  }
}
