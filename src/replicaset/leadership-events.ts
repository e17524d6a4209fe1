/**
 * Derives leadership events from consecutive views. A view is a snapshot of what the gateway knows about a replica set. Pure.
 *
 * | phase | meaning | left when |
 * | --- | --- | --- |
 * | `starting` | no view has had a leader | a view has one: `ELECTED` |
 * | `led` | the view has a leader, whose progress is tracked | the view has another leader, another term, or no leader |
 * | `explaining` | the view has lost its leader, and the next poll can tell why | that poll has settled: `LOST` |
 * | `lost` | the loss was announced | a view has a leader: `ELECTED` |
 *
 * One view can pass through several phases. A planned change that is seen only when it is complete has no `LOST`.
 */
import { isPlannedCause } from '../observability/cluster-source.js';
import {
  awaitsExplanation,
  createLeaderProgress,
  explainLeaderLoss,
  findResignationReason,
  type LeaderLoss,
  type LeaderProgress,
  noteSilence,
  reduceLeaderProgress,
  reviewCause,
} from './leader-loss.js';
import type { Observation, ObservationTime } from './observation.js';
import type { LeadershipEvent, ReplicaSetView } from './view.js';

/** What the events so far have told. */
export type LeadershipPhase =
  | { readonly phase: 'starting' }
  | { readonly phase: 'led'; readonly progress: LeaderProgress }
  | { readonly phase: 'explaining'; readonly progress: LeaderProgress; readonly noticedAt: ObservationTime }
  | { readonly phase: 'lost'; readonly progress: LeaderProgress; readonly loss: LeaderLoss };

interface ViewTransition {
  readonly before: ReplicaSetView;
  readonly after: ReplicaSetView;
  /** The observation that has led to `after`; null for a change of the members. */
  readonly observation: Observation | null;
  readonly moment: ObservationTime;
}

type UnnumberedEvent = Omit<LeadershipEvent, 'sequence'>;

interface PhaseChange {
  readonly next: LeadershipPhase;
  readonly events: readonly UnnumberedEvent[];
}

type LeaderAndTerm = Pick<ReplicaSetView, 'leader' | 'term'>;

/** True if a leader was lost or elected. The election of the same node in another term counts too. */
export function hasLeaderChanged(before: LeaderAndTerm, after: LeaderAndTerm): boolean {
  if (after.leader !== before.leader) return true;
  return after.leader !== null && after.term !== before.term;
}

/** Returns the next phase, and the events for a change of the leader or of the route to the leader. */
export function reduceLeadershipPhase(current: LeadershipPhase, transition: ViewTransition): PhaseChange {
  if (current.phase === 'starting' || current.phase === 'lost') return announceLeader(current, transition);

  const { before, after, observation, moment } = transition;
  const progress =
    observation === null ? current.progress : reduceLeaderProgress(current.progress, observation, moment.now);
  if (current.phase === 'led' && !hasLeaderChanged(before, after)) {
    const hasNewRoute = findRelayToLeader(before) !== findRelayToLeader(after);
    return { next: { phase: 'led', progress }, events: hasNewRoute ? [createRouteChangeEvent(after)] : [] };
  }

  const noticedAt = current.phase === 'explaining' ? current.noticedAt : moment;
  if (awaitsExplanation(progress, after, observation)) {
    return { next: { phase: 'explaining', progress, noticedAt }, events: [] };
  }

  const loss = explainLeaderLoss(progress, after, noticedAt);
  const { next, events } = announceLeader({ phase: 'lost', progress, loss }, transition);
  const isCompleteHandover = after.leader !== null && isPlannedCause(loss.cause);
  return { next, events: isCompleteHandover ? events : [createLossEvent(loss, after), ...events] };
}

/**
 * Returns the phase after a stale observation, or the same object. A leader that wakes from a freeze can refuse a write before it answers
 * the poll. That answer is then stale, but its delay is the only sign of the freeze.
 */
export function noteStaleObservation(
  current: LeadershipPhase,
  observation: Observation,
  now: number,
): LeadershipPhase {
  if (current.phase !== 'explaining') return current;
  const progress = noteSilence(current.progress, observation, now);
  return progress === current.progress ? current : { ...current, progress };
}

/** Ends a phase without a leader, if the view has one. */
function announceLeader(
  current: Extract<LeadershipPhase, { phase: 'starting' | 'lost' }>,
  { after, moment }: ViewTransition,
): PhaseChange {
  const lost = current.phase === 'lost' ? current : null;
  const progress = createLeaderProgress(after, lost?.progress ?? null, moment.now);
  if (progress === null) return { next: current, events: [] };

  const event = createAvailabilityEvent(after);
  if (lost === null) return { next: { phase: 'led', progress }, events: [event] };

  const { loss } = lost;
  const leaderlessMs = Math.round(moment.now - loss.stoppedAt);
  const explanation = { leaderlessMs, cause: reviewCause(loss, after), ...findReason(loss, after) };
  return { next: { phase: 'led', progress }, events: [{ ...event, ...explanation }] };
}

function createLossEvent(loss: LeaderLoss, view: ReplicaSetView): UnnumberedEvent {
  const { leader, term, cause, stoppedAt, noticedAt } = loss;
  return {
    kind: 'LOST',
    term,
    leader: null,
    previousLeader: leader,
    at: noticedAt.date,
    leaderlessMs: null,
    unnoticedMs: Math.round(noticedAt.now - stoppedAt),
    cause,
    ...findReason(loss, view),
  };
}

function findReason(loss: LeaderLoss, view: ReplicaSetView): Pick<LeadershipEvent, 'reason'> {
  const reason = findResignationReason(view, loss);
  return reason === null ? {} : { reason };
}

/** Creates an `ELECTED` event that says nothing about the time before it. */
function createAvailabilityEvent(view: ReplicaSetView): UnnumberedEvent {
  const { term, leader, previousLeader, observedAt } = view;
  const via = findRelayToLeader(view);
  return {
    kind: 'ELECTED',
    term,
    leader,
    previousLeader,
    at: observedAt,
    leaderlessMs: null,
    ...(via !== undefined && { via }),
  };
}

/**
 * Creates the event for a new route to the same leader: the gateway now reaches it directly, or through another follower. The kind is
 * `ELECTED` although there was no election, because existing clients know only the kinds `ELECTED` and `LOST`.
 */
const createRouteChangeEvent = (view: ReplicaSetView): UnnumberedEvent => ({
  ...createAvailabilityEvent(view),
  previousLeader: view.leader,
  leaderlessMs: 0,
});

/** Returns the follower through which the gateway reaches the leader; undefined with a direct connection, or without a leader. */
const findRelayToLeader = ({ nodes, leader }: ReplicaSetView): string | undefined =>
  nodes.find(({ name }) => name === leader)?.via;
