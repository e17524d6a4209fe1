import { timeoutSignal } from '../../base/clock.js';
import { OperatorError } from '../../base/errors.js';
import {
  describeUnreachable,
  explainNotWritable,
  type NodeView,
  type ReplicaSetView,
} from '../../replicaset/view.js';
import { viewsOf, waitForViews, type ObservedShards } from '../../shards/observed-shards.js';

export interface Patience {
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

/** Resolves when each shard has a leader, and all of its nodes replicate from each other. Rejects with OperatorError. */
export async function waitForReplication(
  shards: Pick<ObservedShards, 'all'>,
  { timeoutMs, signal }: Patience,
): Promise<void> {
  const expiry = timeoutSignal(timeoutMs, signal);
  for (;;) {
    const problems = viewsOf(shards).flatMap(problemsOf);
    if (problems.length === 0) return;
    if (expiry.aborted)
      throw new OperatorError(`Not all nodes replicate after ${timeoutMs / 1000} s`, problems);
    await waitForViews(shards, (view) => problemsOf(view).length === 0, expiry).catch(() => {});
  }
}

const problemsOf = (view: ReplicaSetView): readonly string[] =>
  [explainNotWritable(view) ?? [], ...view.nodes.map((node) => problemsOfNode(node, view))].flat();

function problemsOfNode(node: NodeView, { nodes }: ReplicaSetView): readonly string[] {
  const { name, reach, status } = node;
  if (reach !== 'reachable' || status === null) return [`${name}: ${describeUnreachable(node)}`];
  if (status.readOnlyReason === 'orphan') return [`${name} has not caught up yet (orphan)`];
  const loaded = [name, ...status.replication.map(({ peer }) => peer)].toSorted();
  if (loaded.length !== nodes.length || nodes.some((each) => !loaded.includes(each.name)))
    return [
      `${name} has loaded a config.yaml with other nodes (${loaded.join(', ')}): copy this one to its host, and run release or expel. Under start, first restart that`,
    ];
  // An upstream stays in `sync` until it has all rows that the peer had when they connected.
  return status.replication.flatMap(({ peer, upstream, downstream }) => {
    const broken = [upstream, downstream].find((stream) => stream?.status !== 'follow');
    const isPeerUp = nodes.some((each) => each.name === peer && each.reach === 'reachable');
    if (broken === undefined || !isPeerUp) return [];
    return `replication of ${name} with ${peer}: ${broken?.message ?? broken?.status ?? 'not connected'}`;
  });
}
