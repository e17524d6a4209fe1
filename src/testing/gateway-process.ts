import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { Socket } from 'node:net';
import { join, resolve } from 'node:path';
import type { DevelopmentViewer } from '../auth/viewer.js';
import { findParentDeathWrapper } from '../local/parent-death-signal.js';
import { packageRoot } from '../base/package-root.js';
import { runWithRealTimeout } from './real-timeout.js';

/** A request from a test to the process of its gateway. Each result is a string. */
export type TestProcessCall =
  /** Returns a token for a user, or an empty string if the user needs no token. */
  | { readonly kind: 'sign'; readonly viewer: DevelopmentViewer }
  /** Returns the unexpected errors that the gateway has logged for a request. */
  | { readonly kind: 'explain'; readonly requestId: string }
  /** Restores the rows that the database had at the start. */
  | { readonly kind: 'reset' }
  /** Runs the due tasks, and returns their attempts as JSON. */
  | { readonly kind: 'runTasks' }
  /** Returns the time of the test's clock, in milliseconds since 1970. */
  | { readonly kind: 'now' }
  /** Moves the test's clock ahead. */
  | { readonly kind: 'advanceClock'; readonly ms: number }
  /** Causes a failover, and returns the name of the killed node. An undefined `shard` means the first shard. */
  | { readonly kind: 'killLeader'; readonly shard: string | undefined };

/** A message from the process of the gateway to the test. */
export type TestProcessMessage =
  /** The gateway is ready. */
  | { readonly url: string; readonly requestTimeoutMs: number }
  /** The call with this id has succeeded. */
  | { readonly id: number; readonly result: string }
  /** The call with this id has failed, and `refusal` is the error message. */
  | { readonly id: number; readonly refusal: string };

/** The time limit for a call. It exceeds the limits inside the child process, whose errors are more specific. */
const callTimeoutMs = 120_000;
/** A process that needs longer to react counts as blocked, for example by an endless loop. */
const blockedAfterMs = 5_000;
/** The message that the gateway is ready is treated as the reply to a call with this id. */
const startCallId = 0;

/**
 * Controls the child process (test-process.ts) that runs a gateway and its nodes for a project's tests. The child does not keep the test
 * process alive, and ends together with it.
 */
export class GatewayProcess {
  /** The URL of the GraphQL endpoint. Empty until the gateway is ready. */
  url = '';
  /** How long a client should wait for an HTTP response. Set when the gateway is ready. */
  responseTimeoutMs = 0;
  readonly #child: ChildProcess;
  /** Resolves to an explanation when the child has ended. */
  readonly #exitReason: Promise<string>;
  /** The callbacks that wait for a reply, by the id of their call. */
  readonly #pendingCalls = new Map<number, (message: TestProcessMessage) => void>();
  #lastCallId = startCallId;
  /** The output of the child until it is ready, kept to explain a failed start. Later output goes to stderr. */
  #startupOutput = '';

  /** Resolves when the gateway is ready. If the start fails, rejects with an error that has the output of the child. */
  static async start(folder: string, env: NodeJS.ProcessEnv): Promise<GatewayProcess> {
    if (!existsSync(folder)) throw new Error(`The project ${resolve(folder)} does not exist`);

    // The wrapped command is killed when this process dies.
    const wrapCommand = await findParentDeathWrapper();
    const script = join(packageRoot, 'dist/bundled/test-process.js');
    const [program = '', ...args] = wrapCommand([process.execPath, script]);
    const child = spawn(program, args, { cwd: folder, env, stdio: ['ignore', 'pipe', 'pipe', 'ipc'] });

    const gateway = new GatewayProcess(child);
    try {
      await gateway.#waitForReply(startCallId);
    } catch (error) {
      await gateway.stop();
      throw error;
    }
    return gateway;
  }

  private constructor(child: ChildProcess) {
    this.#child = child;
    this.#exitReason = new Promise((resolveReason) => {
      child.on('error', (error) => resolveReason(error.message));
      child.on('close', (code, signal) => {
        const reason = this.#startupOutput.trim() || `it ended with ${code ?? signal}`;
        resolveReason(reason);
      });
    });
    child.on('message', (message: TestProcessMessage) => this.#handleMessage(message));

    for (const stream of [child.stdout, child.stderr]) {
      stream?.setEncoding('utf8').on('data', (text: string) => this.#handleOutput(text));
      if (stream instanceof Socket) stream.unref();
    }
    child.unref();
    child.channel?.unref();
  }

  /** Resolves to the result of a call. Rejects if the call fails or times out, or if the child ends. */
  call(call: TestProcessCall): Promise<string> {
    this.#lastCallId += 1;
    const id = this.#lastCallId;
    // A send error is ignored: it means that the child is ending, which `#waitForReply` reports.
    this.#child.send({ id, call }, () => {});
    return this.#waitForReply(id);
  }

  async stop(): Promise<void> {
    try {
      await this.#killAndWait('SIGTERM');
    } catch {
      await this.#killAndWait('SIGKILL');
    }
  }

  #killAndWait(signal: NodeJS.Signals): Promise<unknown> {
    this.#child.kill(signal);
    return runWithRealTimeout(
      () => this.#exitReason,
      blockedAfterMs,
      () => new Error('The test gateway does not stop'),
    );
  }

  #handleOutput(text: string): void {
    const isReady = this.url !== '';
    if (isReady) process.stderr.write(text);
    else this.#startupOutput += text;
  }

  #handleMessage(message: TestProcessMessage): void {
    if ('url' in message) {
      this.url = message.url;
      this.responseTimeoutMs = message.requestTimeoutMs + blockedAfterMs;
      process.stderr.write(this.#startupOutput);
      this.#startupOutput = '';
    }

    const id = 'id' in message ? message.id : startCallId;
    const resolveReply = this.#pendingCalls.get(id);
    resolveReply?.(message);
  }

  async #waitForReply(id: number): Promise<string> {
    const reply = new Promise<TestProcessMessage>((resolveReply) => this.#pendingCalls.set(id, resolveReply));
    const outcome = await runWithRealTimeout(
      () => Promise.race([reply, this.#exitReason]),
      callTimeoutMs,
      () =>
        new Error(`The test gateway does not reply within ${callTimeoutMs / 1000} s\n${this.#startupOutput}`),
    ).finally(() => this.#pendingCalls.delete(id));

    const hasExited = typeof outcome === 'string';
    if (hasExited) {
      const problem = id === startCallId ? 'cannot start' : 'has stopped';
      throw new Error(`The test gateway ${problem}: ${outcome}`);
    }
    if ('refusal' in outcome) throw new Error(outcome.refusal);
    return 'result' in outcome ? outcome.result : '';
  }
}
