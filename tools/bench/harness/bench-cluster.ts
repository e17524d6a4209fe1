import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import type { TarantoolBinary } from '../../../src/node-setup/tarantool-binary.js';
import { encodeList } from '../../../src/records/query/cursor.js';
import { expiresIn } from '../../testkit/node-clock.js';
import { withOpenSpaces } from '../../testkit/open-spaces.js';
import { PrivateCluster } from '../../testkit/private-cluster.js';
import { readWalMode, sectionOf, type Adjust } from '../../testkit/private-config.js';
import {
  groupByShard,
  nodeNames,
  startShardNodes,
  waitForBalance,
  waitForShardLeader,
  withSharding,
} from '../../testkit/sharded-nodes.js';
import { waitForSchema } from '../../testkit/wait-for-schema.js';
import { employeeCount, employees, firstNewId } from './dataset.js';

/** What a measurement needs to start a cluster. */
export interface ClusterOptions {
  readonly tarantool: TarantoolBinary;
  /** For data and logs. */
  readonly directory: string;
  /** Stops what the measurement has started. */
  readonly releases: AsyncDisposableStack;
}

interface NodeLogin {
  readonly host: string;
  readonly port: number;
  readonly user: string;
  readonly password: string;
}

/** The limit of one call. */
const rowsPerWrite = 100;
const writeTimeoutMs = 30_000;
/** In seconds: long enough that no election starts because the machine is overloaded. */
const replicationTimeout = 2;

const changesPerCall = 1_000;
/** Uses ids below those of the employees. */
const addAndRemove = `local space, rows = box.space.employees, ...
  box.atomic(function() for id = 1, rows do space:insert({id, 'New Employee', 'Newcomer', 4000}) end end)
  box.atomic(function() for id = 1, rows do space:delete(id) end end)`;
const newestPositions = `return box.space['records.changes']:pairs('employees', {iterator = 'REQ'})
  :take(...):map(function(entry) return {entry[2], entry[3]} end):totable()`;

/** Replica sets of three nodes, with the same employees on every run. */
export class BenchCluster {
  readonly #cluster: PrivateCluster;
  readonly #leader: string;
  readonly leaderPids: readonly number[];

  private constructor(cluster: PrivateCluster, leaders: readonly string[]) {
    this.#cluster = cluster;
    this.#leader = leaders[0] ?? '';
    this.leaderPids = leaders.map((name) => cluster.process(name).pid);
  }

  /** Resolves when the employees are stored; data and logs are below `directory`. `settings` are for `roles.records`. */
  static async start(
    tarantool: TarantoolBinary,
    directory: string,
    {
      walMode = readWalMode(),
      memoryBytes,
      names,
      ...settings
    }: {
      readonly walMode?: string;
      readonly memoryBytes?: number;
      /** The names of the nodes. By default, the cluster has three. */
      readonly names?: readonly string[];
      readonly spaces?: object;
      readonly [setting: string]: unknown;
    } = {},
  ): Promise<BenchCluster> {
    const cluster = await PrivateCluster.start({
      tarantool,
      names,
      directory: join(directory, 'cluster'),
      adjust: (config) => {
        sectionOf(config, 'replication')['timeout'] = replicationTimeout;
        config['wal'] = { mode: walMode };
        if (memoryBytes !== undefined) sectionOf(config, 'memtx')['memory'] = memoryBytes;
        const role = sectionOf(config, 'roles_cfg', 'roles.records');
        const spaces = withOpenSpaces({ ...sectionOf(role, 'spaces'), ...settings.spaces });
        Object.assign(role, settings, { spaces });
      },
    });
    try {
      const leader = await cluster.waitForLeader();
      await fill(cluster, leader);
      return new BenchCluster(cluster, [leader]);
    } catch (error) {
      await cluster.stop();
      throw error;
    }
  }

  /** Resolves when the employees are spread over the shards. */
  static async startSharded(
    tarantool: TarantoolBinary,
    directory: string,
    { shards, bucketCount }: { readonly shards: readonly string[]; readonly bucketCount: number },
  ): Promise<BenchCluster> {
    const names = shards.flatMap((shard) => nodeNames(shard, 3));
    const cluster = await PrivateCluster.prepare({
      tarantool,
      names,
      directory: join(directory, 'cluster'),
      adjust: sharded(bucketCount, 'off'),
    });
    try {
      await startShardNodes(cluster, names);
      const findLeaders = () => Promise.all(shards.map((shard) => waitForShardLeader(cluster, shard)));
      const [home = ''] = await findLeaders();
      await fill(cluster, home);
      await cluster.reconfigure(sharded(bucketCount, 'auto'));
      for (const name of names) await cluster.evaluate(name, "require('config'):reload()");
      await waitForBalance(cluster, { timeoutMs: 300_000 });
      return new BenchCluster(cluster, await findLeaders());
    } catch (error) {
      await cluster.stop();
      throw error;
    }
  }

