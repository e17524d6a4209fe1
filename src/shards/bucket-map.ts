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
  readonly #shards: Shards;
  /** The newest first. It wins if two shards claim a bucket, because a shard that is down cannot withdraw its claim. */
  #claims: readonly Claim[] = [];

  constructor(shards: Shards) {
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

  /** Divides buckets among their owners. Null if one has no owner. */
  divide(wanted: BucketSet): ReadonlyMap<Shard, BucketSet> | null {
    const parts = new Map<Shard, BucketSet>();
    let rest = wanted;
    for (const { shard, buckets } of this.#claims) {
      const part = rest.intersection(buckets);
      if (!part.isEmpty) parts.set(shard, part);
      rest = rest.difference(part);
    }
    return rest.isEmpty ? parts : null;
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
    if (node?.status?.buckets !== undefined) this.learn(shard, node.status.buckets.readable);
  }
}
