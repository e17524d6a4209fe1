/**
 * Scatter-gather reads. Each result names the buckets that it covers, so the gateway can make sure that exactly one result covers each
 * bucket, even while buckets move.
 */
import type { ReplicaSetRequestOptions } from '../replicaset/replica-set.js';
import type { BucketRouter } from './bucket-router.js';
import type { BucketSet } from './bucket-set.js';
import type { Shard } from './shards.js';

/** The part of a read that goes to one shard. */
export interface ScatterRequest {
  readonly shard: Shard;
  /** The buckets to read, as ranges such as `1-1500,1502`; or true for all buckets that the shard has. */
  readonly buckets: string | true;
  /** True if only the leader may reply: followers can disagree about buckets for as long as they lag. */
  readonly needsLeader: boolean;
}

interface ShardResult {
  /** The buckets that the result covers, as ranges. */
  readonly buckets?: string | undefined;
}

/** The result of one shard. */
export interface ScatterReply<T> {
  readonly shard: Shard;
  /** The buckets that the result covers. */
  readonly buckets: BucketSet;
  /** True if the shard was asked for all its buckets, not for specific ranges. */
  readonly isWholeShard: boolean;
  readonly result: T;
}

/** One read of many buckets. The methods reject with the errors of `readShard` and of `BucketRouter.retry`. */
export class Scatter<T extends ShardResult> {
  readonly #router: BucketRouter;
  readonly #options: ReplicaSetRequestOptions;
  readonly #readShard: (request: ScatterRequest) => Promise<T>;

  constructor(
    router: BucketRouter,
    options: ReplicaSetRequestOptions,
    readShard: (request: ScatterRequest) => Promise<T>,
  ) {
    this.#router = router;
    this.#options = options;
    this.#readShard = readShard;
  }

  /** Reads all buckets of the cluster. */
  async readAllBuckets(): Promise<readonly ScatterReply<T>[]> {
    const replies = await this.#readWholeShards();
    return this.#readMissingBuckets(this.#router.map.allBuckets, replies);
  }

  /** Reads the wanted buckets. `shard` is where they were last seen, and is asked first; null if no such shard is known. */
  async readBuckets(wanted: BucketSet, shard: Shard | null): Promise<readonly ScatterReply<T>[]> {
    const requests = shard === null ? [] : [{ shard, buckets: String(wanted), needsLeader: false }];
    const replies = await this.#sendAll(requests);
    return this.#readMissingBuckets(wanted, replies);
  }

  /**
   * Asks each shard for all its buckets, and starts over if two replies cover the same bucket. A moving bucket can be in no reply.
   *
   * Keeping just one copy of such a bucket would be wrong. It could have been read on its old shard, and then changed on its new shard
   * before that shard replied. Each reply has a position in its shard's change log, and a subscriber that continues from these
   * positions would miss that change.
   */
  #readWholeShards(): Promise<readonly ScatterReply<T>[]> {
    // The router repeats the callback for as long as it returns undefined.
    return this.#router.retry(this.#options, async (failures) => {
      const { owners } = this.#router.map;
      if (owners === null) return undefined;

      const requests = owners.map((shard): ScatterRequest => ({
        shard,
        buckets: true,
        needsLeader: failures > 0,
      }));
      const replies = await this.#sendAll(requests);
      if (replies.length === 0 || hasOverlap(replies)) return undefined;
      return replies;
    });
  }

  /** Asks the current owners for the wanted buckets that no reply covers yet, until all are covered. Resolves to all replies. */
  #readMissingBuckets(
    wanted: BucketSet,
    earlierReplies: readonly ScatterReply<T>[],
  ): Promise<readonly ScatterReply<T>[]> {
    const replies = [...earlierReplies];
    let missing = findUncovered(wanted, earlierReplies);

    return this.#router.retry(this.#options, async () => {
      if (missing.isEmpty) return replies;

      const missingByOwner = [...this.#router.map.groupByOwner(missing)];
      const requests = missingByOwner.map(([shard, buckets]) => ({
        shard,
        buckets: String(buckets),
        needsLeader: true,
      }));
      const newReplies = await this.#sendAll(requests);

      replies.push(...newReplies);
      missing = findUncovered(missing, newReplies);
      return missing.isEmpty ? replies : undefined;
    });
  }

  async #sendAll(requests: readonly ScatterRequest[]): Promise<readonly ScatterReply<T>[]> {
    const replies = await Promise.all(requests.map((request) => this.#send(request)));
    return replies.filter((reply) => reply !== null);
  }

  /** Reads from one shard. Resolves to null if the shard was removed, or has none of the requested buckets. */
  async #send(request: ScatterRequest): Promise<ScatterReply<T> | null> {
    const { shard } = request;
    const result = await this.#readShard(request).catch(this.#router.ignoreIfRemoved(shard));
    if (result === undefined || result.buckets === '') return null;

    const buckets = this.#router.map.parse(result.buckets);
    return { shard, buckets, isWholeShard: request.buckets === true, result };
  }
}

/** True if two replies cover the same bucket. */
function hasOverlap(replies: readonly ScatterReply<unknown>[]): boolean {
  return replies.some(({ buckets }, index) => {
    const earlierReplies = replies.slice(0, index);
    return earlierReplies.some((earlier) => !buckets.intersection(earlier.buckets).isEmpty);
  });
}

/** Returns the wanted buckets that no reply covers. */
const findUncovered = (wanted: BucketSet, replies: readonly ScatterReply<unknown>[]): BucketSet =>
  replies.reduce((remaining, { buckets }) => remaining.difference(buckets), wanted);
