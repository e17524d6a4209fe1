import { setTimeout as delay } from 'node:timers/promises';
import type { ParentDeathWrapper } from './parent-death-signal.js';
import type { NodeCommand } from '../node-setup/node-command.js';
import { type NodeExit, type NodeProcess, startNode } from './node-process.js';

/** A node that exited without being stopped by this process. */
export interface ExitedNode {
  readonly process: NodeProcess;
  readonly exit: NodeExit;
}

/** Transferring leadership and closing the log takes far less. The SIGKILL that follows loses no acknowledged write. */
const stopTimeoutMs = 5_000;

/** The nodes of a config.yaml, as processes of this machine. */
export class LocalNodes {
  readonly #commands: Map<string, NodeCommand>;
  readonly #wrapper: ParentDeathWrapper;
  readonly #exitListeners = new Set<(lost: ExitedNode) => void>();
  readonly #processes = new Map<string, NodeProcess>();
  /** Processes that must not exit. */
  readonly #wanted = new Set<NodeProcess>();

  constructor(commands: readonly NodeCommand[], wrapper: ParentDeathWrapper) {
    this.#commands = new Map(commands.map((command) => [command.name, command]));
    this.#wrapper = wrapper;
  }

  /** Adds a node without starting it, or replaces the command of one for its next start. */
  add(command: NodeCommand): void {
    this.#commands.set(command.name, command);
  }

  /** Removes a node, whose process must have exited. */
  remove(name: string): void {
    this.#commands.delete(name);
    this.#processes.delete(name);
  }

  get names(): readonly string[] {
    return [...this.#commands.keys()];
  }

  /** Process ids of the running nodes, by name. */
  get pids(): ReadonlyMap<string, number> {
    const running = [...this.#processes].filter(([, process]) => !process.hasExited());
    return new Map(running.map(([name, { pid }]) => [name, pid]));
  }

  /** The latest process of a node; undefined before its first start. */
  process(name: string): NodeProcess | undefined {
    return this.#processes.get(name);
  }

  /** Calls back when a node exits without being stopped. Returns a function that removes the listener. */
  onLost(listener: (lost: ExitedNode) => void): () => void {
    this.#exitListeners.add(listener);
    return () => this.#exitListeners.delete(listener);
  }

  /** Starts those of the nodes that are not running. Resolves to their processes. */
  async start(names: readonly string[] = this.names): Promise<readonly NodeProcess[]> {
    const starting = names.flatMap((name) => {
      const command = this.#commands.get(name);
      return command === undefined || this.#processes.get(name)?.hasExited() === false
        ? []
        : [this.#start(command)];
    });
    return Promise.all(starting);
  }

  /** Stops all nodes, `last` after the others. Resolves when they have exited. */
  async stop({ last = [] }: { last?: readonly string[] } = {}): Promise<void> {
    const running = [...this.#processes.values()].filter((process) => !process.hasExited());
    await Promise.all(
      running.filter(({ name }) => !last.includes(name)).map((process) => this.#stop(process)),
    );
    await Promise.all(running.map((process) => this.#stop(process)));
  }

  kill(): void {
    this.#wanted.clear();
    for (const process of this.#processes.values()) process.signal('SIGKILL');
  }

  async #start(command: NodeCommand): Promise<NodeProcess> {
    const process = await startNode(command, this.#wrapper);
    this.#processes.set(command.name, process);
    this.#wanted.add(process);
    void this.#watch(process);
    return process;
  }

  async #watch(process: NodeProcess): Promise<void> {
    const exit = await process.exited;
    if (!this.#wanted.delete(process)) return;
    for (const listener of this.#exitListeners) listener({ process, exit });
  }

  async #stop(process: NodeProcess): Promise<void> {
    this.#wanted.delete(process);
    process.signal('SIGTERM');
    // A frozen process handles SIGTERM when it continues.
    process.signal('SIGCONT');
    const timer = new AbortController();
    const timeout = delay(stopTimeoutMs, 'timeout', { signal: timer.signal }).catch(() => 'timeout');
    if ((await Promise.race([process.exited, timeout])) === 'timeout') process.signal('SIGKILL');
    timer.abort();
    await process.exited;
  }
}
