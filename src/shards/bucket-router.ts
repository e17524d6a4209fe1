import { computeBackoffMs } from '../client/backoff.js';
import { sleep } from '../client/time.js';
import type { Clock } from '../base/clock.js';
import { asObject } from '../base/json.js';
import { noteWait } from '../base/queues.js';
import {
  CancelledError,
  ClusterUnavailableError,
  refuseAsOverloaded,
  StoppingError,
  formatWait,
} from '../replicaset/errors.js';
import type { ReplicaSet, ReplicaSetObserver, ReplicaSetRequestOptions } from '../replicaset/replica-set.js';
import { maxRequestsInFlight } from '../replicaset/router.js';
import { isRejected, type Reply } from '../tarantool/reply.js';
import { BucketMap } from './bucket-map.js';
import { getFirstShard, type Shard, type Shards } from './shards.js';

/** The bucket whose shard stores the spaces without a sharding key. */
export const homeBucket = 1;

/** The pauses between retries. They are short, because a moving bucket is between two shards for some milliseconds. */
const backoffLimits = { firstMs: 2, maxMs: 50 };
/** The limit of requests that wait for a bucket: as many as a replica set can have in flight. */
const maxWaiting = maxRequestsInFlight;
const refreshTimeoutMs = 1000;

/**
 * Sends requests to the shard that has their bucket. The router retries only if a bucket has moved: the replica set of each shard handles
 * all other failures.
 */
export class BucketRouter {
  readonly shards: Shards;
  readonly bucketCount: number;
  readonly map: BucketMap;
  /** A proxy for the replica set that currently has `homeBucket`. */
  readonly home: ReplicaSet & Pick<ReplicaSetObserver, 'view'>;
  readonly #clock: Clock;
  readonly #refreshingShards = new Set<Shard>();
  #waitingCount = 0;

  constructor(shards: Shards, bucketCount: number, clock: Clock) {
    this.shards = shards;
    this.bucketCount = bucketCount;
    this.#clock = clock;

    const map = new BucketMap(shards, bucketCount);
    this.map = map;
    this.home = {
      read: (request, options) =>
        this.callBucketOwner(homeBucket, options, ({ replicaSet }) => replicaSet.read(request, options)),
      write: (request, options) =>
        this.callBucketOwner(homeBucket, options, ({ replicaSet }) => replicaSet.write(request, options)),
      get view() {
        const homeShard = map.findOwner(homeBucket) ?? getFirstShard(shards);
        return homeShard.replicaSet.view;
      },
    };
  }

  /** Calls the owner of the bucket until the reply is not WRONG_BUCKET. Rejects with the errors of `call` and of `retry`. */
  callBucketOwner(
    bucket: number,
    options: ReplicaSetRequestOptions,
    call: (shard: Shard) => Promise<Reply>,
  ): Promise<Reply> {
    return this.retry(options, async () => {
      const shard = this.map.findOwner(bucket);
      if (shard === null) return undefined;

      const reply = await call(shard).catch(this.ignoreIfRemoved(shard));
      if (reply === undefined) return undefined;
      if (!isRejected(reply, 'WRONG_BUCKET')) return reply;

      // The rejection lists the buckets that the shard has now.
      this.map.recordClaim(shard, reply['buckets']);
      return undefined;
    });
  }

  /**
   * Repeats `attempt` for as long as it returns undefined, and refreshes the bucket map in between. Rejects with
   * ClusterUnavailableError at the deadline, with CancelledError if the client cancels, and with OverloadedError.
   */
  async retry<T>(
    options: ReplicaSetRequestOptions,
    attempt: (failures: number) => Promise<T | undefined>,
  ): Promise<T> {
    const startedAt = this.#clock.now();
    for (let failures = 0; ; failures++) {
      const result = await attempt(failures);
      if (result !== undefined) return result;

      for (const shard of this.shards.all) void this.#refreshBuckets(shard);
      await this.#pause(computeBackoffMs(failures, backoffLimits));

      if (options.signal?.aborted === true) throw new CancelledError('The client disconnected');
      if (this.#clock.now() >= options.deadlineAt) throw this.#createUnavailableError(startedAt);
    }
  }

  /**
   * Returns a `catch` handler that swallows the error of a shard that was closed because it has left config.yaml. Such a shard has
   * given its buckets away, so the request can be retried on another shard. The handler rethrows all other errors.
   */
  ignoreIfRemoved(shard: Shard): (error: unknown) => undefined {
    return (error) => {
      const wasRemoved = error instanceof StoppingError && !this.shards.all.includes(shard);
      if (!wasRemoved) throw error;
    };
  }

  async #pause(ms: number): Promise<void> {
    if (this.#waitingCount >= maxWaiting) throw refuseAsOverloaded('buckets');
    this.#waitingCount += 1;
    const noteEndOfWait = noteWait('buckets');
    await sleep(ms);
    noteEndOfWait();
    this.#waitingCount -= 1;
  }

  /** Asks a shard for its buckets, ahead of the next status poll. No request awaits the reply, so a shard that is down delays nothing. */
  async #refreshBuckets(shard: Shard): Promise<void> {
    if (this.#refreshingShards.has(shard) || shard.replicaSet.view.leader === null) return;
    this.#refreshingShards.add(shard);
    try {
      const deadlineAt = this.#clock.now() + refreshTimeoutMs;
      const options = { target: { kind: 'leader' }, deadlineAt, isBackground: true } as const;
      const { buckets } = await shard.replicaSet.read({ op: 'status' }, options);
      this.map.recordClaim(shard, asObject(buckets)['readable']);
    } catch {
      // The polls of the replica set report what is wrong with it.
    } finally {
      this.#refreshingShards.delete(shard);
    }
  }

  #createUnavailableError(startedAt: number): ClusterUnavailableError {
    const leaderlessShard = this.shards.all.find(({ replicaSet }) => replicaSet.view.leader === null);
    const { view } = leaderlessShard?.replicaSet ?? this.home;
    const { term, leader, previousLeader } = view;

    const waitedMs = Math.round(this.#clock.now() - startedAt);
    const reason = leaderlessShard === undefined ? '' : `: ${leaderlessShard.name} has no leader`;
    const summary = `No shard served a bucket of the request within ${formatWait(waitedMs)}${reason}`;
    return new ClusterUnavailableError({ summary, term, lastLeader: leader ?? previousLeader, waitedMs });
  }
}

/** Creates the router, or returns null if config.yaml has no `sharding`. */
export const createBucketRouter = (shards: Shards, clock: Clock): BucketRouter | null =>
  shards.bucketCount === null ? null : new BucketRouter(shards, shards.bucketCount, clock);
