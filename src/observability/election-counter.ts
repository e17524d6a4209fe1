import type { Clock } from '../base/clock.js';
import {
  type LeadershipChangeCause,
  leadershipChangeCauses,
  type ObservedLeadershipEvent,
  type ReplicaSetSource,
} from './cluster-source.js';

/** What this gateway has observed about the leadership of one replica set. */
export interface ElectionCounter {
  /** The number of lost leaders and of elected leaders. */
  readonly changes: Readonly<Record<ObservedLeadershipEvent['kind'], number>>;
  /** The number of elections, by why the previous leader has stopped leading. Has an entry for each cause. */
  readonly electionsByCause: ReadonlyMap<LeadershipChangeCause, number>;
  /** Returns the total time without a leader, up to now. */
  readonly getLeaderlessMs: () => number;
  readonly stop: () => void;
}

/** Starts to count the leadership events of a replica set. `replicaSet.view` is its current state, as the gateway knows it. */
export function countElections(
  replicaSet: Pick<ReplicaSetSource, 'view' | 'onLeadership'>,
  clock: Clock,
): ElectionCounter {
  const changes = { LOST: 0, ELECTED: 0 };
  const electionsByCause = new Map(leadershipChangeCauses.map((cause) => [cause, 0]));
  let knownLeader = replicaSet.view.leader;
  /** The last Raft term that had a leader; null before the first leader. */
  let lastLedTerm = knownLeader === null ? null : replicaSet.view.term;
  /** When the current period without a leader began; null while there is a leader. */
  let leaderlessSince = knownLeader === null ? clock.now() : null;
  let earlierLeaderlessMs = 0;

  function getLeaderlessMs(): number {
    const currentPeriodMs = leaderlessSince === null ? 0 : clock.now() - leaderlessSince;
    return earlierLeaderlessMs + currentPeriodMs;
  }

  function countEvent({
    kind,
    leader,
    term,
    cause,
    leaderlessMs,
    unnoticedMs = 0,
  }: ObservedLeadershipEvent): void {
    // ELECTED is also emitted when the gateway only reaches the same leader by another route.
    const isRouteChange = kind === 'ELECTED' && leader === knownLeader && term === lastLedTerm;
    if (isRouteChange) return;

    knownLeader = leader;
    changes[kind] += 1;
    if (kind === 'LOST') {
      leaderlessSince = clock.now() - unnoticedMs;
      return;
    }

    // A planned change can come without a loss. A counter must not fall below what a scrape has already read.
    earlierLeaderlessMs = Math.max(getLeaderlessMs(), earlierLeaderlessMs + (leaderlessMs ?? 0));
    leaderlessSince = null;

    // Without a newer term there was no election: the gateway has only reconnected to the leader, or the nodes were restored.
    const isElection = lastLedTerm !== null && term > lastLedTerm;
    if (isElection && cause !== undefined)
      electionsByCause.set(cause, (electionsByCause.get(cause) ?? 0) + 1);
    lastLedTerm = term;
  }

  const stop = replicaSet.onLeadership(countEvent, { isBackground: true });
  return { changes, electionsByCause, getLeaderlessMs, stop };
}
