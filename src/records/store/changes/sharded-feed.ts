import type { Clock } from '../../../base/clock.js';
import { createGenerator, type ClosableGenerator } from '../../../base/closable-generator.js';
import { homeBucket, type BucketRouter } from '../../../shards/bucket-router.js';
import { Scatter } from '../../../shards/scatter.js';
import type { Shard, Shards } from '../../../shards/shards.js';
import type { Space } from '../../model/space.js';
import { readChangeLogEnd, type ChangeLogEntry } from '../../protocol/changes.js';
import {
  logBeginning,
  CursorExpiredError,
  DeclarationReplacedError,
  type ChangeLogPosition,
  type ChangeLogPositions,
} from '../../query/position.js';
import { collectShardPositions } from '../sharded/sharded-page.js';
import { ChangeFeed, feedTimeoutMs, type LogSource, type SubscriberHooks } from './feed.js';
import { MergedLogs } from './merge.js';

/**
 * Delivers the changes of sharded spaces by merging one `ChangeFeed` per shard. Each change is delivered once, and the changes of a
 * row stay in order, also while its bucket moves to another shard.
 */
export class ShardedFeed {
  readonly #router: BucketRouter;
  readonly #clock: Clock;
  readonly #isReplaced: LogSource['isReplaced'];
  readonly #feeds = new WeakMap<Shard, ChangeFeed>();
  /** The calls of `#readLogEnds` in flight, which new subscribers share. */
  readonly #endReads = new Map<Space, Promise<ChangeLogPositions>>();

  constructor(router: BucketRouter, clock: Clock, isReplaced?: LogSource['isReplaced']) {
    this.#router = router;
    this.#clock = clock;
    this.#isReplaced = isReplaced;
  }

  /**
   * Yields an event for each change after a cursor, or from now on, like `ChangeFeed.subscribe`. Unless `after` has positions by
   * shard, all shards are asked first, which fails if a bucket is unavailable.
   */
  subscribe<T>(
    space: Space,
    after: ChangeLogPosition | ChangeLogPositions | null,
    toEvent: (entry: ChangeLogEntry, positions: ChangeLogPositions) => T | null,
    { prepare, onStart }: SubscriberHooks<ChangeLogPositions> = {},
  ): ClosableGenerator<T> {
    const logs = new MergedLogs((shardName, position) => {
      const subscribe = (feed: ChangeFeed) => feed.subscribe(space, position, (entry) => entry, { prepare });
      return this.#openShardLog(shardName, subscribe);
    });
    const starting = this.#findStartPositions(space, after).then((positions) => {
      if (after === null) onStart?.(positions);
      return positions;
    });
    logs.start(starting);

    const events = generateEvents(logs, toEvent);
    return createGenerator(
      () => events.next(),
      () => logs.close(),
    );
  }

  /** Returns the feed of one shard, which is created on first use. */
  getShardFeed(shard: Shard): ChangeFeed {
    return this.#feeds.getOrInsertComputed(
      shard,
      () =>
        new ChangeFeed({
          replicaSet: shard.replicaSet,
          clock: this.#clock,
          isShard: true,
          isReplaced: this.#isReplaced,
        }),
    );
  }

  /** Subscribes to a shard once the gateway knows it. The generator throws CursorExpiredError if the shard stays unknown or is removed. */
  #openShardLog(
    name: string,
    subscribe: (feed: ChangeFeed) => ClosableGenerator<ChangeLogEntry>,
  ): ClosableGenerator<ChangeLogEntry> {
    const { shards } = this.#router;
    const opening = waitForShard(shards, name).then((shard) => shard && subscribe(this.getShardFeed(shard)));

    const readNext = async () => {
      const log = await opening;
      if (log === undefined) throw new CursorExpiredError();
      return log.next().catch(rethrow);
    };
    const rethrow = (error: unknown): never => {
      const isShardRemoved = findShard(shards, name) === undefined;
      throw isShardRemoved ? new CursorExpiredError() : error;
    };
    const close = async () => {
      const log = await opening;
      return log?.return(undefined);
    };
    return createGenerator(readNext, close);
  }

  async #findStartPositions(
    space: Space,
    after: ChangeLogPosition | ChangeLogPositions | null,
  ): Promise<ChangeLogPositions> {
    const hasPositionsByShard = after !== null && !('number' in after);
    if (hasPositionsByShard) return after;

    const reading = this.#endReads.getOrInsertComputed(space, () =>
      this.#readLogEnds(space).finally(() => this.#endReads.delete(space)),
    );
    const ends = await reading;
    if (after === null) return ends;

    // A cursor with a single position was made before the space was sharded. All rows were then on the home shard. So all changes on
    // other shards are newer than the cursor.
    const homeShard = this.#router.map.findOwner(homeBucket)?.name;
    const positions = new Map<string, ChangeLogPosition>();
    for (const shard of ends.keys()) positions.set(shard, shard === homeShard ? after : logBeginning);
    return positions;
  }

  /** Reads the current end of the log on each shard that has buckets. */
  async #readLogEnds(space: Space): Promise<ChangeLogPositions> {
    const options = { deadlineAt: this.#clock.now() + feedTimeoutMs };
    const scatter = new Scatter(this.#router, options, ({ shard, buckets }) =>
      readChangeLogEnd(shard.replicaSet, { space, buckets }, options),
    );
    const ends = collectShardPositions(await scatter.readAllBuckets());
    if (ends === null) throw new TypeError('A reply without a position');
    return ends;
  }
}

/** Yields the event for each merged entry, unless it is null. Closes the logs at the end. */
async function* generateEvents<T>(
  logs: MergedLogs,
  toEvent: (entry: ChangeLogEntry, positions: ChangeLogPositions) => T | null,
): ClosableGenerator<T> {
  try {
    for (;;) {
      const entry = await logs.next();
      if (entry === null) return;
      const event = toEvent(entry, logs.positions);
      if (event !== null) yield event;
    }
  } catch (error) {
    // Adds the positions at which the subscription resumes with the new declaration of the spaces.
    if (error instanceof DeclarationReplacedError) throw new DeclarationReplacedError(logs.positions);
    throw error;
  } finally {
    logs.close();
  }
}

const findShard = (shards: Shards, name: string) => shards.all.find((shard) => shard.name === name);

/** Waits until this gateway knows a shard: nodes and other gateways can learn of a new shard first. Resolves to undefined on a timeout. */
function waitForShard(shards: Shards, name: string): Promise<Shard | undefined> {
  return new Promise((resolve) => {
    const finish = (): void => {
      clearTimeout(timer);
      unsubscribe();
      resolve(findShard(shards, name));
    };
    const finishIfKnown = (): void => {
      if (findShard(shards, name) !== undefined) finish();
    };
    const timer = setTimeout(finish, feedTimeoutMs).unref();
    const unsubscribe = shards.onChange(finishIfKnown);
    finishIfKnown();
  });
}
