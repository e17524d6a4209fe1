import { percentile } from '../testkit/percentile.js';
import type { Verdict } from './checks/check.js';
import type { InjectedFault } from './faults/injector.js';
import { listSeries, type Run } from './run.js';
import type { Load } from './timed-faults.js';
import { type WriteGap, measurePauses } from './faults/write-gaps.js';

export interface Percentiles {
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly worstMs: number;
}

/** Write gaps of one kind of fault at one kind of target. */
interface FaultResults extends Percentiles {
  readonly fault: string;
  readonly count: number;
  readonly worstRecoveryMs: number;
  /** How many of these faults have changed the leader, and the median time until then. */
  readonly replacements: { readonly count: number; readonly p50Ms: number };
}

/** The pauses of all faults under one load, or of the bare nodes, to a tenth of a millisecond. */
export interface Pauses extends Percentiles {
  readonly load: Load | 'limit';
  readonly count: number;
  /** The longest gaps in the half seconds before the faults; null for the bare nodes. */
  readonly baseline: Percentiles | null;
}

export type Results = ReturnType<typeof summarize>;

/** A run in numbers, for the report and for `--json`. */
export function summarize(run: Run, checks: readonly Verdict[]) {
  const { acknowledgedAt, responses } = run.api;
  const gaps = measurePauses(run);
  const writers = listSeries(run).map(({ writer }) => writer);
  const timedWrites = writers.flatMap(({ writes }) => writes).filter(({ outcome }) => outcome.kind === 'ok');
  return {
    mode: run.mode,
    engine: run.engine,
    passed: checks.every(({ hasPassed }) => hasPassed),
    faults: summarizeGaps(gaps),
    /** Of all faults, and of the half seconds before them. */
    gaps: percentilesOf(gaps.map(({ gapMs }) => gapMs)),
    baseline: percentilesOf(gaps.map(({ baselineMs }) => baselineMs)),
    pauses: listPauses(run),
    elections: run.elections,
    operations: run.history.operations.length,
    acknowledgedWrites: acknowledgedAt.length + timedWrites.length,
    checkedChanges: run.feed?.lists[0]?.subscriber.changes.length ?? 0,
    failedRequests: writers.reduce((sum, { failedRequests }) => sum + failedRequests, responses.failed),
    /** Number of requests by the code of their response; `ok` without an error. */
    responses: Object.fromEntries(responses.byCode),
    slowestMs: Math.round(responses.slowestMs),
    requests: run.counts.requests,
    queue: run.counts.buffer,
    /** Number of problems by the name of the check. */
    checks: Object.fromEntries(checks.map(({ name, problems }) => [name, problems.length])),
    /** What each check has examined, by its name. */
    examined: Object.fromEntries(checks.map(({ name, examined }) => [name, examined])),
    /** With `--archive`: the acknowledged transfers that the restore of all nodes lacks. */
    missingAfterRestore: run.archive?.missingWrites ?? null,
    remainingRows: run.remainingRows,
  };
}

const toExactPercentiles = (values: readonly number[]) =>
  percentilesOf(values, (ms) => Math.round(ms * 10) / 10);

function listPauses(run: Run): readonly Pauses[] {
  const { limitsMs } = run.lighter;
  const limit: Pauses = {
    load: 'limit',
    count: limitsMs.length,
    ...toExactPercentiles(limitsMs),
    baseline: null,
  };
  const timed = listSeries(run).map((series): Pauses => {
    const gaps = measurePauses(series);
    const baseline = toExactPercentiles(gaps.map(({ baselineMs }) => baselineMs));
    return {
      load: series.load,
      count: gaps.length,
      ...toExactPercentiles(gaps.map(({ gapMs }) => gapMs)),
      baseline,
    };
  });
  return [limit, ...timed].filter(({ count }) => count > 0);
}

/** One row for each fault at each kind of target, in alphabetical order. */
export function summarizeGaps(gaps: readonly WriteGap[]): readonly FaultResults[] {
  const names = new Set(gaps.map(({ fault }) => nameOf(fault)));
  return [...names].toSorted().map((name) => {
    const own = gaps.filter(({ fault }) => nameOf(fault) === name);
    return {
      fault: name,
      count: own.length,
      ...percentilesOf(own.map(({ gapMs }) => gapMs)),
      worstRecoveryMs: Math.round(Math.max(...own.map(({ recoveryMs }) => recoveryMs))),
      replacements: summarizeReplacements(own),
    };
  });
}

function summarizeReplacements(gaps: readonly WriteGap[]): FaultResults['replacements'] {
  const times = gaps.flatMap(({ fault }) => {
    const replacedAt = fault.replacedAt ?? fault.reelectedAt;
    return replacedAt === null ? [] : [replacedAt - fault.injectedAt];
  });
  return { count: times.length, p50Ms: percentilesOf(times).p50Ms };
}

function percentilesOf(values: readonly number[], round = Math.round): Percentiles {
  return {
    p50Ms: round(percentile(values, 0.5)),
    p99Ms: round(percentile(values, 0.99)),
    worstMs: round(percentile(values, 1)),
  };
}

/** A fault with the roles of its targets: `kill leader`, `partition gateway - leader`. */
export function nameOf({ planned }: Pick<InjectedFault, 'planned'>): string {
  const { kind, victim, link } = planned;
  if (victim !== null) return `${kind} ${roleOf(victim)}`;
  if (link === null) return kind;
  return `${kind} ${link.map(roleOf).join(kind === 'partition-oneway' ? ' -> ' : ' - ')}`;
}

const roleOf = (end: string): string => end.replace(/^follower \d$/, 'follower');
