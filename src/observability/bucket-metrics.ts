import type { Registry } from 'prom-client';
import type { ObservedBuckets } from './cluster-source.js';
import { addGauge } from './prometheus.js';

const states = ['active', 'sending', 'receiving', 'garbage'] as const;

/** Only with `sharding`. */
export function addBuckets(registry: Registry, read: () => ObservedBuckets): void {
  addGauge(
    registry,
    { name: 'buckets', help: 'Buckets of a reachable shard, by state', labelNames: ['shard', 'state'] },
    () =>
      read().shards.flatMap(({ name, buckets }) =>
        buckets === null ? [] : states.map((state) => [buckets[state], { shard: name, state }] as const),
      ),
  );
  addGauge(
    registry,
    { name: 'buckets_to_move', help: 'Buckets that must move until every shard has its share' },
    () => [[read().toMove]],
  );
  addGauge(
    registry,
    { name: 'buckets_missing', help: 'Buckets that no reachable shard reports; can include moving ones' },
    () => [[read().missing.size]],
  );
  addGauge(
    registry,
    { name: 'buckets_duplicated', help: 'Buckets that several shards report; can include moving ones' },
    () => [[read().duplicated.size]],
  );
}
