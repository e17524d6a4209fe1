import type { ClusterSource } from '../observability/cluster-source.js';
import type { ReplicaSetObserver } from '../replicaset/replica-set.js';
import { reportBuckets } from './bucket-report.js';
import { attachToShards, type Shards } from './shards.js';

/** The shards as metrics and traces read them. */
export function clusterSourceOf<R extends ReplicaSetObserver>(shards: Shards<R>): ClusterSource<R> {
  const { bucketCount } = shards;
  const views = () => shards.all.map(({ name, replicaSet: { view } }) => ({ name, view }));
  return {
    attach: (attach) =>
      attachToShards(shards, ({ name, replicaSet }) =>
        attach(replicaSet, bucketCount === null ? {} : { shard: name }),
      ),
    readBuckets: bucketCount === null ? null : () => reportBuckets(bucketCount, views()),
  };
}
