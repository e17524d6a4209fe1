import type { Registry } from 'prom-client';
import type { ShardLabel } from './cluster-source.js';
import { addGauge } from './prometheus.js';

/** How far back the change log of a space reaches on one shard. */
export interface ObservedReach {
  readonly label: ShardLabel;
  readonly space: string;
  readonly seconds: number;
}

/** Resolves within seconds, without the shards that do not reply. Never rejects. */
export type ReadHistoryReach = () => Promise<readonly ObservedReach[]>;

/** Adds the gauge of the change logs. Returns a function that reads them for the next scrape. */
export function observeHistory(registry: Registry, readReach: ReadHistoryReach): () => Promise<void> {
  let reaches: readonly ObservedReach[] = [];
  addGauge(
    registry,
    {
      name: 'history_reach_seconds',
      help: 'Time for which the change log has all changes of a space',
      labelNames: ['shard', 'space'],
    },
    () => reaches.map(({ label, space, seconds }) => ({ value: seconds, labels: { ...label, space } })),
  );
  return async () => {
    reaches = await readReach();
  };
}
