import { mkdir, mkdtemp, readFile, rm } from 'node:fs/promises';
import { createConnection } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { Address } from '../../src/base/address.js';
import { type ClusterDefinition, readClusterConfig } from '../../src/config/cluster-config.js';
import { createNodeDirectories } from '../../src/node-setup/data-directory.js';
import { findParentDeathWrapper } from '../../src/local/parent-death-signal.js';
import { LocalNodes } from '../../src/local/local-nodes.js';
import { buildNodeCommand, getNodeDirectory, type NodeCommand } from '../../src/node-setup/node-command.js';
import type { NodeExit, NodeProcess } from '../../src/local/node-process.js';
import type { TarantoolBinary } from '../../src/node-setup/tarantool-binary.js';
import type { TarantoolNode } from '../../src/tarantool/node.js';
import type { NodeStatus } from '../../src/tarantool/node-status.js';
import type { Reply } from '../../src/tarantool/reply.js';
import { storeOnLeader } from './declarations.js';
import { DirectConnections, findLeader } from './direct-connections.js';
import { findFreePorts } from './free-ports.js';
import { Links } from './network/links.js';
import { type Adjust, gateway, writePrivateConfig } from './private-config.js';
import { waitFor } from './wait-for.js';
import { WallClocks } from './wall-clocks.js';

export interface PrivateClusterOptions {
  readonly tarantool: TarantoolBinary;
  /** Default: three nodes with the names of the default configuration. */
  readonly names?: readonly string[] | undefined;
  readonly adjust?: Adjust | undefined;
  /** Kept by `stop`. Default: a temporary directory, which is removed. */
  readonly directory?: string | undefined;
  /** `proxied`: a proxy on each link, between the nodes and from the gateway to them. */
  readonly links?: 'direct' | 'proxied';
  /** Gives each node a wall clock of its own, which `WallClocks` sets. */
  readonly hasOwnClocks?: boolean;
  /** `never`: only commands, gateways and `storeDeclaration` store it. By default, each start of a whole shard does, like `start`. */
  readonly storesDeclaration?: 'at each start' | 'never';
  /** Runs before the nodes are stopped. `stop` rejects with its error. */
  readonly beforeStop?: ((cluster: PrivateCluster) => Promise<void>) | undefined;
}

const defaultNames = ['instance001', 'instance002', 'instance003'];
const callTimeoutMs = 5_000;
/** Followers notice within milliseconds that a port is open again, and so must the links to it. */
const portPollMs = 5;
const declarationPollMs = 20;
/** Tarantool looks in dozens of places for a replacement of each module. That is a third of the CPU time of a node's start. */
const withoutOverrides = { TT_OVERRIDE_BUILTIN: 'false' };

interface PrivateClusterDeps {
  readonly directory: string;
  readonly isTemporary: boolean;
  readonly adjust: Adjust | undefined;
  readonly definition: ClusterDefinition;
  readonly gatewayDefinition: ClusterDefinition;
  readonly tarantool: TarantoolBinary;
  readonly nodes: LocalNodes;
  readonly links: Links | null;
  readonly storesDeclaration: PrivateClusterOptions['storesDeclaration'];
  readonly beforeStop: PrivateClusterOptions['beforeStop'];
}

/**
 * A replica set of real Tarantool processes for one command or test, on free ports and in a separate directory, started by
 * the code of `npm start`. The processes are killed when this process exits.
 */
export class PrivateCluster {
  #deps: PrivateClusterDeps;
  readonly #connections: DirectConnections;
  /** Processes that were told to exit. */
  readonly #stopping = new Set<NodeProcess>();
  readonly #deaths = new Map<NodeProcess, string>();
  /** Processes whose ports are polled until they are open. */
  readonly #starting = new Set<NodeProcess>();
  /** The shards whose next leader gets the declaration of config.yaml. */
  readonly #undeclaredShards = new Set<string>();

