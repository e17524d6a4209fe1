import type { FailedKeys } from '../base/fast-lane.js';
import type {
  ReplicaSet,
  ReplicaSetAdmin,
  ReplicaSetLoad,
  ReplicaSetObserver,
} from '../replicaset/replica-set.js';

type WholeReplicaSet = ReplicaSet & ReplicaSetLoad & ReplicaSetObserver & ReplicaSetAdmin;

/** A replica set that stores data. It is the same object for as long as config.yaml has it. */
export interface Shard<R = WholeReplicaSet> {
  readonly name: string;
  readonly replicaSet: R;
}

/** The replica sets of config.yaml. `R` is the part of a replica set's interface that the consumer needs. */
export interface Shards<R = WholeReplicaSet> {
  /** The number of buckets. Null without `sharding`: there is then always one shard. */
  readonly bucketCount: number | null;
  /** True in select-only mode, in which the gateway emulates the read functions of the nodes with SELECT. */
  readonly isSelectOnly?: boolean;
  /** The shards in the order of config.yaml; never empty. A change replaces the array. */
  readonly all: readonly Shard<R>[];
  /** Notifies when `all` has changed, before removed shards are closed. Returns a function that removes the listener. */
  onChange(listener: () => void): () => void;
}

/** Returns the first shard of config.yaml, which is the only shard of a cluster without `sharding`. */
export function getFirstShard<R>(shards: Pick<Shards<R>, 'all'>): Shard<R> {
  const first = shards.all[0];
  if (first === undefined) throw new Error('There is no shard');
  return first;
}

/** Returns the failed keys of the queues that belong to no shard. The first shard keeps them. */
export function getCommonFailedKeys(shards: Pick<Shards<ReplicaSetLoad>, 'all'>): FailedKeys {
  const getKeys = () => getFirstShard(shards).replicaSet.failedKeys;
  return { add: (key) => getKeys().add(key), has: (key) => getKeys().has(key) };
}

/** Returns the names of all nodes of a shard, whether or not they are reachable. */
export const listNodeNames = ({ replicaSet }: Shard): readonly string[] =>
  replicaSet.view.nodes.map(({ name }) => name);

/**
 * Calls `attach` for each shard, present or added later. `attach` returns a cleanup function, which is called when that shard is
 * removed. Returns a function that cleans up for all shards, and stops watching for new shards.
 */
export function attachToShards<R>(shards: Shards<R>, attach: (shard: Shard<R>) => () => void): () => void {
  const detachByShard = new Map<Shard<R>, () => void>();

  const attachOnlyTo = (wanted: readonly Shard<R>[]): void => {
    for (const [shard, detach] of detachByShard) {
      if (wanted.includes(shard)) continue;
      detachByShard.delete(shard);
      detach();
    }

    for (const shard of wanted) {
      if (detachByShard.has(shard)) continue;
      const detach = attach(shard);
      detachByShard.set(shard, detach);
    }
  };

  attachOnlyTo(shards.all);
  const unsubscribe = shards.onChange(() => attachOnlyTo(shards.all));
  return () => {
    unsubscribe();
    attachOnlyTo([]);
  };
}
