import type { Clock } from '../base/clock.js';
import { asObject } from '../base/json.js';
import {
  CancelledError,
  ClusterUnavailableError,
  OverloadedError,
  StoppingError,
} from '../replicaset/errors.js';
import type { ReplicaSet, ReplicaSetObserver, WriteOptions } from '../replicaset/replica-set.js';
import { isRejected, type Reply } from '../tarantool/reply.js';
import { BucketMap } from './bucket-map.js';
import { firstShard, type Shard, type Shards } from './shards.js';

/** Its shard has the spaces without a sharding key. */
export const homeBucket = 1;

/** A bucket is between two shards for some milliseconds. */
const pauseMs = { first: 2, longest: 50 };
/** As many as a replica set can have in flight. */
const maxWaiting = 10_000;
const refreshTimeoutMs = 1000;

/** Sends requests to the shard that has their bucket. It retries only for buckets that move; all else is left to the replica sets. */
export class BucketRouter {
  readonly shards: Shards;
  readonly bucketCount: number;
  readonly map: BucketMap;
  /** The replica set with the home bucket. */
  readonly home: ReplicaSet & Pick<ReplicaSetObserver, 'view'>;
  readonly #clock: Clock;
  readonly #refreshing = new Set<Shard>();
  #waiting = 0;

  constructor(shards: Shards, bucketCount: number, clock: Clock) {
    this.shards = shards;
    this.bucketCount = bucketCount;
    this.#clock = clock;
    const map = (this.map = new BucketMap(shards, bucketCount));
    this.home = {
      read: (fn, args, options) =>
        this.withBucket(homeBucket, options, ({ replicaSet }) => replicaSet.read(fn, args, options)),
      write: (fn, args, options) =>
        this.withBucket(homeBucket, options, ({ replicaSet }) => replicaSet.write(fn, args, options)),
      get view() {
        return (map.ownerOf(homeBucket) ?? firstShard(shards)).replicaSet.view;
      },
    };
  }

  /** Calls the owner of the bucket until the reply is not WRONG_BUCKET. Rejects like `call`, or like `retry`. */
  withBucket(bucket: number, options: WriteOptions, call: (shard: Shard) => Promise<Reply>): Promise<Reply> {
    return this.retry(options, async () => {
      const shard = this.map.ownerOf(bucket);
      if (shard === null) return undefined;
      const reply = await call(shard).catch(this.ignoreIfRemoved(shard));
      if (reply === undefined || !isRejected(reply, 'WRONG_BUCKET')) return reply;
      this.map.learn(shard, reply['buckets']);
      return undefined;
    });
  }

  /**
   * Repeats an attempt until it has a result, and looks for the buckets in between. Rejects with ClusterUnavailableError at the
   * deadline, with CancelledError or OverloadedError.
   */
  async retry<T>(options: WriteOptions, attempt: (failures: number) => Promise<T | undefined>): Promise<T> {
    const startedAt = this.#clock.now();
    for (let failures = 0; ; failures++) {
      const result = await attempt(failures);
      if (result !== undefined) return result;
      for (const shard of this.shards.all) void this.#refresh(shard);
      await this.#pause(Math.min(pauseMs.first * 2 ** failures, pauseMs.longest));
      if (options.signal?.aborted === true) throw new CancelledError('The client disconnected');
      if (this.#clock.now() >= options.deadlineAt) throw this.#unavailable(startedAt);
    }
  }

  /** A handler for the failure of a call. A shard that has left config.yaml has given its buckets away. */
  ignoreIfRemoved(shard: Shard): (error: unknown) => undefined {
    return (error) => {
      if (!(error instanceof StoppingError) || this.shards.all.includes(shard)) throw error;
    };
  }

  async #pause(ms: number): Promise<void> {
    if (this.#waiting >= maxWaiting) throw new OverloadedError(`${maxWaiting} requests wait for a bucket`);
    this.#waiting += 1;
    await new Promise((resolve) => void setTimeout(resolve, ms));
    this.#waiting -= 1;
  }

  /** Faster than the next poll. No request waits for it, so a shard that is down delays nothing. */
  async #refresh(shard: Shard): Promise<void> {
    if (this.#refreshing.has(shard) || shard.replicaSet.view.leader === null) return;
    this.#refreshing.add(shard);
    try {
      const deadlineAt = this.#clock.now() + refreshTimeoutMs;
      const options = { target: { kind: 'leader' }, deadlineAt, isBackground: true } as const;
      const { buckets } = await shard.replicaSet.read('replicaset.status', [], options);
      this.map.learn(shard, asObject(buckets)['readable']);
    } catch {
      // The polls of the replica set report what is wrong with it.
    } finally {
      this.#refreshing.delete(shard);
    }
  }

  #unavailable(startedAt: number): ClusterUnavailableError {
    const leaderless = this.shards.all.find(({ replicaSet }) => replicaSet.view.leader === null);
    const { term, leader, previousLeader } = (leaderless?.replicaSet ?? this.home).view;
    const waitedMs = Math.round(this.#clock.now() - startedAt);
    const reason = leaderless === undefined ? '' : `: ${leaderless.name} has no leader`;
    const summary = `No shard served a bucket of the request within ${waitedMs} ms${reason}`;
    return new ClusterUnavailableError({ summary, term, lastLeader: leader ?? previousLeader, waitedMs });
  }
}

/** Null without `sharding`. */
export const createBucketRouter = (shards: Shards, clock: Clock): BucketRouter | null =>
  shards.bucketCount === null ? null : new BucketRouter(shards, shards.bucketCount, clock);
