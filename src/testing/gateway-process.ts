import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { Socket } from 'node:net';
import { join, resolve } from 'node:path';
import type { Viewer } from '../auth/viewer.js';
import { within } from '../base/clock.js';
import { findParentDeathWrapper } from '../local/parent-death-signal.js';
import { packageRoot } from '../base/package-root.js';

/** What a test asks of its gateway. Each result is a text. */
export type Call =
  | { readonly kind: 'sign'; readonly viewer: Viewer }
  | { readonly kind: 'explain'; readonly requestId: string }
  | { readonly kind: 'reset' }
  | { readonly kind: 'killLeader'; readonly shard: string | undefined };

export type Message =
  | { readonly url: string; readonly requestTimeoutMs: number }
  | { readonly id: number; readonly result: string }
  | { readonly id: number; readonly refusal: string };

/** Above the limits inside the process, whose errors say more. */
const callTimeoutMs = 120_000;
/** A process that needs longer to react is blocked, such as by an endless loop. */
const blockedMs = 5_000;

/** The process of test-process.ts. It does not keep this process alive, and ends with it. */
export class GatewayProcess {
  url = '';
  responseTimeoutMs = 0;
  readonly #child: ChildProcess;
  readonly #closed: Promise<string>;
  /** By id; 0 is the start. */
  readonly #pending = new Map<number, (message: Message) => void>();
  #lastId = 0;
  /** Until it is ready; later output goes to stderr. */
  #output = '';

  /** Rejects with the output of a failed start. */
  static async start(folder: string, env: NodeJS.ProcessEnv): Promise<GatewayProcess> {
    if (!existsSync(folder)) throw new Error(`The project ${resolve(folder)} does not exist`);
    const wrapper = await findParentDeathWrapper();
    const [program = '', ...args] = wrapper([
      process.execPath,
      join(packageRoot, 'dist/bundled/test-process.js'),
    ]);
    const started = new GatewayProcess(
      spawn(program, args, { cwd: folder, env, stdio: ['ignore', 'pipe', 'pipe', 'ipc'] }),
    );
    await started.#waitForReply(0).catch(async (error: unknown) => {
      await started.stop();
      throw error;
    });
    return started;
  }

  private constructor(child: ChildProcess) {
    this.#child = child;
    this.#closed = new Promise((end) => {
      child.on('error', (error) => end(error.message));
      child.on('close', (code, signal) => end(this.#output.trim() || `it ended with ${code ?? signal}`));
    });
    child.on('message', (message: Message) => this.#receive(message));
    for (const stream of [child.stdout, child.stderr]) {
      stream?.setEncoding('utf8').on('data', (text: string) => {
        if (this.url === '') this.#output += text;
        else process.stderr.write(text);
      });
      if (stream instanceof Socket) stream.unref();
    }
    child.unref();
    child.channel?.unref();
  }

  call(call: Call): Promise<string> {
    const id = ++this.#lastId;
    // After a failure, the process closes.
    this.#child.send({ id, call }, () => {});
    return this.#waitForReply(id);
  }

  async stop(): Promise<void> {
    const waitForEnd = (signal: NodeJS.Signals) => {
      this.#child.kill(signal);
      return within(
        () => this.#closed,
        blockedMs,
        () => new Error('The test gateway does not stop'),
      );
    };
    await waitForEnd('SIGTERM').catch(() => waitForEnd('SIGKILL'));
  }

  #receive(message: Message): void {
    if ('url' in message) {
      this.url = message.url;
      this.responseTimeoutMs = message.requestTimeoutMs + blockedMs;
      process.stderr.write(this.#output);
      this.#output = '';
    }
    this.#pending.get('id' in message ? message.id : 0)?.(message);
  }

  async #waitForReply(id: number): Promise<string> {
    const reply = new Promise<Message>((receive) => this.#pending.set(id, receive));
    const message = await within(
      () => Promise.race([reply, this.#closed]),
      callTimeoutMs,
      () => new Error(`The test gateway does not reply within ${callTimeoutMs / 1000} s\n${this.#output}`),
    ).finally(() => this.#pending.delete(id));
    if (typeof message === 'string')
      throw new Error(`The test gateway ${id === 0 ? 'cannot start' : 'has stopped'}: ${message}`);
    if ('refusal' in message) throw new Error(message.refusal);
    return 'result' in message ? message.result : '';
  }
}
