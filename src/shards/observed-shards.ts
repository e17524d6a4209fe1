import { type ReplicaSetObserver, waitForView } from '../replicaset/replica-set.js';
import type { NodeView, ReplicaSetView } from '../replicaset/view.js';
import type { NodeStatus } from '../tarantool/node-status.js';
import type { Shards } from './shards.js';

export type ObservedShards = Shards<ReplicaSetObserver>;

export const viewsOf = ({ all }: Pick<ObservedShards, 'all'>): readonly ReplicaSetView[] =>
  all.map(({ replicaSet }) => replicaSet.view);

export const nodesOf = (shards: ObservedShards): readonly NodeView[] =>
  viewsOf(shards).flatMap(({ nodes }) => nodes);

/** Null without a writable leader. */
export const statusOfLeader = ({ leader, nodes }: ReplicaSetView): NodeStatus | null =>
  nodes.find(({ name }) => name === leader)?.status ?? null;

/** The buckets of the shards that have a writable leader. Approximate while buckets move: shards are polled at different times. */
export const countServedBuckets = (shards: ObservedShards): number =>
  viewsOf(shards)
    .flatMap((view) => statusOfLeader(view)?.buckets ?? [])
    .reduce((sum, { active, sending }) => sum + active + sending, 0);

/** Resolves when each shard has had a view that satisfies `condition`. Rejects with the reason of the signal. */
export async function waitForViews(
  { all }: Pick<ObservedShards, 'all'>,
  condition: (view: ReplicaSetView) => boolean,
  signal: AbortSignal,
): Promise<void> {
  for (const { replicaSet } of all) await waitForView(replicaSet, condition, signal);
}
