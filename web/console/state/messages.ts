import type {
  LeadershipHistoryEntry,
  LossCause,
  NodeState,
  NodeSicknessReason,
  Snapshot,
  TopologyState,
} from '../graphql/operations.js';
import type { ApiError } from '../graphql/response.js';
import { formatTimeSpan } from './format.js';
import type { LiveState } from './live-state.js';
import { explainRefusal } from './rule-sentences.js';

/*
 * The messages with which the console describes the cluster and errors. A topology is the state of one replica set, and a sharded cluster
 * has one topology per shard. `link` is the state of the page's connection to the gateway: data is current only while it is `live`.
 */

export interface ClusterStatus {
  /** Selects the color of the status. */
  readonly tone: 'good' | 'electing' | 'bad' | 'unknown';
  readonly headline: string;
}

export function describeClusterStatus({ link, snapshot }: LiveState): ClusterStatus {
  if (link === 'forbidden') return { tone: 'unknown', headline: 'No permission to view the cluster' };
  if (snapshot === null)
    return {
      tone: 'unknown',
      headline: link === 'lost' ? 'Cluster status unknown' : 'Loading cluster status…',
    };

  const { topologies } = snapshot;
  // Without sharding, the only replica set has no shard name.
  if (topologies[0]?.shard === null) return describeReplicaSetStatus(topologies[0], link);
  if (link !== 'live') return { tone: 'unknown', headline: 'Last known state of the shards' };

  const leaderless = topologies.filter(({ leader }) => leader === null);
  if (leaderless.length === 0) return { tone: 'good', headline: 'Every shard has a leader' };
  return {
    tone: leaderless.every(hasQuorum) ? 'electing' : 'bad',
    headline: `No leader${formatShardSuffix(leaderless)}`,
  };
}

export function describeReplicaSetStatus(topology: TopologyState, link: LiveState['link']): ClusterStatus {
  if (link !== 'live')
    return { tone: 'unknown', headline: `Last known leader: ${topology.leader?.name ?? 'none'}` };
  if (topology.leader !== null) return { tone: 'good', headline: `Leader: ${topology.leader.name}` };
  return hasQuorum(topology)
    ? { tone: 'electing', headline: 'Election in progress' }
    : { tone: 'bad', headline: 'No leader: quorum lost' };
}

/** Returns a suffix such as ` in shard1, shard2`. Empty without sharding. */
function formatShardSuffix(topologies: readonly TopologyState[]): string {
  const names = topologies.map(({ shard }) => shard).filter((name) => name !== null);
  return names.length === 0 ? '' : ` in ${names.join(', ')}`;
}

/** Returns a phrase that says why requests must wait, such as `no leader in shard2`; null if they need not. */
export function describeOutage({ link, snapshot, writeOutage }: LiveState): string | null {
  if (link === 'lost' || writeOutage === 'gateway') return 'no connection';
  return describeLeaderless(snapshot) ?? (writeOutage && 'the database is unavailable');
}

function describeLeaderless(snapshot: Snapshot | null): string | null {
  const topologies = snapshot?.topologies ?? [];
  if (hasLeaderForAllBuckets(topologies)) return null;

  const leaderless = topologies.filter(({ leader }) => leader === null);
  return leaderless.length === 0 ? null : `no leader${formatShardSuffix(leaderless)}`;
}

/**
 * True if the shards that have a leader hold all buckets. A shard without a leader is then empty, and delays no request. False without
 * sharding.
 */
function hasLeaderForAllBuckets(topologies: readonly TopologyState[]): boolean {
  const shardsWithLeader = topologies.filter(({ leader }) => leader !== null);
  const bucketCounts = shardsWithLeader.flatMap(({ buckets }) => buckets ?? []);
  const bucketsWithLeader = bucketCounts.reduce((sum, { active }) => sum + active, 0);
  // Each shard reports its own buckets as `active`, and the buckets of the whole cluster as `total`.
  const bucketsInCluster = bucketCounts[0]?.total;
  return bucketsWithLeader === bucketsInCluster;
}

const countReachable = (nodes: readonly NodeState[]): number =>
  nodes.filter(({ reachable }) => reachable).length;

export const hasQuorum = ({ nodes, quorum }: TopologyState): boolean => countReachable(nodes) >= quorum;

