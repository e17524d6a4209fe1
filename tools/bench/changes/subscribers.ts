import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { asObject } from '../../../src/base/json.js';
import { packageRoot } from '../../../src/base/package-root.js';
import { waitFor } from '../../testkit/wait-for.js';
import { assertExamined } from '../harness/bench-targets.js';

export interface SubscriberOptions {
  readonly url: string;
  /** One for each subscriber. */
  readonly requests: readonly { readonly query: string; readonly variables?: object }[];
}

/** Sent when all subscribers of a process have received an event. */
export interface ReceivedEvent {
  /** The term of an election, or the id of a probe. */
  readonly key: number;
  /** Since the gateway observed the election, or the leader began the write; one for each subscriber. */
  readonly delaysMs: Float64Array;
}

export interface Subscribers {
  readonly count: number;
  /** Resolves when all have received the event with this key. Rejects if one has failed, or after a time limit. */
  waitForDelays(key: number): Promise<readonly number[]>;
  stop(): Promise<void>;
}

const maxProcesses = 4;
/** Enough to open 20,000 subscriptions on a busy machine. */
const timeoutMs = 180_000;

/** Half of them use WebSockets, half event streams. Resolves when each has received its first event, which is not timed. */
export async function startSubscribers(
  { url, requests }: SubscriberOptions,
  releases: AsyncDisposableStack,
): Promise<Subscribers> {
  const processes = Array.from({ length: Math.min(maxProcesses, requests.length) }, (_, own) =>
    SubscriberProcess.start({
      url,
      requests: requests.filter((_request, index) => index % maxProcesses === own),
    }),
  );
  const stop = async () => void (await Promise.all(processes.map((each) => each.stop())));
  releases.defer(stop);
  await Promise.all(processes.map((each) => each.waitUntilOpen()));
  const waitForDelays = async (key: number) => {
    const delaysMs = (await Promise.all(processes.map((each) => each.waitForDelays(key)))).flat();
    assertExamined(`subscribers with the event ${key}`, delaysMs.length);
    return delaysMs;
  };
  return { count: requests.length, waitForDelays, stop };
}

class SubscriberProcess {
  readonly #child: ChildProcess;
  readonly #delaysByKey = new Map<number, Float64Array>();
  #isOpen = false;
  #problem: string | null = null;

  private constructor(child: ChildProcess) {
    this.#child = child;
    child.on('message', (message: unknown) => this.#receive(asObject(message)));
    child.once('exit', (code) => (this.#problem ??= `it exited with ${String(code)}`));
  }

  static start(options: SubscriberOptions): SubscriberProcess {
    const script = join(packageRoot, 'dist/tools/bench/changes/subscriber-process.js');
    const child = fork(script, { serialization: 'advanced' });
    child.send(options);
    return new SubscriberProcess(child);
  }

  waitUntilOpen(): Promise<void> {
    return this.#waitFor('all subscriptions are open', () => this.#isOpen);
  }

  async waitForDelays(key: number): Promise<readonly number[]> {
    await this.#waitFor('all subscribers have the event', () => this.#delaysByKey.has(key));
    return [...(this.#delaysByKey.get(key) ?? [])];
  }

  async stop(): Promise<void> {
    if (this.#child.exitCode !== null || this.#child.signalCode !== null) return;
    const exit = once(this.#child, 'exit');
    this.#child.kill();
    await exit;
  }

  #receive({ kind, problem, key, delaysMs }: Readonly<Record<string, unknown>>): void {
    if (kind === 'open') this.#isOpen = true;
    if (kind === 'failed') this.#problem ??= String(problem);
    if (typeof key === 'number' && delaysMs instanceof Float64Array) this.#delaysByKey.set(key, delaysMs);
  }

  async #waitFor(what: string, isMet: () => boolean): Promise<void> {
    await waitFor(what, () => this.#problem !== null || isMet(), { timeoutMs });
    if (this.#problem !== null) throw new Error(`A subscriber process failed: ${this.#problem}`);
  }
}
