import { expect, test } from 'vitest';
import {
  type Measurement,
  measure,
  median,
  spreadOf,
  summarize,
} from '../../../../tools/bench/harness/results.js';

const measured = (target: string, round: number, perSecond: number): Measurement => ({
  workload: 'point read',
  target,
  round,
  responses: perSecond,
  perSecond,
  p50Ms: 1,
  p99Ms: 2,
  cpuMicros: 50,
});

test.each([
  [[9, 1, 5], 5],
  [[7], 7],
  [[4, 1, 100, 2], 3],
  [[], Number.NaN],
])('the median of %j is %d', (values, expected) => {
  expect(median(values)).toBe(expected);
});

test('the spread includes outliers', () => {
  expect(spreadOf([3, 90, 1, 4, 5])).toEqual({ low: 1, median: 4, high: 90 });
});

test('the summary has one result for each workload and target, in the order of the measurements', () => {
  const other = { ...measured('baseline', 0, 10), workload: 'mutation' };
  const results = summarize([measured('ours', 0, 20), measured('baseline', 0, 40), other], 'baseline');
  expect(results.map(({ workload, target }) => `${workload}: ${target}`)).toEqual([
    'point read: ours',
    'point read: baseline',
    'mutation: baseline',
  ]);
});

test('ratios compare throughputs of the same round, and skip rounds that the baseline has not', () => {
  const ours = [10, 20, 90, 5].map((perSecond, round) => measured('ours', round, perSecond));
  const baseline = [40, 20, 30].map((perSecond, round) => measured('baseline', round, perSecond));
  const [result] = summarize([...ours, ...baseline], 'baseline');
  expect(result).toMatchObject({
    perSecond: 15,
    responses: 125,
    ratio: { low: 0.25, median: 1, high: 3 },
  });
});

test('a measurement has the throughput, latencies, and the CPU time per response', () => {
  const context = { workload: 'list of 20', target: 'ours', round: 3 };
  const latenciesMs = Float64Array.from({ length: 200 }, (_, index) => index + 1);
  expect(measure(context, { elapsedMs: 2_000, latenciesMs }, 100)).toEqual({
    ...context,
    responses: 200,
    perSecond: 100,
    p50Ms: 100,
    p99Ms: 198,
    cpuMicros: 500,
  });
});
