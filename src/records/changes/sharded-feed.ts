import type { Clock } from '../../clock.js';
import { createGenerator, type ClosableGenerator } from '../../closable-generator.js';
import { homeBucket, type BucketRouter } from '../../shards/bucket-router.js';
import { BucketSet } from '../../shards/bucket-set.js';
import type { Shard, Shards } from '../../shards/shards.js';
import type { Space } from '../space.js';
import { ChangeFeed } from './feed.js';
import { MergedLogs } from './merge.js';
import { beginning, CursorExpiredError, type Position, type Positions } from './position.js';
import { parseSegment } from './read-segment.js';
import type { Entry } from './segment.js';

/** Longer than an election, and than a gateway needs to notice a saved config.yaml. */
const waitLimitMs = 10_000;

/** The changes of sharded spaces: each once, and those of a row in order, while buckets move. */
export class ShardedFeed {
  readonly #buckets: BucketRouter;
  readonly #clock: Clock;
  readonly #feeds = new WeakMap<Shard, ChangeFeed>();
  /** Reads in flight, which subscribers without a cursor share. */
  readonly #ends = new Map<Space, Promise<Positions>>();

  constructor(buckets: BucketRouter, clock: Clock) {
    this.#buckets = buckets;
    this.#clock = clock;
  }

  /** Like `ChangeFeed.subscribe`. Without `Positions`, it first needs all buckets, and can reject like a list. */
  subscribe<T>(
    space: Space,
    after: Position | Positions | null,
    eventOf: (entry: Entry, positions: Positions) => T | null,
  ): ClosableGenerator<T> {
    const merged = new MergedLogs((shard, position) => this.#open(space, shard, position));
    merged.start(this.#startOf(space, after));
    async function* follow(): ClosableGenerator<T> {
      try {
        for (let entry = await merged.next(); entry !== null; entry = await merged.next()) {
          const event = eventOf(entry, merged.positions);
          if (event !== null) yield event;
        }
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

  #open(space: Space, name: string, after: Position): ClosableGenerator<Entry> {
    const { shards } = this.#buckets;
    const opened = waitForShard(shards, name).then(
      (shard) => shard && this.#feedOf(shard).subscribe(space, after, (entry) => entry),
    );
    const fail = (error: unknown): never => {
      throw findShard(shards, name) === undefined ? new CursorExpiredError() : error;
    };
    return createGenerator(
      async () => (await opened)?.next().catch(fail) ?? fail(new CursorExpiredError()),
      async () => (await opened)?.return(undefined),
    );
  }

  #feedOf(shard: Shard): ChangeFeed {
    const feed =
      this.#feeds.get(shard) ??
      new ChangeFeed({ replicaSet: shard.replicaSet, clock: this.#clock, isShard: true });
    this.#feeds.set(shard, feed);
    return feed;
  }

  async #startOf(space: Space, after: Position | Positions | null): Promise<Positions> {
    if (after !== null) return 'number' in after ? this.#fromHome(after) : after;
    const ends = this.#ends.get(space) ?? this.#readEnds(space).finally(() => this.#ends.delete(space));
    this.#ends.set(space, ends);
    return ends;
  }

  /** For a cursor from before the space was sharded. */
  async #fromHome(position: Position): Promise<Positions> {
    const { map, bucketCount } = this.#buckets;
    const deadlineAt = this.#clock.now() + waitLimitMs;
    const owners = await this.#buckets.retry(
      { deadlineAt },
      async () => map.divide(BucketSet.range(1, bucketCount)) ?? undefined,
    );
    return new Map(
      Array.from(owners, ([{ name }, own]) => [name, own.has(homeBucket) ? position : beginning]),
    );
  }

  /** The ends of the logs of shards that have each bucket exactly once. */
  #readEnds(space: Space): Promise<Positions> {
    const { map, bucketCount } = this.#buckets;
    const options = { target: { kind: 'leader' }, deadlineAt: this.#clock.now() + waitLimitMs } as const;
    const read = async (shard: Shard) => {
      const reply = await shard.replicaSet.read(
        'records.get',
        [{ space: space.name, changes: {}, buckets: true }],
        options,
      );
      return { shard, start: parseSegment(space, reply).start, own: BucketSet.parse(reply['buckets']) };
    };
    return this.#buckets.retry(options, async () => {
      let rest = BucketSet.range(1, bucketCount);
      const ends = await Promise.all(Array.from(map.divide(rest)?.keys() ?? [], read));
      for (const { own } of ends) {
        if (!own.difference(rest).isEmpty) return undefined;
        rest = rest.difference(own);
      }
      return rest.isEmpty ? new Map(ends.map(({ shard, start }) => [shard.name, start])) : undefined;
    });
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
