import type { ReplicaSetView } from '../replicaset/view.js';
import { BucketSet } from './bucket-set.js';
import { attachToShards, type Shard, type Shards } from './shards.js';

interface Claim {
  readonly shard: Shard;
  readonly ranges: unknown;
  readonly buckets: BucketSet;
}

/** Where the buckets were last seen. Only a hint: each node checks whether it has the buckets of a request. */
export class BucketMap {
  readonly all: BucketSet;
  readonly #shards: Shards;
  /** A status is in several views, and must not undo what a reply has said since. */
  readonly #observed = new WeakSet<object>();
  /** The newest first. It wins if two shards claim a bucket, because a shard that is down cannot withdraw its claim. */
  #claims: readonly Claim[] = [];

  constructor(shards: Shards, bucketCount: number) {
    this.all = BucketSet.range(1, bucketCount);
    this.#shards = shards;
    attachToShards(shards, (shard) => {
      this.#observe(shard, shard.replicaSet.view);
      const stop = shard.replicaSet.onView((view) => this.#observe(shard, view), { isBackground: true });
      return () => {
        stop();
        this.#claims = this.#claims.filter((claim) => claim.shard !== shard);
      };
    });
  }

  /** Null while the bucket is between two shards, or no node of its shard has replied yet. */
  ownerOf(bucket: number): Shard | null {
    for (const { shard, buckets } of this.#claims) if (buckets.has(bucket)) return shard;
    return null;
  }

  /** The shards that have buckets. Null while a shard that has never replied can have some. */
  get owners(): readonly Shard[] | null {
    const hasSilent = this.#claims.length < this.#shards.all.length;
    if (hasSilent && !this.#claims.reduce((rest, { buckets }) => rest.difference(buckets), this.all).isEmpty)
      return null;
    return [...this.divide(this.all).keys()];
  }

  /** Like `BucketSet.parse`, but faster for what most replies have. */
  parse(ranges: unknown): BucketSet {
    return this.#claims.find((claim) => claim.ranges === ranges)?.buckets ?? BucketSet.parse(ranges);
  }

  /** Divides buckets among their owners, and omits those without one. */
  divide(wanted: BucketSet): ReadonlyMap<Shard, BucketSet> {
    const parts = new Map<Shard, BucketSet>();
    let rest = wanted;
    for (const { shard, buckets } of this.#claims) {
      const part = rest.intersection(buckets);
      if (!part.isEmpty) parts.set(shard, part);
      rest = rest.difference(part);
    }
    return parts;
  }

  /** `ranges`: all readable buckets of the shard, as a node has sent them. */
  learn(shard: Shard, ranges: unknown): void {
    const known = this.#claims.find((claim) => claim.shard === shard);
    if (known?.ranges === ranges || !this.#shards.all.includes(shard)) return;
    const others = this.#claims.filter((claim) => claim !== known);
    this.#claims = [{ shard, ranges, buckets: BucketSet.parse(ranges) }, ...others];
  }

  /** Followers can lag, so they only count until something is known. */
  #observe(shard: Shard, { leader, nodes }: ReplicaSetView): void {
    if (leader === null && this.#claims.some((claim) => claim.shard === shard)) return;
    const node = nodes.find(({ name, status }) => (leader === null ? status?.buckets : name === leader));
    const buckets = node?.status?.buckets;
    if (buckets === undefined || this.#observed.has(buckets)) return;
    this.#observed.add(buckets);
    this.learn(shard, buckets.readable);
  }
}
