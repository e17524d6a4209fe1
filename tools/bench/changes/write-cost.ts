import { join } from 'node:path';
import { BenchCluster } from '../harness/bench-cluster.js';
import { type BenchTarget, type TargetOptions, startGateway } from '../harness/bench-targets.js';
import { type Output, type ScalablePlan, compare } from '../harness/compare.js';
import { type ClusterResults, LeaderCpu } from '../harness/leader-cpu.js';
import { summarize } from '../harness/results.js';
import { type Subscribers, startSubscribers } from './subscribers.js';
import { mutation } from '../harness/workloads.js';
import { addProbe, subscriptionTo } from './probes.js';

/** The limit of the log; `full` is its default. The log is filled first, so that the leader removes an entry for each write. */
const logRows = { full: 200_000, quick: 10_000 };

/** The first is the baseline. */
const variants = [
  { name: 'changes: false', hasLog: false, hasSubscriber: false },
  { name: 'full log', hasLog: true, hasSubscriber: false },
  { name: 'full log, 1 subscriber', hasLog: true, hasSubscriber: true },
  { name: 'full log, fsync', hasLog: true, hasSubscriber: false, walMode: 'fsync' },
] as const;

/** Compares mutations on new clusters that differ only in their change feed and `wal.mode`. Rejects like `compare`. */
export async function measureWriteCost(
  options: TargetOptions,
  plan: ScalablePlan,
  output: Output,
): Promise<readonly ClusterResults[]> {
  const targets: BenchTarget[] = [];
  const cpu = new LeaderCpu();
  const maxRows = plan.isQuick ? logRows.quick : logRows.full;
  for (const [index, variant] of variants.entries()) {
    output.signal.throwIfAborted();
    const starting = startVariant({ ...variant, maxRows }, cpu, {
      ...options,
      directory: join(options.directory, `writes-${index}`),
    });
    targets.push(await output.terminal.showProgress(`Starting a cluster (${variant.name})`, starting));
  }
  const measurements = await compare(targets, { ...plan, workloads: [mutation] }, output);
  return summarize(measurements, variants[0].name).map((results) => cpu.complete(results));
}

async function startVariant(
  {
    name,
    hasLog,
    hasSubscriber,
    maxRows,
    ...settings
  }: (typeof variants)[number] & { readonly maxRows: number },
  cpu: LeaderCpu,
  { cluster: { tarantool }, directory, releases }: TargetOptions,
): Promise<BenchTarget> {
  const changes = hasLog ? { max_rows: maxRows } : false;
  const cluster = await BenchCluster.start(tarantool, directory, { ...settings, changes });
  releases.defer(() => cluster.stop());
  await cluster.addChanges(maxRows);
  const gateway = await startGateway({ cluster, directory, releases });
  const subscriber = hasSubscriber ? await subscribe(gateway.url, { cluster, directory, releases }) : null;
  const run: BenchTarget['run'] = async (workload, limits) => {
    const report = await gateway.run(workload, limits);
    // Events that are still to be sent count for this run, and must not slow down the next.
    await subscriber?.waitForDelays(await addProbe(gateway.url));
    return report;
  };
  return cpu.watch({ ...gateway, name, run }, cluster.leaderPids);
}

async function subscribe(url: string, { cluster, releases }: TargetOptions): Promise<Subscribers> {
  const [cursor] = await cluster.readCursors(1);
  await addProbe(url);
  return startSubscribers({ url, requests: [subscriptionTo('{}', cursor)] }, releases);
}
