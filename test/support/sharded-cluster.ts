import { afterAll, afterEach, beforeAll } from 'vitest';
import type { Adjust } from '../../tools/testkit/private-config.js';
import {
  groupByShard,
  nodeNames,
  shardOf,
  startShardNodes,
  waitForShardLeader,
  withSharding,
} from '../../tools/testkit/sharded-nodes.js';
import { waitFor } from '../../tools/testkit/wait-for.js';
import { TestCluster, withSettings } from './cluster.js';
import { startGateway, type TestGateway } from './gateway.js';

interface ShardedOptions {
  /** As in config.yaml. */
  readonly spaces: object;
  /** Default: `shard-a` and `shard-b`, of one node each: `a1`, `b1`. */
  readonly shards?: readonly string[];
  readonly nodesPerShard?: number;
  readonly adjust?: Adjust;
}

export const bucketCount = 30;
const patience = { timeoutMs: 30_000 };

/** Where a move can pause: vshard's switch, and the statuses of the bucket on sender and receiver. Both have its rows. */
const stages = {
  sending: { on: 'sender', name: 'ERRINJ_LAST_SEND_DELAY', statuses: 'sending,receiving' },
  sent: { on: 'receiver', name: 'ERRINJ_LAST_RECEIVE_DELAY', statuses: 'sent,receiving' },
  arrived: { on: 'sender', name: 'ERRINJ_BUCKET_GC_PAUSE', statuses: 'sent,active' },
} as const;

/** Replica sets whose buckets move only when the test says so. */
export class ShardedCluster {
  /** To kill, restart, call and evaluate. */
  readonly nodes: TestCluster;

  constructor(nodes: TestCluster) {
    this.nodes = nodes;
  }

  /** Everything but the processes. */
  static async prepare(options: ShardedOptions): Promise<ShardedCluster> {
    const { spaces, shards = ['shard-a', 'shard-b'], nodesPerShard = 1, adjust } = options;
    const sharding = withSharding({ bucket_count: bucketCount, rebalancer_mode: 'off' });
    const steps = [groupByShard, sharding, withSettings({ spaces }), adjust];
    const names = shards.flatMap((shard) => nodeNames(shard, nodesPerShard));
    return new ShardedCluster(
      await TestCluster.prepare({ names, adjust: (config) => steps.forEach((step) => step?.(config)) }),
    );
  }

  get shards(): readonly string[] {
    return [...new Set(this.nodes.names.map(shardOf))];
  }

  async start(): Promise<void> {
    await startShardNodes(this.nodes, this.nodes.names);
    await this.spreadBuckets();
  }

  /** Resolves when the shards have equal ranges of buckets, in their order. */
  async spreadBuckets(): Promise<void> {
    const { shards } = this;
    for (const shard of shards) await this.#waitUntilPrepared(shard);
    const moves = Array.from({ length: bucketCount }, (_, index) =>
      this.moveBucket(index + 1, shards[Math.floor((index * shards.length) / bucketCount)] ?? ''),
    );
    await Promise.all(moves);
  }

  /** Starts a replica set without buckets, and reloads the others. */
  async addShard(shard: string, nodeCount = 1): Promise<void> {
    const [others, names] = [this.nodes.running, nodeNames(shard, nodeCount)];
    await this.nodes.addNodes(names);
    await startShardNodes(this.nodes, names);
    for (const name of others) await this.nodes.evaluate(name, "require('config'):reload()");
    await this.#waitUntilPrepared(shard);
  }

  async leaderOf(shard: string): Promise<string> {
    return waitForShardLeader(this.nodes, shard);
  }

  /** Runs Lua on the leader of a shard. */
  async evaluate(shard: string, chunk: string, ...args: readonly unknown[]): Promise<unknown> {
    return this.nodes.evaluate(await this.leaderOf(shard), chunk, ...args);
  }

