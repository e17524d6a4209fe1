import type { Log } from '../observability/log.js';
import type { NodeAddress } from '../replicaset/node-connections.js';
import { type OpenReplicaSet, openReplicaSet } from '../replicaset/open-replica-set.js';
import { sizeWavesFor } from '../base/waves.js';
import { statusOfLeader } from './observed-shards.js';
import type { Shard, Shards } from './shards.js';

type ReplicaSetOptions = Parameters<typeof openReplicaSet>[0];

interface ShardMembers {
  readonly name: string;
  readonly nodes: readonly NodeAddress[];
}

interface ShardsOptions extends Omit<ReplicaSetOptions, 'nodes' | 'openNode'> {
  readonly cluster: {
    readonly replicaSets: readonly ShardMembers[];
    readonly bucketCount: number | null;
    readonly isPlain?: boolean;
  };
  /** Called once for each shard. */
  readonly createNodeOpener?: () => NonNullable<ReplicaSetOptions['openNode']>;
}

/** The shards with their connections, of which none is opened before `start()`. Each has its own queue, so none holds up another. */
export class OpenShards implements Shards<OpenReplicaSet> {
  readonly bucketCount: number | null;
  readonly isPlain: boolean;
  readonly #options: ShardsOptions;
  readonly #listeners = new Set<() => void>();
  #all: readonly Shard<OpenReplicaSet>[];

  constructor(options: ShardsOptions) {
    this.#options = options;
    this.bucketCount = options.cluster.bucketCount;
    this.isPlain = options.cluster.isPlain ?? false;
    this.#all = options.cluster.replicaSets.map((members) => this.#open(members));
  }

  get all(): readonly Shard<OpenReplicaSet>[] {
    return this.#all;
  }

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  start(): void {
    sizeWavesFor(this.#all.length);
    for (const { replicaSet } of this.#all) replicaSet.start();
  }

  /** Opens new shards, closes removed ones, and replaces the members of the others. Only after `start()`. */
  change(replicaSets: readonly ShardMembers[]): void {
    const last = this.#all;
    const next = replicaSets.map((members) => {
      const known = last.find(({ name }) => name === members.name);
      known?.replicaSet.changeMembers(members.nodes);
      return known ?? this.#add(members);
    });
    if (next.length === last.length && next.every((shard, index) => shard === last[index])) return;
    this.#all = next;
    sizeWavesFor(next.length);
    for (const listener of this.#listeners) listener();
    for (const shard of last) if (!next.includes(shard)) this.#close(shard);
  }

  async stop(): Promise<void> {
    await Promise.all(this.#all.map(({ replicaSet }) => replicaSet.stop()));
  }

  #add(members: ShardMembers): Shard<OpenReplicaSet> {
    this.#options.log.info({ shard: members.name }, `Shard added: ${members.name}`);
    const shard = this.#open(members);
    shard.replicaSet.start();
    return shard;
  }

  #close({ name: shard, replicaSet }: Shard<OpenReplicaSet>): void {
    const { log } = this.#options;
    const buckets = statusOfLeader(replicaSet.view)?.buckets?.active ?? 0;
    const fix = 'add it again with "sharding: { weight: 0 }" until they have moved';
    if (buckets === 0) log.info({ shard }, `Shard removed: ${shard}`);
    else
      log.error(
        { shard, buckets },
        `Shard removed: ${shard}. Its ${buckets} buckets are unavailable: ${fix}`,
      );
    void replicaSet.stop();
  }

  #open({ name, nodes }: ShardMembers): Shard<OpenReplicaSet> {
    const { log, createNodeOpener } = this.#options;
    const replicaSet = openReplicaSet({
      ...this.#options,
      ...(createNodeOpener && { openNode: createNodeOpener() }),
      nodes,
      log: this.bucketCount === null ? log : logOfShard(log, name),
    });
    return { name, replicaSet };
  }
}

const logOfShard = (log: Log, shard: string): Log => ({
  info: (details, message) => log.info({ shard, ...details }, message),
  warn: (details, message) => log.warn({ shard, ...details }, message),
  error: (details, message) => log.error({ shard, ...details }, message),
});
