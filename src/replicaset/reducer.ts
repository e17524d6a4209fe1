/**
 * The replica set as a state machine: observations in, views and events out. Pure: no clock, no IO, no timer.
 *
 * | state | entered when | left when |
 * | --- | --- | --- |
 * | `no-quorum` | at the start; fewer than a majority of nodes are reachable and none leads | more are reachable, or one leads |
 * | `electing` | a majority is reachable, but no node is the writable leader of the highest term | one is |
 * | `led` | one node is | its status says otherwise, it rejects a write or is unreachable; a majority or another leader has a higher term |
 * | `split` | a second node claims the term | only the first still claims it, or the term rises |
 *
 * An observation is stale, and dropped, if its question was sent before the last observation of the same node was applied.
 * This covers late replies to polls, errors of an older connection, and rejected writes that a poll has overtaken.
 *
 * The term falls only if the nodes are another replica set, as after a restore: replacement.ts.
 *
 * A request that times out changes nothing here. A node that is silent for a whole poll timeout is `unreachable` although
 * its connection is open: by then the other nodes have elected another leader, or are about to.
 */
import type { SicknessReason } from '../tarantool/node-health.js';
import type { NodeClocks, NodeStatus } from '../tarantool/node-status.js';
import { reduceDeclarationProblems } from './declaration-problems.js';
import {
  addRejection,
  claimsToLead,
  decideLeadership,
  explainIgnoredClaim,
  quorumOf,
  type ClaimBackoff,
  type Leadership,
} from './leadership.js';
import { addBoots, isReplaced, type KnownBoots } from './replacement.js';
import type { LeadershipEvent, Member, NodeView, ReplicaSetView } from './view.js';

/**
 * One fact about one node. `asOf` is the revision of the state when the question was sent.
 *
 * | kind | meaning |
 * | --- | --- |
 * | `answered` | the node sent its status, directly or through the node `via` |
 * | `unreachable` | its connection is refused or broken, or it was silent for a whole poll timeout |
 * | `refused` | it rejected a write as read-only, so it did not lead at that moment |
 */
export type Observation = { readonly node: string; readonly asOf: number } & (
  | { readonly kind: 'answered'; readonly status: NodeStatus; readonly via?: string | undefined }
  | { readonly kind: 'unreachable'; readonly problem: string; readonly refusesPassword?: true }
  | { readonly kind: 'refused'; readonly reason: string }
);

/** The time of an observation, on both clocks. */
export interface Moment {
  /** Monotonic milliseconds. */
  readonly now: number;
  readonly date: Date;
}

/** The view, and what only the reducer needs. Immutable. */
export interface ReplicaSetState {
  readonly view: ReplicaSetView;
  /** The number of applied observations. */
  readonly revision: number;
  /** By node: the revision at which its last observation was applied. */
  readonly observedAt: ReadonlyMap<string, number>;
  readonly leaderOfTerm: string | null;
  /** The term of the last leader before the current observation; 0 before the first one. */
  readonly lastLedTerm: number;
  readonly claimBackoff: ClaimBackoff | null;
  readonly boots: KnownBoots;
  /** Monotonic time of the last change of the leader; null before the first one. */
  readonly changedAt: number | null;
  /** The number of events so far. */
  readonly sequence: number;
}

/** The state is the same object if the observation was dropped. */
export interface Reduction {
  readonly state: ReplicaSetState;
  readonly event: LeadershipEvent | null;
}

export function initialState(nodes: readonly Member[], date: Date): ReplicaSetState {
  return {
    view: {
      state: 'no-quorum',
      term: 0,
      leader: null,
      previousLeader: null,
      quorum: quorumOf(nodes),
      nodes: nodes.map(unknownNode),
      observedAt: date,
    },
    revision: 0,
    observedAt: new Map(),
    leaderOfTerm: null,
    lastLedTerm: 0,
    claimBackoff: null,
    boots: new Map(),
    changedAt: null,
    sequence: 0,
  };
}

const unknownNode = ({ name, uri, isAnonymous }: Member): NodeView => ({
  name,
  uri,
  isAnonymous,
  reach: 'unknown',
  status: null,
  problem: null,
  lastSeenAt: null,
  clocksAhead: null,
});

/**
 * Replaces the members. A node at another address is a new one, and observations of the old address are stale. The term never
 * falls.
 */
export function changeMembers(state: ReplicaSetState, members: readonly Member[], moment: Moment): Reduction {
  const known = new Map(state.view.nodes.map((node) => [node.name, node]));
  const revision = state.revision + 1;
  const observedAt = new Map<string, number>();
  const nodes = members.map((member) => {
    const node = known.get(member.name);
    const stays = node !== undefined && node.uri === member.uri;
    observedAt.set(member.name, stays ? (state.observedAt.get(member.name) ?? 0) : revision);
    return stays ? { ...node, isAnonymous: member.isAnonymous } : unknownNode(member);
  });
  return decide({ ...state, revision, observedAt }, nodes, moment);
}

/** Applies one observation, unless it is stale or its node is unknown. */
export function reduceReplicaSet(
  state: ReplicaSetState,
  observation: Observation,
  moment: Moment,
): Reduction {
  const before = state.view.nodes.find((node) => node.name === observation.node);
  if (before === undefined || observation.asOf < (state.observedAt.get(observation.node) ?? 0)) {
    return { state, event: null };
  }
  const node = reduceNode(before, observation, moment);
  if (node === null) return { state, event: null };

  const claimBackoff =
    observation.kind === 'refused' && before.status !== null
      ? addRejection(state.claimBackoff, before.status, moment.now)
      : state.claimBackoff;
  const nodes = state.view.nodes.map((other) => (other === before ? node : other));
  const revision = state.revision + 1;
  const observedAt = new Map(state.observedAt).set(node.name, revision);
  return decide({ ...state, revision, observedAt, claimBackoff }, nodes, moment);
}

