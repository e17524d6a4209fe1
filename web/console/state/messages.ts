import type {
  Change,
  NodeState,
  SicknessReason,
  SicknessState,
  Snapshot,
  TopologyState,
} from '../graphql/operations.js';
import type { ApiError } from '../graphql/response.js';
import { formatDuration, formatUptime } from './format.js';
import type { LiveState } from './live-state.js';

/** The texts of the console. All functions are pure. */

export interface ClusterStatus {
  /** Selects the colour. */
  readonly tone: 'good' | 'electing' | 'bad' | 'unknown';
  readonly headline: string;
}

export function clusterStatusOf({ link, snapshot }: LiveState): ClusterStatus {
  if (link === 'forbidden')
    return { tone: 'unknown', headline: 'Your access is to rows, not to the cluster' };
  if (snapshot === null)
    return {
      tone: 'unknown',
      headline: link === 'lost' ? 'Cluster status unknown' : 'Loading cluster status…',
    };
  const { topologies } = snapshot;
  if (topologies[0]?.shard === null) return replicaSetStatusOf(topologies[0], link);
  if (link !== 'live') return { tone: 'unknown', headline: 'Last known state of the shards' };
  const leaderless = topologies.filter(({ leader }) => leader === null);
  if (leaderless.length === 0) return { tone: 'good', headline: 'Every shard has a leader' };
  return {
    tone: leaderless.every(hasQuorum) ? 'electing' : 'bad',
    headline: `No leader${inShards(leaderless)}`,
  };
}

export function replicaSetStatusOf(topology: TopologyState, link: LiveState['link']): ClusterStatus {
  if (link !== 'live')
    return { tone: 'unknown', headline: `Last known leader: ${topology.leader?.name ?? 'none'}` };
  if (topology.leader !== null) return { tone: 'good', headline: `Leader: ${topology.leader.name}` };
  return hasQuorum(topology)
    ? { tone: 'electing', headline: 'Election in progress' }
    : { tone: 'bad', headline: 'No leader: quorum lost' };
}

/** Empty without sharding. */
function inShards(all: readonly { readonly shard: string | null }[]): string {
  const names = all.flatMap(({ shard }) => shard ?? []);
  return names.length === 0 ? '' : ` in ${names.join(', ')}`;
}

/** Null if no request has to wait for a leader. None waits for a shard without buckets. */
export function describeLeaderless(snapshot: Snapshot | null): string | null {
  const all = snapshot?.topologies ?? [];
  const led = all.flatMap(({ leader, buckets }) => (leader && buckets) ?? []);
  if (led.reduce((sum, { active }) => sum + active, 0) === led[0]?.total) return null;
  const leaderless = all.filter(({ leader }) => leader === null);
  return leaderless.length === 0 ? null : `no leader${inShards(leaderless)}`;
}

const countReachable = ({ nodes }: Pick<TopologyState, 'nodes'>): number =>
  nodes.filter(({ reachable }) => reachable).length;

export const hasQuorum = (topology: TopologyState): boolean => countReachable(topology) >= topology.quorum;

export function detailsOf(topologies: readonly TopologyState[]): string {
  const nodes = topologies.flatMap((each) => each.nodes);
  const reachable = `${countReachable({ nodes })} of ${nodes.length} nodes reachable`;
  const [only] = topologies;
  if (only === undefined || topologies.length > 1) return `${topologies.length} shards · ${reachable}`;
  return `term ${only.term} · ${reachable} · quorum ${only.quorum}`;
}

