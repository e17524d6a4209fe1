/**
 * Decides why a leader was lost, and since when it has served no write. A leader fails before the gateway gives it up: it is silent,
 * or waits for its quorum, for up to a second. So its progress is tracked while it leads. Pure.
 */
import type { LeadershipChangeCause } from '../observability/cluster-source.js';
import type { SicknessReason } from '../tarantool/node-health.js';
import { isReplicating, type NodeStatus } from '../tarantool/node-status.js';
import { claimsToLead } from './leadership.js';
import type { Observation, ObservationTime } from './observation.js';
import { isVoter, listCurrentStatuses, type ReplicaSetView } from './view.js';

/** What the polls of one leader have shown. All times are monotonic. */
export interface LeaderProgress {
  readonly leader: string;
  readonly term: number;
  readonly bootId: string | undefined;
  readonly electedAt: number;
  /** When the leader last answered as the writable leader. */
  readonly answeredAt: number;
  /** Since when the leader has been unable to confirm a write, by its own report; null if it reports no stall. */
  readonly stalledSince: number | null;
  /** The last period in which the leader has not answered in time. */
  readonly silence: { readonly since: number; readonly until: number } | null;
  /** The first sign that the leader no longer leads; null until there is one. */
  readonly failure: {
    readonly kind: 'disconnected' | 'unreachable' | 'refused' | 'read-only';
    /** When the failure was seen, or when the poll was sent that has shown it. */
    readonly at: number;
  } | null;
}

/** The end of a leadership. It lasts until the next leader is available. */
export interface LeaderLoss {
  readonly leader: string;
  /** The term that the node has led. */
  readonly term: number;
  readonly cause: LeadershipChangeCause;
  /** When the node stopped serving writes, on the monotonic clock. */
  readonly stoppedAt: number;
  /** When the view lost its leader. */
  readonly noticedAt: ObservationTime;
}

/** A leader that is silent or stalled for two heartbeats (0.5 s) loses its quorum. A poll can begin 0.1 s after the failure. */
export const failingAfterMs = 400;
/** A shorter wait for the quorum is an ordinary commit. */
const minStallMs = 100;
/** A leader that has been frozen can answer again for a moment, before it learns that it was deposed. */
const silenceAftermathMs = 250;

/** Starts to track the leader of a view; null if there is none. */
export function createLeaderProgress(
  { leader, term, nodes }: ReplicaSetView,
  previous: LeaderProgress | null,
  now: number,
): LeaderProgress | null {
  if (leader === null) return null;
  const bootId = nodes.find(({ name }) => name === leader)?.status?.bootId;
  const isSameLeadership = previous?.leader === leader && previous.term === term;
  const wasUnreachable = isSameLeadership && previous.failure?.kind === 'unreachable';
  const silence = wasUnreachable ? { since: previous.answeredAt, until: now } : null;
  return {
    leader,
    term,
    bootId,
    electedAt: now,
    answeredAt: now,
    stalledSince: null,
    silence,
    failure: null,
  };
}

/** Returns the progress with the silence that a late or missing answer of the leader shows; otherwise the same object. */
export function noteSilence(progress: LeaderProgress, observation: Observation, now: number): LeaderProgress {
  const hasTimedOut = observation.kind === 'unreachable' && observation.isDisconnected !== true;
  const wasSilent = hasTimedOut || (observation.waitedMs ?? 0) >= failingAfterMs;
  if (observation.node !== progress.leader || !wasSilent) return progress;
  return { ...progress, silence: { since: progress.answeredAt, until: now } };
}

/** Returns the progress after an observation of any node. */
export function reduceLeaderProgress(
  progress: LeaderProgress,
  observation: Observation,
  now: number,
): LeaderProgress {
  if (observation.node !== progress.leader) return progress;

  const { waitedMs = 0 } = observation;
  const { silence } = noteSilence(progress, observation, now);

  const status = observation.kind === 'answered' ? observation.status : null;
  const stalledMs = status?.stalledMs ?? 0;
  const reportedStall = stalledMs < minStallMs ? null : now - stalledMs;
  if (status?.term === progress.term && claimsToLead(status)) {
    return { ...progress, answeredAt: now, stalledSince: reportedStall, silence, failure: null };
  }

  // A former leader forgets its stall when the next leader takes over.
  const stalledSince = progress.stalledSince ?? reportedStall;
  const failure = { kind: classifyFailure(observation), at: progress.failure?.at ?? now - waitedMs };
  return { ...progress, stalledSince, silence, failure };
}

function classifyFailure(observation: Observation): NonNullable<LeaderProgress['failure']>['kind'] {
  if (observation.kind === 'answered') return 'read-only';
  if (observation.kind === 'refused') return 'refused';
  return observation.isDisconnected === true ? 'disconnected' : 'unreachable';
}

/**
 * True if the next poll, which is already on its way, can still explain the loss. A refused write does not say why the leader is
 * read-only. A closed connection can be a shutdown, of which the other nodes know. `observation` is the one that has led to `view`.
 */
