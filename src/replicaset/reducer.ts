/**
 * Computes the view of a replica set (the status of each node, and which node leads) from observations, such as the results of
 * status polls. Each step returns the next state, and events if leadership has changed. Pure: no clock, no IO, no timer.
 *
 * | state | entered when | left when |
 * | --- | --- | --- |
 * | `no-quorum` | at the start; fewer than a majority of nodes are reachable and none leads | more are reachable, or one leads |
 * | `electing` | a majority is reachable, but no node is the writable leader of the highest term | a node becomes that leader |
 * | `led` | a node is the writable leader of the highest term | its status says otherwise, it rejects a write or is unreachable; a majority or another leader has a higher term |
 * | `split` | a second node claims the term | only the first still claims it, or the term rises |
 *
 * An observation is stale, and dropped, if its call was sent before the last observation of the same node was applied.
 * This covers late replies to polls, errors of an older connection, and rejected writes that a poll has overtaken.
 *
 * The term falls only if the nodes have lost their election history, as after a restore from a backup. replacement.ts detects that.
 *
 * A request that times out changes nothing here. A node that is silent for a whole poll timeout is `unreachable` although
 * its connection is open: if it was the leader, the other nodes have replaced it by then, or are about to.
 */
import type { NodeClocks } from '../tarantool/node-status.js';
import { reduceDeclarationProblems } from './declaration-problems.js';
import {
  addRejection,
  claimsToLead,
  decideLeadership,
  explainIgnoredClaim,
  computeQuorum,
  type ClaimBackoff,
  type ElectionMemory,
  type Leadership,
} from './leadership.js';
import {
  hasLeaderChanged,
  type LeadershipPhase,
  noteStaleObservation,
  reduceLeadershipPhase,
} from './leadership-events.js';
import type { Observation, ObservationTime } from './observation.js';
import { addBoots, isReplaced, type KnownBoots } from './replacement.js';
import type { LeadershipEvent, ReplicaSetMember, NodeView, ReplicaSetView } from './view.js';

/** The view, and what only the reducer needs. Immutable. */
export interface ReplicaSetState {
  readonly view: ReplicaSetView;
  /** The number of applied observations. */
  readonly revision: number;
  /** The revision at which the last observation of each node was applied, by node name. */
  readonly revisionByNode: ReadonlyMap<string, number>;
  /** The first leader of the current term, even if it was lost since; null if the term has had no leader. */
  readonly leaderOfTerm: string | null;
  readonly leadershipPhase: LeadershipPhase;
  /** For how long a leader is distrusted because it has rejected writes; null if no leader has done so. */
  readonly claimBackoff: ClaimBackoff | null;
  /** The boot id that each node had when the gateway learned the term or its leader. A node with another boot id has restarted since. */
  readonly boots: KnownBoots;
  /** Monotonic time of the last change of the leader; null before the first one. */
  readonly leaderChangedAt: number | null;
  /** The number of events so far. */
  readonly sequence: number;
}

/** The result of one step. `state` is the unchanged input if the observation has told nothing. */
export interface ReplicaSetReduction {
  readonly state: ReplicaSetState;
  readonly events: readonly LeadershipEvent[];
}

export function createReplicaSetState(nodes: readonly ReplicaSetMember[], date: Date): ReplicaSetState {
  return {
    view: {
      state: 'no-quorum',
      term: 0,
      leader: null,
      previousLeader: null,
      quorum: computeQuorum(nodes),
      nodes: nodes.map(createUnobservedNode),
      observedAt: date,
    },
    revision: 0,
    revisionByNode: new Map(),
    leaderOfTerm: null,
    leadershipPhase: { phase: 'starting' },
    claimBackoff: null,
    boots: new Map(),
    leaderChangedAt: null,
    sequence: 0,
  };
}

