/* Turns the leadership history of a replica set into a timeline. Points in time are milliseconds since the epoch. */

import type { LeadershipHistoryEntry } from '../graphql/operations.js';

/** A time with one leader, or without one (`leader` is null). `until` is null for the current interval. */
export interface LeaderInterval {
  readonly leader: string | null;
  readonly term: number;
  readonly from: number;
  readonly until: number | null;
}

/** Drops the entries in which the leader stays the same, and only the gateway's route to it changes (direct, or through another node). */
function dropRouteChanges(changes: readonly LeadershipHistoryEntry[]): readonly LeadershipHistoryEntry[] {
  return changes.filter(({ kind, isElection }, index) => {
    // ELECTED only says that a leader is available. `isElection` says whether that leader was newly elected.
    const hadLeader = changes[index - 1]?.kind === 'ELECTED';
    const isRouteChange = hadLeader && kind === 'ELECTED' && !isElection;
    return !isRouteChange;
  });
}

/** Returns when the interval of a change begins. A time without a leader can begin before the gateway has noticed the loss. */
function findStart(change: LeadershipHistoryEntry, next: LeadershipHistoryEntry | undefined): number {
  const observedAt = Date.parse(change.at);
  if (change.kind !== 'LOST' || next?.leaderlessMs == null) return observedAt - (change.unnoticedMs ?? 0);
  return Math.min(observedAt, Date.parse(next.at) - next.leaderlessMs);
}

/** Converts the history to intervals, oldest first. Each interval lasts from one change to the next. */
export function toLeaderIntervals(history: readonly LeadershipHistoryEntry[]): readonly LeaderInterval[] {
  const changes = dropRouteChanges(history);
  const starts = changes.map((change, index) => findStart(change, changes[index + 1]));
  return changes.map((change, index) => ({
    leader: change.kind === 'LOST' ? null : (change.leader?.name ?? null),
    term: change.term,
    from: findStart(change, changes[index + 1]),
    until: starts[index + 1] ?? null,
  }));
}

/** An interval with its left edge and its width, in percent of the timeline. */
export interface TimelineSegment extends LeaderInterval {
  readonly x: number;
  readonly width: number;
}

/** The minimum width of a segment, which keeps an interval of a few milliseconds visible. */
const minWidthPercent = 1;

/** Returns the intervals of the last `spanMs` as segments of a timeline that ends now. */
export function layOutTimeline(
  intervals: readonly LeaderInterval[],
  now: number,
  spanMs: number,
): readonly TimelineSegment[] {
  const start = now - spanMs;
  const toPercent = (durationMs: number) => (durationMs / spanMs) * 100;

  return intervals.flatMap((interval) => {
    const from = Math.max(interval.from, start);
    const until = Math.min(interval.until ?? now, now);
    if (until < start || from > now) return [];

    // Leaderless segments are drawn on top of the others. If such an interval has just ended, it must leave room for the new leader.
    const isPastLoss = interval.leader === null && interval.until !== null;
    const maxRightEdge = isPastLoss ? 100 - minWidthPercent : 100;

    const width = Math.max(minWidthPercent, toPercent(until - from));
    const x = Math.min(maxRightEdge - width, toPercent(from - start));
    return [{ ...interval, x, width }];
  });
}

const minuteMs = 60_000;
const shorterSpansMs = [1, 2, 5, 10, 15, 30].map((minutes) => minutes * minuteMs);
const maxSpanMs = 60 * minuteMs;
const intervalsToShow = 6;

/** Returns the shortest round duration that covers the latest intervals, but at most one hour. */
export function chooseTimelineSpanMs(intervals: readonly LeaderInterval[], now: number): number {
  const oldestToShow = intervals.slice(-intervalsToShow)[0];
  const neededMs = oldestToShow === undefined ? 0 : now - oldestToShow.from;
  return shorterSpansMs.find((spanMs) => spanMs >= neededMs) ?? maxSpanMs;
}
