import type { SicknessReason } from '../tarantool/node-health.js';
import type { BucketStatus, DeclarationProblem, NodeClocks, NodeStatus } from '../tarantool/node-status.js';

/** A node of the replica set. */
export interface Member {
  readonly name: string;
  /** `host:port` */
  readonly uri: string;
  /** True for an anonymous replica, which neither votes nor confirms writes. */
  readonly isAnonymous?: boolean | undefined;
}

export const isVoter = ({ isAnonymous }: Member): boolean => isAnonymous !== true;

export interface NodeView extends Member {
  /** `unknown` until the first observation. */
  readonly reach: 'unknown' | 'reachable' | 'unreachable';
  /** The last status that the node sent; outdated while it is unreachable. */
  readonly status: NodeStatus | null;
  /** For an operator: why the node is unreachable, or why its claim to lead is ignored. */
  readonly problem: string | null;
  /** True if it is `unreachable` only because it refuses the login of the gateway. */
  readonly refusesPassword?: boolean | undefined;
  /** The node through which this gateway reaches this one; absent while the direct connection works. */
  readonly via?: string | undefined;
  readonly lastSeenAt: Date | null;
  /** How far its clocks are ahead of this process's, accurate to the duration of a poll; null if not known. */
  readonly clocksAhead: NodeClocks | null;
}

/**
 * | state | meaning |
 * | --- | --- |
 * | `led` | `leader` leads the highest known term and is writable |
 * | `electing` | a majority of nodes is reachable, but none is a writable leader |
 * | `no-quorum` | fewer nodes than a majority are reachable, and none is a writable leader |
 * | `split` | two nodes claim to lead one term, which Raft forbids: neither is used, an operator must act |
 */
export type LeadershipState = 'led' | 'electing' | 'no-quorum' | 'split';

/** The replica set as this gateway sees it. Immutable: each change makes a new view. */
export interface ReplicaSetView {
  readonly state: LeadershipState;
  /** Highest term that a leader or a majority has confirmed. Falls only if the nodes are replaced, as by a restore. */
  readonly term: number;
  /** The writable leader; null unless `state` is `led`. */
  readonly leader: string | null;
  /** The leader before this one, or the one that was lost. */
  readonly previousLeader: string | null;
  /** The number of nodes needed to elect a leader and to confirm a write: more than half. */
  readonly quorum: number;
  readonly nodes: readonly NodeView[];
  /** Of the declared spaces, as the leader reports them; absent when there are none. */
  readonly declarationProblems?: readonly DeclarationProblem[] | undefined;
  readonly observedAt: Date;
}

export interface LeadershipEvent {
  /** Counts from 1 without gaps. */
  readonly sequence: number;
  /** `ELECTED` also tells that only `via` has changed: the term is then the same, and `previousLeader` is the leader itself. */
  readonly kind: 'ELECTED' | 'LOST';
  readonly term: number;
  readonly leader: string | null;
  readonly previousLeader: string | null;
  readonly at: Date;
  /**
   * For `ELECTED`: the time without a leader as this gateway saw it; 0 if there was none, null for the first leader. For
   * `LOST`: null.
   */
  readonly leaderlessMs: number | null;
  /** Why `previousLeader` has resigned; absent if it was not sick, or if no node has reported that yet. */
  readonly reason?: SicknessReason | undefined;
  /** The node through which this gateway reaches `leader`; absent while the direct connection works. */
  readonly via?: string | undefined;
}

/** As the leader reports them, or else any reachable node; null if none does. */
export function bucketStatusOf({
  leader,
  nodes,
}: Pick<ReplicaSetView, 'leader' | 'nodes'>): BucketStatus | null {
  const reporting = nodes.filter(({ reach, status }) => reach === 'reachable' && status?.buckets);
  return (reporting.find(({ name }) => name === leader) ?? reporting[0])?.status?.buckets ?? null;
}

/** For an operator: why a node that is not reachable cannot be used. */
export const describeUnreachable = ({ refusesPassword }: NodeView): string =>
  refusesPassword === true ? 'password refused' : 'unreachable';

/** The reason why no write is possible, for an operator; null while there is a writable leader. */
export function explainNotWritable({
  state,
  nodes,
  quorum,
}: Pick<ReplicaSetView, 'state' | 'nodes' | 'quorum'>): string | null {
  const refusing = nodes.filter((node) => node.refusesPassword).map(({ name }) => name);
  const refusals = refusing.length === 0 ? '' : ` (password refused by ${refusing.join(', ')})`;
  const voters = nodes.filter(isVoter);
  const answering = `${voters.filter((node) => node.reach === 'reachable').length} of ${voters.length} nodes answer${refusals}`;
  const reasons = {
    led: null,
    electing: `no writable leader: ${answering}, none of them is elected and writable`,
    'no-quorum': `no writable leader: ${answering}, ${quorum} are needed to elect one`,
    split: 'two nodes claim to lead one term: neither is used until an operator repairs the cluster',
  };
  return reasons[state];
}

/** True if a node follows the leader that it names. A node can still name a leader that has died, so it must also replicate from it. */
export const followsItsLeader = ({ leader, replication }: NodeStatus): boolean =>
  replication.some(({ peer, upstream }) => peer === leader && upstream?.status === 'follow');

/** True if another gateway may serve what this one cannot: it reaches no node, or not the leader that its nodes follow. */
export function isCutOff({ leader, nodes }: ReplicaSetView): boolean {
  if (leader !== null) return false;
  const statuses = nodes.flatMap(({ reach, status }) => (reach === 'reachable' && status ? [status] : []));
  const isReached = (peer: string | null) => statuses.some(({ name }) => name === peer);
  const followsUnreached = (status: NodeStatus) => followsItsLeader(status) && !isReached(status.leader);
  return statuses.length === 0 || statuses.some(followsUnreached);
}

/**
 * True if the node has all functions and grants that it will get, so that a missing one means that it is outdated. Older nodes do
 * not report their grants, but store the first schema version after them; an orphan is still catching up.
 */
export function isSetUp(node: NodeView | undefined): boolean {
  if (node?.reach !== 'reachable' || node.status === null) return false;
  const { awaitsGrants, schemaVersion, readOnlyReason } = node.status;
  return awaitsGrants !== true && schemaVersion !== null && readOnlyReason !== 'orphan';
}
