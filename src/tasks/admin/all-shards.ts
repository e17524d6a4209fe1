import { setTimeout as delay } from 'node:timers/promises';
import { BucketSet } from '../../shards/bucket-set.js';
import type { Shard, Shards } from '../../shards/shards.js';

interface BucketClaim {
  /** The ranges of the buckets that a shard has. Undefined without sharding. */
  readonly buckets?: string | undefined;
}

/** A bucket is between two shards for some milliseconds. During a long rebalancing, an approximate result beats a long wait. */
const maxRounds = 5;
const roundPauseMs = 50;

/** True if each bucket is in exactly one of the claims. Always true without sharding. */
export function hasEachBucketOnce(claims: readonly BucketClaim[], { bucketCount }: Shards): boolean {
  if (bucketCount === null) return true;

  let unclaimed = BucketSet.range(1, bucketCount);
  for (const { buckets = '' } of claims) {
    const claimed = BucketSet.parse(buckets);
    if (!claimed.difference(unclaimed).isEmpty) return false;
    unclaimed = unclaimed.difference(claimed);
  }
  return unclaimed.isEmpty;
}

/** Asks all shards at once, and again if a bucket has moved between their replies. Rejects like `ask`. */
export async function askAllShards<Reply extends BucketClaim>(
  shards: Shards,
  ask: (shard: Shard) => Promise<Reply>,
): Promise<readonly Reply[]> {
  for (let round = 1; ; round += 1) {
    const replies = await Promise.all(shards.all.map(ask));
    if (round === maxRounds || hasEachBucketOnce(replies, shards)) return replies;
    await delay(roundPauseMs);
  }
}