const createUnobservedNode = ({ name, uri, isAnonymous }: ReplicaSetMember): NodeView => ({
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
 * Replaces the members. A node whose address has changed counts as a new node, and observations of its old address are stale. The
 * known term is kept.
 */
export function changeMembers(
  state: ReplicaSetState,
  members: readonly ReplicaSetMember[],
  moment: ObservationTime,
): ReplicaSetReduction {
  const knownNodes = new Map(state.view.nodes.map((node) => [node.name, node]));
  const revision = state.revision + 1;
  const revisionByNode = new Map<string, number>();
  const nodes: NodeView[] = [];

  for (const member of members) {
    const knownNode = knownNodes.get(member.name);
    if (knownNode !== undefined && knownNode.uri === member.uri) {
      nodes.push({ ...knownNode, isAnonymous: member.isAnonymous });
      revisionByNode.set(member.name, state.revisionByNode.get(member.name) ?? 0);
    } else {
      nodes.push(createUnobservedNode(member));
      revisionByNode.set(member.name, revision);
    }
  }

  return reduceLeadership({ ...state, revision, revisionByNode }, nodes, { observation: null, moment });
}

/** Applies one observation, unless it is stale or its node is unknown. */
export function reduceReplicaSet(
  state: ReplicaSetState,
  observation: Observation,
  moment: ObservationTime,
): ReplicaSetReduction {
  const oldNode = state.view.nodes.find((node) => node.name === observation.node);
  const lastObservedRevision = state.revisionByNode.get(observation.node) ?? 0;
  const isStale = observation.asOf < lastObservedRevision;
  if (oldNode === undefined) return { state, events: [] };
  if (isStale) {
    const leadershipPhase = noteStaleObservation(state.leadershipPhase, observation, moment.now);
    return {
      state: leadershipPhase === state.leadershipPhase ? state : { ...state, leadershipPhase },
      events: [],
    };
  }

  const newNode = reduceNode(oldNode, observation, moment);
  if (newNode === null) return { state, events: [] };

  let { claimBackoff } = state;
  if (observation.kind === 'refused' && oldNode.status !== null) {
    claimBackoff = addRejection(claimBackoff, oldNode.status, moment.now);
  }

  const nodes = state.view.nodes.map((node) => (node === oldNode ? newNode : node));
  const revision = state.revision + 1;
  const revisionByNode = new Map(state.revisionByNode).set(newNode.name, revision);
  return reduceLeadership({ ...state, revision, revisionByNode, claimBackoff }, nodes, {
    observation,
    moment,
  });
}

/** Returns the node after an observation, or null if the observation changes nothing. */
function reduceNode(node: NodeView, observation: Observation, moment: ObservationTime): NodeView | null {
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
      // A rejected write adds nothing unless the view still shows the node as a writable leader.
      if (reach !== 'reachable' || status === null || !claimsToLead(status)) return null;
      const readOnly = { ...status, writable: false, readOnlyReason: observation.reason };
      return { ...node, status: readOnly, lastSeenAt: date };
    }
    default:
      return observation satisfies never;
  }
}

/**
 * Returns how far the clocks of a node are ahead of the gateway's. The node read its clocks before the reply arrived, so the result is
 * slightly too small. That is the safe side: a deadline that is converted to the node's clock can be too early, but never too late.
 */
const compareClocks = ({ monotonicMs, wallMs }: NodeClocks, { now, date }: ObservationTime): NodeClocks => ({
  monotonicMs: monotonicMs - now,
  wallMs: wallMs - date.getTime(),
});

/** Returns the state with the updated `nodes` and their leader, and the events that announce a change. */
function reduceLeadership(
  state: ReplicaSetState,
  nodes: readonly NodeView[],
  { observation, moment }: { readonly observation: Observation | null; readonly moment: ObservationTime },
): ReplicaSetReduction {
  const nextState = computeNextState(state, nodes, moment);
  const transition = { before: state.view, after: nextState.view, observation, moment };
  const change = reduceLeadershipPhase(state.leadershipPhase, transition);

  const events = change.events.map((event, index) => ({ ...event, sequence: state.sequence + index + 1 }));
  const sequence = state.sequence + events.length;
  return { state: { ...nextState, leadershipPhase: change.next, sequence }, events };
}

function computeNextState(
  state: ReplicaSetState,
  nodes: readonly NodeView[],
  { now, date }: ObservationTime,
): ReplicaSetState {
  const oldView = state.view;
  const memory = recallElections(state, nodes);
  const leadership = decideLeadership(nodes, memory, now);
  const { term, leader, leaderOfTerm } = leadership;

  // Only a restart after the term and its leader were learned can indicate a restore, so the boot ids are recorded anew then.
  const hasLearnedTermOrLeader = term !== memory.term || leaderOfTerm !== memory.leaderOfTerm;
  const keptBoots: KnownBoots = hasLearnedTermOrLeader ? new Map() : state.boots;

  let { previousLeader } = oldView;
  let { leaderChangedAt } = state;
  if (hasLeaderChanged(oldView, leadership)) {
    previousLeader = oldView.leader ?? previousLeader;
    leaderChangedAt = now;
  }

  const leaderStatus = nodes.find(({ name }) => name === leader)?.status ?? null;
  const leadsForMs = leaderChangedAt === null ? 0 : now - leaderChangedAt;
  const view: ReplicaSetView = {
    state: leadership.state,
    term,
    leader,
    previousLeader,
    quorum: computeQuorum(nodes),
    nodes: nodes.map((node) => annotateIgnoredClaim(node, leadership)),
    declarationProblems: reduceDeclarationProblems(oldView.declarationProblems, leaderStatus, leadsForMs),
    observedAt: date,
  };

  return {
    ...state,
    view,
    leaderChangedAt,
    leaderOfTerm,
    boots: addBoots(keptBoots, nodes),
    claimBackoff: memory.claimBackoff,
  };
}

/** Returns what the state knows about earlier elections, or a blank memory if the nodes were replaced, as by a restore. */
function recallElections(state: ReplicaSetState, nodes: readonly NodeView[]): ElectionMemory {
  const { leaderOfTerm, claimBackoff, boots } = state;
  const { term } = state.view;
  if (isReplaced(nodes, { term, leaderOfTerm, boots })) {
    return { term: 0, leaderOfTerm: null, claimBackoff: null };
  }
  return { term, leaderOfTerm, claimBackoff };
}

/** Returns the node with a `problem` that says why its claim to lead is ignored. An unreachable node keeps its own problem. */
function annotateIgnoredClaim(node: NodeView, leadership: Leadership): NodeView {
  if (node.reach !== 'reachable' || node.status === null) return node;
  return { ...node, problem: explainIgnoredClaim(node.status, leadership) };
}