/** Returns null if the observation changes nothing. */
function reduceNode(node: NodeView, observation: Observation, moment: Moment): NodeView | null {
  const { date } = moment;
  switch (observation.kind) {
    case 'answered': {
      const { status, via } = observation;
      const clocksAhead = status.clocks && compareClocks(status.clocks, moment);
      const { name, uri, isAnonymous } = node;
      return {
        name,
        uri,
        isAnonymous,
        reach: 'reachable',
        status,
        problem: null,
        lastSeenAt: date,
        clocksAhead,
        via,
      };
    }
    case 'unreachable': {
      const { problem, refusesPassword } = observation;
      return { ...node, reach: 'unreachable', problem, refusesPassword, via: undefined };
    }
    case 'refused': {
      const { reach, status } = node;
      if (reach !== 'reachable' || status === null || !claimsToLead(status)) return null;
      const readOnly = { ...status, writable: false, readOnlyReason: observation.reason };
      return { ...node, status: readOnly, lastSeenAt: date };
    }
    default:
      return observation satisfies never;
  }
}

/** The reply took some time, so the node is ahead by this or more, and never gets a deadline that is too late. */
const compareClocks = ({ monotonicMs, wallMs }: NodeClocks, { now, date }: Moment): NodeClocks => ({
  monotonicMs: monotonicMs - now,
  wallMs: wallMs - date.getTime(),
});

function decide(state: ReplicaSetState, nodes: readonly NodeView[], { now, date }: Moment): Reduction {
  const last = state.view;
  const startsOver = isReplaced(nodes, {
    term: last.term,
    leaderOfTerm: state.leaderOfTerm,
    boots: state.boots,
  });
  const memory = startsOver
    ? { term: 0, leaderOfTerm: null, claimBackoff: null }
    : { term: last.term, leaderOfTerm: state.leaderOfTerm, claimBackoff: state.claimBackoff };
  const leadership = decideLeadership(nodes, memory, now);
  const { term, leader, leaderOfTerm } = leadership;
  const hasLearned = term !== memory.term || leaderOfTerm !== memory.leaderOfTerm;
  const boots = addBoots(hasLearned ? new Map() : state.boots, nodes);
  const hasChanged = leader !== last.leader || (leader !== null && term !== last.term);
  const previousLeader = (hasChanged ? last.leader : null) ?? last.previousLeader;
  const changedAt = hasChanged ? now : state.changedAt;
  const leaderStatus = nodes.find(({ name }) => name === leader)?.status ?? null;
  const view: ReplicaSetView = {
    state: leadership.state,
    term,
    leader,
    previousLeader,
    quorum: quorumOf(nodes),
    nodes: nodes.map((node) => addIgnoredClaim(node, leadership)),
    declarationProblems: reduceDeclarationProblems(
      last.declarationProblems,
      leaderStatus,
      now - (changedAt ?? now),
    ),
    observedAt: date,
  };
  const lastLedTerm = last.leader === null ? state.lastLedTerm : last.term;
  const { claimBackoff } = memory;
  const next = { ...state, view, changedAt, leaderOfTerm, lastLedTerm, boots, claimBackoff };
  const via = findRelayToLeader(view);
  if (!hasChanged)
    return via === findRelayToLeader(last) ? { state: next, event: null } : announceRoute(next);

  const sequence = state.sequence + 1;
  const reason = findResignationReason(nodes, { leader: previousLeader, term: lastLedTerm });
  const common = { sequence, term, previousLeader, at: date, ...(reason !== null && { reason }) };
  return {
    state: { ...next, sequence },
    event:
      leader === null
        ? { ...common, kind: 'LOST', leader: null, leaderlessMs: null }
        : {
            ...common,
            kind: 'ELECTED',
            leader,
            leaderlessMs: leaderlessMs(state, now),
            ...(via !== undefined && { via }),
          },
  };
}

const findRelayToLeader = ({ nodes, leader }: ReplicaSetView): string | undefined =>
  nodes.find(({ name }) => name === leader)?.via;

/** The event for another route to the same leader has no kind of its own, because released clients know only two. */
function announceRoute(state: ReplicaSetState): Reduction {
  const { term, leader, observedAt: at } = state.view;
  const via = findRelayToLeader(state.view);
  const sequence = state.sequence + 1;
  const event: LeadershipEvent = {
    sequence,
    kind: 'ELECTED',
    term,
    leader,
    previousLeader: leader,
    at,
    leaderlessMs: 0,
    ...(via !== undefined && { via }),
  };
  return { state: { ...state, sequence }, event };
}

/** Why a leader has given up its term, if any node reports that. */
function findResignationReason(
  nodes: readonly NodeView[],
  { leader, term }: { readonly leader: string | null; readonly term: number },
): SicknessReason | null {
  for (const { status } of nodes) {
    const resignation = status?.health?.resignation;
    if (resignation?.leader === leader && resignation.term === term) return resignation.reason;
  }
  return null;
}

function addIgnoredClaim(node: NodeView, leadership: Leadership): NodeView {
  if (node.reach !== 'reachable' || node.status === null) return node;
  return { ...node, problem: explainIgnoredClaim(node.status, leadership) };
}

function leaderlessMs({ view, changedAt }: ReplicaSetState, now: number): number | null {
  if (view.leader !== null) return 0;
  return changedAt === null ? null : Math.round(now - changedAt);
}
