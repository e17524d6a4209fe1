import type { Base, Generation, Segment } from './layout.js';

/* Decides from which base and segments a moment can be restored. */

/** A base, and the unbroken run of segments after it. It restores each time from that of the base until `untilMs`. */
export interface Route {
  readonly generation: number;
  readonly base: Base;
  readonly segments: readonly Segment[];
  readonly untilMs: number;
  /** True if nothing is missing between the base and the newest segment of the archive. The log can then go on after `untilMs`. */
  readonly isOpen: boolean;
}

export interface Period {
  readonly fromMs: number;
  readonly untilMs: number;
}

/** Lists the routes, oldest first. `damaged` has the paths of unusable segments, and the folders of unusable bases. */
export function listRoutes(generations: readonly Generation[], damaged: ReadonlySet<string>): Route[] {
  // A generation that is still making its first base has nothing to restore yet.
  const newestSegment = generations.findLast(({ bases }) => bases.length > 0)?.segments.at(-1);

  const routes: Route[] = [];
  for (const generation of generations) {
    const usableSegments = generation.segments.filter(({ path }) => !damaged.has(path));
    for (const base of generation.bases) {
      const segments = takeRun(usableSegments, base.firstSegment);
      const last = segments.at(-1);
      if (damaged.has(base.folder) || last === undefined || last.untilMs < base.timeMs) continue;

      const isOpen = last === newestSegment;
      routes.push({ generation: generation.number, base, segments, untilMs: last.untilMs, isOpen });
    }
  }
  return routes;
}

/** Returns the segments from the number `first` on, until a number is missing. */
function takeRun(segments: readonly Segment[], first: number): readonly Segment[] {
  const candidates = segments.filter(({ number }) => number >= first);
  const firstAfterHole = candidates.findIndex(({ number }, index) => number !== first + index);
  return firstAfterHole === -1 ? candidates : candidates.slice(0, firstAfterHole);
}

/** Returns the route with the least to replay until a time, or undefined if no route leads there. */
export function findRouteTo(routes: readonly Route[], timeMs: number): Route | undefined {
  return routes.findLast(
    ({ base, untilMs, isOpen }) => base.timeMs <= timeMs && (timeMs <= untilMs || isOpen),
  );
}

/** Returns the periods that the routes can restore, oldest first. */
export const listPeriods = (routes: readonly Route[]): Period[] =>
  joinPeriods(routes.map(({ base, untilMs }) => ({ fromMs: base.timeMs, untilMs })));

/** Joins the periods that overlap or touch. They must be ordered by their beginnings. */
export function joinPeriods(periods: readonly Period[]): Period[] {
  const joined: Period[] = [];
  for (const period of periods) {
    const previous = joined.at(-1);
    const touches = previous !== undefined && period.fromMs <= previous.untilMs + 1;
    if (touches) joined.splice(-1, 1, { ...previous, untilMs: Math.max(previous.untilMs, period.untilMs) });
    else joined.push(period);
  }
  return joined;
}

/** Returns the time in the periods that is nearest to `timeMs`, or undefined if there are no periods. */
export function findNearestTime(periods: readonly Period[], timeMs: number): number | undefined {
  const candidates = periods.map(({ fromMs, untilMs }) => Math.min(Math.max(timeMs, fromMs), untilMs));
  const [nearest] = candidates.toSorted((a, b) => Math.abs(a - timeMs) - Math.abs(b - timeMs));
  return nearest;
}

/**
 * Returns the files and folders that no time from `cutoffMs` on needs. The newest base and its log always stay. Bases come before their
 * segments, so that a removal which is interrupted leaves no base without its log.
 */
export function findExpiredPaths(generations: readonly Generation[], cutoffMs: number): string[] {
  const routes = listRoutes(generations, new Set());
  const routeToCutoff = findRouteTo(routes, cutoffMs);
  const oldestNeeded = routeToCutoff ?? routes.find(({ base }) => base.timeMs > cutoffMs);
  if (oldestNeeded === undefined) return [];

  const { firstSegment } = oldestNeeded.base;
  return generations.flatMap(({ number, folder, bases, segments }) => {
    if (number < oldestNeeded.generation) return [folder];
    if (number > oldestNeeded.generation) return [];
    const expiredBases = bases.filter((base) => base.firstSegment < firstSegment);
    const expiredSegments = segments.filter((segment) => segment.number < firstSegment);
    return [...expiredBases.map((base) => base.folder), ...expiredSegments.map(({ path }) => path)];
  });
}
