import type { ReplicaSet, ReplicaSetAdmin, ReplicaSetObserver } from '../replicaset/replica-set.js';

type WholeReplicaSet = ReplicaSet & ReplicaSetObserver & ReplicaSetAdmin;

/** A replica set that stores data. It is the same object for as long as config.yaml has it. */
export interface Shard<R = WholeReplicaSet> {
  readonly name: string;
  readonly replicaSet: R;
}

export interface Shards<R = WholeReplicaSet> {
  /** Null without `sharding`: then there is one shard, for ever. */
  readonly bucketCount: number | null;
  /** True if the nodes lack the role: the gateway then answers its calls itself. */
  readonly isPlain?: boolean;
  /** In the order of config.yaml; never empty. A change replaces the array. */
  readonly all: readonly Shard<R>[];
  /** Notifies when `all` has changed, before removed shards are closed. Returns a function that removes the listener. */
  onChange(listener: () => void): () => void;
}

/** Without `sharding`, it is the only one. */
export function firstShard<R>({ all: [first] }: Pick<Shards<R>, 'all'>): Shard<R> {
  if (first === undefined) throw new Error('There is no shard');
  return first;
}

/**
 * Calls `attach` for each shard, present or added later, and what it returns when that shard is removed. Returns a function that
 * detaches from all.
 */
export function attachToShards<R>(shards: Shards<R>, attach: (shard: Shard<R>) => () => void): () => void {
  const attached = new Map<Shard<R>, () => void>();
  const update = (wanted: readonly Shard<R>[]): void => {
    for (const [shard, detach] of attached) {
      if (wanted.includes(shard)) continue;
      attached.delete(shard);
      detach();
    }
    for (const shard of wanted) if (!attached.has(shard)) attached.set(shard, attach(shard));
  };
  update(shards.all);
  const unsubscribe = shards.onChange(() => update(shards.all));
  return () => {
    unsubscribe();
    update([]);
  };
}