  /** The shard that accepts writes for a bucket. */
  async ownerOf(bucket: number): Promise<string> {
    const find = async () => {
      for (const shard of this.shards)
        if (['active', 'pinned'].includes(await this.#statusOf(bucket, shard))) return shard;
      return null;
    };
    return waitFor(`bucket ${bucket} has a shard`, find, patience);
  }

  /** Resolves when only `to` has the bucket and its rows. */
  async moveBucket(bucket: number, to: string): Promise<void> {
    const from = await this.ownerOf(bucket);
    if (from !== to) await this.#sendUntil('none,active', { bucket, from, to });
  }

  /** Has the owner of a bucket send it once. Resolves to the text of the error. */
  async trySending(bucket: number, to: string): Promise<unknown> {
    const chunk =
      'local _, first, second = pcall(vshard.storage.bucket_send, ...) return tostring(second or first)';
    return this.evaluate(await this.ownerOf(bucket), chunk, bucket, to);
  }

  /** Moves a bucket up to a stage. Resolves to a function that completes the move. */
  async pauseMove(bucket: number, to: string, stage: keyof typeof stages): Promise<() => Promise<void>> {
    const from = await this.ownerOf(bucket);
    const { on, name, statuses } = stages[stage];
    const set = (value: string) =>
      this.evaluate(on === 'sender' ? from : to, `vshard.storage.internal.errinj.${name} = ${value}`);
    await set('true');
    await this.#sendUntil(statuses, { bucket, from, to });
    return async () => {
      await set('false');
      await this.#sendUntil('none,active', { bucket, from, to });
    };
  }

  async #sendUntil(
    wanted: string,
    { bucket, from, to }: { bucket: number; from: string; to: string },
  ): Promise<void> {
    const step = async () => {
      const statuses = [await this.#statusOf(bucket, from), await this.#statusOf(bucket, to)].join();
      if (statuses === wanted) return true;
      await this.evaluate(from, send, bucket, to);
      throw new Error(statuses);
    };
    await waitFor(`bucket ${bucket} is ${wanted} on ${from},${to}`, step, patience);
  }

  async #statusOf(bucket: number, shard: string): Promise<string> {
    return String(
      await this.evaluate(shard, "return (box.space._bucket:get(...) or {}).status or 'none'", bucket),
    );
  }

  async #waitUntilPrepared(shard: string): Promise<void> {
    const isPrepared = async () =>
      (await this.nodes.status(await this.leaderOf(shard))).buckets?.preparing === null;
    await waitFor(`${shard} is ready for buckets`, isPrepared, patience);
  }
}

/** vshard keeps the rows of a sent bucket for a minute, and sleeps for seconds after a failure. */
const send = `
  local bucket, to = ...
  vshard.consts.BUCKET_SENT_GARBAGE_DELAY = 0
  vshard.storage.garbage_collector_wakeup()
  vshard.storage.recovery_wakeup()
  if (box.space._bucket:get(bucket) or {}).status == 'active' then
      require('fiber').create(function()
          local done, err = vshard.storage.bucket_send(bucket, to, {timeout = 60})
          if not done then require('log').warn('Bucket %d was not sent: %s', bucket, err) end
      end)
  end
`;

/** A sharded cluster for the tests of a file; a failure prints the logs of its nodes. */
export function useShardedCluster(options: ShardedOptions): () => ShardedCluster {
  let cluster: ShardedCluster;
  beforeAll(async () => {
    cluster = await ShardedCluster.prepare(options);
    await cluster.start().catch(async (cause: unknown) => {
      throw new Error(`The cluster did not start\n${await cluster.nodes.readLogs()}`, { cause });
    });
  });
  afterEach(async ({ task }) => {
    if (task.result?.state === 'fail') process.stderr.write(`${await cluster.nodes.readLogs()}\n`);
  });
  afterAll(() => cluster?.nodes.stop());
  return () => cluster;
}

/** A gateway for the tests of a file. */
export function useShardedGateway(
  cluster: () => ShardedCluster,
  environment: Readonly<Record<string, string>> = {},
): () => TestGateway {
  let gateway: TestGateway;
  beforeAll(async () => {
    gateway = await startGateway(cluster().nodes, environment);
  });
  afterAll(() => gateway?.stop());
  return () => gateway;
}
