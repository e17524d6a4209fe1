import type { WriterResults } from '../processes/timed-writer.js';
import type { TimedWrite } from '../processes/writer-service.js';
import type { InjectedFault } from './injector.js';

/** Longest times without an acknowledged write, around one fault. */
export interface WriteGap {
  readonly fault: InjectedFault;
  /** Began before the fault was over; a gap that was open when the fault was injected counts from there. */
  readonly gapMs: number;
  readonly endedAt: number;
  /** Began during recovery, such as while a node rejoined. */
  readonly recoveryMs: number;
  /** Before the fault: caused by the load of the machine. */
  readonly baselineMs: number;
}

/** Shorter than the shortest interval between two faults. */
const baselineWindowMs = 500;

/** The gaps that the timed writer has seen. After the loss of a leader, a gap lasts until the first reply from the next leader. */
export function measurePauses({
  faults,
  writer,
}: {
  readonly faults: readonly InjectedFault[];
  readonly writer: WriterResults;
}): readonly WriteGap[] {
  const counted = writer.writes.filter(
    (write) => write.outcome.kind === 'ok' && !faults.some((fault) => isLateReply(write, fault)),
  );
  return measureWriteGaps(
    faults,
    counted.map(({ answeredAt }) => answeredAt),
    writer.endedAt,
  );
}

/** True for a reply of the former leader that was on its way at the fault. It would hide the beginning of the pause. */
function isLateReply(
  { sentAt, answeredAt }: TimedWrite,
  { injectedAt, reelectedAt, replacedAt }: InjectedFault,
): boolean {
  return (
    sentAt < injectedAt && injectedAt < answeredAt && answeredAt < (replacedAt ?? reelectedAt ?? injectedAt)
  );
}

/** From each fault to the next, or to the end. `acknowledgedAt` is sorted. */
export function measureWriteGaps(
  faults: readonly InjectedFault[],
  acknowledgedAt: readonly number[],
  endedAt: number,
): readonly WriteGap[] {
  return faults.map((fault, index) => {
    const { injectedAt, reelectedAt, recoveredAt } = fault;
    const until = faults[index + 1]?.injectedAt ?? endedAt;
    const overAt = Math.min(reelectedAt ?? recoveredAt ?? until, until);
    const gaps = findGaps(acknowledgedAt, injectedAt, until);
    const gap = findLongest(gaps.filter(({ from }) => from <= overAt));
    return {
      fault,
      gapMs: gap.ms,
      endedAt: gap.from + gap.ms,
      recoveryMs: findLongest(gaps.filter(({ from }) => from > overAt)).ms,
      baselineMs: findLongest(findGaps(acknowledgedAt, injectedAt - baselineWindowMs, injectedAt)).ms,
    };
  });
}

interface Gap {
  readonly from: number;
  readonly ms: number;
}

const findLongest = (gaps: readonly Gap[]): Gap =>
  gaps.reduce((longest, gap) => (gap.ms > longest.ms ? gap : longest), { from: 0, ms: 0 });

/** Times between two consecutive acknowledgements from `from` until `until`, which both count as one. */
function findGaps(sorted: readonly number[], from: number, until: number): readonly Gap[] {
  const times = [...sorted.slice(countUpTo(sorted, from), countUpTo(sorted, until)), until];
  return times.map((to, index) => {
    const last = times[index - 1] ?? from;
    return { from: last, ms: to - last };
  });
}

/** How many values are not above the limit, by binary search. */
function countUpTo(sorted: readonly number[], limit: number): number {
  let [low, high] = [0, sorted.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((sorted[middle] ?? 0) <= limit) low = middle + 1;
    else high = middle;
  }
  return low;
}