  /** For faults. The other members of this class know only the first leader. */
  get nodes(): PrivateCluster {
    return this.#cluster;
  }

  /** For a gateway. */
  get configPath(): string {
    return this.#cluster.definition.path;
  }

  /** For the peers, which connect to the leader only. */
  get leaderLogin(): NodeLogin {
    const { nodes, users } = this.#cluster.definition;
    const node = nodes.find(({ name }) => name === this.#leader);
    if (node === undefined) throw new Error(`There is no node ${this.#leader}`);
    const user = 'gateway';
    return { host: node.host, port: node.port, user, password: users.get(user) ?? '' };
  }

  /** Only without shards. */
  get followers(): readonly string[] {
    return this.#cluster.names.filter((name) => name !== this.#leader);
  }

  get tarantool(): TarantoolBinary {
    return this.#cluster.tarantool;
  }

  /** Runs a chunk of Lua on the leader; its arguments are `...`. */
  evaluate(chunk: string, ...args: readonly unknown[]): Promise<unknown> {
    return this.#cluster.evaluate(this.#leader, chunk, ...args);
  }

  /** Calls that the leader has received since its start. */
  async countCalls(): Promise<number> {
    return Number(await this.#cluster.evaluate(this.#leader, 'return box.stat().CALL.total'));
  }

  /** Makes at least `count` changes that leave the employees as they are. */
  async addChanges(count: number): Promise<void> {
    for (let added = 0; added < count; added += changesPerCall)
      await this.#cluster.evaluate(this.#leader, addAndRemove, changesPerCall / 2);
  }

  /** `row` is a Lua expression of `id`. Replaces the rows that have these ids. */
  async addRows(space: string, count: number, row: string): Promise<void> {
    const replace = `box.atomic(function(first, last) for id = first, last do box.space.${space}:replace(${row}) end end, ...)`;
    for (let added = 0; added < count; added += changesPerCall)
      await this.#cluster.evaluate(this.#leader, replace, added + 1, Math.min(count, added + changesPerCall));
  }

  /** Adds rows as a gateway does. Each row has its values in the declared order. */
  writeRows(space: string, rows: readonly unknown[]): Promise<void> {
    return sendWrites(this.#cluster, this.#leader, listAdditions(space, rows));
  }

  /** The cursors of the newest changes, newest first. */
  async readCursors(count: number): Promise<readonly string[]> {
    const positions = await this.#cluster.evaluate(this.#leader, newestPositions, count);
    return [positions].flat().map((position) => encodeList(['employees', position]));
  }

  stop(): Promise<void> {
    return this.#cluster.stop();
  }
}

const sharded =
  (bucketCount: number, rebalancerMode: 'off' | 'auto'): Adjust =>
  (config) => {
    groupByShard(config);
    withSharding({ bucket_count: bucketCount, rebalancer_mode: rebalancerMode })(config);
    sectionOf(config, 'replication')['timeout'] = replicationTimeout;
    sectionOf(config, 'roles_cfg', 'roles.records', 'spaces', 'employees')['sharding_key'] = ['id'];
  };

async function fill(cluster: PrivateCluster, leader: string): Promise<void> {
  // The two sample employees are created with the schema.
  await waitForSchema(cluster);
  const removals = [1, 2].map((id) => ({ space: 'employees', operation: 'remove', arguments: { id } }));
  const rows = employees(employeeCount, 0).map(({ id, name, position, salary }) => [
    id,
    name,
    position,
    salary,
  ]);
  await sendWrites(cluster, leader, [...removals, ...listAdditions('employees', rows)]);
  await cluster.evaluate(leader, 'box.sequence.employee_ids:set(...)', firstNewId);
}

function listAdditions(space: string, rows: readonly unknown[]): readonly object[] {
  const writes: object[] = [];
  for (let start = 0; start < rows.length; start += rowsPerWrite)
    writes.push({ space, operation: 'add', arguments: { rows: rows.slice(start, start + rowsPerWrite) } });
  return writes;
}

async function sendWrites(cluster: PrivateCluster, leader: string, writes: readonly object[]): Promise<void> {
  for (const write of writes) {
    const request = {
      op: 'write',
      request_id: randomUUID(),
      expires_at: expiresIn(writeTimeoutMs),
      ...write,
    };
    const reply = await cluster.call(leader, 'records.write', request);
    if (reply.status !== 'ok') throw new Error(`The cluster cannot be filled: ${JSON.stringify(reply)}`);
  }
}
