import type { Change, SicknessReason } from '../graphql/operations.js';

/** A time with one leader, or without one (`leader` is null). `until` is null for the current interval. */
export interface LeaderInterval {
  readonly leader: string | null;
  readonly term: number;
  readonly from: number;
  readonly until: number | null;
}

/** Leaves out the beginnings and ends of detours during which the leader was not lost. */
function withoutChangesOfWay(changes: readonly Change[]): readonly Change[] {
  return changes.filter(
    ({ kind, isElection }, index) =>
      kind !== 'ELECTED' || isElection || changes[index - 1]?.kind !== 'ELECTED',
  );
}

/** Converts changes to intervals, oldest first. Pure. */
export function leaderIntervalsOf(history: readonly Change[]): readonly LeaderInterval[] {
  const changes = withoutChangesOfWay(history);
  return changes.map((change, index) => {
    const next = changes[index + 1];
    return {
      leader: change.kind === 'LOST' ? null : (change.leader?.name ?? null),
      term: change.term,
      from: startOf(change),
      until: next === undefined ? null : startOf(next),
    };
  });
}

const startOf = (change: Change): number => Date.parse(change.at);

/** A time between two leaders. */
export interface LeaderlessInterval {
  readonly from: string | null;
  readonly to: string;
  readonly ms: number;
  readonly term: number;
  readonly at: number;
  /** Why `from` has resigned. */
  readonly reason: SicknessReason | null;
}

/** The last completed time without a leader. Pure. */
export function lastLeaderlessInterval(changes: readonly Change[]): LeaderlessInterval | null {
  const ended = changes.findLast(
    ({ kind, isElection, leaderlessMs }) =>
      kind === 'ELECTED' && leaderlessMs !== null && (isElection || leaderlessMs > 0),
  );
  if (ended?.leader == null || ended.leaderlessMs === null) return null;
  const { leader, previousLeader, leaderlessMs, term, reason } = ended;
  return {
    from: previousLeader?.name ?? null,
    to: leader.name,
    ms: leaderlessMs,
    term,
    at: startOf(ended),
    reason,
  };
}

/** Position and width in percent of the timeline. */
export interface TimelineSegment extends LeaderInterval {
  readonly x: number;
  readonly width: number;
}

/** Keeps intervals of milliseconds visible. */
const minWidth = 1;

/** The intervals of the last `spanMs` as segments of a timeline that ends now. Pure. */
export function timelineOf(
  intervals: readonly LeaderInterval[],
  now: number,
  spanMs: number,
): readonly TimelineSegment[] {
  const start = now - spanMs;
  return intervals.flatMap((interval) => {
    const from = Math.max(interval.from, start);
    const until = Math.min(interval.until ?? now, now);
    if (until < start || from > now) return [];
    const width = Math.max(minWidth, ((until - from) / spanMs) * 100);
    // A past loss must not cover the current leader.
    const end = interval.leader === null && interval.until !== null ? 100 - minWidth : 100;
    return [{ ...interval, x: Math.min(end - width, ((from - start) / spanMs) * 100), width }];
  });
}

const spans = [1, 2, 5, 10, 15, 30, 60].map((minutes) => minutes * 60_000);

/** The shortest span that shows the last 6 changes, from 1 to 60 minutes. Pure. */
export function timelineSpanOf(intervals: readonly LeaderInterval[], now: number): number {
  const oldest = intervals.slice(-6)[0];
  const needed = oldest === undefined ? 0 : now - oldest.from;
  return spans.find((span) => span >= needed) ?? 3_600_000;
}
