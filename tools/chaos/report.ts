import { type Paint, alignColumns } from '../../src/base/terminal.js';
import { renderTopology } from '../../src/cli/topology-text.js';
import type { Check } from './checks/check.js';
import type { Percentiles, Results } from './results.js';
import type { Run } from './run.js';
import { findEvents, renderTimeline } from './timeline.js';

/** Problems shown per check; the evidence has all. */
const shown = 5;

/** The timeline of a drill, then write gaps, responses and checks. */
export function renderReport(run: Run, results: Results, checks: readonly Check[], paint: Paint): string {
  const { degradedView } = run;
  const faults = results.faults.map(({ fault, count, worstRecoveryMs, replacements, ...gaps }) => [
    fault,
    String(count),
    ...inMs(gaps),
    `${worstRecoveryMs} ms`,
    replacements.count === 0 ? '' : `${replacements.count} after ${replacements.p50Ms} ms`,
  ]);
  return [
    ...(run.mode === 'drill' ? [renderTimeline(findEvents(run), paint), ''] : []),
    ...(degradedView === null ? [] : [renderTopology(run.clusterName, degradedView, paint), '']),
    ...renderTable(paint, [
      ['fault', 'times', 'write gap p50', 'p99', 'worst', 'worst during recovery', 'new leaders, p50'],
      ...faults,
      ['baseline: before each fault', '', ...inMs(results.baseline), '', ''],
    ]),
    '',
    ...renderTable(paint, [
      ['response', 'requests'],
      ...Object.entries(results.responses).map(([code, count]) => [code, String(count)]),
    ]),
    '',
    ...renderChecks(checks, paint),
  ].join('\n');
}

/** The last line. */
export function renderSummary({ passed, checks, ...results }: Results, paint: Paint): string {
  const faults = results.faults.reduce((sum, { count }) => sum + count, 0);
  const { p50Ms, worstMs } = results.gaps;
  const gaps = faults === 1 ? `write gap ${worstMs} ms` : `write gaps ${p50Ms} ms (p50) to ${worstMs} ms`;
  const summary =
    `${faults} ${faults === 1 ? 'fault' : 'faults'}, ${gaps}; ${results.acknowledgedWrites} writes acknowledged, ` +
    `${checks['lost'] ?? '?'} lost, ${checks['duplicated'] ?? '?'} duplicated, ${results.failedRequests} requests failed`;
  const violated = Object.keys(checks).filter((name) => checks[name] !== 0);
  return passed
    ? paint('green', `Passed: ${summary}`)
    : paint('red', `Failed (${violated.join(', ')}): ${summary}`);
}

const inMs = ({ p50Ms, p99Ms, worstMs }: Percentiles): string[] =>
  [p50Ms, p99Ms, worstMs].map((ms) => `${ms} ms`);

export function renderChecks(checks: readonly Check[], paint: Paint): string[] {
  const [header = '', ...lines] = renderTable(paint, [
    ['check', '', 'basis'],
    ...checks.map(({ name, basis, problems }) => [
      name,
      problems.length === 0 ? 'passed' : `${problems.length} problems`,
      basis,
    ]),
  ]);
  return [
    header,
    ...lines.map((line, index) => (checks[index]?.problems.length === 0 ? line : paint('red', line))),
    ...checks.flatMap(({ name, problems }) =>
      problems.slice(0, shown).map((problem) => paint('red', `  ${name}: ${problem}`)),
    ),
  ];
}

function renderTable(paint: Paint, rows: readonly (readonly string[])[]): string[] {
  const [header = '', ...lines] = alignColumns(rows);
  return [paint('dim', header), ...lines];
}
