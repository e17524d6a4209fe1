import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { packageRoot } from '../../../src/base/package-root.js';

/* Calls between a run and its own processes. A time in a message is on the clock of the system, which all processes share. */

/** Functions that a process serves. Their arguments and results are copied like those of `postMessage`. */
type Service = Record<string, (argument: never) => unknown>;

type Message =
  { readonly id: number; readonly result: unknown } | { readonly id: number; readonly error: string };

interface Pending {
  readonly resolve: (result: unknown) => void;
  readonly reject: (error: Error) => void;
  readonly timer: NodeJS.Timeout;
}

/** Longer than a gateway needs to start or stop, and a writer to learn the outcome of its last write. */
const callTimeoutMs = 120_000;

const systemClockLeadMs = Number(process.hrtime.bigint()) / 1e6 - performance.now();

/** Convert from and to the times of `performance.now()`. */
export const toSystemTime = (ownMs: number): number => ownMs + systemClockLeadMs;
export const toOwnTime = (systemMs: number): number => systemMs - systemClockLeadMs;

/** Answers the calls of the parent process, and exits with it. */
export function serve(service: Service): void {
  process.on('disconnect', () => process.exit());

  async function answer({ id, name, argument }: { id: number; name: string; argument: never }) {
    try {
      process.send?.({ id, result: await service[name]?.(argument) });
    } catch (error) {
      process.send?.({ id, error: String(error) });
    }
  }
  process.on('message', (call: Parameters<typeof answer>[0]) => void answer(call));
}

/** A process that runs a script of this folder, which calls `serve`. */
export class ServiceProcess<Served extends Service> {
  readonly #child: ChildProcess;
  readonly #exited: Promise<unknown>;
  readonly #pending = new Map<number, Pending>();
  #lastId = 0;

  constructor(script: string) {
    const path = join(packageRoot, 'dist/tools/chaos/processes', script);
    // Detached, because after Ctrl-C the run still needs the process for its checks.
    this.#child = fork(path, {
      detached: true,
      env: { PATH: process.env['PATH'] },
      execArgv: [],
      serialization: 'advanced',
    });
    this.#child.on('message', (message: Message) => this.#settle(message));
    this.#exited = once(this.#child, 'exit');
    this.#child.on('exit', () => {
      for (const id of this.#pending.keys()) this.#settle({ id, error: `${script} has exited` });
    });
  }

  /** Rejects if the function fails, the process exits, or it does not answer in time. */
  call<Name extends keyof Served>(
    name: Name,
    ...[argument]: Parameters<Served[Name]>
  ): Promise<Awaited<ReturnType<Served[Name]>>>;
  call(name: string, argument?: unknown): Promise<unknown> {
    this.#lastId += 1;
    const id = this.#lastId;
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => this.#settle({ id, error: `${name} got no answer` }), callTimeoutMs);
      this.#pending.set(id, { resolve, reject, timer });
      this.#child.send({ id, name, argument }, (error) => {
        if (error !== null) this.#settle({ id, error: error.message });
      });
    });
  }

  /** Idempotent. */
  async kill(): Promise<void> {
    this.#child.kill('SIGKILL');
    await this.#exited;
  }

  #settle(message: Message): void {
    const pending = this.#pending.get(message.id);
    this.#pending.delete(message.id);
    clearTimeout(pending?.timer);
    if ('error' in message) pending?.reject(new Error(message.error));
    else pending?.resolve(message.result);
  }
}
