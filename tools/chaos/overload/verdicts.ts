import { percentile } from '../../testkit/percentile.js';
import type { Arrival } from '../../testkit/traffic.js';

/** A recovery counts once the latency has been usual for this many seconds. */
export const calmSeconds = 3;

/** Returns the p90 latency of the requests that were due in each second from `startAt` on. */
export function listLatencies(
  arrivals: readonly Arrival[],
  { startAt, seconds }: { readonly startAt: number; readonly seconds: number },
): readonly number[] {
  const bySecond = Array.from({ length: seconds }, (): number[] => []);
  for (const { dueAt, latencyMs } of arrivals) {
    if (dueAt >= startAt) bySecond[Math.floor((dueAt - startAt) / 1_000)]?.push(latencyMs);
  }
  return bySecond.map((latencies) => (latencies.length === 0 ? Infinity : percentile(latencies, 0.9)));
}

/** Returns the second from which all latencies are within the limit, or null if too few such seconds have passed. */
export function findRecovery(latencies: readonly number[], limitMs: number): number | null {
  const second = latencies.findLastIndex((latencyMs) => latencyMs > limitMs) + 1;
  return latencies.length - second >= calmSeconds ? second : null;
}

/** Describes each write that is stored twice, and each acknowledged write that is not stored. */
export function findWrongWrites(
  arrivals: readonly Arrival[],
  storedNumbers: readonly number[],
): readonly string[] {
  const counts = new Map<number, number>();
  for (const number of storedNumbers) counts.set(number, (counts.get(number) ?? 0) + 1);
  return arrivals.flatMap(({ isWrite, latencyMs }, number) => {
    const count = counts.get(number) ?? 0;
    const isLost = isWrite && latencyMs < Infinity && count === 0;
    return isLost || count > 1 ? [`write ${number} is stored ${count} times`] : [];
  });
}
