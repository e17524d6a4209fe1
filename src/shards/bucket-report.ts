import { bucketStatusOf, type ReplicaSetView } from '../replicaset/view.js';
import type { BucketStatus } from '../tarantool/node-status.js';
import { homeBucket } from './bucket-router.js';
import { BucketSet } from './bucket-set.js';

/**
 * Where the buckets are, for operators. Shards report at different moments, so a bucket that is moving can appear as missing or
 * duplicated.
 */
export interface BucketReport {
  readonly count: number;
  readonly shards: readonly ShardReport[];
  /** On no shard that reports. */
  readonly missing: BucketSet;
  /** On several shards. */
  readonly duplicated: BucketSet;
  /** How many must arrive until every shard has its share; 0 if the shards are balanced. */
  readonly toMove: number;
  readonly isMoving: boolean;
}

interface ShardReport {
  readonly name: string;
  /** Null if no reachable node reports them. */
  readonly buckets: BucketStatus | null;
  /** True if nodes reply, but none has restarted with `sharding`. */
  readonly lacksSharding: boolean;
  /** The names of these nodes. */
  readonly unreachable: readonly string[];
}

interface ShardView {
  readonly name: string;
  readonly view: Pick<ReplicaSetView, 'leader' | 'nodes'>;
}

function reportShard({ name, view }: ShardView): ShardReport {
  const buckets = bucketStatusOf(view);
  const unreachable = view.nodes.filter(({ reach }) => reach !== 'reachable').map((node) => node.name);
  const lacksSharding = buckets === null && unreachable.length < view.nodes.length;
  return { name, buckets, lacksSharding, unreachable };
}

export function reportBuckets(count: number, views: readonly ShardView[]): BucketReport {
  const shards = views.map(reportShard);
  const reported = shards.flatMap(({ buckets }) => buckets ?? []);
  const all = BucketSet.range(1, count);
  let [missing, atMostOnce] = [all, all];
  for (const { readable } of reported) {
    const own = BucketSet.parse(readable);
    atMostOnce = atMostOnce.difference(own.difference(missing));
    missing = missing.difference(own);
  }
  const lacking = reported.reduce((sum, { active, target }) => sum + Math.max(0, target - active), 0);
  return {
    count,
    shards,
    missing,
    duplicated: all.difference(atMostOnce),
    toMove: reported.every(isBalanced) ? 0 : lacking,
    isMoving: reported.some(({ sending, receiving, garbage }) => sending + receiving + garbage > 0),
  };
}

export const isHomeShard = ({ readable }: BucketStatus): boolean => BucketSet.parse(readable).has(homeBucket);

/** Targets are rounded, and by default vshard moves nothing for a difference of up to 1 %. */
const isBalanced = ({ active, target }: BucketStatus): boolean =>
  Math.abs(active - target) <= 1 + target / 100;
