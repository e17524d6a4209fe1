import { setTimeout as delay } from 'node:timers/promises';
import { percentile } from '../../testkit/percentile.js';
import type { Check } from '../checks/check.js';
import { checkNodeErrors } from '../checks/check-node-errors.js';
import type { TrialOptions } from '../trials/trial.js';
import {
  type DisturbanceName,
  disturbances,
  haveResults,
  openLiveQueries,
  type Scene,
} from './disturbances.js';
import { readLastSaleId, readSaleNumbers, type Site, startSite, waitForTasks } from './site.js';
import { Traffic } from '../../testkit/traffic.js';
import { calmSeconds, findRecovery, findWrongWrites, listLatencies } from './verdicts.js';
import { type WorkloadName, readingWorkloads, workloads } from './workloads.js';

export interface OverloadPlan {
  readonly mode: 'overload';
  readonly workloads: readonly WorkloadName[];
  readonly disturbances: readonly DisturbanceName[];
}

interface Trial extends TrialOptions, Site, Pick<Scene, 'liveQueries'> {
  readonly plan: OverloadPlan;
}

const allowedSeconds = 15;
/** Long enough to tell a late recovery from a lasting overload. */
const maxWatchedSeconds = 40;
const saturationMs = 2_000;
/** The best round counts, because the first ones warm up the compilers. */
const saturationRounds = 6;

/** Returns the highest latency that counts as usual. The constant covers the scheduling of six processes on one machine. */
const toLimitMs = (usualMs: number): number => 2 * usualMs + 100;

/** `npm run chaos -- --overload`. The signal ends the run after the current case. Rejects if the cluster cannot be prepared or read. */
export async function runOverloadTrial(plan: OverloadPlan, options: TrialOptions): Promise<readonly Check[]> {
  const { terminal, tarantool, signal } = options;
  await using releases = new AsyncDisposableStack();
  const starting = startSite({ ...options, releases });
  const site = await terminal.showProgress(
    `Starting three nodes of Tarantool ${tarantool.version}`,
    starting,
  );
  const liveQueries = plan.disturbances.includes('reconnect') ? await openLiveQueries(site, releases) : [];
  const checks: Check[] = [];
  for (const name of plan.workloads) {
    if (!signal.aborted)
      checks.push(...(await tryWorkload(name, { ...options, ...site, plan, liveQueries })));
  }
  return [...checks, await checkNodeErrors(site.cluster)];
}

async function tryWorkload(name: WorkloadName, trial: Trial): Promise<readonly Check[]> {
  const { plan, terminal, signal } = trial;
  const lastSaleId = await readLastSaleId(trial);
  const traffic = new Traffic(workloads[name], trial.urls);
  const checks: Check[] = [];
  try {
    const perSecond = (await measureCapacity(traffic, trial)) / 2;
    traffic.setRate(perSecond);
    const usualMs = await measureUsualLatency(traffic);
    const load = `${Math.round(perSecond)} requests/s, usual p90 ${formatLatency(usualMs)} ms`;
    terminal.say(`${name}: ${load}`);
    if (usualMs === Infinity) {
      const problems = ['overloaded without a disturbance'];
      return [{ name, examined: traffic.arrivals.length, basis: load, problems }];
    }

    const scene = { ...trial, traffic, perSecond };
    for (const disturbance of plan.disturbances) {
      if (signal.aborted) break;
      await disturbances[disturbance](scene);
      const { seconds, latencies } = await watchRecovery(scene, toLimitMs(usualMs));
      terminal.say(
        `  p90 in each second after the ${disturbance}: ${latencies.map(formatLatency).join(' ')}`,
      );
      const outcome =
        seconds === null ? `not recovered in ${maxWatchedSeconds} s` : `recovered after ${seconds} s`;
      const problems = seconds !== null && seconds <= allowedSeconds ? [] : [outcome];
      const examined = latencies.filter((latencyMs) => latencyMs < Infinity).length;
      checks.push({ name: `${name}, ${disturbance}`, examined, basis: `${outcome}; ${load}`, problems });
    }
  } finally {
    await traffic.stop();
  }

  await waitForTasks(trial);
  const numbers = await readSaleNumbers(trial, lastSaleId);
  const failures = Array.from(traffic.failures, ([code, count]) => `${count} ${code}`).join(', ');
  const kind = readingWorkloads.includes(name) ? 'reads' : 'writes';
  const answered = traffic.arrivals.filter(({ latencyMs }) => latencyMs < Infinity);
  const examined = answered.filter(({ isWrite }) => isWrite === (kind === 'writes')).length;
  const basis = `${examined} ${kind} succeeded, ${numbers.length} stored; failed attempts: ${failures || 'none'}`;
  const problems = [...findWrongWrites(traffic.arrivals, numbers), ...traffic.problems];
  return [...checks, { name: `${name}, ${kind}`, examined, basis, problems }];
}

const formatLatency = (ms: number): string => (ms === Infinity ? '-' : ms.toFixed(0));

/** Resolves to the requests per second that are completed, including their tasks. */
async function measureCapacity(traffic: Traffic, site: Site): Promise<number> {
  const rates: number[] = [];
  while (rates.length < saturationRounds) {
    const startedAt = performance.now();
    const count = await traffic.saturate(saturationMs);
    await waitForTasks(site);
    rates.push((1_000 * count) / (performance.now() - startedAt));
  }
  return Math.max(...rates);
}

async function measureUsualLatency({ arrivals }: Traffic): Promise<number> {
  const startAt = performance.now();
  // The responses to the last requests need one more second.
  await delay(1_000 * (calmSeconds + 1));
  return percentile(listLatencies(arrivals, { startAt, seconds: calmSeconds }), 0.5);
}

interface Recovery {
  /** Null if the overload has not ended. */
  readonly seconds: number | null;
  readonly latencies: readonly number[];
}

async function watchRecovery({ traffic, liveQueries }: Scene, limitMs: number): Promise<Recovery> {
  const startAt = performance.now();
  let secondsWithoutResults = 0;
  for (let seconds = 1; ; seconds++) {
    await delay(Math.max(0, startAt + 1_000 * seconds + limitMs - performance.now()));
    if (!haveResults(liveQueries)) secondsWithoutResults = seconds + 1;
    const latencies = listLatencies(traffic.arrivals, { startAt, seconds });
    const calmFrom = findRecovery(latencies, limitMs);
    // Retries can bring an overload back, so the watch goes on while requests from the disturbance are open.
    const canRelapse = traffic.oldestOpenAt < startAt && seconds < allowedSeconds + calmSeconds;
    if (calmFrom !== null && !canRelapse && secondsWithoutResults <= seconds)
      return { seconds: Math.max(calmFrom, secondsWithoutResults), latencies };
    if (seconds === maxWatchedSeconds) return { seconds: null, latencies };
  }
}