export function awaitsExplanation(
  { leader, term, failure }: LeaderProgress,
  view: ReplicaSetView,
  observation: Observation | null,
): boolean {
  if (observation === null || view.leader !== null || view.term !== term) return false;
  if (failure?.kind === 'refused') return true;

  const hasWitness = listCurrentStatuses(view.nodes).length > 0;
  return failure?.kind === 'disconnected' && observation.node === leader && hasWitness;
}

/** Explains the loss of the leader whose progress was tracked. `view` is the first that can explain it. */
export function explainLeaderLoss(
  progress: LeaderProgress,
  view: ReplicaSetView,
  noticedAt: ObservationTime,
): LeaderLoss {
  const { leader, term, electedAt, answeredAt, silence, stalledSince, failure } = progress;
  const failedAt = Math.min(failure?.at ?? noticedAt.now, stalledSince ?? Infinity);
  const silentSince =
    silence !== null && failedAt <= silence.until + silenceAftermathMs ? silence.since : null;

  const stalledMs = noticedAt.now - failedAt;
  const cause =
    findAnnouncedCause(view, progress) ??
    inferCause(progress, view, { wasSilent: silentSince !== null, stalledMs });

  // The other nodes can replace a silent leader before the poll of that leader has timed out.
  const unansweredSince = silentSince ?? (cause === 'silent' ? answeredAt : Infinity);
  const stoppedAt = Math.max(electedAt, Math.min(failedAt, unansweredSince));
  return { leader, term, cause, stoppedAt, noticedAt };
}

function inferCause(
  { leader, term, bootId, failure }: LeaderProgress,
  view: ReplicaSetView,
  { wasSilent, stalledMs }: { readonly wasSilent: boolean; readonly stalledMs: number },
): LeadershipChangeCause {
  const status = view.nodes.find(({ name }) => name === leader)?.status ?? null;
  const wasRemoved = status === null;
  if (wasRemoved) return 'shut-down';
  if (failure?.kind === 'disconnected' || status.bootId !== bootId) return 'died';
  if (status.readOnlyReason === 'transfer') return 'transferred';
  if (wasSilent) return 'silent';
  if (stalledMs >= failingAfterMs) return 'quorum-lost';

  const hasSteppedDown = status.role !== 'leader' || status.term > term;
  if (hasSteppedDown) return isConnectedToQuorum(status, view) ? 'resigned' : 'quorum-lost';

  // The last status of the node still claims the lost term. If another term has begun, that status is outdated.
  if (view.term === term) return 'quorum-lost';
  return isHeardInLaterTerm(view, { leader, term }) ? 'resigned' : 'silent';
}

function isConnectedToQuorum({ replication }: NodeStatus, { nodes, quorum }: ReplicaSetView): boolean {
  const voterNames = nodes.filter(isVoter).map(({ name }) => name);
  const workingLinks = replication.filter(
    ({ peer, upstream, downstream }) =>
      voterNames.includes(peer) && isReplicating(upstream) && isReplicating(downstream),
  );
  return 1 + workingLinks.length >= quorum;
}

type LedTerm = Pick<LeaderLoss, 'leader' | 'term'>;

/** True if a node in a later term still receives the heartbeats of the former leader. */
function isHeardInLaterTerm({ nodes }: ReplicaSetView, { leader, term }: LedTerm): boolean {
  const laterStatuses = listCurrentStatuses(nodes).filter((status) => status.term > term);
  const links = laterStatuses.flatMap(({ replication }) => replication);
  return links.some(({ peer, upstream }) => {
    const idleMs = 1000 * (upstream?.idleSeconds ?? Infinity);
    return peer === leader && isReplicating(upstream) && idleMs < failingAfterMs;
  });
}

/** Returns the cause of a loss once there is a leader again. The nodes can have told more since the loss. */
export function reviewCause(loss: LeaderLoss, view: ReplicaSetView): LeadershipChangeCause {
  // A process that has died cannot go on with its term, so only the connection had failed.
  const hasKeptTerm = view.leader === loss.leader && view.term === loss.term;
  if (hasKeptTerm) return loss.cause === 'died' ? 'silent' : loss.cause;
  return findAnnouncedCause(view, loss) ?? loss.cause;
}

/** Returns the cause that the leader has told the other nodes; null if no node reports one. */
function findAnnouncedCause(view: ReplicaSetView, ledTerm: LedTerm): LeadershipChangeCause | null {
  if (findResignationReason(view, ledTerm) !== null) return 'resigned';

  // A node reports only the last handover, and several can happen between two polls.
  const handovers = view.nodes.flatMap(({ status }) => status?.handover ?? []);
  const sinceLedTerm = handovers.filter(({ term }) => term >= ledTerm.term && term <= view.term);
  return sinceLedTerm.toSorted((a, b) => a.term - b.term)[0]?.cause ?? null;
}

/** Returns the sickness for which a leader has resigned, such as a slow disk; null if no node reports such a resignation. */
export function findResignationReason(
  { nodes }: ReplicaSetView,
  { leader, term }: LedTerm,
): SicknessReason | null {
  for (const { status } of nodes) {
    const resignation = status?.health?.resignation;
    if (resignation?.leader === leader && resignation.term === term) return resignation.reason;
  }
  return null;
}
