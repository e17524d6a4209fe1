import { setTimeout as delay } from 'node:timers/promises';
import { percentile } from '../../testkit/percentile.js';
import { type TargetOptions, startGateway } from '../harness/bench-targets.js';
import type { Output } from '../harness/compare.js';
import type { FanOutPlan } from './fan-out.js';
import { type Spread, spreadOf } from '../harness/results.js';
import { type Subscribers, startSubscribers } from './subscribers.js';
import { addProbe, probeFilters, subscriptionTo } from './probes.js';

interface Audience {
  readonly subscribers: number;
  /** From a write to the last subscriber. */
  readonly lastMs: Spread;
  /** All calls that the leader receives, also for its status. */
  readonly callsPerSecond: number;
}

export interface DeliveryResults {
  /** From each write to a single subscriber. */
  readonly latenciesMs: readonly number[];
  readonly audiences: readonly Audience[];
}

export const cursorCount = 1_000;
const latenciesPerRound = 50;
/** Longer than the pause of the gateway after a change: each probe finds it idle. */
const latencyIntervalMs = 15;
const roundMs = 1_000;

/** Times probes to one subscriber, then to many. Rejects if a subscriber misses one. */
export async function measureDelivery(
  options: TargetOptions,
  { subscribers, rounds }: FanOutPlan,
  { terminal, signal }: Output,
): Promise<DeliveryResults> {
  const { url } = await startGateway(options);
  const context = { ...options, url, signal };
  const one = await subscribe(context, 1);
  const timing = timeProbes(context, one, {
    count: rounds * latenciesPerRound,
    intervalMs: latencyIntervalMs,
  });
  const latenciesMs = await terminal.showProgress('Measuring the latency', timing);
  const alone = await terminal.showProgress('Sending changes', measureAudience(context, one, rounds));
  await one.stop();
  const all = await terminal.showProgress(
    `Opening ${subscribers} subscriptions`,
    subscribe(context, subscribers),
  );
  const together = await terminal.showProgress('Sending changes', measureAudience(context, all, rounds));
  return { latenciesMs, audiences: [alone, together] };
}

interface Context extends TargetOptions {
  readonly url: string;
  readonly signal: AbortSignal;
}

/** Resolves when each subscriber has caught up from its cursor: its first event is the newest change. */
async function subscribe({ cluster, url, releases }: Context, count: number): Promise<Subscribers> {
  await cluster.addChanges(cursorCount);
  const cursors = await cluster.readCursors(cursorCount);
  await addProbe(url);
  const requests = Array.from({ length: count }, (_, index) => {
    const filter = probeFilters[Math.floor((index / count) * probeFilters.length)] ?? '{}';
    return subscriptionTo(filter, cursors[index % cursorCount]);
  });
  return startSubscribers({ url, requests }, releases);
}

async function measureAudience(
  context: Context,
  subscribers: Subscribers,
  rounds: number,
): Promise<Audience> {
  const before = await context.cluster.countCalls();
  const startedAt = performance.now();
  const lastMs = spreadOf(await timeProbes(context, subscribers, { count: rounds, intervalMs: roundMs }));
  const calls = (await context.cluster.countCalls()) - before;
  const callsPerSecond = (calls / (performance.now() - startedAt)) * 1_000;
  return { subscribers: subscribers.count, lastMs, callsPerSecond };
}

/** Resolves to the delay of each probe at its last subscriber. */
async function timeProbes(
  { url, signal }: Context,
  subscribers: Subscribers,
  { count, intervalMs }: { readonly count: number; readonly intervalMs: number },
): Promise<readonly number[]> {
  const ids: number[] = [];
  while (ids.length < count) {
    const [id] = await Promise.all([addProbe(url), delay(intervalMs, undefined, { signal })]);
    ids.push(id);
  }
  return Promise.all(ids.map(async (id) => percentile(await subscribers.waitForDelays(id), 1)));
}
