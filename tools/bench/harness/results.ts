import { percentile } from '../../testkit/percentile.js';
import type { LoadReport } from './load.js';

/** One target under one workload in one round. */
export interface Measurement {
  readonly workload: string;
  readonly target: string;
  readonly round: number;
  readonly responses: number;
  readonly perSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** CPU time of the target per response. */
  readonly cpuMicros: number;
}

export interface Spread {
  readonly low: number;
  readonly median: number;
  readonly high: number;
}

/** All rounds of one target under one workload: medians, and the throughput relative to the baseline. */
export interface Results extends Omit<Measurement, 'round'> {
  readonly ratio: Spread;
}

/** For an even number of values, the mean of the two in the middle. */
export function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  const half = sorted.length / 2;
  const [low = Number.NaN, high = Number.NaN] = [sorted[Math.ceil(half) - 1], sorted[Math.floor(half)]];
  return (low + high) / 2;
}

export function geometricMean(values: readonly number[]): number {
  const product = values.reduce((result, value) => result * value, 1);
  return product ** (1 / values.length);
}

export function spreadOf(values: readonly number[]): Spread {
  return { low: Math.min(...values), median: median(values), high: Math.max(...values) };
}

export function measure(
  context: Pick<Measurement, 'workload' | 'target' | 'round'>,
  { elapsedMs, latenciesMs }: Pick<LoadReport, 'elapsedMs' | 'latenciesMs'>,
  cpuMs: number,
): Measurement {
  const latencies = [...latenciesMs];
  return {
    ...context,
    responses: latencies.length,
    perSecond: (latencies.length / elapsedMs) * 1_000,
    p50Ms: percentile(latencies, 0.5),
    p99Ms: percentile(latencies, 0.99),
    cpuMicros: (cpuMs / latencies.length) * 1_000,
  };
}

/**
 * One result for each workload and target, in the order of the measurements. Ratios compare measurements of the same round,
 * which are seconds apart: other load on the machine affects both.
 */
export function summarize(measurements: readonly Measurement[], baseline: string): readonly Results[] {
  const keys = new Set(measurements.map(({ workload, target }) => `${workload}\n${target}`));
  return [...keys].map((key) => {
    const [workload = '', target = ''] = key.split('\n');
    const all = measurements.filter((each) => each.workload === workload);
    const own = all.filter((each) => each.target === target);
    const ratios = own.flatMap(({ round, perSecond }) => {
      const base = all.find((each) => each.target === baseline && each.round === round);
      return base === undefined ? [] : [perSecond / base.perSecond];
    });
    const medianOf = (value: (measurement: Measurement) => number) => median(own.map(value));
    return {
      workload,
      target,
      responses: own.reduce((sum, { responses }) => sum + responses, 0),
      perSecond: medianOf(({ perSecond }) => perSecond),
      ratio: spreadOf(ratios),
      p50Ms: medianOf(({ p50Ms }) => p50Ms),
      p99Ms: medianOf(({ p99Ms }) => p99Ms),
      cpuMicros: medianOf(({ cpuMicros }) => cpuMicros),
    };
  });
}
