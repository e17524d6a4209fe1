import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { asObject } from '../../../src/base/json.js';
import type { CheckedRequest } from './check-response.js';

export interface LoadOptions {
  readonly url: string;
  /** A second server, which gets half of the connections. */
  readonly secondUrl?: string | undefined;
  readonly requests: readonly CheckedRequest[];
  /** Each has one request in flight. */
  readonly connections: number;
  /** The load ends after this time, or after this number of responses. */
  readonly durationMs: number;
  readonly maxResponses: number;
  /** How long a connection waits after each response. */
  readonly pauseMs?: number;
  /** If true, a response with an error is listed in `errorCodes`, and does not end the load. */
  readonly allowsErrors?: boolean;
}

export interface LoadReport {
  readonly elapsedMs: number;
  /** One for each response. */
  readonly latenciesMs: Float64Array;
  /** With `allowsErrors`: the code of each failed response, by its position in `latenciesMs`. */
  readonly errorCodes?: ReadonlyMap<number, string>;
  /** The first incorrect or missing responses. */
  readonly problems: readonly string[];
}

/** A process that generates load: separate from the measured process, and ended with this one. */
export class LoadProcess {
  readonly #child: ChildProcess;

  private constructor(child: ChildProcess) {
    this.#child = child;
  }

  /** Resolves when the process is ready. */
  static async start(script: string): Promise<LoadProcess> {
    const load = new LoadProcess(fork(script, { env: {}, serialization: 'advanced' }));
    await load.#nextMessage();
    return load;
  }

  /** One load at a time. Rejects if the process exits. */
  async run(options: LoadOptions): Promise<LoadReport> {
    this.#child.send(options);
    const { elapsedMs, latenciesMs, errorCodes, problems } = asObject(await this.#nextMessage());
    if (typeof elapsedMs !== 'number' || !(latenciesMs instanceof Float64Array) || !Array.isArray(problems))
      throw new TypeError('Not a report of a load process');
    return {
      elapsedMs,
      latenciesMs,
      problems: problems.map(String),
      ...(errorCodes instanceof Map && { errorCodes }),
    };
  }

  async stop(): Promise<void> {
    if (this.#child.exitCode !== null || this.#child.signalCode !== null) return;
    const exit = once(this.#child, 'exit');
    this.#child.kill();
    await exit;
  }

  #nextMessage(): Promise<unknown> {
    return new Promise((resolve, reject) => {
      const onExit = (code: unknown): void => reject(new Error(`A load process exited with ${String(code)}`));
      this.#child.once('exit', onExit);
      this.#child.once('message', (message: unknown) => {
        this.#child.off('exit', onExit);
        resolve(message);
      });
    });
  }
}
