import { Counter, Histogram, type Registry } from 'prom-client';
import type { ClusterSource, ReplicaSetSource } from './cluster-source.js';
import { SeriesCache, durationBuckets, metricPrefix } from './prometheus.js';

/** Measures the calls of stored functions on Tarantool nodes. Returns a function that stops measuring. */
export function observeCalls(
  registry: Registry,
  cluster: ClusterSource<Pick<ReplicaSetSource, 'onCall'>>,
): () => void {
  const durations = new Histogram({
    name: `${metricPrefix}node_call_duration_seconds`,
    help: 'Time from sending a call to a node until its reply or its failure',
    labelNames: ['shard', 'node', 'function'],
    buckets: durationBuckets,
    registers: [registry],
  });
  const failures = new Counter({
    name: `${metricPrefix}node_call_failures_total`,
    help: 'Failed calls to nodes, by reason; most are retried',
    labelNames: ['shard', 'node', 'reason'],
    registers: [registry],
  });
  const retries = new Counter({
    name: `${metricPrefix}retries_total`,
    help: 'Calls to nodes that retry a failed call',
    labelNames: ['shard', 'function'],
    registers: [registry],
  });

  // The callback runs once for each shard, and returns the function that removes its listener.
  return cluster.attach((replicaSet, shardLabel) => {
    const durationSeries = new SeriesCache((node: string, fn: string) =>
      durations.labels({ ...shardLabel, node, function: fn }),
    );
    return replicaSet.onCall(({ node, fn, attempt, durationMs, failure }) => {
      durationSeries.get(node, fn).observe(durationMs / 1_000);
      if (failure !== null) failures.inc({ ...shardLabel, node, reason: failure.code });
      if (attempt > 1) retries.inc({ ...shardLabel, function: fn });
    });
  });
}