  private constructor(deps: PrivateClusterDeps) {
    this.#deps = deps;
    this.#connections = new DirectConnections(deps.definition);
    // Tarantool 2.6 restarts a node without a new process, so there is no exit to observe.
    deps.links?.onRefused((name) => void this.#acceptWhenListening(name));
  }

  /** Starts every node and resolves when a leader is writable. Rejects with an error that has the logs of the nodes. */
  static async start(options: PrivateClusterOptions): Promise<PrivateCluster> {
    const cluster = await PrivateCluster.prepare(options);
    try {
      await cluster.restart(...cluster.names);
      await cluster.waitForLeader();
      return cluster;
    } catch (error) {
      const logs = await cluster.readLogs();
      await cluster.#release();
      throw new Error(`The cluster did not start\n${logs}`, { cause: error });
    }
  }

  /** Prepares everything without starting a process; `restart` starts them. */
  static async prepare(options: PrivateClusterOptions): Promise<PrivateCluster> {
    const { tarantool, adjust, names = defaultNames } = options;
    const isTemporary = options.directory === undefined;
    const directory = options.directory ?? (await mkdtemp(join(tmpdir(), 'cluster-')));
    await mkdir(directory, { recursive: true });
    const isProxied = options.links === 'proxied';
    const linkCount = isProxied ? names.length * names.length : 0;
    const allPorts = await findFreePorts(names.length + linkCount);
    const ports = new Map(names.map((name, index) => [name, allPorts[index] ?? 0]));
    const links = isProxied ? connectAll(ports, allPorts.slice(names.length)) : null;

    const dataDir = join(directory, 'data');
    await createNodeDirectories(dataDir, names);
    const write = async (fileName: string, reader: string | null): Promise<string> => {
      const path = join(directory, fileName);
      const linkPort = links && { linkPort: (from: string, to: string) => links.get(from, to).port };
      await writePrivateConfig(path, { reader, addresses: { ports, ...linkPort }, adjust });
      return path;
    };
    const configPath = await write('config.yaml', null);
    const clocks = options.hasOwnClocks === true ? new WallClocks(directory) : null;
    async function command(name: string): Promise<NodeCommand> {
      const location = {
        name,
        dataDir,
        configPath: isProxied ? await write(`${name}.yaml`, name) : configPath,
      };
      const usual = buildNodeCommand(tarantool, location, { ...process.env, ...clocks?.addHost(name) });
      return { ...usual, environment: { ...usual.environment, ...withoutOverrides } };
    }
    const commands = await Promise.all(names.map(command));
    const gatewayConfig = isProxied ? await write('gateway.yaml', gateway) : configPath;
    return new PrivateCluster({
      directory,
      isTemporary,
      adjust,
      definition: await readClusterConfig(configPath),
      gatewayDefinition: await readClusterConfig(gatewayConfig),
      tarantool,
      nodes: new LocalNodes(commands, await findParentDeathWrapper()),
      links,
      storesDeclaration: options.storesDeclaration,
      beforeStop: options.beforeStop,
    });
  }

  get directory(): string {
    return this.#deps.directory;
  }

  get tarantool(): TarantoolBinary {
    return this.#deps.tarantool;
  }

  /** The nodes with their own addresses. */
  get definition(): ClusterDefinition {
    return this.#deps.definition;
  }

  /** The nodes with the addresses for a gateway: those of the proxies, if there are any. */
  get gatewayDefinition(): ClusterDefinition {
    return this.#deps.gatewayDefinition;
  }

  get links(): Links {
    if (this.#deps.links === null) throw new Error('This cluster has no proxies on its links');
    return this.#deps.links;
  }

  get names(): readonly string[] {
    return this.#deps.nodes.names;
  }

  /** Nodes whose process exists, frozen or not. */
  get running(): readonly string[] {
    return [...this.#deps.nodes.pids.keys()];
  }

  /** Exits that were not requested, in words. */
  get deaths(): readonly string[] {
    return [...this.#deaths.values()];
  }

  process(name: string): NodeProcess {
    const process = this.#deps.nodes.process(name);
    if (process === undefined) throw new Error(`${name} has not been started`);
    return process;
  }

  /** Signals the process of a node and resolves when it has exited. */
  async kill(name: string, signal: NodeJS.Signals = 'SIGKILL'): Promise<void> {
    const process = this.process(name);
    this.#stopping.add(process);
    process.signal(signal);
    await process.exited;
  }

  /**
   * Tarantool exits if the leader is replaced while a new node copies its data. Starts such a node again, as systemd would, and does not
   * count that exit as a death. Does nothing for any other node.
   */
  async repeatInterruptedJoin(name: string): Promise<void> {
    const process = this.process(name);
    if (!process.hasExited()) return;
    const lastLines = await process.lastLogLines();
    if (!lastLines.includes("can't initialize storage: Can't modify data on a read-only instance")) return;

    this.#deaths.delete(process);
    await this.restart(name);
  }

  /** Signals all processes at once and resolves when they have exited. */
  async killAll(signal: NodeJS.Signals = 'SIGKILL'): Promise<void> {
    await Promise.all(this.running.map((name) => this.kill(name, signal)));
  }

  /** Resolves when the process is stopped (SIGSTOP). */
  async freeze(name: string): Promise<void> {
    const { pid, signal } = this.process(name);
    signal('SIGSTOP');
    await waitFor(`${name} has stopped`, async () => {
      // proc(5): the process id, the name of the program in parentheses, the state.
      const stat = await readFile(`/proc/${pid}/stat`, 'utf8');
      return stat.slice(stat.lastIndexOf(')') + 2).startsWith('T');
    });
  }

  thaw(name: string): void {
    this.process(name).signal('SIGCONT');
  }

  /** Starts nodes that are not running. Does not wait until they are reachable. */
  async restart(...names: readonly string[]): Promise<void> {
    const { nodes, links, definition, storesDeclaration } = this.#deps;
    const stoppedShards = definition.replicaSets.filter(
      (shard) =>
        shard.nodes.some(({ name }) => names.includes(name)) &&
        shard.nodes.every(({ name }) => !this.running.includes(name)),
    );

    for (const process of await nodes.start(names)) {
      void process.exited.then((exit) => this.#recordExit(process, exit));
      if (links === null) continue;
      void process.exited.then(() => links.refuseTo(process.name));
      void this.#acceptWhenListening(process.name);
    }
    if (storesDeclaration === 'never' || definition.isSelectOnly) return;
    for (const { name } of stoppedShards) void this.#declareWhenLed(name);
  }

  dataDirectory(name: string): string {
    return getNodeDirectory(join(this.directory, 'data'), name);
  }

  /** Sets TT_ variables of a node, in addition to its configuration, from its next start. Only without proxies. */
  setEnvironment(name: string, variables: Readonly<Record<string, string>>): void {
    const { directory, definition, tarantool, nodes } = this.#deps;
    const place = { name, dataDir: join(directory, 'data'), configPath: definition.path };
    const command = buildNodeCommand(tarantool, place, process.env);
    nodes.add({ ...command, environment: { ...command.environment, ...variables } });
  }

  /** Replaces the application and the Tarantool of all nodes, each from its next start. Only without proxies. */
  setApplication(application: string, tarantool = this.tarantool): void {
    const { directory, definition, nodes } = this.#deps;
    const place = { dataDir: join(directory, 'data'), configPath: definition.path, application };
    for (const name of this.names) nodes.add(buildNodeCommand(tarantool, { ...place, name }, process.env));
  }

  /**
   * Adds nodes to the configuration of all nodes and of the gateway. `restart` starts them; the others must reload their
   * configuration. Only without proxies.
   */
  async addNodes(names: readonly string[], adjust = this.#deps.adjust): Promise<void> {
    const { directory, tarantool, nodes, definition, links } = this.#deps;
    if (links !== null) throw new Error('Nodes cannot be added behind proxies');
    const ports = await findFreePorts(names.length);
    await this.#rewrite(
      [...definition.nodes, ...names.map((name, index) => ({ name, port: ports[index] ?? 0 }))],
      adjust,
    );
    const dataDir = join(directory, 'data');
    await createNodeDirectories(dataDir, names);
    for (const name of names)
      nodes.add(buildNodeCommand(tarantool, { name, dataDir, configPath: definition.path }, process.env));
  }

  /** Adjusts config.yaml. The nodes get its options at their next start, and its spaces by a release. Only without proxies. */
  async reconfigure(adjust = this.#deps.adjust): Promise<void> {
    await this.#rewrite(this.definition.nodes, adjust);
  }

  /** Removes nodes from the configuration. Their processes must have exited; the others must reload. Only without proxies. */
  async removeNodes(names: readonly string[], adjust = this.#deps.adjust): Promise<void> {
    const { nodes, definition } = this.#deps;
    for (const name of names) nodes.remove(name);
    await this.#rewrite(
      definition.nodes.filter(({ name }) => !names.includes(name)),
      adjust,
    );
  }

  /** Removes the data of a node; its process must have exited. */
  async wipe(name: string): Promise<void> {
    const dataDir = join(this.directory, 'data');
    await rm(join(dataDir, name), { recursive: true });
    await createNodeDirectories(dataDir, [name]);
  }

  /** The status of a node, as the gateway reads it, but past the proxies. */
  async status(name: string): Promise<NodeStatus> {
    return this.#connections.status(name);
  }

  /** A separate connection to a node, as the gateway's user, ready for calls. The caller stops it. */
  async connect(name: string): Promise<TarantoolNode> {
    return this.#connections.open(name);
  }

  /** Calls a function as the gateway's user. */
  async call(name: string, fn: string, ...args: readonly unknown[]): Promise<Reply> {
    return this.#connections.call(name, { user: 'gateway', fn, args, timeoutMs: callTimeoutMs });
  }

  /** Runs a chunk of Lua on a node as the admin and resolves to its first result; its arguments are `...`. */
  async evaluate(name: string, chunk: string, ...args: readonly unknown[]): Promise<unknown> {
    const body = `local value = (function(...) ${chunk} end)(...) return {status = 'ok', value = value}`;
    const request = { user: 'admin', fn: 'dostring', args: [body, ...args], timeoutMs: callTimeoutMs };
    const reply = await this.#connections.call(name, request);
    return reply.status === 'ok' ? reply['value'] : undefined;
  }

  /** The statuses of the nodes that respond immediately. */
  async truth(names = this.names): Promise<readonly NodeStatus[]> {
    return this.#connections.statuses(this.running.filter((name) => names.includes(name)));
  }

  /** The writable leader with the highest term, if a majority follows it, and if it has created the spaces that it was given. */
  async leader(): Promise<string | null> {
    if (this.#undeclaredShards.size > 0) return null;
    const statuses = await this.truth();
    const leader = findLeader(statuses, this.names.length);
    const status = statuses.find(({ name }) => name === leader);
    const isServing = status?.schemaVersion !== null || status.declaration === undefined;
    return isServing ? leader : null;
  }

  /** True from the start of a whole shard until its nodes serve the declaration of config.yaml. */
  awaitsDeclaration(shard: string): boolean {
    return this.#undeclaredShards.has(shard);
  }

  async #declareWhenLed(shard: string): Promise<void> {
    if (this.#undeclaredShards.has(shard)) return;
    this.#undeclaredShards.add(shard);
    // A test can stop any node at any time. If the declaration never arrives, the test misses its leader.
    const isDeclared = () => this.#tryToDeclare(shard).catch(() => false);
    while (this.running.length > 0 && !(await isDeclared())) await delay(declarationPollMs);
    this.#undeclaredShards.delete(shard);
  }

  /**
   * Stores the declaration of config.yaml on these shards, as a release would, but without its refusals and without switching the
   * gateways. Resolves when the nodes that respond serve it. The leaders can still be changing their spaces.
   */
  async storeDeclaration(shards = this.definition.replicaSets.map(({ name }) => name)): Promise<void> {
    for (const shard of shards)
      await waitFor(`${shard} has the declaration`, () => this.#tryToDeclare(shard), { timeoutMs: 30_000 });
  }

  /** True if the leader has stored the declaration, and its followers serve it. */
  async #tryToDeclare(shard: string): Promise<boolean> {
    const definition = await readClusterConfig(this.definition.path);
    const names =
      definition.replicaSets.find(({ name }) => name === shard)?.nodes.map(({ name }) => name) ?? [];
    const statuses = await this.truth(names);
    const leader = statuses.filter(({ writable }) => writable).toSorted((a, b) => b.term - a.term)[0];
    if (leader === undefined) return false;

    const digest = await storeOnLeader(leader, {
      definition,
      evaluate: (node, chunk) => this.evaluate(node, chunk),
    });
    const followers = (await this.truth(names)).filter((status) => status.leader === leader.name);
    return followers.every(
      (status) => status.protocol < leader.protocol || status.declaration?.digest === digest,
    );
  }

  /** Resolves when there is a leader, other than `not`. */
  async waitForLeader(options: { not?: string; timeoutMs?: number } = {}): Promise<string> {
    const { not, timeoutMs = 30_000 } = options;
    const what = `a leader${not === undefined ? '' : ` other than ${not}`} was elected`;
    const find = async () => {
      const leader = await this.leader();
      return leader === not ? null : leader;
    };
    return waitFor(what, find, { timeoutMs });
  }

  /** The last lines of every node's log. */
  async readLogs(lines = 40): Promise<string> {
    const logs = this.names.map(async (name) => {
      const path = join(this.directory, 'data', name, 'node.log');
      const text = await readFile(path, 'utf8').catch(() => '(none)');
      return `--- ${name}\n${text.trimEnd().split('\n').slice(-lines).join('\n')}`;
    });
    return (await Promise.all(logs)).join('\n');
  }

  /** Kills every process, frozen or not, and removes the directory if it is temporary. */
  async stop(): Promise<void> {
    const { beforeStop } = this.#deps;
    this.#deps = { ...this.#deps, beforeStop: undefined };
    try {
      await beforeStop?.(this);
    } finally {
      await this.#release();
    }
  }

  async #release(): Promise<void> {
    const { nodes, links, directory, isTemporary } = this.#deps;
    this.#connections.stop();
    for (const name of this.running) this.#stopping.add(this.process(name));
    nodes.kill();
    await nodes.stop();
    links?.stop();
    if (isTemporary) await rm(directory, { recursive: true, force: true });
  }

  async #rewrite(
    nodes: readonly { readonly name: string; readonly port: number }[],
    adjust: Adjust | undefined,
  ): Promise<void> {
    const { definition } = this.#deps;
    const ports = new Map(nodes.map(({ name, port }) => [name, port]));
    await writePrivateConfig(definition.path, { reader: null, addresses: { ports }, adjust });
    const next = await readClusterConfig(definition.path);
    this.#deps = { ...this.#deps, adjust, definition: next, gatewayDefinition: next };
    this.#connections.update(next);
  }

  #recordExit(process: NodeProcess, { code, signal }: NodeExit): void {
    if (!this.#stopping.delete(process))
      this.#deaths.set(process, `${process.name} ended with ${signal ?? code}`);
  }

  /** Opens the links to a node once its port is open. */
  async #acceptWhenListening(name: string): Promise<void> {
    const { links } = this.#deps;
    const node = this.definition.nodes.find((candidate) => candidate.name === name);
    const process = this.#deps.nodes.process(name);
    if (links === null || node === undefined || process === undefined || this.#starting.has(process)) return;
    this.#starting.add(process);
    while (!process.hasExited() && !(await accepts(node))) await delay(portPollMs);
    this.#starting.delete(process);
    if (!process.hasExited()) await links.acceptTo(name);
  }
}

function connectAll(ports: ReadonlyMap<string, number>, linkPorts: readonly number[]): Links {
  const nodes = new Map([...ports].map(([name, port]) => [name, { host: '127.0.0.1', port }]));
  return Links.between({ clients: [gateway], nodes, ports: linkPorts });
}

const connectTimeoutMs = 3_000;

/** Whether a server listens at an address. */
export function accepts({ host, port }: Address): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = createConnection({ host, port, signal: AbortSignal.timeout(connectTimeoutMs) });
    socket.once('connect', () => {
      socket.destroy();
      resolve(true);
    });
    socket.once('error', () => resolve(false));
  });
}
