import { z } from 'zod';
import { toMilliseconds } from './moment.js';

/*
 * Finds a time in a log whose clock has stepped. A log has such steps if its nodes did not compare their clocks, or if most clocks were wrong.
 * Times are microseconds since 1970.
 */

/** A part of a log in which the leader's clock neither pauses nor goes back. archive/timeline.lua describes the fields. */
export const stretchSchema = z.object({
  firstCount: z.number(),
  firstAt: z.number(),
  lastAt: z.number(),
  firstLead: z.number(),
  lastLead: z.number(),
  countAtTime: z.number().optional(),
});
export type Stretch = z.infer<typeof stretchSchema>;

export interface ClockStep {
  readonly from: number;
  readonly to: number;
}

export type TimeLocation =
  /** The state is the one before the first later time in the log, not counting the first `afterCount` transactions. */
  | { readonly kind: 'found'; readonly afterCount: number }
  /** `counts` has the numbers of transactions that the time can mean. */
  | { readonly kind: 'unclear'; readonly steps: readonly ClockStep[]; readonly counts: readonly number[] };

/** Below this difference, the clocks of the leader and of the archive agree. */
const maxLead = 2_000_000;

interface Boundary extends ClockStep {
  readonly before: Stretch;
  readonly after: Stretch;
}

/** True if the leader's clock has moved ahead of the archive's, which a pause does not cause. */
const isStepAhead = ({ before, after }: Boundary): boolean =>
  after.firstLead > Math.max(before.lastLead, 0) + maxLead;

export function locateTime(stretches: readonly Stretch[], timeMs: number): TimeLocation {
  const isWithin = (from: number, to: number) =>
    toMilliseconds(from) <= timeMs && timeMs <= toMilliseconds(to);
  const boundaries = stretches.flatMap((before, index): Boundary[] => {
    const after = stretches[index + 1];
    return after === undefined ? [] : [{ before, after, from: before.lastAt, to: after.firstAt }];
  });
  const stepsBack = boundaries.filter(({ from, to }) => to < from);
  const containing = stretches.filter(({ firstAt, lastAt }) => isWithin(firstAt, lastAt));
  const [first] = containing;

  if (containing.length > 1) {
    const steps = stepsBack.filter(({ from, to }) => isWithin(to, from));
    return createUnclear(steps, containing);
  }
  if (first !== undefined) {
    // While the leader's clock stays ahead, the state of its time is earlier than the wanted one.
    const stepAhead = boundaries.findLast(
      (step) => isStepAhead(step) && step.after.firstCount <= first.firstCount,
    );
    if (stepAhead !== undefined && first.firstLead > maxLead) return createUnclear([stepAhead], containing);
    return { kind: 'found', afterCount: first.firstCount };
  }
  return locateInSkips(
    boundaries.filter(({ from, to }) => isWithin(from, to)),
    stepsBack,
  );
}

/** For a time near which the log has no transaction. Either nothing was written then, or the clock has stepped over it. */
function locateInSkips(skips: readonly Boundary[], stepsBack: readonly Boundary[]): TimeLocation {
  const isPause = (skip: Boundary) => !isStepAhead(skip) && !stepsBack.some((back) => cancels(back, skip));
  const pauses = skips.filter(isPause);
  if (skips.length === 0 || pauses.length === 1)
    return { kind: 'found', afterCount: pauses[0]?.before.firstCount ?? 0 };

  const steps = [...skips.filter(isStepAhead), ...stepsBack];
  const counts = [...skips, ...steps].flatMap(({ after }) => [
    after.firstCount,
    after.countAtTime ?? after.firstCount,
  ]);
  return { kind: 'unclear', steps, counts: [...new Set(counts)].toSorted((a, b) => a - b) };
}

/** True if a step back corrects a skip ahead, or is corrected by it. The skip then passes one end of that step. */
const cancels = (back: ClockStep, skip: ClockStep): boolean =>
  [back.from, back.to].some((time) => skip.from < time && time < skip.to);

function createUnclear(steps: readonly ClockStep[], candidates: readonly Stretch[]): TimeLocation {
  return { kind: 'unclear', steps, counts: candidates.flatMap(({ countAtTime }) => countAtTime ?? []) };
}
