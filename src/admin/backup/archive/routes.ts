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
      // Later segments have earlier times only if the clock has gone back.
      const last = segments.findLast(({ untilMs }) => untilMs >= base.timeMs);
      if (damaged.has(base.folder) || last === undefined) continue;

      const isOpen = segments.at(-1) === newestSegment;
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
  const leadsThere = ({ base, untilMs, isOpen }: Route) =>
    base.timeMs <= timeMs && (timeMs <= untilMs || isOpen);
  // After a base of a later time, the clock must have gone back. The log of an earlier base shows that step to the replay.
  const firstLater = routes.findIndex(({ base }) => base.timeMs > timeMs);
  const earlierRoutes = firstLater === -1 ? routes : routes.slice(0, firstLater);
  return earlierRoutes.findLast(leadsThere) ?? routes.findLast(leadsThere);
}

/** Returns the periods that the routes can restore, oldest first. */
export const listPeriods = (routes: readonly Route[]): Period[] =>
  joinPeriods(routes.map(({ base, untilMs }) => ({ fromMs: base.timeMs, untilMs })));

/** Joins the periods that overlap or touch. */
export function joinPeriods(periods: readonly Period[]): Period[] {
  const joined: Period[] = [];
  for (const period of periods.toSorted((a, b) => a.fromMs - b.fromMs)) {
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
