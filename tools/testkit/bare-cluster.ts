import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { systemClock } from '../../src/base/clock.js';
import { type NodeProcess, startNode } from '../../src/local/node-process.js';
import { findParentDeathWrapper } from '../../src/local/parent-death-signal.js';
import type { TarantoolBinary } from '../../src/node-setup/tarantool-binary.js';
import { TarantoolNode } from '../../src/tarantool/node.js';
import { findFreePorts } from './free-ports.js';
import { waitFor } from './wait-for.js';

interface BareSite {
  readonly tarantool: TarantoolBinary;
  /** For data and logs. */
  readonly directory: string;
  readonly memoryBytes: number;
  readonly releases: AsyncDisposableStack;
}

const host = '127.0.0.1';
const login = { user: 'admin', password: 'bare' };
/** Nodes that take a gigabyte of rows can stall for seconds. */
const callTimeoutMs = 60_000;
const startTimeoutMs = 120_000;
const writesBeforeKill = 20;
const writePauseMs = 5;

/** Lua: a node without our roles, whose elections begin only with `promote`. */
const printScript = (port: number, ports: readonly number[], memoryBytes: number) => `
  local function to_uri(port) return '${login.user}:${login.password}@${host}:' .. port end
  function run(chunk) return {status = 'ok', value = assert(loadstring(chunk))()} end
  box.cfg({
    listen = '${host}:${port}',
    replication = require('fun').iter({${ports.join()}}):map(to_uri):totable(),
    bootstrap_strategy = 'config',
    bootstrap_leader = '${host}:${ports[0]}',
    election_mode = 'manual',
    election_fencing_mode = 'off',
    replication_timeout = 0.25,
    memtx_use_mvcc_engine = true,
    memtx_memory = ${memoryBytes},
  })
  if not box.info.ro and box.space.rows == nil then
    box.schema.user.passwd('${login.user}', '${login.password}')
    box.schema.space.create('rows', {is_sync = true}):create_index('id')
  end`;

const write = 'box.space.rows:replace({1, box.info.lsn})';
const readLogLength = 'return box.info.signature';
const hasAllLinks = `local count = 0
  for _, replica in pairs(box.info.replication) do
    local is_linked = (replica.upstream or {}).status == 'follow' and (replica.downstream or {}).status == 'follow'
    count = count + (is_linked and 1 or 0)
  end
  return count == 2 and box.space.rows ~= nil`;

class BareNode {
  /** Called when the connection has closed. */
  onClose: (() => void) | null = null;
  readonly #site: BareSite;
  readonly #port: number;
  readonly #script: string;
  readonly #connection: TarantoolNode;
  #process: NodeProcess | undefined;

  constructor(site: BareSite, port: number, ports: readonly number[]) {
    this.#site = site;
    this.#port = port;
    this.#script = printScript(port, ports, site.memoryBytes);
    this.#connection = new TarantoolNode({
      name: `bare node ${port}`,
      host,
      port,
      ...login,
      clock: systemClock,
      random: Math.random,
      onPhase: ({ phase }) => phase === 'waiting' && this.onClose?.(),
    });
    this.#connection.start();
  }

  async start(): Promise<void> {
    const { tarantool, directory } = this.#site;
    const cwd = join(directory, `bare-${this.#port}`);
    const command = { name: this.#connection.name, program: tarantool.path, args: ['-e', this.#script], cwd };
    const logPath = join(cwd, 'node.log');
    this.#process = await startNode({ ...command, environment: {}, logPath }, await findParentDeathWrapper());
  }

  get pid(): number {
    if (this.#process === undefined) throw new Error('The node has not been started');
    return this.#process.pid;
  }

  run(chunk: string): Promise<unknown> {
    return this.call('run', [chunk]);
  }

  /** The global function must return `{status = 'ok', value = ...}`. */
  async call(name: string, args: readonly unknown[]): Promise<unknown> {
    const reply = await this.#connection.call(name, args, systemClock.now() + callTimeoutMs);
    return reply.status === 'ok' ? reply['value'] : undefined;
  }

  /** Sends the signal before it returns. */
  async kill(): Promise<void> {
    this.#process?.signal('SIGKILL');
    await this.#process?.exited;
  }

  async stop(): Promise<void> {
    this.#connection.stop();
    await this.kill();
  }
}

/** Three nodes of Tarantool 3, without a gateway and without any check: the limit of what this project can reach. */
export class BareCluster {
  /** From each kill to the reply of the first write. */
  readonly pausesMs: number[] = [];
  readonly #nodes: readonly BareNode[];
  #leader: BareNode;

  private constructor(nodes: readonly BareNode[], leader: BareNode) {
    this.#nodes = nodes;
    this.#leader = leader;
  }

  /** Resolves when the nodes replicate. */
  static async start(site: BareSite): Promise<BareCluster> {
    const ports = await findFreePorts(3);
    const nodes = ports.map((port) => new BareNode(site, port, ports));
    for (const node of nodes) {
      site.releases.defer(() => node.stop());
      await node.start();
    }
    const [founder] = nodes;
    if (founder === undefined) throw new Error('There is no node');
    const cluster = new BareCluster(nodes, founder);
    await cluster.#waitForLinks();
    return cluster;
  }

  get leader(): Pick<BareNode, 'pid' | 'run' | 'call'> {
    return this.#leader;
  }

  get pids(): readonly number[] {
    return this.#nodes.map(({ pid }) => pid);
  }

  /** Resolves when each node has all that the leader has written so far. */
  async waitForFollowers(): Promise<void> {
    const id = Number(await this.#leader.run('return box.info.id'));
    const lsn = Number(await this.#leader.run('return box.info.lsn'));
    const hasCaughtUp = `return (box.info.vclock[${id}] or 0) >= ${lsn}`;
    for (const node of this.#nodes)
      await waitFor('the bare nodes have caught up', () => node.run(hasCaughtUp), {
        timeoutMs: callTimeoutMs,
      });
  }

  /**
   * Kills the leader. When its socket closes, promotes the follower with the longest log, writes to it, and notes the pause. Resolves
   * when all nodes replicate again.
   */
  async killLeader(): Promise<void> {
    const killed = this.#leader;
    for (let count = 0; count < writesBeforeKill; count += 1) {
      await killed.run(write);
      await delay(writePauseMs);
    }

    const { promise: closed, resolve } = Promise.withResolvers<void>();
    killed.onClose = resolve;
    const killedAt = performance.now();
    const exited = killed.kill();
    await closed;
    this.#leader = await findBest(this.#nodes.filter((node) => node !== killed));
    await this.#leader.run(`box.ctl.promote() ${write}`);
    this.pausesMs.push(performance.now() - killedAt);

    await exited;
    await killed.start();
    await this.#waitForLinks();
  }

  async #waitForLinks(): Promise<void> {
    for (const node of this.#nodes)
      await waitFor('the bare nodes replicate', () => node.run(hasAllLinks), { timeoutMs: startTimeoutMs });
  }
}

async function findBest(followers: readonly BareNode[]): Promise<BareNode> {
  const logs = await Promise.all(
    followers.map(async (node) => ({ node, length: Number(await node.run(readLogLength)) })),
  );
  return logs.reduce((best, log) => (log.length > best.length ? log : best)).node;
}
