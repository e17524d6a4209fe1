/**
 * The view is what this gateway knows about one replica set, from polling the status of its nodes. The nodes elect their leader with
 * Raft.
 */
import type { LeadershipChangeCause } from '../observability/cluster-source.js';
import type { ArchiveStatus } from '../tarantool/archive-status.js';
import type { SicknessReason } from '../tarantool/node-health.js';
import type {
  BucketStatus,
  ReportedDeclarationProblem,
  NodeClocks,
  NodeStatus,
} from '../tarantool/node-status.js';
import { describeTooOld } from '../tarantool/protocol-version.js';

/** A node of the replica set. */
export interface ReplicaSetMember {
  readonly name: string;
  /** `host:port` */
  readonly uri: string;
  /** True for an anonymous replica, which neither votes nor confirms writes. */
  readonly isAnonymous?: boolean | undefined;
}

export const isVoter = ({ isAnonymous }: ReplicaSetMember): boolean => isAnonymous !== true;

/** A node as this gateway has last observed it. */
export interface NodeView extends ReplicaSetMember {
  /** Whether the node answers polls; `unknown` until the first observation. */
  readonly reach: 'unknown' | 'reachable' | 'unreachable';
  /** The last status that the node sent; outdated while it is unreachable. */
  readonly status: NodeStatus | null;
  /** For an operator: why the node is unreachable, or why its claim to lead is ignored. */
  readonly problem: string | null;
  /** True if the node is `unreachable` only because it refuses the login of the gateway. */
  readonly refusesPassword?: boolean | undefined;
  /** The name of the follower that relays the gateway's connection to this node; absent while the direct connection works. */
  readonly via?: string | undefined;
  readonly lastSeenAt: Date | null;
  /** How far the node's clocks are ahead of this process's, accurate to the duration of a poll; null if not known. */
  readonly clocksAhead: NodeClocks | null;
}

/**
 * | state | meaning |
 * | --- | --- |
 * | `led` | `leader` leads the highest known term and is writable |
 * | `electing` | a majority of nodes is reachable, but none is a writable leader |
 * | `no-quorum` | fewer nodes than a majority are reachable, and none is a writable leader |
 * | `split` | two nodes report that they lead one term, which Raft forbids: neither is used, an operator must act |
 */
export type LeadershipState = 'led' | 'electing' | 'no-quorum' | 'split';

/** The replica set as this gateway sees it. Immutable: each change makes a new view. */
export interface ReplicaSetView {
  readonly state: LeadershipState;
  /** Highest term that a leader or a majority has confirmed. Falls only if the nodes are replaced, as by a restore. */
  readonly term: number;
  /** The writable leader; null unless `state` is `led`. */
  readonly leader: string | null;
  /** The predecessor of `leader`, or the last leader while there is no current leader. */
  readonly previousLeader: string | null;
  /** The number of nodes needed to elect a leader and to confirm a write: more than half. */
  readonly quorum: number;
  readonly nodes: readonly NodeView[];
  /** The parts of the space declarations in config.yaml that the leader cannot apply; absent if it can apply all. */
  readonly declarationProblems?: readonly ReportedDeclarationProblem[] | undefined;
  readonly observedAt: Date;
}

/** A change of the leader, or of the route to the leader. */
export interface LeadershipEvent {
  /** The number of the event, counted from 1 without gaps. */
  readonly sequence: number;
  /** `ELECTED` is also used if only the route (`via`) has changed. The term is then the same, and `previousLeader` equals `leader`. */
  readonly kind: 'ELECTED' | 'LOST';
  /** The term of `leader`; for `LOST`, the term that `previousLeader` has led. */
  readonly term: number;
  readonly leader: string | null;
  readonly previousLeader: string | null;
  readonly at: Date;
  /** The time from the last write that `previousLeader` could serve until an `ELECTED` event. Null for the first leader, and for `LOST`. */
  readonly leaderlessMs: number | null;
  /** For how long `previousLeader` had served no write before a `LOST` event. */
  readonly unnoticedMs?: number | undefined;
  /** Why `previousLeader` has stopped leading. Absent for the first leader, and if only the route has changed. */
  readonly cause?: LeadershipChangeCause | undefined;
  /** Why `previousLeader` has resigned, such as a slow disk. Absent if it has not resigned, or if no node has reported the reason yet. */
  readonly reason?: SicknessReason | undefined;
  /** The node through which this gateway reaches `leader`; absent while the direct connection works. */
  readonly via?: string | undefined;
}

const causeTexts: Readonly<Record<LeadershipChangeCause, string>> = {
  died: 'died',
  silent: 'fell silent',
  'quorum-lost': 'lost its quorum',
  resigned: 'resigned',
  'shut-down': 'was shut down',
  transferred: 'transferred its leadership',
};

/** Returns a phrase that completes "The leader …". */
export const describeLossCause = (cause: LeadershipChangeCause): string => causeTexts[cause];

/** Returns the status of a reachable node; null for any other node, whose last status is outdated. */
export const getCurrentStatus = ({ reach, status }: NodeView): NodeStatus | null =>
  reach === 'reachable' ? status : null;

/** Returns the statuses of the reachable nodes. */
export const listCurrentStatuses = (nodes: readonly NodeView[]): NodeStatus[] =>
  nodes.map(getCurrentStatus).filter((status) => status !== null);

