import { join } from 'node:path';
import { BenchCluster } from './harness/bench-cluster.js';
import { type TargetOptions, startGateway } from './harness/bench-targets.js';
import { type Output, type ScalablePlan, compare } from './harness/compare.js';
import { type ClusterResults, LeaderCpu } from './harness/leader-cpu.js';
import { summarize } from './harness/results.js';
import { workloadsByKey } from './harness/workloads.js';

const baseline = 'no sharding';
const variants = { 'one shard': ['shard-a'], 'two shards': ['shard-a', 'shard-b'] };
/** The second shard gets its buckets one by one. */
const bucketCounts = { full: 3_000, quick: 30 };

/** Compares requests by key on the cluster of `options` and on sharded ones. Rejects like `compare`. */
export async function measureShards(
  options: TargetOptions,
  plan: ScalablePlan,
  output: Output,
): Promise<readonly ClusterResults[]> {
  const { releases } = options;
  const bucketCount = plan.isQuick ? bucketCounts.quick : bucketCounts.full;
  const cpu = new LeaderCpu();
  const targetOf = async (name: string, own: TargetOptions) =>
    cpu.watch({ ...(await startGateway(own)), name }, own.cluster.leaderPids);
  const targets = [await targetOf(baseline, options)];
  for (const [name, shards] of Object.entries(variants)) {
    output.signal.throwIfAborted();
    const directory = join(options.directory, `shards-${shards.length}`);
    const starting = BenchCluster.startSharded(options.cluster.tarantool, directory, { shards, bucketCount });
    const cluster = await output.terminal.showProgress(`Starting a cluster (${name})`, starting);
    releases.defer(() => cluster.stop());
    targets.push(await targetOf(name, { cluster, directory, releases }));
  }
  const measurements = await compare(targets, { ...plan, workloads: workloadsByKey }, output);
  return summarize(measurements, baseline).map((results) => cpu.complete(results));
}
