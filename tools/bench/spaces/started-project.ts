import { mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { readClusterConfig } from '../../../src/config/cluster-config.js';
import type { NodeProcess } from '../../../src/local/node-process.js';
import { DirectConnections, findLeader } from '../../testkit/direct-connections.js';
import { findFreePorts } from '../../testkit/free-ports.js';
import { createWrite, declareManySpaces, type Shape } from '../../testkit/many-spaces.js';
import { writePrivateConfig } from '../../testkit/private-config.js';
import { startCommand } from '../../testkit/project-commands.js';
import { waitFor } from '../../testkit/wait-for.js';
import type { ClusterOptions } from '../harness/bench-cluster.js';
import { LoadError } from '../harness/bench-targets.js';
import { ExactCpuTime } from '../harness/process-usage.js';

const nodeNames = ['instance001', 'instance002', 'instance003'];
/** Enough for a version that needs minutes to start. */
const timeoutMs = 600_000;
/** Longer than the pauses between the stages of a release. */
const quietMs = 3_000;
const sampleMs = 250;
/** The processes count as quiet while they use at most this share of one core. */
const maxQuietShare = 0.3;

interface Running {
  readonly command: NodeProcess;
  readonly cpuTime: ExactCpuTime;
}

/** A project with three nodes, which `employee-gateway start` runs as a developer would. */
export class StartedProject {
  readonly url: string;
  readonly #shape: Shape;
  readonly #options: ClusterOptions & { readonly signal: AbortSignal };
  readonly #ports: ReadonlyMap<string, number>;
  readonly #newFields: string[] = [];
  #connections: DirectConnections | null = null;
  #running: Running | null = null;

  private constructor(
    shape: Shape,
    ports: readonly number[],
    options: ClusterOptions & { signal: AbortSignal },
  ) {
    this.url = `http://127.0.0.1:${ports.at(-1)}`;
    this.#shape = shape;
    this.#options = options;
    this.#ports = new Map(nodeNames.map((name, index) => [name, ports[index] ?? 0]));
  }

  /** Writes the configuration, and starts nothing. */
  static async create(
    shape: Shape,
    options: ClusterOptions & { signal: AbortSignal },
  ): Promise<StartedProject> {
    const project = new StartedProject(shape, await findFreePorts(nodeNames.length + 1), options);
    await mkdir(options.directory, { recursive: true });
    await project.#writeConfig();
    project.#connections = new DirectConnections(await readClusterConfig(project.#configPath));
    project.#releaseWith(options.releases);
    return project;
  }

  /** Resolves when the last space has taken a write. */
  async start(): Promise<void> {
    const { tarantool, directory, signal } = this.#options;
    const settings = {
      TARANTOOL: tarantool.path,
      DATA_DIR: join(directory, 'data'),
      PORT: new URL(this.url).port,
      RATE_LIMIT: '0',
    };
    const summariesBefore = await this.#countInLog('Ready after');
    const command = await startCommand({ configPath: this.#configPath, signal }, ['start'], settings);
    this.#running = { command, cpuTime: new ExactCpuTime(command.pid) };
    await this.#waitFor(
      'start has printed its summary',
      async () => (await this.#countInLog('Ready after')) > summariesBefore,
    );
    await this.#waitFor('the last space takes a write', () => this.#writeToLastSpace());
  }

  async stop(): Promise<void> {
    this.#running?.command.signal('SIGINT');
    await this.#running?.command.exited;
    this.#running = null;
  }

  /** Adds a field to config.yaml. Resolves when `start` has applied it. Rejects with LoadError if `start` refuses it. */
  async saveField(): Promise<void> {
    const refusalsBefore = await this.#countInLog('Not reloaded');
    const reloadsBefore = await this.#countInLog('Reloaded ');
    this.#newFields.push(`added${this.#newFields.length}`);
    await this.#writeConfig();
    await this.#waitFor(
      'start has reloaded',
      async () => (await this.#countInLog('Reloaded ')) > reloadsBefore,
    );
    if ((await this.#countInLog('Not reloaded')) > refusalsBefore)
      throw await this.#fail('refused a saved field');
  }

  /** Resolves when another node leads. */
  async killLeader(): Promise<void> {
    const leader = await this.#waitFor('there is a leader', () => this.#findLeader());
    if (leader.pid == null) throw new LoadError('the leader has not reported its process id');
    process.kill(leader.pid, 'SIGKILL');
    await this.#waitFor(
      'another node leads',
      async () => ((await this.#findLeader())?.term ?? 0) > leader.term,
    );
  }

  async startMissingNodes(): Promise<void> {
    if ((await this.#readStatuses()).length === nodeNames.length) return;
    this.#getRunning().command.signal('SIGUSR2');
    await this.#waitFor(
      'all nodes run',
      async () => (await this.#readStatuses()).length === nodeNames.length,
    );
  }

  async readTerm(): Promise<number> {
    const { term } = await this.#waitFor('there is a leader', () => this.#findLeader());
    return term;
  }

  /** The CPU time of `start` and of its nodes. */
  readCpuMs(): Promise<number> {
    return this.#getRunning().cpuTime.readMs();
  }

  async waitUntilQuiet(): Promise<void> {
    let quietSince = performance.now();
    await this.#waitFor('the processes are quiet', async () => {
      const cpuMsBefore = await this.readCpuMs();
      await delay(sampleMs);
      const isBusy = (await this.readCpuMs()) - cpuMsBefore > maxQuietShare * sampleMs;
      if (isBusy) quietSince = performance.now();
      return performance.now() - quietSince >= quietMs;
    });
  }

  get #configPath(): string {
    return join(this.#options.directory, 'config.yaml');
  }

  #releaseWith(releases: AsyncDisposableStack): void {
    releases.defer(async () => {
      this.#connections?.stop();
      await this.stop();
    });
  }

  #writeConfig(): Promise<void> {
    const adjust = declareManySpaces(this.#shape, this.#newFields);
    return writePrivateConfig(this.#configPath, { reader: null, addresses: { ports: this.#ports }, adjust });
  }

  #getRunning(): Running {
    if (this.#running === null) throw new Error('The project is not running');
    return this.#running;
  }

  async #readStatuses() {
    return (await this.#connections?.statuses(nodeNames)) ?? [];
  }

  async #findLeader() {
    const statuses = await this.#readStatuses();
    const name = findLeader(statuses, nodeNames.length);
    return statuses.find((status) => status.name === name);
  }

  async #writeToLastSpace(): Promise<boolean> {
    const { path, body } = createWrite(this.#shape.spaceCount - 1);
    const headers = { 'content-type': 'application/json' };
    const response = await fetch(this.url + path, { method: 'POST', headers, body });
    return !(await response.text()).includes('"errors"');
  }

  async #countInLog(text: string): Promise<number> {
    const log = await readFile(join(this.#options.directory, 'start.log'), 'utf8').catch(() => '');
    return log.split(text).length - 1;
  }

  /** Rejects with LoadError if `start` has exited. */
  async #waitFor<T>(what: string, probe: () => Promise<T>): Promise<NonNullable<T>> {
    const { command } = this.#getRunning();
    const { signal } = this.#options;
    const probeOrEnd = async () => (signal.aborted || command.hasExited() ? 'ended' : probe());
    const result = await waitFor(what, probeOrEnd, { timeoutMs });
    signal.throwIfAborted();
    if (result === 'ended') throw await this.#fail('has exited');
    return result;
  }

  async #fail(what: string): Promise<LoadError> {
    return new LoadError(`start ${what}:\n${await this.#getRunning().command.lastLogLines()}`);
  }
}
