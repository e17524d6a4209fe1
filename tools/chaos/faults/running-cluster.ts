import type { Configuration } from '../../../src/config/configuration.js';
import { OperatorError } from '../../../src/base/errors.js';
import type { NodeStatus } from '../../../src/tarantool/node-status.js';
import { DirectConnections, findLeader } from '../../testkit/direct-connections.js';
import type { PrivateCluster } from '../../testkit/private-cluster.js';
import { waitFor } from '../../testkit/wait-for.js';
import { findKillObstacle, findLauncher, stateOf } from './processes.js';

/** What a run needs to know and to do about the nodes. */
export type TargetCluster = Pick<
  PrivateCluster,
  | 'names'
  | 'deaths'
  | 'links'
  | 'truth'
  | 'leader'
  | 'kill'
  | 'freeze'
  | 'thaw'
  | 'restart'
  | 'stop'
  | 'process'
  | 'wipe'
  | 'evaluate'
> & {
  /** With the data and the logs of the nodes; null if they belong to an operator. */
  readonly directory: string | null;
  /** Must resolve before `kill` and `freeze`, which then signal the process synchronously. */
  locate?(name: string): Promise<void>;
  /** Absent if the nodes belong to an operator, where no node is made to join. */
  repeatInterruptedJoin?(name: string): Promise<void>;
};

/** Tarantool gives its triggers three seconds when it gets SIGTERM. */
const signalTimeoutMs = 10_000;

interface NodeProcess {
  readonly pid: number;
  readonly launcher: number | null;
}

/** The cluster of CLUSTER_CONFIG, started by `npm start` or by an operator. */
export class RunningCluster implements TargetCluster {
  readonly directory = null;
  readonly deaths = [];
  readonly #configuration: Configuration;
  readonly #connections: DirectConnections;
  readonly #onManualStart: (name: string) => void;
  readonly #processes = new Map<string, NodeProcess>();
  readonly #killed = new Set<string>();

  /** `onManualStart` is called when an operator must start a node again. */
  constructor(configuration: Configuration, onManualStart: (name: string) => void) {
    const { cluster, login } = configuration;
    this.#configuration = configuration;
    this.#connections = new DirectConnections({
      nodes: cluster.nodes,
      users: new Map([[login.user, login.password]]),
    });
    this.#onManualStart = onManualStart;
  }

  get names(): readonly string[] {
    return this.#configuration.cluster.nodes.map(({ name }) => name);
  }

  get links(): never {
    throw new Error('A running cluster has no proxies on its links');
  }

  process(): never {
    throw new Error('The processes of a running cluster are only killed and frozen');
  }

  wipe(): never {
    throw new Error('The data of a running cluster is never removed');
  }

  evaluate(): never {
    throw new Error('No Lua is run on a running cluster');
  }

  truth(): Promise<readonly NodeStatus[]> {
    return this.#connections.statuses(this.names, this.#configuration.login.user);
  }

  async leader(): Promise<string | null> {
    return findLeader(await this.truth(), this.names.length);
  }

  /** Rejects with OperatorError if the process must not be killed. */
  async locate(name: string): Promise<void> {
    const address = this.#configuration.cluster.nodes.find((node) => node.name === name);
    const { pid } = await this.#connections.status(name, this.#configuration.login.user);
    const obstacle =
      pid === null || address === undefined
        ? 'it does not report its process: restart the nodes with the current version'
        : await findKillObstacle(pid, address);
    if (pid === null || obstacle !== null)
      throw new OperatorError(
        `Nothing was killed. ${name} is the leader, but it cannot be killed from here`,
        [obstacle ?? ''],
      );
    this.#processes.set(name, { pid, launcher: await findLauncher(pid) });
  }

  async kill(name: string, signal: NodeJS.Signals = 'SIGKILL'): Promise<void> {
    const { pid, launcher } = this.#processOf(name);
    process.kill(pid, signal);
    this.#killed.add(name);
    // A launcher starts only nodes whose exit it has collected; another parent may leave a zombie.
    await this.#waitForState(name, (state) => state === '' || (state === 'Z' && launcher === null));
  }

  async freeze(name: string): Promise<void> {
    process.kill(this.#processOf(name).pid, 'SIGSTOP');
    await this.#waitForState(name, (state) => state === 'T');
  }

  thaw(name: string): void {
    process.kill(this.#processOf(name).pid, 'SIGCONT');
  }

  /** Only nodes that were killed here. */
  async restart(...names: readonly string[]): Promise<void> {
    for (const name of names) {
      if (!this.#killed.delete(name)) continue;
      const { launcher } = this.#processOf(name);
      // The launcher starts every node that is not running (src/local/launch.ts).
      if (launcher === null) this.#onManualStart(name);
      else process.kill(launcher, 'SIGUSR2');
    }
  }

  /** Undoes every signal synchronously, for a process that is about to exit. */
  recoverNow(): void {
    for (const [name, { pid, launcher }] of this.#processes) {
      const [target, signal] = this.#killed.has(name) ? [launcher, 'SIGUSR2'] : [pid, 'SIGCONT'];
      try {
        if (target !== null) process.kill(target, signal);
      } catch {
        // The process has exited.
      }
    }
  }

  async stop(): Promise<void> {
    this.#connections.stop();
  }

  #processOf(name: string): NodeProcess {
    const found = this.#processes.get(name);
    if (found === undefined) throw new Error(`The process of ${name} has not been located`);
    return found;
  }

  async #waitForState(name: string, isReached: (state: string) => boolean): Promise<void> {
    const { pid } = this.#processOf(name);
    await waitFor(`${name} (process ${pid}) obeys the signal`, async () => isReached(await stateOf(pid)), {
      timeoutMs: signalTimeoutMs,
    });
  }
}