export function roleOf({ role, writable }: NodeState): string {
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

export function describeTopology({ term, nodes }: TopologyState): string {
  const roles = nodes.map((node) => `${node.name}: ${roleOf(node).toLowerCase()}`);
  return `Term ${term}. ${roles.join('. ')}. Details are in the tables below.`;
}

export const sicknessLabels: Readonly<Record<SicknessReason, string>> = {
  SLOW_DISK: 'slow disk',
  STARVED: 'too little CPU time',
};

const obstacles: Readonly<Record<NonNullable<SicknessState['obstacle']>, string>> = {
  NO_HEALTHY_MAJORITY: 'the other healthy nodes are no majority',
  ASYNCHRONOUS_WRITES: 'another program has an asynchronous write in flight',
  COOLDOWN: 'the previous leader has just resigned too',
};

/** A sick node or a detour. */
export interface HealthNotice {
  /** A few words for the header. */
  readonly label: string;
  readonly explanation: string;
  /** True if writes are held up. */
  readonly isSevere: boolean;
}

export function listHealthNotices(topologies: readonly TopologyState[]): readonly HealthNotice[] {
  const notices: HealthNotice[] = [];
  for (const { name, via, health } of topologies.flatMap(({ nodes }) => nodes)) {
    if (health?.sickness != null) notices.push(describeSickness(name, health.sickness));
    if (via !== null)
      notices.push({
        label: `Detour to ${name} through ${via}`,
        explanation: `This gateway has no direct connection to ${name}. Its requests go through ${via}.`,
        isSevere: false,
      });
  }
  return notices;
}

function describeSickness(name: string, { reason, seconds, obstacle }: SicknessState): HealthNotice {
  const label = `${name} is sick: ${sicknessLabels[reason]}`;
  const since = `${name} has been sick for ${formatUptime(seconds)}: ${sicknessLabels[reason]}.`;
  if (obstacle === null) return { label, explanation: since, isSevere: false };
  return {
    label,
    explanation: `${since} It stays the leader, because ${obstacles[obstacle]}.`,
    isSevere: true,
  };
}

/** How the gateway reaches the leader after a change. */
export const describeWay = (via: string | null): string =>
  via === null ? 'reached directly' : `reached through ${via}`;

export function describeChange(change: Change): string {
  const { kind, leader, previousLeader, term, leaderlessMs, isElection, via, reason } = change;
  const previous = previousLeader?.name ?? '';
  if (kind === 'LOST' || leader === null)
    return reason === null
      ? `Leader ${previous} was lost`
      : `Leader ${previous} resigned: ${sicknessLabels[reason]}`;
  if (!isElection) return `Leader ${leader.name} is ${describeWay(via)}`;
  const cause = reason === null ? '' : `. ${previous} resigned: ${sicknessLabels[reason]}`;
  const after = leaderlessMs === null ? '' : ` after ${formatDuration(leaderlessMs)} without a leader`;
  return `${leader.name} was elected in term ${term}${after}${cause}`;
}

/** The error and what the user can do. */
export function describeError({ code, message, reason }: ApiError): string {
  const [, name = '', problem = ''] = /^(\w+)_(CHANGED|EXISTS|IN_USE|NOT_FOUND)$/.exec(code) ?? [];
  const row = `This ${name.toLowerCase().replaceAll('_', ' ')}`;
  switch (problem || code) {
    case 'CHANGED':
      return `${row} was changed in the meantime.`;
    case 'EXISTS':
      return 'This value is already taken.';
    case 'IN_USE':
      return `${row} is in use: other rows refer to it${/(, or to|: see) .*/.exec(message)?.[0] ?? ''}.`;
    case 'NOT_FOUND':
      return `${row} no longer exists.`;
    case 'NO_RESPONSE':
      return 'Gateway unreachable.';
    case 'CLUSTER_UNAVAILABLE':
      return 'No node responded in time. Nothing was changed.';
    case 'OUTCOME_UNKNOWN':
      return 'The outcome is unknown. Try again: the change is applied only once.';
    case 'OVERLOADED':
      return 'The gateway is overloaded. Nothing was changed.';
    case 'FORBIDDEN':
      return `No permission: ${message}.`;
    case 'DEADLINE_EXCEEDED':
      return 'The query scans too many rows. Narrow the filter.';
    case 'BAD_USER_INPUT':
      return reason === null ? `${message}.` : sentence(reason);
    case 'NOT_AVAILABLE':
      return message;
    case 'GRAPHQL_VALIDATION_FAILED':
      return 'This page and the gateway differ in their version or declaration. Reload the page.';
    case 'INTERNAL_SERVER_ERROR':
      return 'Internal error. See the gateway log.';
    default:
      return `${message}.`;
  }
}

const interruptions: Readonly<Record<string, string>> = {
  NO_RESPONSE: 'no connection',
  CLUSTER_UNAVAILABLE: 'no node responds',
  CHANGES_NOT_RECORDED: 'changes are not recorded',
  NOT_AVAILABLE: 'changes are not recorded',
  NODE_OUTDATED: 'a node is outdated',
};

/** Why a list does not follow its changes. */
export const describeInterruption = (error: ApiError): string =>
  interruptions[error.code] ?? describeError(error);

/** `must not be blank` becomes `Must not be blank.` Users cannot change the declaration: its options are left out. */
export const sentence = (text: string): string =>
  `${text.charAt(0).toUpperCase()}${text.slice(1).replace(/: that needs a field with .*/, '')}.`;

/** A text of a row for lists, titles and the names of buttons: at most 100 characters. */
export function beginningOf(text: string): string {
  const [beginning = ''] = /^.{0,100}/su.exec(text) ?? [];
  return beginning === text ? text : `${beginning.trimEnd()}…`;
}

/** Shortens a name in its middle: node names differ at the end. */
export function shorten(text: string, length: number): string {
  const characters = Array.from(text);
  if (characters.length <= length) return text;
  const tail = Math.floor((length - 1) / 2);
  return `${characters.slice(0, length - 1 - tail).join('')}…${characters.slice(-tail).join('')}`;
}
