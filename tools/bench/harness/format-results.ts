import { alignColumns } from '../../../src/base/terminal.js';
import type { ClusterResults } from './leader-cpu.js';
import type { Spread } from './results.js';

export function renderClusters(title: string, costs: readonly ClusterResults[]): string {
  const extra = costs[0]?.repetitions === undefined ? [] : ['repetitions'];
  const table = alignColumns([
    [title, 'per second', 'relative', 'leader CPU µs', 'gateway CPU µs', ...extra],
    ...costs.map(({ target, perSecond, ratio, leaderCpuMicros, cpuMicros, repetitions }) => [
      target,
      format(perSecond),
      formatRatio(ratio),
      leaderCpuMicros.map(format).join(' + '),
      format(cpuMicros),
      ...(repetitions === undefined ? [] : [repetitions.toFixed(3)]),
    ]),
  ]);
  return ['', ...table].join('\n');
}

export const formatRatio = ({ low, median, high }: Spread): string =>
  `${median.toFixed(2)} (${low.toFixed(2)} to ${high.toFixed(2)})`;

export const format = (value: number): string => Math.round(value).toLocaleString('en-US');

export const judgeMinimum = (ratio: number, target: number): string =>
  `${ratio.toFixed(2)} (target: at least ${target}, ${ratio >= target ? 'met' : 'MISSED'})`;

export const judgeMaximum = (ratio: number, target: number): string =>
  `${ratio.toFixed(2)} (target: at most ${target}, ${ratio <= target ? 'met' : 'MISSED'})`;
