import { join } from 'node:path';
import type { TarantoolBinary } from '../../src/local/tarantool-binary.js';
import { PrivateCluster } from '../testkit/private-cluster.js';
import { waitFor } from '../testkit/wait-for.js';
import { employeeCount, employees, firstNewId } from './dataset.js';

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

/** Three nodes with the same employees on every run. */
export class BenchCluster {
  readonly #cluster: PrivateCluster;
  readonly #leader: string;

  private constructor(cluster: PrivateCluster, leader: string) {
    this.#cluster = cluster;
    this.#leader = leader;
  }

  /** Resolves when the employees are stored; data and logs are below `directory`. */
  static async start(tarantool: TarantoolBinary, directory: string): Promise<BenchCluster> {
    const cluster = await PrivateCluster.start({
      tarantool,
      directory: join(directory, 'cluster'),
      adjust: (config) => {
        config['replication'] = { ...Object(config['replication']), timeout: replicationTimeout };
      },
    });
    try {
      const leader = await cluster.waitForLeader();
      await fill(cluster, leader);
      return new BenchCluster(cluster, leader);
    } catch (error) {
      await cluster.stop();
      throw error;
    }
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

  stop(): Promise<void> {
    return this.#cluster.stop();
  }
}

async function fill(cluster: PrivateCluster, leader: string): Promise<void> {
  // The schema and the two sample employees are created after the election.
  const isReady = 'return box.space.employees ~= nil and box.space.employees:len() == 2';
  await waitFor('the schema is created', () => cluster.evaluate(leader, isReady));
  const removals = [1, 2].map((id) => ({ operation: 'remove', arguments: { id } }));
  const additions = Array.from({ length: employeeCount / rowsPerWrite }, (_, index) => {
    const rows = employees(rowsPerWrite, index * rowsPerWrite);
    return {
      operation: 'add',
      arguments: { rows: rows.map(({ id, name, position, salary }) => [id, name, position, salary]) },
    };
  });
  for (const [index, write] of [...removals, ...additions].entries()) {
    const request = {
      space: 'employees',
      request_id: `fill-${index}`,
      deadline: Date.now() + writeTimeoutMs,
      ...write,
    };
    const reply = await cluster.call(leader, 'records.write', request);
    if (reply.status !== 'ok') throw new Error(`The cluster cannot be filled: ${JSON.stringify(reply)}`);
  }
  await cluster.evaluate(leader, 'box.sequence.employee_ids:set(...)', firstNewId);
}