/** Tarantool reserves its log in steps of 1 MiB, so writes fail before the last byte is used. */
const minFreeDiskBytes = 2 * 2 ** 20;

/** Adds the nodes with a full disk to a message. An unreachable node counts too: Tarantool 3 exits if it cannot write a term. */
export function addFullDisks(message: string, nodes: readonly NodeView[]): string {
  const fullNodes = nodes.filter(({ status }) => (status?.disk?.free ?? Infinity) < minFreeDiskBytes);
  if (fullNodes.length === 0) return message;
  return `${message}; the disk is full on ${fullNodes.map(({ name }) => name).join(', ')}`;
}

/** Returns the sharding buckets that the leader reports, or else any reachable node; null if no node reports buckets. */
export function findBucketStatus({
  leader,
  nodes,
}: Pick<ReplicaSetView, 'leader' | 'nodes'>): BucketStatus | null {
  const reportingNodes = nodes.filter((node) => getCurrentStatus(node)?.buckets);
  const source = reportingNodes.find(({ name }) => name === leader) ?? reportingNodes[0];
  return source?.status?.buckets ?? null;
}

/**
 * Returns the state of the archive as the leader reports it; null without an archive, or without a leader. A follower is no
 * substitute: while it lags or has no leader, it gets no marks, and takes a running archive for stopped.
 */
export function findArchiveStatus({
  leader,
  nodes,
}: Pick<ReplicaSetView, 'leader' | 'nodes'>): ArchiveStatus | null {
  return nodes.find(({ name }) => name === leader)?.status?.archive ?? null;
}

const isTooOld = ({ name, problem }: NodeView): boolean => problem === describeTooOld(name);

/** Returns a message for each node that counts as unreachable because its protocol is below the minimum. */
export const describeTooOldNodes = (nodes: readonly NodeView[]): readonly string[] =>
  nodes.filter(isTooOld).map(({ name }) => describeTooOld(name));

/** Tells an operator why a node that is not reachable cannot be used. */
export function describeUnreachable(node: NodeView): string {
  if (isTooOld(node)) return 'too old';
  return node.refusesPassword === true ? 'password refused' : 'unreachable';
}

/** Tells an operator why no write is possible. Returns null while there is a writable leader. */
export function explainNotWritable({
  state,
  nodes,
  quorum,
}: Pick<ReplicaSetView, 'state' | 'nodes' | 'quorum'>): string | null {
  const reachability = describeReachability(nodes);
  const reasonByState = {
    led: null,
    electing: `no writable leader: ${reachability}, none of them is elected and writable`,
    'no-quorum': `no writable leader: ${reachability}, ${quorum} are needed to elect one`,
    split: 'two nodes report that they lead one term: neither is used until an operator repairs the cluster',
  };
  const reason = reasonByState[state];
  return reason === null ? null : addFullDisks(reason, nodes);
}

function describeReachability(nodes: readonly NodeView[]): string {
  const voters = nodes.filter(isVoter);
  const reachableVoters = voters.filter((node) => node.reach === 'reachable');
  const summary = `${reachableVoters.length} of ${voters.length} nodes answer`;

  const [tooOld] = describeTooOldNodes(nodes);
  if (tooOld !== undefined) return `${summary} (${tooOld})`;

  const refusingNames = nodes.filter((node) => node.refusesPassword).map(({ name }) => name);
  if (refusingNames.length === 0) return summary;
  return `${summary} (password refused by ${refusingNames.join(', ')})`;
}

/** True if a node replicates from the leader that it names. The name alone proves nothing: that leader may have died. */
export const followsItsLeader = ({ leader, replication }: NodeStatus): boolean =>
  replication.some(({ peer, upstream }) => peer === leader && upstream?.status === 'follow');

/**
 * True if this gateway reaches no node, or cannot reach the leader that the reachable nodes follow. The replica set may then be
 * healthy, and another gateway may be able to serve requests.
 */
export function isCutOff({ leader, nodes }: ReplicaSetView): boolean {
  if (leader !== null) return false;

  const statuses = listCurrentStatuses(nodes);
  if (statuses.length === 0) return true;

  const isReachable = (peer: string | null) => statuses.some(({ name }) => name === peer);
  return statuses.some((status) => followsItsLeader(status) && !isReachable(status.leader));
}

/**
 * True if the node has finished creating its stored functions and grants. If a function is still missing, the node is outdated, and
 * waiting does not help.
 */
export function isSetUp(node: NodeView | undefined): boolean {
  if (node?.reach !== 'reachable' || node.status === null) return false;

  const { awaitsGrants, schemaVersion, readOnlyReason } = node.status;
  // The leader stores the first schema version after the grants and the spaces, so a follower with that version has them.
  const hasGrants = awaitsGrants !== true && schemaVersion !== null;
  // Tarantool calls a node an orphan until it has synced with its peers, so grants can still arrive by replication.
  const isCatchingUp = readOnlyReason === 'orphan';
  return hasGrants && !isCatchingUp;
}

/** The leader decides, because a follower can lag. While there is no leader, the last status of any node counts. */
export function findRefusedVariant({ leader, nodes }: ReplicaSetView): string | undefined {
  for (const { name, status } of nodes) {
    const refused = status?.declaration?.refused;
    if (refused !== undefined && (leader === null || name === leader)) return refused;
  }
  return undefined;
}
