import { alignColumns } from '../../../src/base/terminal.js';
import { format, judgeMaximum, judgeMinimum } from '../harness/format-results.js';
import { geometricMean } from '../harness/results.js';
import type { Timings } from './rounds.js';
import type { ImportCost } from './site.js';

/** Relative to PostgreSQL. */
const targets = { speed: { mean: 1.5, lowest: 0.7 }, importTime: 3 };

/** How many times as fast as the baseline the subject is. */
export function renderSpeeds(
  timings: Timings,
  { mean, lowest }: { readonly mean: number; readonly lowest?: number } = targets.speed,
): string {
  const speeds = timings.medians.map(({ ratio }) => 1 / ratio);
  return [
    ...renderTable(timings, { heading: 'relative speed', ratios: speeds }),
    `Geometric mean: ${judgeMinimum(geometricMean(speeds), mean)}`,
    ...(lowest === undefined ? [] : [`Lowest: ${judgeMinimum(Math.min(...speeds), lowest)}`]),
  ].join('\n');
}

/** How many times as long as the baseline the subject takes. */
export function renderSlowdowns(timings: Timings, target: number): string {
  const ratios = timings.medians.map(({ ratio }) => ratio);
  return [
    ...renderTable(timings, { heading: 'relative time', ratios }),
    `Geometric mean: ${geometricMean(ratios).toFixed(2)}`,
    `Highest: ${judgeMaximum(Math.max(...ratios), target)}`,
  ].join('\n');
}

interface ImportBaselines {
  readonly copy: { readonly elapsedMs: number; readonly cpuMs: number };
  /** The CPU time of three bare nodes. Null on Tarantool 2.6. */
  readonly limitCpuMs: number | null;
}

export function renderImport(
  { elapsedMs, commandCpuMs, leaderCpuMs, nodesCpuMs, peakBytes }: ImportCost,
  { copy, limitCpuMs }: ImportBaselines,
): string {
  const toRow = (name: string, cpuMs: number) => [
    name,
    formatSeconds(cpuMs),
    (cpuMs / copy.cpuMs).toFixed(1),
  ];
  const table = [['', 'CPU time', 'relative to COPY'], toRow('COPY', copy.cpuMs)];
  if (limitCpuMs !== null) table.push(toRow('the limit: three bare nodes', limitCpuMs));
  table.push(toRow('import: three nodes', nodesCpuMs));
  table.push(toRow('import: the command', commandCpuMs));
  return [
    '',
    `Import: ${formatSeconds(elapsedMs)}. COPY: ${formatSeconds(copy.elapsedMs)}. Relative time: ${judgeMaximum(elapsedMs / copy.elapsedMs, targets.importTime)}`,
    `The command: ${format(peakBytes / 2 ** 20)} MiB at its peak. The leader: ${formatSeconds(leaderCpuMs)} of CPU time`,
    '',
    ...alignColumns(table),
  ].join('\n');
}

function renderTable(
  { subject, baseline, medians }: Timings,
  { heading, ratios }: { readonly heading: string; readonly ratios: readonly number[] },
): readonly string[] {
  const rows = medians.map(({ question, subjectMs, baselineMs }, index) => [
    question,
    subjectMs.toFixed(1),
    baselineMs.toFixed(1),
    ratios[index]?.toFixed(2) ?? '',
  ]);
  return ['', ...alignColumns([['median ms', subject, baseline, heading], ...rows])];
}

const formatSeconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`;
