import type { Log } from '../observability/log.js';
import type { NodeAddress } from '../replicaset/node-connections.js';
import { type OpenReplicaSet, openReplicaSet } from '../replicaset/open-replica-set.js';
import { sizeWavesFor } from '../base/waves.js';
import { findLeaderStatus } from './observed-shards.js';
import type { Shard, Shards } from './shards.js';

type ReplicaSetOptions = Parameters<typeof openReplicaSet>[0];

interface ShardMembers {
  readonly name: string;
  readonly nodes: readonly NodeAddress[];
}

interface ShardsOptions extends Omit<ReplicaSetOptions, 'nodes' | 'openNode'> {
  readonly cluster: {
    readonly replicaSets: readonly ShardMembers[];
    /** The number of buckets; null without sharding. */
    readonly bucketCount: number | null;
    readonly isSelectOnly?: boolean;
  };
  /** Returns a custom function that creates the connections to nodes. Called once for each shard. */
  readonly createNodeOpener?: () => NonNullable<ReplicaSetOptions['openNode']>;
}

/**
 * Owns the shards of config.yaml, each a replica set with its connections. No connection is opened before `start()`. Each shard has
 * its own request queue, so a shard without a leader does not delay the others.
 */
export class OpenShards implements Shards<OpenReplicaSet> {
  readonly bucketCount: number | null;
  readonly isSelectOnly: boolean;
  readonly #options: ShardsOptions;
  readonly #listeners = new Set<() => void>();
  #all: readonly Shard<OpenReplicaSet>[];

  constructor(options: ShardsOptions) {
    this.#options = options;
    this.bucketCount = options.cluster.bucketCount;
    this.isSelectOnly = options.cluster.isSelectOnly ?? false;
    this.#all = options.cluster.replicaSets.map((members) => this.#createShard(members));
  }

  get all(): readonly Shard<OpenReplicaSet>[] {
    return this.#all;
  }

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  start(): void {
    // A wave is a batch of requests that the gateway processes together. Its size grows with the number of shards.
    sizeWavesFor(this.#all.length);
    for (const { replicaSet } of this.#all) replicaSet.start();
  }

  /** Opens new shards, closes removed ones, and replaces the members of the others. Must not be called before `start()`. */
  changeShards(replicaSets: readonly ShardMembers[]): void {
    const oldShards = this.#all;
    const newShards = replicaSets.map((members) => this.#updateOrStartShard(members));
    const isSameList =
      newShards.length === oldShards.length && newShards.every((shard, index) => shard === oldShards[index]);
    if (isSameList) return;

    this.#all = newShards;
    sizeWavesFor(newShards.length);
    for (const listener of this.#listeners) listener();

    const removedShards = oldShards.filter((shard) => !newShards.includes(shard));
    for (const shard of removedShards) this.#closeRemovedShard(shard);
  }

  async stop(): Promise<void> {
    await Promise.all(this.#all.map(({ replicaSet }) => replicaSet.stop()));
  }

  #updateOrStartShard(members: ShardMembers): Shard<OpenReplicaSet> {
    const shard = this.#all.find(({ name }) => name === members.name);
    if (shard === undefined) return this.#startNewShard(members);

    shard.replicaSet.changeMembers(members.nodes);
    return shard;
  }

  #startNewShard(members: ShardMembers): Shard<OpenReplicaSet> {
    this.#options.log.info({ shard: members.name }, `Shard added: ${members.name}`);
    const shard = this.#createShard(members);
    shard.replicaSet.start();
    return shard;
  }

  #closeRemovedShard({ name: shard, replicaSet }: Shard<OpenReplicaSet>): void {
    const { log } = this.#options;
    const buckets = findLeaderStatus(replicaSet.view)?.buckets?.active ?? 0;
    if (buckets === 0) {
      log.info({ shard }, `Shard removed: ${shard}`);
    } else {
      const fix = 'add it again with "sharding: { weight: 0 }" until they have moved';
      const message = `Shard removed: ${shard}. Its ${buckets} buckets are unavailable: ${fix}`;
      log.error({ shard, buckets }, message);
    }

    void replicaSet.stop();
  }

  #createShard({ name, nodes }: ShardMembers): Shard<OpenReplicaSet> {
    const { log, createNodeOpener } = this.#options;
    const replicaSet = openReplicaSet({
      ...this.#options,
      ...(createNodeOpener && { openNode: createNodeOpener() }),
      nodes,
      log: this.bucketCount === null ? log : createShardLog(log, name),
    });
    return { name, replicaSet };
  }
}

/** Returns a log that adds the name of the shard to each entry. */
const createShardLog = (log: Log, shard: string): Log => ({
  info: (details, message) => log.info({ shard, ...details }, message),
  warn: (details, message) => log.warn({ shard, ...details }, message),
  error: (details, message) => log.error({ shard, ...details }, message),
});
