import { chmod, mkdtemp, readdir, readlink, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { packageRoot } from '../../../src/base/package-root.js';
import { bundledProgram } from '../../../tools/testkit/bundled-program.js';
import { findFreePorts } from '../../../tools/testkit/free-ports.js';
import { findLogErrors } from '../../../tools/testkit/log-errors.js';
import { writePrivateConfig } from '../../../tools/testkit/private-config.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { keepLogs } from '../keep-logs.js';
import { findTestTarantool } from '../tarantool.js';
import { Launched } from './launched.js';

const portsByName = (ports: readonly number[]): ReadonlyMap<string, number> =>
  new Map(ports.map((port, index) => [`instance00${index + 1}`, port]));

/** A place for one launcher: ports, a configuration and a data directory that no other test uses. */
export class Place {
  readonly directory: string;
  readonly environment: Readonly<Record<string, string>>;
  readonly ports: readonly number[];
  readonly #launched: Launched[] = [];

  private constructor(options: {
    directory: string;
    ports: readonly number[];
    environment: Record<string, string>;
  }) {
    this.directory = options.directory;
    this.ports = options.ports;
    this.environment = options.environment;
  }

  static async create(): Promise<Place> {
    const directory = await mkdtemp(join(tmpdir(), 'place-'));
    const config = join(directory, 'config.yaml');
    const [port, ...ports] = await findFreePorts(4);
    const addresses = { ports: portsByName(ports) };
    await writePrivateConfig(config, { reader: null, addresses, adjust: undefined });
    const { path } = await findTestTarantool();
    const environment = {
      PATH: process.env['PATH'] ?? '',
      HOME: process.env['HOME'] ?? '',
      // It can lead to vshard. `;;` stands for the default path.
      LUA_PATH: process.env['LUA_PATH'] ?? ';;',
      PORT: String(port),
      CLUSTER_CONFIG: config,
      DATA_DIR: join(directory, 'data'),
      TARANTOOL: path,
    };
    return new Place({ directory, ports, environment });
  }

  get dataDir(): string {
    return join(this.directory, 'data');
  }

  get configPath(): string {
    return this.environment['CLUSTER_CONFIG'] ?? '';
  }

  get url(): string {
    return `http://127.0.0.1:${this.environment['PORT']}`;
  }

  /** Adds a node to the configuration. The caller must notify the launcher. */
  async addNode(name: string): Promise<void> {
    const [port = 0] = await findFreePorts(1);
    const ports = new Map([...portsByName(this.ports), [name, port] as const]);
    await writePrivateConfig(this.configPath, { reader: null, addresses: { ports }, adjust: undefined });
  }

  /** Runs `employee-gateway`; `changes` to the environment win. */
  run(args: readonly string[], changes: Record<string, string> = {}): Launched {
    return this.#launch([process.execPath, bundledProgram, ...args], changes);
  }

  start(changes: Record<string, string> = {}): Launched {
    return this.run(['start'], changes);
  }

  /** Starts the nodes alone, as `npm run cluster` does. */
  startNodes(changes: Record<string, string> = {}): Launched {
    return this.#launch([process.execPath, join(packageRoot, 'dist/src/cli/cluster.js')], changes);
  }

  /** Runs a program of `tools/`. Its temporary files are in this place, so that a test notices those that are left behind. */
  runTool(tool: 'bench' | 'chaos', args: readonly string[]): Launched {
    const program = join(packageRoot, 'dist/tools', tool, 'main.js');
    return this.#launch([process.execPath, program, ...args], { TMPDIR: this.directory });
  }

  npm(...args: readonly string[]): Launched {
    return this.#launch(['npm', ...args], {});
  }

  /** A shell script, in place of some program. Resolves to its path. */
  async writeProgram(name: string, ...lines: readonly string[]): Promise<string> {
    const path = join(this.directory, name);
    await writeFile(path, ['#!/bin/sh', ...lines, ''].join('\n'));
    await chmod(path, 0o755);
    return path;
  }

  /** Asks the gateway; resolves to `data`, rejects with the errors. */
  async query(query: string): Promise<unknown> {
    const response = await fetch(`${this.url}/graphql`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', connection: 'close' },
      body: JSON.stringify({ query }),
    });
    const result: { data?: unknown; errors?: unknown } = JSON.parse(await response.text());
    if (result.errors !== undefined) throw new Error(JSON.stringify(result.errors));
    return result.data;
  }

  /** Process ids of the nodes of this place that are alive, frozen ones included: they hold their logs open. */
  async nodeProcesses(): Promise<readonly number[]> {
    const pids = (await readdir('/proc')).filter((name) => /^\d+$/.test(name));
    const outputs = await Promise.all(pids.map((pid) => readlink(`/proc/${pid}/fd/1`).catch(() => '')));
    return pids.filter((_, index) => outputs[index]?.startsWith(`${this.dataDir}/`)).map(Number);
  }

  /** Paths of the snapshots of a node, oldest first. */
  async snapshotsOf(name: string): Promise<readonly string[]> {
    const directory = join(this.dataDir, name);
    const files = (await readdir(directory)).filter((file) => file.endsWith('.snap'));
    return files.toSorted().map((file) => join(directory, file));
  }

  /** Freezes one of the nodes. */
  async freezeNode(): Promise<void> {
    const [pid] = await this.nodeProcesses();
    if (pid === undefined) throw new Error('No node runs');
    process.kill(pid, 'SIGSTOP');
  }

  /** Kills what still runs, and removes the directory. Rejects if a node has logged an error of the Lua application. */
  async leave(expectedErrors?: RegExp): Promise<void> {
    for (const launched of this.#launched) launched.signal('SIGKILL');
    await Promise.all(this.#launched.map((launched) => launched.exit()));
    await waitFor('no node is left', async () => (await this.nodeProcesses()).length === 0);
    const names = await readdir(this.dataDir).catch(() => []);
    const { lines } = await findLogErrors(this.directory, names);
    await keepLogs(this.directory);
    await rm(this.directory, { recursive: true, force: true });
    const unexpected = lines.filter((line) => expectedErrors?.test(line) !== true);
    if (unexpected.length > 0) throw new Error(`The nodes have logged errors:\n${unexpected.join('\n')}`);
  }

  #launch(command: readonly string[], changes: Record<string, string>): Launched {
    const launched = new Launched(command, { ...this.environment, ...changes });
    this.#launched.push(launched);
    return launched;
  }
}
