import { alignColumns } from '../../../src/base/terminal.js';
import { percentile } from '../../testkit/percentile.js';
import type { LoadReport } from '../harness/load.js';
import { format, formatRatio } from '../harness/format-results.js';
import { geometricMean } from '../harness/results.js';
import { isWrite } from './queries.js';
import { type PageResults, busyConnections } from './rounds.js';

/** A load in which errors were allowed. */
export interface LabeledReport {
  readonly labels: readonly string[];
  readonly report: LoadReport;
}

export function renderPages(results: readonly PageResults[]): string {
  const table = alignColumns([
    ['page', 'server', 'requests/s', 'ratio', 'p50', 'p99', 'p50 alone', 'server CPU', 'database CPU'],
    ...results.map((each) => [
      each.workload,
      each.target,
      format(each.perSecond),
      formatRatio(each.ratio),
      each.p50Ms.toFixed(1),
      each.p99Ms.toFixed(1),
      each.aloneMs.toFixed(2),
      formatAsMs(each.cpuMicros),
      each.leaderCpuMicros.map(formatAsMs).join(' + '),
    ]),
  ]);
  const legend = `Medians of the rounds, in ms per request; ${busyConnections} connections, or one ("alone"). Of three nodes, the CPU time is the leader's.`;
  return ['', legend, ...table].join('\n');
}

/** The table, and a summary of the reads of the server that is not the baseline. */
export function renderComparison(results: readonly PageResults[], baseline: string): string {
  const reads = results.filter(({ workload, target }) => !isWrite(workload) && target !== baseline);
  const [lowest] = reads.toSorted((a, b) => a.ratio.median - b.ratio.median);
  if (lowest === undefined) return renderPages(results);

  const mean = geometricMean(reads.map(({ ratio }) => ratio.median));
  const slower = reads.filter((read) =>
    results.some(({ workload, aloneMs }) => workload === read.workload && aloneMs < read.aloneMs),
  );
  return [
    renderPages(results),
    '',
    `Throughput of reads relative to ${baseline}: geometric mean ${mean.toFixed(2)}, lowest ${lowest.ratio.median.toFixed(2)} (${lowest.workload})`,
    `Reads that are slower with one connection: ${slower.map(({ workload }) => workload).join(', ') || 'none'}`,
  ].join('\n');
}

/** A line for the successes of each load, and a line for each of its error codes. `headings` name the labels. */
export function renderOutcomes(headings: readonly string[], loads: readonly LabeledReport[]): string {
  const rows = [[...headings, 'outcome', 'responses', 'p50 ms', 'p99 ms', 'max ms']];
  for (const { labels, report } of loads) {
    for (const [outcome, latenciesMs] of groupByOutcome(report)) {
      const percentiles = [0.5, 0.99, 1].map((share) => percentile(latenciesMs, share).toFixed(1));
      rows.push([...labels, outcome, format(latenciesMs.length), ...percentiles]);
    }
  }
  return ['', ...alignColumns(rows)].join('\n');
}

function groupByOutcome({ latenciesMs, errorCodes }: LoadReport): ReadonlyMap<string, readonly number[]> {
  const groups = new Map<string, number[]>();
  for (const [index, latencyMs] of latenciesMs.entries()) {
    const outcome = errorCodes?.get(index) ?? 'ok';
    const group = groups.get(outcome) ?? [];
    group.push(latencyMs);
    groups.set(outcome, group);
  }
  return groups;
}

const formatAsMs = (micros: number): string => (micros / 1_000).toFixed(2);
