import { expect, test } from 'vitest';
import { paintWithoutColors } from '../../../../src/base/terminal.js';
import { directName } from '../../../../tools/bench/harness/bench-targets.js';
import { renderResults, renderSummary } from '../../../../tools/bench/report.js';
import type { Results } from '../../../../tools/bench/harness/results.js';

const result = (workload: string, target: string, perSecond: number, ratio: number): Results => ({
  workload,
  target,
  responses: 617_284,
  perSecond,
  ratio: { low: ratio - 0.1, median: ratio, high: ratio + 0.1 },
  p50Ms: 1.26,
  p99Ms: 10,
  cpuMicros: 61.7,
});

const results = [
  result('point read', 'mercurius+jit', 12_000, 1),
  result('point read', 'this gateway', 9_000, 0.75),
  result('mutation', 'this gateway', 900, 1.5),
];

test('the report has a table for each workload', () => {
  expect(renderResults(results, paintWithoutColors)).toBe(`
point read     requests/s  x mercurius+jit      p50 ms  p99 ms  CPU µs
mercurius+jit  12,000      1.00 (0.90 to 1.10)  1.3     10.0    62
this gateway   9,000       0.75 (0.65 to 0.85)  1.3     10.0    62

mutation      requests/s  x mercurius+jit      p50 ms  p99 ms  CPU µs
this gateway  900         1.50 (1.40 to 1.60)  1.3     10.0    62`);
});

test('the last line has the relative throughput under each workload, and the number of checked responses', () => {
  expect(renderSummary([...results, result('mutation', directName, 960, 1.6)])).toBe(
    'Throughput of this gateway relative to mercurius+jit: point read 0.75, mutation 1.50. With DIRECT_EXECUTION: mutation 1.60. 2,469,136 responses, all correct',
  );
});
