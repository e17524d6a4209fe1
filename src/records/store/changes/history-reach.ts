import type { Clock } from '../../../base/clock.js';
import type { ObservedReach, ReadHistoryReach } from '../../../observability/history-metrics.js';
import { findLeaderStatus } from '../../../shards/observed-shards.js';
import type { Shard, Shards } from '../../../shards/shards.js';
import { readLogReach } from '../../protocol/changes.js';

/** Far below the 10 s after which Prometheus gives up a scrape, so that a frozen leader does not hide all other metrics. */
const timeoutMs = 2_000;

/** Lets the metrics ask each leader at each scrape how far back its change logs reach. */
export function createReachReader(shards: Shards, clock: Clock): ReadHistoryReach {
  async function readShard({ name, replicaSet }: Shard): Promise<readonly ObservedReach[]> {
    if (findLeaderStatus(replicaSet.view) === null) return [];
    const reaches = await readLogReach(replicaSet, { deadlineAt: clock.now() + timeoutMs }).catch(() => []);
    const label = shards.bucketCount === null ? {} : { shard: name };
    return reaches.map(({ space, seconds }) => ({ label, space, seconds }));
  }
  return async () => (await Promise.all(shards.all.map(readShard))).flat();
}
