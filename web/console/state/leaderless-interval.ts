import type { LeadershipHistoryEntry } from '../graphql/operations.js';

/** A time between two leaders. */
export interface LeaderlessInterval extends Pick<LeadershipHistoryEntry, 'cause' | 'reason'> {
  /** The name of the previous leader; null if unknown. */
  readonly from: string | null;
  /** The name of the new leader. */
  readonly to: string;
  /** The duration of the interval. */
  readonly ms: number;
  readonly term: number;
  /** The time at which the interval ended, in milliseconds since the epoch. */
  readonly at: number;
}

/** True if the entry ends a time without a leader whose length is known: by an election, or by a reconnect to the same leader. */
function endsLeaderlessInterval({ kind, isElection, leaderlessMs }: LeadershipHistoryEntry): boolean {
  if (kind !== 'ELECTED' || leaderlessMs === null) return false;
  return isElection || leaderlessMs > 0;
}

/** Returns the last completed interval without a leader, or null if the history has no such interval. */
export function findLastLeaderlessInterval(
  changes: readonly LeadershipHistoryEntry[],
): LeaderlessInterval | null {
  const change = changes.findLast(endsLeaderlessInterval);
  if (change?.leader == null || change.leaderlessMs === null) return null;

  const { leader, previousLeader, leaderlessMs, term, cause, reason } = change;
  return {
    from: previousLeader?.name ?? null,
    to: leader.name,
    ms: leaderlessMs,
    term,
    at: Date.parse(change.at),
    cause,
    reason,
  };
}
