import type { Generation } from './layout.js';
import { listRoutes, type Route } from './routes.js';

/* Decides when an archive needs a base, and which of its files have expired. No single wrong clock makes a file expire early. */

/** A restore replays the log of at most this time. */
const maxBaseIntervalMs = 86_400_000;

export interface Retention {
  readonly keepMs: number;
  /** The time of the newest mark. */
  readonly leaderTimeMs: number;
  /** The clock of the archive's own host. */
  readonly hostTimeMs: number;
}

/** With a short `--keep`, bases come as often, so that the archive keeps at most twice that time. */
const getBaseIntervalMs = (keepMs: number): number => Math.min(maxBaseIntervalMs, keepMs);

/** True if a time has not come by either clock, so that a wrong clock must have written it. */
const isInFuture = (timeMs: number, { leaderTimeMs, hostTimeMs }: Retention): boolean =>
  timeMs > Math.max(leaderTimeMs, hostTimeMs);

/** `baseTimesMs` has the times of the bases of the newest generation, in the order of their creation. */
export function isBaseDue(baseTimesMs: readonly number[], retention: Retention): boolean {
  const newestMs = baseTimesMs.findLast((timeMs) => !isInFuture(timeMs, retention));
  return newestMs === undefined || retention.leaderTimeMs - newestMs >= getBaseIntervalMs(retention.keepMs);
}

/** Returns the oldest route that must stay: for a time within `keepMs`, or for the number of bases that this time takes. */
export function findOldestKeptRoute(
  generations: readonly Generation[],
  retention: Retention,
): Route | undefined {
  const { keepMs, leaderTimeMs, hostTimeMs } = retention;
  const cutoffMs = Math.min(leaderTimeMs, hostTimeMs) - keepMs;
  const minBases = Math.ceil(keepMs / getBaseIntervalMs(keepMs)) + 1;
  const allRoutes = listRoutes(generations, new Set());
  const routes = allRoutes.filter(({ base }) => !isInFuture(base.timeMs, retention));
  // If both clocks are behind, most bases seem to be in the future.
  if (routes.length <= minBases) return allRoutes[0];

  return routes.find((route, index) => {
    // A base with an earlier time than this one was made while a clock was behind.
    const next = routes.slice(index + 1).find(({ base }) => base.timeMs >= route.base.timeMs);
    const isReplaced = next !== undefined && next.base.timeMs <= cutoffMs;
    const hasExpired = isReplaced || route.untilMs < cutoffMs;
    return !hasExpired || routes.length - index <= minBases;
  });
}

/**
 * Returns the files and folders from before a route. Bases come before their segments, so that a removal which is interrupted leaves no
 * base without its log.
 */
export function listPathsBefore(generations: readonly Generation[], route: Route): string[] {
  const { firstSegment } = route.base;
  return generations.flatMap(({ number, folder, bases, segments }) => {
    if (number < route.generation) return [folder];
    if (number > route.generation) return [];
    const expiredBases = bases.filter((base) => base.firstSegment < firstSegment);
    const expiredSegments = segments.filter((segment) => segment.number < firstSegment);
    return [...expiredBases.map((base) => base.folder), ...expiredSegments.map(({ path }) => path)];
  });
}
