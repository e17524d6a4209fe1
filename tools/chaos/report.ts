import { type Paint, alignColumns } from '../../src/base/terminal.js';
import { renderTopology } from '../../src/cli/topology-text.js';
import type { Verdict } from './checks/check.js';
import type { Pauses, Percentiles, Results } from './results.js';
import type { Run } from './run.js';
import { findEvents, renderTimeline } from './timeline.js';

/** Problems shown per check; the evidence has all. */
const shown = 5;

const loadTitles = {
  limit: 'the limit: bare nodes',
  light: 'one light writer',
  half: 'half of the capacity',
  clients: 'all checked clients',
} as const;

/** The timeline of a drill, then write gaps, responses and checks. */
export function renderReport(run: Run, results: Results, checks: readonly Verdict[], paint: Paint): string {
  return [
    ...(run.mode === 'drill'
      ? renderDrill(run, results, paint)
      : renderTable(paint, tabulateFaults(results))),
    '',
    'The responses to the checked clients, which provoke rejections on purpose:',
    ...renderTable(paint, [
      ['response', 'requests'],
      ...Object.entries(results.responses).map(([code, count]) => [code, String(count)]),
    ]),
    '',
    ...renderChecks(checks, paint),
  ].join('\n');
}

function renderDrill(run: Run, { pauses }: Results, paint: Paint): string[] {
  const { degradedView, clusterName, lighter } = run;
  const lines = ['The first fault under all checked clients:', renderTimeline(findEvents(run), paint), ''];
  if (degradedView !== null)
    lines.push('The nodes while that leader was down:', renderTopology(clusterName, degradedView, paint), '');

  lines.push(
    ...renderTable(paint, tabulatePauses(pauses)),
    'A write gap is the pause of one client, from the signal until its first reply from the new leader.',
    'Without a fault, it is the longest time between two of its replies in the half second before a signal.',
  );
  if (lighter.limitsMs.length > 0)
    lines.push('The limit is the shortest pause that Tarantool allows. Each × is relative to its p50.');
  if (lighter.megabytes > 0)
    lines.push(`Each node had ${lighter.megabytes} MB of rows in the space ballast.`);
  return lines;
}

function tabulateFaults({ faults, baseline }: Results): string[][] {
  return [
    ['fault', 'times', 'write gap p50', 'p99', 'worst', 'worst during recovery', 'new leaders, p50'],
    ...faults.map(({ fault, count, worstRecoveryMs, replacements, ...gaps }) => [
      fault,
      String(count),
      ...inMs(gaps),
      `${worstRecoveryMs} ms`,
      replacements.count === 0 ? '' : `${replacements.count} after ${replacements.p50Ms} ms`,
    ]),
    ['baseline: before each fault', '', ...inMs(baseline), '', ''],
  ];
}

const formatMs = (ms: number): string => `${ms.toFixed(1)} ms`;

function tabulatePauses(pauses: readonly Pauses[]): string[][] {
  const limitMs = pauses.find(({ load }) => load === 'limit')?.p50Ms;
  const formatPause = (ms: number) =>
    limitMs === undefined ? formatMs(ms) : `${formatMs(ms)} (${(ms / limitMs).toFixed(1)}×)`;
  return [
    ['load', 'faults', 'write gap p50', 'worst', 'without a fault: p50', 'worst'],
    ...pauses.map(({ load, count, p50Ms, worstMs, baseline }) => [
      loadTitles[load],
      String(count),
      ...[p50Ms, worstMs].map(formatPause),
      ...(baseline === null ? ['', ''] : [baseline.p50Ms, baseline.worstMs].map(formatMs)),
    ]),
  ];
}

/** The last line. */
export function renderSummary(results: Results, paint: Paint): string {
  const { passed, checks, pauses } = results;
  const faults = pauses.reduce((sum, { load, count }) => sum + (load === 'limit' ? 0 : count), 0);
  const summary =
    `${faults} ${faults === 1 ? 'fault' : 'faults'}, ${describeGaps(results)}; ${results.acknowledgedWrites} writes acknowledged, ` +
    `${checks['lost'] ?? '?'} lost, ${checks['duplicated'] ?? '?'} duplicated, ${results.failedRequests} requests failed`;
  const violated = Object.keys(checks).filter((name) => checks[name] !== 0);
  return passed
    ? paint('green', `Passed: ${summary}`)
    : paint('red', `Failed (${violated.join(', ')}): ${summary}`);
}

/** For a drill, the gaps of the light writer. */
function describeGaps({ pauses, gaps }: Results): string {
  const light = pauses.find(({ load }) => load === 'light');
  const { p50Ms, worstMs } = light ?? gaps;
  const isSingle = (light ?? pauses[0])?.count === 1;
  const text = isSingle
    ? `write gap ${Math.round(worstMs)} ms`
    : `write gaps ${Math.round(p50Ms)} ms (p50) to ${Math.round(worstMs)} ms (worst)`;
  return light === undefined ? text : `${text} for a light writer`;
}

const inMs = ({ p50Ms, p99Ms, worstMs }: Percentiles): string[] =>
  [p50Ms, p99Ms, worstMs].map((ms) => `${ms} ms`);

export function renderChecks(checks: readonly Verdict[], paint: Paint): string[] {
  const [header = '', ...lines] = renderTable(paint, [
    ['check', '', 'basis'],
    ...checks.map(({ name, basis, problems, hasPassed }) => [
      name,
      hasPassed ? 'passed' : `${problems.length} problems`,
      basis,
    ]),
  ]);
  return [
    header,
    ...lines.map((line, index) => (checks[index]?.hasPassed === true ? line : paint('red', line))),
    ...checks.flatMap(({ name, problems }) =>
      problems.slice(0, shown).map((problem) => paint('red', `  ${name}: ${problem}`)),
    ),
  ];
}

function renderTable(paint: Paint, rows: readonly (readonly string[])[]): string[] {
  const [header = '', ...lines] = alignColumns(rows);
  return [paint('dim', header), ...lines];
}