/** Returns a line such as `term 4 · 3 of 3 nodes reachable · quorum 2`, or a summary of several shards. */
export function describeTopologyDetails(topologies: readonly TopologyState[]): string {
  const nodes = topologies.flatMap((topology) => topology.nodes);
  const reachability = `${countReachable(nodes)} of ${nodes.length} nodes reachable`;

  const [replicaSet] = topologies;
  if (replicaSet === undefined || topologies.length > 1)
    return `${topologies.length} shards · ${reachability}`;
  return `term ${replicaSet.term} · ${reachability} · quorum ${replicaSet.quorum}`;
}

export function describeNodeRole({ role, writable }: NodeState): string {
  switch (role) {
    case 'LEADER':
      return writable ? 'Leader' : 'Elected, not writable yet';
    case 'FOLLOWER':
      return 'Follower';
    case 'CANDIDATE':
      return 'Candidate';
    case 'UNREACHABLE':
      return 'Unreachable';
    default:
      return role satisfies never;
  }
}

/** The reasons why a node can be sick, which means running but too slow. */
export const sicknessLabels: Readonly<Record<NodeSicknessReason, string>> = {
  SLOW_DISK: 'slow disk',
  STARVED: 'too little CPU time',
};

/** Says how the gateway reaches the leader. `via` is the node in between, or null. */
export const describeLeaderRoute = (via: string | null): string =>
  via === null ? 'reached directly' : `reached through ${via}`;

const causeLabels: Readonly<Record<LossCause, string>> = {
  DIED: 'died',
  SILENT: 'fell silent',
  QUORUM_LOST: 'lost its quorum',
  RESIGNED: 'resigned',
  SHUT_DOWN: 'was shut down',
  TRANSFERRED: 'transferred its leadership',
};

/** True if an operator has asked for the change, which is then no failure. */
export const isPlannedCause = (cause: LossCause | null): boolean =>
  cause === 'TRANSFERRED' || cause === 'SHUT_DOWN';

/** Returns a phrase that completes "The previous leader …", such as `resigned: slow disk`; null if no leader was lost. */
export function describeCause({
  cause,
  reason,
}: Pick<LeadershipHistoryEntry, 'cause' | 'reason'>): string | null {
  if (cause === null) return null;
  return reason === null ? causeLabels[cause] : `${causeLabels[cause]}: ${sicknessLabels[reason]}`;
}

/** Returns a phrase such as `600 ms without a leader`. A planned change can be over before the next poll, and then has no measured time. */
export const describeLeaderlessTime = (ms: number): string =>
  ms === 0 ? 'no noticeable pause' : `${formatTimeSpan(ms)} without a leader`;

/** Describes one entry of the leadership history. */
export function describeChange(change: LeadershipHistoryEntry): string {
  const { leader, previousLeader, term, leaderlessMs, isElection, via } = change;
  const cause = describeCause(change);
  const loss = `${previousLeader?.name} ${cause}`;
  if (leader === null) return `Leader ${loss}`;
  if (!isElection) return `Leader ${leader.name} is ${describeLeaderRoute(via)}`;

  const downtime = leaderlessMs === null ? '' : ` after ${describeLeaderlessTime(leaderlessMs)}`;
  const election = `${leader.name} was elected in term ${term}${downtime}`;
  return cause === null ? election : `${election}. ${loss}`;
}

/** Splits the code of an error about a row, such as `ORDER_LINE_NOT_FOUND`, into the type of the row and the problem. */
const rowErrorPattern = /^(?<rowType>\w+)_(?<rowProblem>CHANGED|EXISTS|IN_USE|NOT_FOUND)$/;
/** Matches the details at the end of an IN_USE message: `, or to a row that would be removed with it`, or `: see employees`. */
const inUseDetailsPattern = /(, or to|: see) .*/;

/** Matches the messages of the gateway about a request that has waited in vain for a leader, or for its reply. */
const outagePattern = /^(?:No leader|No reply|There is no leader|The deadline (?:passed|of the operation))/;

/** Replaces the gateway's message about an outage with plain words. Returns any other message unchanged. */
function rewordOutage(message: string): string {
  if (!outagePattern.test(message)) return message;
  return `The database is unavailable${message.includes('disk is full') ? ', because a disk is full' : ''}`;
}

/** Returns the sentences for a request that the user may not send. A refusal of another kind, such as of the page's origin, keeps its text. */
function describeForbidden(message: string): string {
  const reason = explainRefusal(message);
  return reason === '' ? `No permission: ${message}.` : `You are not allowed to do this.${reason}`;
}

