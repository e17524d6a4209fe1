import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { percentile } from '../../testkit/percentile.js';
import { BenchCluster } from '../harness/bench-cluster.js';
import { type BenchTarget, type TargetOptions, startGateway } from '../harness/bench-targets.js';
import { type Output, type ScalablePlan, compare } from '../harness/compare.js';
import type { FanOutPlan } from './fan-out.js';
import { type ClusterResults, LeaderCpu } from '../harness/leader-cpu.js';
import { readUsage } from '../harness/process-usage.js';
import { type Spread, spreadOf, summarize } from '../harness/results.js';
import { startSubscribers } from './subscribers.js';
import { mutation, workloads } from '../harness/workloads.js';
import { LiveLists, rowsPerList, teamMember } from './live-lists.js';
import { addProbe, probeFilters, subscriptionTo } from './probes.js';
import { type CompressionResult, measureCompression } from './socket-compression.js';

export type ChangesPlan = ScalablePlan & FanOutPlan;

export interface LiveResults {
  readonly lists: number;
  readonly bytesPerList: number;
  readonly latencyMs: { readonly p50: number; readonly p99: number };
  /** After a write to every list. */
  readonly perSecond: Spread;
  readonly perCpuSecond: Spread;
  /** Writes that concern no list. */
  readonly writes: readonly ClusterResults[];
  /** Reads while all lists change again and again. */
  readonly reads: readonly ClusterResults[];
  readonly compression: readonly CompressionResult[];
}

interface Variant {
  readonly cluster: BenchCluster;
  readonly gateway: BenchTarget;
}

const latenciesPerRound = 50;
/** Longer than the pause between two runs of a query. */
const latencyIntervalMs = 25;
const baseline = '1 subscriber';

/** Compares a cluster with many different live lists to one with a subscriber. Rejects like `compare`. */
export async function measureLive(
  options: TargetOptions,
  plan: ChangesPlan,
  output: Output,
): Promise<LiveResults> {
  const [{ releases }, { subscribers: count }, { terminal }] = [options, plan, output];
  const other = await BenchCluster.start(options.cluster.tarantool, join(options.directory, 'baseline'));
  releases.defer(() => other.stop());
  const start = async (cluster: BenchCluster, name: string): Promise<Variant> => {
    await cluster.addRows('employees', count * rowsPerList, teamMember(count));
    return { cluster, gateway: { ...(await startGateway({ ...options, cluster })), name } };
  };
  const [plain, live] = [await start(other, baseline), await start(options.cluster, `${count} live lists`)];
  const [cursor] = await other.readCursors(1);
  await addProbe(plain.gateway.url);
  await startSubscribers(
    { url: plain.gateway.url, requests: [subscriptionTo(probeFilters[0] ?? '', cursor)] },
    releases,
  );
  const before = await readUsage(live.gateway.pid);
  const lists = await terminal.showProgress(
    `Opening ${count} live lists`,
    LiveLists.open(live.gateway.url, count, releases),
  );
  const bytesPerList = ((await readUsage(live.gateway.pid)).residentBytes - before.residentBytes) / count;
  const compareOn = async (workload: typeof mutation, targetOf: (variant: Variant) => BenchTarget) => {
    const cpu = new LeaderCpu();
    const targets = [plain, live].map((variant) => cpu.watch(targetOf(variant), variant.cluster.leaderPids));
    const measurements = await compare(targets, { ...plan, workloads: [workload] }, output);
    return summarize(measurements, baseline).map((results) => cpu.complete(results));
  };
  // First: the next steps fill the log of one cluster, whose leader must then remove an entry for each write.
  const writes = await compareOn(mutation, ({ gateway }) => gateway);
  const refreshes = await terminal.showProgress('Changing all lists', timeRefreshes(live, lists, plan));
  const latencyMs = await terminal.showProgress('Measuring the latency', timeChanges(live, lists, plan));
  const reads = await compareOn(workloads[0], (variant) => withBacklog(variant, count));
  const compression = [await measureCompression(false), await measureCompression(true)];
  return { lists: count, bytesPerList, latencyMs, ...refreshes, writes, reads, compression };
}

async function timeRefreshes(
  { cluster, gateway }: Variant,
  lists: LiveLists,
  { subscribers: count, rounds }: ChangesPlan,
) {
  const [perSecond, perCpuSecond] = [Array.of<number>(), Array.of<number>()];
  while (perSecond.length < rounds) {
    const [startedAt, { cpuMs }, wanted] = [
      performance.now(),
      await readUsage(gateway.pid),
      lists.received + count,
    ];
    await cluster.addRows('employees', count, teamMember(count));
    await lists.waitForResults(wanted);
    perSecond.push((1_000 * count) / (performance.now() - startedAt));
    perCpuSecond.push((1_000 * count) / ((await readUsage(gateway.pid)).cpuMs - cpuMs));
  }
  return { perSecond: spreadOf(perSecond), perCpuSecond: spreadOf(perCpuSecond) };
}

async function timeChanges(
  { cluster }: Variant,
  lists: LiveLists,
  { subscribers: count, rounds }: ChangesPlan,
) {
  const wanted = lists.received + rounds * latenciesPerRound;
  lists.delaysMs = [];
  for (let left = rounds * latenciesPerRound; left > 0; left -= 1) {
    await cluster.addRows('employees', 1, teamMember(count, String(1 + (left % count))));
    await delay(latencyIntervalMs);
  }
  await lists.waitForResults(wanted);
  return { p50: percentile(lists.delaysMs, 0.5), p99: percentile(lists.delaysMs, 0.99) };
}

/** Each run begins with a write to every list, so the gateway has more to refresh than it can until its end. */
const withBacklog = ({ cluster, gateway }: Variant, count: number): BenchTarget => ({
  ...gateway,
  async run(workload, limits) {
    await cluster.addRows('employees', count, teamMember(count));
    const report = await gateway.run(workload, limits);
    // What is left must not slow down the other gateway.
    await untilIdle(gateway);
    return report;
  },
});

async function untilIdle({ pid }: BenchTarget): Promise<void> {
  for (let isBusy = true; isBusy;) {
    const { cpuMs } = await readUsage(pid);
    await delay(100);
    isBusy = (await readUsage(pid)).cpuMs - cpuMs > 20;
  }
}
