import type { NodeView, ReplicaSetView } from '../replicaset/view.js';
import { BucketSet } from './bucket-set.js';
import { attachToShards, type Shard, type Shards } from './shards.js';

/** The buckets that a shard has last reported as its own. */
interface BucketClaim {
  readonly shard: Shard;
  /** The unparsed form of `buckets`, as the node has sent it, such as `1-1500,1502`. */
  readonly ranges: unknown;
  readonly buckets: BucketSet;
}

/**
 * Remembers which shard owns each bucket. The map learns from status polls and from replies. It is only a hint: each node checks whether
 * it has the buckets of a request.
 */
export class BucketMap {
  /** All buckets of the cluster. */
  readonly allBuckets: BucketSet;
  readonly #shards: Shards;
  /**
   * The polled statuses that were already applied. The same status stays in the snapshots (views) of a shard until the next poll.
   * Applying it again would overwrite a newer claim that came with the reply to a request.
   */
  readonly #seenStatuses = new WeakSet<object>();
  /** The claims, newest first. The newest claim to a bucket wins, because a shard that is down cannot withdraw its claim. */
  #claims: readonly BucketClaim[] = [];

  constructor(shards: Shards, bucketCount: number) {
    this.allBuckets = BucketSet.range(1, bucketCount);
    this.#shards = shards;

    attachToShards(shards, (shard) => {
      this.#learnFromView(shard, shard.replicaSet.view);
      const unsubscribe = shard.replicaSet.onView((view) => this.#learnFromView(shard, view), {
        isBackground: true,
      });
      return () => {
        unsubscribe();
        this.#claims = this.#claims.filter((claim) => claim.shard !== shard);
      };
    });
  }

  /** Returns the shard that has the bucket; null while the bucket is between two shards, or no node of its shard has replied yet. */
  findOwner(bucket: number): Shard | null {
    for (const { shard, buckets } of this.#claims) if (buckets.has(bucket)) return shard;
    return null;
  }

  /** The shards that have buckets. Null if the list may be incomplete, because a shard that has never replied may own the unclaimed buckets. */
  get owners(): readonly Shard[] | null {
    const hasSilentShard = this.#claims.length < this.#shards.all.length;
    if (hasSilentShard && this.#hasUnclaimedBuckets()) return null;

    const bucketsByOwner = this.groupByOwner(this.allBuckets);
    return [...bucketsByOwner.keys()];
  }

  /** Parses bucket ranges. Most replies repeat the ranges of a known claim, whose parsed set is then reused. */
  parse(ranges: unknown): BucketSet {
    const equalClaim = this.#claims.find((claim) => claim.ranges === ranges);
    return equalClaim?.buckets ?? BucketSet.parse(ranges);
  }

  /** Divides buckets among their owners, and omits the buckets that have no known owner. */
  groupByOwner(wanted: BucketSet): ReadonlyMap<Shard, BucketSet> {
    const parts = new Map<Shard, BucketSet>();
    let remaining = wanted;
    for (const { shard, buckets } of this.#claims) {
      const part = remaining.intersection(buckets);
      if (!part.isEmpty) parts.set(shard, part);
      remaining = remaining.difference(part);
    }
    return parts;
  }

  /** Replaces the claim of a shard. `ranges` has all readable buckets of the shard, as a node has sent them. */
  recordClaim(shard: Shard, ranges: unknown): void {
    const oldClaim = this.#claims.find((claim) => claim.shard === shard);
    if (oldClaim?.ranges === ranges) return;
    // A late reply can come from a shard that has been removed.
    if (!this.#shards.all.includes(shard)) return;

    const newClaim = { shard, ranges, buckets: BucketSet.parse(ranges) };
    const otherClaims = this.#claims.filter((claim) => claim !== oldClaim);
    this.#claims = [newClaim, ...otherClaims];
  }

  #hasUnclaimedBuckets(): boolean {
    let unclaimed = this.allBuckets;
    for (const { buckets } of this.#claims) unclaimed = unclaimed.difference(buckets);
    return !unclaimed.isEmpty;
  }

  /** Updates the claim of a shard from its view: the last polled status of each of its nodes. */
  #learnFromView(shard: Shard, view: ReplicaSetView): void {
    const bucketStatus = this.#findTrustedNode(shard, view)?.status?.buckets;
    if (bucketStatus === undefined || this.#seenStatuses.has(bucketStatus)) return;

    this.#seenStatuses.add(bucketStatus);
    this.recordClaim(shard, bucketStatus.readable);
  }

  /** Returns the leader. Followers can lag, so a follower is returned only while the shard has no leader and no claim yet. */
  #findTrustedNode(shard: Shard, { leader, nodes }: ReplicaSetView): NodeView | undefined {
    if (leader !== null) return nodes.find(({ name }) => name === leader);

    const hasClaim = this.#claims.some((claim) => claim.shard === shard);
    return hasClaim ? undefined : nodes.find(({ status }) => status?.buckets);
  }
}
