import type { NodeStatus } from '../tarantool/node-status.js';
import type { ReadTarget } from './replica-set.js';
import type { NodeView, ReplicaSetView } from './view.js';

export type Choice =
  | { readonly kind: 'use'; readonly node: string }
  /** No node yet; a later view can have one. */
  | { readonly kind: 'wait' }
  /** Waiting would not help. */
  | { readonly kind: 'fail'; readonly message: string };

/** Decides between nodes that are equally good. */
interface Preference {
  /** Rises with each read from a replica, for round-robin. */
  readonly turn: number;
  /** The node that has just failed this request: used only if there is no other. */
  readonly avoid: string | null;
}

/** A follower further behind is catching up after a restart, or does not replicate: it serves no replica reads. */
const maxLagSeconds = 1;
/** Smaller differences in lag are noise. */
const lagToleranceSeconds = 0.1;

/**
 * Chooses the node that serves a request. Pure.
 *
 * A named node is used whatever its role. If it is unreachable the request fails at once, because the client wants to know
 * about this node; the request waits only for the first connection to it.
 */
export function chooseNode(view: ReplicaSetView, target: ReadTarget, preference: Preference): Choice {
  switch (target.kind) {
    case 'leader':
      return useOrWait(view.leader);
    case 'replica':
      return useOrWait(chooseReplica(view, preference));
    case 'node':
      return chooseNamed(view, target.name);
    default:
      return target satisfies never;
  }
}

function chooseNamed(view: ReplicaSetView, name: string): Choice {
  const node = view.nodes.find((candidate) => candidate.name === name);
  if (node === undefined) return { kind: 'fail', message: `Node ${name} was removed` };
  if (node.reach === 'unreachable') return { kind: 'fail', message: `Node ${name} is unreachable` };
  return useOrWait(node.reach === 'reachable' ? name : null);
}

const useOrWait = (node: string | null): Choice => (node === null ? { kind: 'wait' } : { kind: 'use', node });

/** Chooses among the followers with the least lag. Without one, it uses the leader, then the node that has just failed. */
function chooseReplica(view: ReplicaSetView, { turn, avoid }: Preference): string | null {
  const healthy = view.nodes.flatMap((node) => {
    const lag = lagOf(node, view.leader);
    return lag === null || lag > maxLagSeconds ? [] : [{ name: node.name, lag }];
  });
  const others = healthy.filter(({ name }) => name !== avoid);
  const leastLag = Math.min(...others.map(({ lag }) => lag));
  const best = others.filter(({ lag }) => lag <= leastLag + lagToleranceSeconds);
  return best[turn % best.length]?.name ?? view.leader ?? healthy[0]?.name ?? null;
}

/** The lag of a healthy follower in seconds; null for any other node. */
function lagOf({ reach, status }: NodeView, leader: string | null): number | null {
  if (reach !== 'reachable' || status === null || status.role === 'leader') return null;
  // A node that loses the quorum during an election can remain a candidate.
  if (leader === null) return lagWithoutLeader(status);
  return status.role === 'follower' ? lagBehind(status, leader) : null;
}

function lagBehind({ replication }: NodeStatus, leader: string): number | null {
  const upstream = replication.find((link) => link.peer === leader)?.upstream;
  return upstream?.status === 'follow' ? (upstream.lagSeconds ?? 0) : null;
}

/** Without a leader there is no lag, but a node whose replication has stopped has diverged. */
function lagWithoutLeader({ replication }: NodeStatus): number | null {
  return replication.some((link) => link.upstream?.status === 'stopped') ? null : 0;
}
