import { parseAddress } from '../../base/address.js';
import { OperatorError } from '../../base/errors.js';
import type { ReportProgress } from '../../base/terminal.js';
import {
  describeUnreachable,
  explainNotWritable,
  type NodeView,
  type ReplicaSetView,
} from '../../replicaset/view.js';
import { listReplicaSetViews, waitForViews, type ObservedShards } from '../../shards/observed-shards.js';
import { pollLoadingNode, type ProcessUsage } from '../../tarantool/loading-node.js';
import { describeUsage, summarizeLoad } from '../load-progress.js';
import { describeTimeout, runWhileProgressing, type WaitMeasurement } from '../waits.js';

export interface WaitLimits {
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

interface ReplicationWait extends WaitLimits {
  /** True if the timeout restarts whenever a node has loaded more data. Otherwise the timeout is a total. */
  readonly followsProgress?: boolean;
  readonly onProgress?: ReportProgress;
  /** Tests replace the poll. */
  readonly pollNode?: typeof pollLoadingNode;
}

/**
 * Resolves when each shard has a leader, and all of its nodes replicate from each other. Rejects with OperatorError, or with the reason
 * of the signal.
 */
export async function waitForReplication(
  shards: Pick<ObservedShards, 'all'>,
  { timeoutMs, signal, followsProgress = false, onProgress, pollNode = pollLoadingNode }: ReplicationWait,
): Promise<void> {
  const listProblems = () => listReplicaSetViews(shards).flatMap(findProblems);
  /** A node keeps its last usage when it has loaded its data, so that the sum grows with the progress of any other node. */
  const usageByNode = new Map<string, ProcessUsage>();

  async function waitUntilHealthy(timedOut: AbortSignal): Promise<void> {
    const ended = AbortSignal.any([signal, timedOut]);
    while (listProblems().length > 0) await waitForViews(shards, isHealthy, ended);
  }

  /** Records the usage of a node. Resolves to a description, or to null if the node shows no usage. */
  async function pollUsage({ name, uri }: NodeView): Promise<string | null> {
    const address = parseAddress(uri);
    const usage = typeof address === 'string' ? null : await pollNode(address);
    if (usage === null) return null;
    usageByNode.set(name, usage);
    return `${name}: ${describeUsage(usage)}`;
  }

  async function measure(): Promise<WaitMeasurement> {
    // A poll of a frozen node takes seconds, and would delay the end of a total.
    if (!followsProgress) {
      onProgress?.(listProblems().join('; '));
      return { timeoutMs };
    }
    const nodes = listReplicaSetViews(shards).flatMap((view) => view.nodes);
    const silentNodes = nodes.filter(({ reach }) => reach !== 'reachable');
    const results = await Promise.all(silentNodes.map(pollUsage));
    const descriptions = results.filter((text) => text !== null);
    onProgress?.((descriptions.length > 0 ? descriptions : listProblems()).join('; '));
    return summarizeLoad([...usageByNode.values()], timeoutMs);
  }

  if (listProblems().length === 0) return;
  await runWhileProgressing(waitUntilHealthy, {
    measure,
    createError: (wait) =>
      new OperatorError(`Not all nodes replicate after ${describeTimeout(wait)}`, listProblems()),
  });
}

const isHealthy = (view: ReplicaSetView) => findProblems(view).length === 0;

/** Returns why a replica set is not ready: it has no writable leader, or some nodes do not replicate. */
function findProblems(view: ReplicaSetView): readonly string[] {
  const leaderProblem = explainNotWritable(view);
  const nodeProblems = view.nodes.flatMap((node) => findNodeProblems(node, view));
  return leaderProblem === null ? nodeProblems : [leaderProblem, ...nodeProblems];
}

/** Returns why one node does not replicate with all other nodes of its replica set. */
function findNodeProblems(node: NodeView, { nodes }: ReplicaSetView): readonly string[] {
  const { name, reach, status } = node;
  if (reach !== 'reachable' || status === null) return [`${name}: ${describeUnreachable(node)}`];
  if (status.readOnlyReason === 'orphan') return [`${name} has not caught up yet (orphan)`];
  // No node of a new cluster has a declaration before the first gateway has started.
  const doesAnyNodeServe = nodes.some((other) => other.status?.declaration !== undefined);
  if (status.lacksDeclaration !== undefined && doesAnyNodeServe)
    return [`${name} serves no rows. ${status.lacksDeclaration}`];

  const peerNames = status.replication.map(({ peer }) => peer);
  const loadedNames = [name, ...peerNames].toSorted();
  const hasSameNodes =
    loadedNames.length === nodes.length && nodes.every((expected) => loadedNames.includes(expected.name));
  if (!hasSameNodes)
    return [
      `${name} has loaded a config.yaml with other nodes (${loadedNames.join(', ')}): copy this one to its host, and run release or expel. If employee-gateway start runs the nodes, restart that command first`,
    ];

  const problems: string[] = [];
  for (const { peer, upstream, downstream } of status.replication) {
    // An unreachable peer is reported as a problem of that peer.
    const isPeerUp = nodes.some((other) => other.name === peer && other.reach === 'reachable');
    if (!isPeerUp) continue;

    // Only `follow` counts: an upstream stays in `sync` until it has all rows that the peer had when they connected.
    // `find` returns undefined if both streams work, and null if the broken stream has no connection.
    const brokenStream = [upstream, downstream].find((stream) => stream?.status !== 'follow');
    if (brokenStream === undefined) continue;

    const reason = brokenStream === null ? 'not connected' : (brokenStream.message ?? brokenStream.status);
    problems.push(`replication of ${name} with ${peer}: ${reason}`);
  }
  return problems;
}
