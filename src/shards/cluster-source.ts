import type { ClusterSource } from '../observability/cluster-source.js';
import type { ReplicaSetObserver } from '../replicaset/replica-set.js';
import { reportBuckets } from './bucket-report.js';
import { attachToShards, type Shards } from './shards.js';

/**
 * Adapts the shards to the interface from which metrics and traces read. `attach` calls back for each present or later replica set.
 * Without sharding (`bucketCount` is null), there is no `shard` label and no report of the buckets.
 */
export function createClusterSource<R extends ReplicaSetObserver>(shards: Shards<R>): ClusterSource<R> {
  const { bucketCount } = shards;

  const attach: ClusterSource<R>['attach'] = (onReplicaSet) =>
    attachToShards(shards, ({ name, replicaSet }) => {
      const labels = bucketCount === null ? {} : { shard: name };
      return onReplicaSet(replicaSet, labels);
    });
  if (bucketCount === null) return { attach, readBuckets: null };

  const readBuckets = () => {
    const views = shards.all.map(({ name, replicaSet }) => ({ name, view: replicaSet.view }));
    return reportBuckets(bucketCount, views);
  };
  return { attach, readBuckets };
}
