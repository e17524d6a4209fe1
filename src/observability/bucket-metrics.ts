import type { Registry } from 'prom-client';
import type { ObservedBuckets } from './cluster-source.js';
import { addGauge, type MetricSample } from './prometheus.js';

const bucketStates = ['active', 'sending', 'receiving', 'garbage'] as const;

/** Adds the gauges of a sharded cluster. `readBuckets` is called at each scrape. */
export function addBucketGauges(registry: Registry, readBuckets: () => ObservedBuckets): void {
  addGauge(
    registry,
    { name: 'buckets', help: 'Buckets of a reachable shard, by state', labelNames: ['shard', 'state'] },
    () => readBuckets().shards.flatMap(sampleBucketStates),
  );
  addGauge(
    registry,
    { name: 'buckets_to_move', help: 'Buckets that must move until every shard has its share' },
    () => [{ value: readBuckets().toMove }],
  );
  addGauge(
    registry,
    {
      name: 'buckets_missing',
      help: 'Buckets that no reachable shard reports. Must be 0 while no bucket moves',
    },
    () => [{ value: readBuckets().missing.size }],
  );
  addGauge(
    registry,
    {
      name: 'buckets_duplicated',
      help: 'Buckets that several shards report. Must be 0 while no bucket moves',
    },
    () => [{ value: readBuckets().duplicated.size }],
  );
}

/** Returns the number of a shard's buckets in each state; no samples if the shard is unreachable. */
function sampleBucketStates({ name, buckets }: ObservedBuckets['shards'][number]): MetricSample[] {
  if (buckets === null) return [];
  return bucketStates.map((state) => ({ value: buckets[state], labels: { shard: name, state } }));
}
