import type { NodeStatus } from '../tarantool/node-status.js';
import type { ReadTarget } from './replica-set.js';
import type { NodeView, ReplicaSetView } from './view.js';

export type NodeChoice =
  | { readonly kind: 'use'; readonly node: string }
  /** No node can serve the request yet, but that can change with the next status poll. */
  | { readonly kind: 'wait' }
  /** Waiting would not help. */
  | { readonly kind: 'fail'; readonly message: string };

/** Decides between nodes that are equally good. */
interface ReplicaPreference {
  /** A counter that rises with each read from a replica, for round-robin. */
  readonly callNumber: number;
  /** The node that has just failed this request. It is used only if no other node can serve the request. */
  readonly avoid: string | null;
}

/** A follower further behind is catching up after a restart, or does not replicate: it serves no replica reads. */
const maxLagSeconds = 1;
/** Smaller differences in lag are noise. */
const lagToleranceSeconds = 0.1;

/**
 * Chooses the node that serves a request, from the gateway's current view of the replica set. Pure.
 *
 * A named node is used whatever its role. If it is unreachable the request fails at once, because the client wants to know
 * about this node; the request waits only for the first connection to it.
 */
export function chooseNode(
  view: ReplicaSetView,
  target: ReadTarget,
  preference: ReplicaPreference,
): NodeChoice {
  switch (target.kind) {
    case 'leader':
      return useOrWait(view.leader);
    case 'replica':
      return useOrWait(findPreferred(view, target.preferred, preference) ?? chooseReplica(view, preference));
    case 'node':
      return chooseNamedNode(view, target.name);
    default:
      return target satisfies never;
  }
}

function chooseNamedNode(view: ReplicaSetView, name: string): NodeChoice {
  const node = view.nodes.find((candidate) => candidate.name === name);
  if (node === undefined) return { kind: 'fail', message: `Node ${name} was removed` };
  if (node.reach === 'unreachable') return { kind: 'fail', message: `Node ${name} is unreachable` };
  return useOrWait(node.reach === 'reachable' ? name : null);
}

function findPreferred(
  view: ReplicaSetView,
  name: string | undefined,
  { avoid }: ReplicaPreference,
): string | null {
  if (name === undefined || name === avoid) return null;
  return view.nodes.some((node) => node.name === name && node.reach === 'reachable') ? name : null;
}

const useOrWait = (node: string | null): NodeChoice =>
  node === null ? { kind: 'wait' } : { kind: 'use', node };

/**
 * Chooses among the healthy followers with the least lag, round-robin. Falls back to the leader, and then to the follower that has just
 * failed. Returns null if no node can serve the read.
 */
function chooseReplica(view: ReplicaSetView, { callNumber, avoid }: ReplicaPreference): string | null {
  const followers = listHealthyFollowers(view);
  const candidates = followers.filter(({ name }) => name !== avoid);
  if (candidates.length === 0) return view.leader ?? followers[0]?.name ?? null;

  const leastLag = Math.min(...candidates.map(({ lag }) => lag));
  const bestCandidates = candidates.filter(({ lag }) => lag <= leastLag + lagToleranceSeconds);
  return bestCandidates[callNumber % bestCandidates.length]?.name ?? null;
}

function listHealthyFollowers({ nodes, leader }: ReplicaSetView): { name: string; lag: number }[] {
  const followers = [];
  for (const node of nodes) {
    const lag = getFollowerLag(node, leader);
    if (lag !== null && lag <= maxLagSeconds) followers.push({ name: node.name, lag });
  }
  return followers;
}

/** Returns the replication lag of a working follower in seconds; null for any other node. */
function getFollowerLag({ reach, status }: NodeView, leader: string | null): number | null {
  if (reach !== 'reachable' || status === null || status.role === 'leader') return null;
  // Without a leader, Raft candidates serve reads too, because a node can stay a candidate for as long as there is no quorum.
  if (leader === null) return getLagWithoutLeader(status);
  return status.role === 'follower' ? getLagBehindLeader(status, leader) : null;
}

function getLagBehindLeader({ replication }: NodeStatus, leader: string): number | null {
  // The upstream is the replication from the leader to this node. Tarantool reports a working stream as `follow`.
  const upstream = replication.find((link) => link.peer === leader)?.upstream;
  if (upstream?.status !== 'follow') return null;
  return upstream.lagSeconds ?? 0;
}

/** Returns a rank, as there is no leader to lag behind; or null if replication has stopped, which means that the node has diverged. */
function getLagWithoutLeader({ replication, readOnlyReason }: NodeStatus): number | null {
  const hasDiverged = replication.some((link) => link.upstream?.status === 'stopped');
  if (hasDiverged) return null;
  // An orphan has started and not caught up yet, so it can lack the writes of its whole downtime.
  return readOnlyReason === 'orphan' ? maxLagSeconds : 0;
}
