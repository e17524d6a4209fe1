/** Reads the views of all shards. A view is what the gateway knows about the nodes of one shard from polling their status. */
import { type ReplicaSetObserver, waitForView } from '../replicaset/replica-set.js';
import type { NodeView, ReplicaSetView } from '../replicaset/view.js';
import type { NodeStatus } from '../tarantool/node-status.js';
import type { Shards } from './shards.js';

/** Shards that can be observed, but not called. */
export type ObservedShards = Shards<ReplicaSetObserver>;

export const listReplicaSetViews = ({ all }: Pick<ObservedShards, 'all'>): readonly ReplicaSetView[] =>
  all.map(({ replicaSet }) => replicaSet.view);

export const listAllNodes = (shards: ObservedShards): readonly NodeView[] =>
  listReplicaSetViews(shards).flatMap(({ nodes }) => nodes);

/** Returns the bytes of rows and indexes that a node has last reported; 0 if they are unknown. */
export const getUsedMemory = (shards: ObservedShards, node: string): number =>
  listAllNodes(shards).find(({ name }) => name === node)?.status?.memory?.used ?? 0;

/** Returns the last status of the leader; null without a writable leader. */
export const findLeaderStatus = ({ leader, nodes }: ReplicaSetView): NodeStatus | null =>
  nodes.find(({ name }) => name === leader)?.status ?? null;

/**
 * Counts the buckets on the shards that have a writable leader. The count is approximate while buckets move, because shards are polled at
 * different times.
 */
export function countServedBuckets(shards: ObservedShards): number {
  let count = 0;
  for (const view of listReplicaSetViews(shards)) {
    const buckets = findLeaderStatus(view)?.buckets;
    if (buckets) count += buckets.active + buckets.sending;
  }
  return count;
}

/** Returns how many of the rows have a writable leader. */
export function decideWritableShare(shards: ObservedShards): 'all' | 'some' | 'none' {
  if (listReplicaSetViews(shards).every(({ leader }) => leader !== null)) return 'all';

  // A shard without buckets needs no leader, so it is enough if the other shards serve all buckets. Without sharding, no bucket is
  // served, and `bucketCount` is null.
  const servedBuckets = countServedBuckets(shards);
  if (servedBuckets === shards.bucketCount) return 'all';
  return servedBuckets === 0 ? 'none' : 'some';
}

/** Resolves when each shard has had a view that satisfies `condition`. Rejects with the reason of the signal. */
export async function waitForViews(
  { all }: Pick<ObservedShards, 'all'>,
  condition: (view: ReplicaSetView) => boolean,
  signal: AbortSignal,
): Promise<void> {
  for (const { replicaSet } of all) await waitForView(replicaSet, condition, signal);
}