/** Like `describeError`, for the failure of an import, an export or a command for tasks, of which only the message is known. */
export const describeFailure = (message: string): string =>
  explainRefusal(message) === '' ? rewordOutage(message) : describeForbidden(message);

/** The errors whose messages from the gateway speak of its configuration, or of the API. */
const plainSentencesByCode: Readonly<Record<string, string>> = {
  CHANGES_NOT_RECORDED: 'Changes of these rows are not recorded.',
  DEADLINE_EXCEEDED: 'This takes too long. Narrow the filter.',
  FILTER_TOO_EXPENSIVE: 'This filter or order has to look at too many rows. Narrow the filter.',
  GRAPHQL_VALIDATION_FAILED: 'This page is out of date. Reload the page.',
  IDEMPOTENCY_KEY_REUSED: 'An earlier attempt may have been saved. Reload the page, and check the data.',
  INTERNAL_SERVER_ERROR: 'Something went wrong on the server. Tell your administrator.',
  NODE_OUTDATED: 'An update of the database is not finished. Try again later, or tell your administrator.',
  TASK_QUEUE_FULL: 'Too much background work is waiting. Nothing was changed. Try again later.',
};

/** Returns a message for the user that says what went wrong, and what to do. */
export function describeError({ code, message, reason }: ApiError): string {
  const { rowType = '', rowProblem } = rowErrorPattern.exec(code)?.groups ?? {};
  const thisRow = `This ${rowType.toLowerCase().replaceAll('_', ' ')}`;

  if (code.endsWith('_FORBIDDEN'))
    return `You are not allowed to make this change. Nothing was changed.${explainRefusal(message)}`;

  switch (rowProblem ?? code) {
    case 'CHANGED':
      return `${thisRow} was changed in the meantime.`;
    case 'EXISTS':
      return 'This value is already taken.';
    case 'IN_USE': {
      const details = inUseDetailsPattern.exec(message)?.[0] ?? '';
      return `${thisRow} is in use: other rows refer to it${details.replaceAll('_', ' ')}.`;
    }
    case 'NOT_FOUND':
      return `${thisRow} no longer exists.`;
    case 'NO_RESPONSE':
      return 'Gateway unreachable.';
    case 'CLUSTER_UNAVAILABLE':
      return `${rewordOutage(message)}. Try again later.`;
    case 'OUTCOME_UNKNOWN':
      return 'The change may have been saved, but it was not confirmed. Try again: it is applied only once.';
    case 'OVERLOADED':
      return 'The gateway is overloaded. Nothing was changed.';
    case 'FORBIDDEN':
      return describeForbidden(message);
    case 'BAD_USER_INPUT':
    case 'CONSTRAINT_VIOLATED':
      // `reason` is the problem without the name of the input, such as `must not be blank`.
      return reason === null ? `${message}.` : formatReasonAsSentence(reason);
    case 'NOT_AVAILABLE':
      return message;
    default:
      return plainSentencesByCode[code] ?? `${message}.`;
  }
}

const interruptionsByCode: Readonly<Record<string, string>> = {
  NO_RESPONSE: 'no connection',
  CLUSTER_UNAVAILABLE: 'the database is unavailable',
  CHANGES_NOT_RECORDED: 'changes are not recorded',
  NOT_AVAILABLE: 'changes are not recorded',
  NODE_OUTDATED: 'a node is outdated',
};

/** Returns the reason why a list gets no live updates. */
export const describeInterruption = (error: ApiError): string =>
  interruptionsByCode[error.code] ?? describeError(error);

/** Matches the gateway's advice on how to configure a field, which users of the console cannot follow. */
const configurationAdvicePattern = /: that needs a field with .*/;

/** Turns `must not be blank` into `Must not be blank.`, and drops advice on the configuration. */
export function formatReasonAsSentence(reason: string): string {
  const initial = reason.charAt(0).toUpperCase();
  const rest = reason.slice(1).replace(configurationAdvicePattern, '');
  return `${initial}${rest}.`;
}

/** Cuts a string after 100 characters, and marks the cut with an ellipsis. */
export function truncateEnd(text: string): string {
  // Unlike `slice`, the pattern counts code points, so it never splits a surrogate pair.
  const prefix = /^.{0,100}/su.exec(text)?.[0] ?? '';
  return prefix === text ? text : `${prefix.trimEnd()}…`;
}
