import type { Registry } from 'prom-client';
import type { ObservedBuckets } from './cluster-source.js';
import { addGauge, type MetricSample } from './prometheus.js';

const bucketStates = ['active', 'sending', 'receiving', 'garbage'] as const;

/**
 * Adds the gauges of a sharded cluster. A bucket is a numbered set of rows that moves between shards as a whole. `readBuckets` is
 * called at each scrape.
 */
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
    { name: 'buckets_missing', help: 'Buckets that no reachable shard reports; can include moving ones' },
    () => [{ value: readBuckets().missing.size }],
  );
  addGauge(
    registry,
    { name: 'buckets_duplicated', help: 'Buckets that several shards report; can include moving ones' },
    () => [{ value: readBuckets().duplicated.size }],
  );
}

/** Returns the number of a shard's buckets in each state; no samples if the shard is unreachable. */
function sampleBucketStates({ name, buckets }: ObservedBuckets['shards'][number]): MetricSample[] {
  if (buckets === null) return [];
  return bucketStates.map((state) => ({ value: buckets[state], labels: { shard: name, state } }));
}
