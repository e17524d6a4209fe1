import { isExaminedBy } from './needed-faults.js';
import type { FaultKind } from './schedule.js';
import type { WriteGap } from './write-gaps.js';

/** A starved leader is replaced within 4 s, and every other fault costs less. */
const maxGapMs = 4_000;

const sicknesses: readonly FaultKind[] = ['hang-disk', 'slow-disk', 'throttle'];

/** True if the fault has left a healthy majority, which must go on writing. */
export const leavesMajority = ({ fault }: WriteGap): boolean =>
  fault.wasHealthy && isExaminedBy.progress(fault.planned);

/** Returns the faults that stopped writes although a majority was healthy, and the sick leaders that stayed. */
export function* checkProgress(gaps: readonly WriteGap[]): Generator<string> {
  for (const { fault, gapMs } of gaps.filter(leavesMajority)) {
    const { number, kind, victim, durationMs } = fault.planned;
    const name = `fault ${number} (${kind} ${fault.target})`;
    if (gapMs > maxGapMs) yield `${name}: no write for ${Math.round(gapMs)} ms`;

    const wasInterrupted = (fault.recoveredAt ?? 0) < fault.injectedAt + durationMs;
    const isSickLeader = victim === 'leader' && sicknesses.includes(kind);
    if (isSickLeader && !wasInterrupted && fault.replacedAt === null)
      yield `${name}: the sick leader has stayed for ${durationMs} ms`;
  }
}
