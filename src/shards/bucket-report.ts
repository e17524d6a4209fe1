import { findBucketStatus, type ReplicaSetView } from '../replicaset/view.js';
import type { BucketStatus } from '../tarantool/node-status.js';
import { homeBucket } from './bucket-router.js';
import { BucketSet } from './bucket-set.js';

/**
 * Tells an operator where the buckets are. Shards report at different moments, so a bucket that is moving can appear as missing or
 * duplicated.
 */
export interface BucketReport {
  /** The number of buckets in the cluster. */
  readonly count: number;
  readonly shards: readonly ShardReport[];
  /** The buckets that no shard reports. */
  readonly missing: BucketSet;
  /** The buckets that several shards report. */
  readonly duplicated: BucketSet;
  /** The number of buckets that must move until every shard has its share; 0 if the shards are balanced. */
  readonly toMove: number;
  readonly isMoving: boolean;
}

interface ShardReport {
  readonly name: string;
  /** Null if no reachable node reports buckets. */
  readonly buckets: BucketStatus | null;
  /** True if nodes reply, but none has been restarted since `sharding` was added to config.yaml. */
  readonly lacksSharding: boolean;
  /** The names of the unreachable nodes. */
  readonly unreachable: readonly string[];
}

interface ShardView {
  readonly name: string;
  readonly view: Pick<ReplicaSetView, 'leader' | 'nodes'>;
}

function reportShard({ name, view }: ShardView): ShardReport {
  const buckets = findBucketStatus(view);
  const unreachable = view.nodes.filter(({ reach }) => reach !== 'reachable').map((node) => node.name);
  const hasReachableNode = unreachable.length < view.nodes.length;
  const lacksSharding = buckets === null && hasReachableNode;
  return { name, buckets, lacksSharding, unreachable };
}

export function reportBuckets(count: number, views: readonly ShardView[]): BucketReport {
  const shards = views.map(reportShard);
  const statuses = shards.map(({ buckets }) => buckets).filter((status) => status !== null);
  const { missing, duplicated } = checkCoverage(BucketSet.range(1, count), statuses);
  return {
    count,
    shards,
    missing,
    duplicated,
    toMove: countBucketsToMove(statuses),
    isMoving: statuses.some(hasMovingBuckets),
  };
}

/** Finds the buckets that no shard reports, and the buckets that several shards report. */
function checkCoverage(
  allBuckets: BucketSet,
  statuses: readonly BucketStatus[],
): Pick<BucketReport, 'missing' | 'duplicated'> {
  let neverSeen = allBuckets;
  let seenAtMostOnce = allBuckets;
  for (const { readable } of statuses) {
    const shardBuckets = BucketSet.parse(readable);
    const seenBefore = shardBuckets.difference(neverSeen);
    seenAtMostOnce = seenAtMostOnce.difference(seenBefore);
    neverSeen = neverSeen.difference(shardBuckets);
  }
  return { missing: neverSeen, duplicated: allBuckets.difference(seenAtMostOnce) };
}

function countBucketsToMove(statuses: readonly BucketStatus[]): number {
  if (statuses.every(isBalanced)) return 0;
  const shortfalls = statuses.map(({ active, target }) => Math.max(0, target - active));
  return shortfalls.reduce((sum, shortfall) => sum + shortfall, 0);
}

/** True if the shard has about as many buckets as it should. */
function isBalanced({ active, target }: BucketStatus): boolean {
  // Rounding the target can cost one bucket, and by default vshard moves nothing for a difference of up to 1 %.
  const tolerance = 1 + target / 100;
  return Math.abs(active - target) <= tolerance;
}

/** True if the shard sends or receives buckets, or has not yet deleted the rows of sent buckets (`garbage`). */
const hasMovingBuckets = ({ sending, receiving, garbage }: BucketStatus): boolean =>
  sending + receiving + garbage > 0;

/** True for the shard that stores the spaces without a sharding key. */
export const isHomeShard = ({ readable }: BucketStatus): boolean => BucketSet.parse(readable).has(homeBucket);
