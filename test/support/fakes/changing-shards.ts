import type { Shard, Shards } from '../../../src/shards/shards.js';

/** Shards that a test adds and removes, as changes of config.yaml would. */
export class ChangingShards<R> implements Shards<R> {
  readonly bucketCount = 30;
  all: readonly Shard<R>[];
  readonly #listeners = new Set<() => void>();

  constructor(byName: Readonly<Record<string, R>>) {
    this.all = Object.entries(byName).map(([name, replicaSet]) => ({ name, replicaSet }));
  }

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  add(name: string, replicaSet: R): void {
    this.#replace([...this.all, { name, replicaSet }]);
  }

  remove(name: string): void {
    this.#replace(this.all.filter((shard) => shard.name !== name));
  }

  #replace(all: readonly Shard<R>[]): void {
    this.all = all;
    for (const listener of this.#listeners) listener();
  }
}
