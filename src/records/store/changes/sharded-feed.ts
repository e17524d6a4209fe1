import type { Clock } from '../../../base/clock.js';
import { createGenerator, type ClosableGenerator } from '../../../base/closable-generator.js';
import { homeBucket, type BucketRouter } from '../../../shards/bucket-router.js';
import { Scatter } from '../../../shards/scatter.js';
import type { Shard, Shards } from '../../../shards/shards.js';
import type { Space } from '../../model/space.js';
import { getEnd, type Entry } from '../../protocol/changes.js';
import {
  beginning,
  CursorExpiredError,
  DeclarationReplacedError,
  type Position,
  type Positions,
} from '../../query/position.js';
import { positionsOf } from '../sharded/sharded-page.js';
import { ChangeFeed, waitLimitMs, type LogSource } from './feed.js';
import { MergedLogs } from './merge.js';
import type { PrepareRow } from './row-matcher.js';

/** The changes of sharded spaces: each once, and those of a row in order, while buckets move. */
export class ShardedFeed {
  readonly #buckets: BucketRouter;
  readonly #clock: Clock;
  readonly #isReplaced: LogSource['isReplaced'];
  readonly #feeds = new WeakMap<Shard, ChangeFeed>();
  /** Reads in flight, which subscribers without a cursor share. */
  readonly #ends = new Map<Space, Promise<Positions>>();

  constructor(buckets: BucketRouter, clock: Clock, isReplaced?: LogSource['isReplaced']) {
    this.#buckets = buckets;
    this.#clock = clock;
    this.#isReplaced = isReplaced;
  }

  /** Like `ChangeFeed.subscribe`. Without `Positions`, it first needs all buckets, and can reject like a list. */
  subscribe<T>(
    space: Space,
    after: Position | Positions | null,
    eventOf: (entry: Entry, positions: Positions) => T | null,
    prepare?: PrepareRow,
  ): ClosableGenerator<T> {
    const merged = new MergedLogs((shard, position) =>
      this.#open(shard, (feed) => feed.subscribe(space, position, (entry) => entry, prepare)),
    );
    merged.start(this.#startOf(space, after));
    async function* follow(): ClosableGenerator<T> {
      try {
        for (let entry = await merged.next(); entry !== null; entry = await merged.next()) {
          const event = eventOf(entry, merged.positions);
          if (event !== null) yield event;
        }
      } catch (error) {
        throw error instanceof DeclarationReplacedError
          ? new DeclarationReplacedError(merged.positions)
          : error;
      } finally {
        merged.close();
      }
    }
    const events = follow();
    return createGenerator(
      () => events.next(),
      () => merged.close(),
    );
  }

  #open(name: string, subscribe: (feed: ChangeFeed) => ClosableGenerator<Entry>): ClosableGenerator<Entry> {
    const { shards } = this.#buckets;
    const opened = waitForShard(shards, name).then((shard) => shard && subscribe(this.feedOf(shard)));
    const fail = (error: unknown): never => {
      throw findShard(shards, name) === undefined ? new CursorExpiredError() : error;
    };
    return createGenerator(
      async () => (await opened)?.next().catch(fail) ?? fail(new CursorExpiredError()),
      async () => (await opened)?.return(undefined),
    );
  }

  feedOf(shard: Shard): ChangeFeed {
    const feed =
      this.#feeds.get(shard) ??
      new ChangeFeed({
        replicaSet: shard.replicaSet,
        clock: this.#clock,
        isShard: true,
        isReplaced: this.#isReplaced,
      });
    this.#feeds.set(shard, feed);
    return feed;
  }

  async #startOf(space: Space, after: Position | Positions | null): Promise<Positions> {
    if (after !== null && !('number' in after)) return after;
    const reading = this.#ends.get(space) ?? this.#readEnds(space).finally(() => this.#ends.delete(space));
    this.#ends.set(space, reading);
    const ends = await reading;
    if (after === null) return ends;
    // The cursor is from before the space was sharded.
    const home = this.#buckets.map.ownerOf(homeBucket)?.name;
    return new Map(Array.from(ends.keys(), (shard) => [shard, shard === home ? after : beginning]));
  }

  /** The positions that a list would have now. */
  async #readEnds(space: Space): Promise<Positions> {
    const options = { deadlineAt: this.#clock.now() + waitLimitMs };
    const scatter = new Scatter(this.#buckets, options, ({ shard, buckets }) =>
      getEnd(shard.replicaSet, { space, buckets }, options),
    );
    const ends = positionsOf(await scatter.all());
    if (ends === null) throw new TypeError('A reply without a position');
    return ends;
  }
}

const findShard = ({ all }: Shards, name: string) => all.find((shard) => shard.name === name);

/** Nodes and other gateways can learn of a new shard first. Resolves to undefined if this gateway does not follow in time. */
function waitForShard(shards: Shards, name: string): Promise<Shard | undefined> {
  return new Promise((resolve) => {
    const finish = (): void => {
      clearTimeout(timer);
      unsubscribe();
      resolve(findShard(shards, name));
    };
    const check = () => findShard(shards, name) && finish();
    const timer = setTimeout(finish, waitLimitMs).unref();
    const unsubscribe = shards.onChange(check);
    check();
  });
}
