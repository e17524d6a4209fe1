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

export function renderImport(
  { elapsedMs, commandCpuMs, leaderCpuMs, peakBytes }: ImportCost,
  copyMs: number,
): string {
  return [
    '',
    `Import: ${formatSeconds(elapsedMs)}. COPY: ${formatSeconds(copyMs)}. Relative time: ${judgeMaximum(elapsedMs / copyMs, targets.importTime)}`,
    `The command: ${format(peakBytes / 2 ** 20)} MiB at its peak, ${formatSeconds(commandCpuMs)} of CPU time. The leader: ${formatSeconds(leaderCpuMs)} of CPU time`,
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
