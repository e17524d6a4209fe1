import { once } from 'node:events';
import { waitFor } from '../../tools/testkit/wait-for.js';

/*
 * Lets a test decide what the tasks of its project do. The gateways of a test run in its process, so the project's code reaches the
 * probe through a global.
 */

export interface ProbedCall {
  readonly name: string;
  readonly input: Readonly<Record<string, unknown>>;
  readonly id: string;
  readonly attempt: number;
  readonly signal: AbortSignal;
}

/** Defines `probe(name, input, run)` in the project's code. */
export const probeSource = `const probe = (name, input, run) => globalThis.taskProbe.receive({ name, input, ...run });`;

export class TaskProbe {
  readonly calls: ProbedCall[] = [];
  /** Runs in each call. A rejection fails the attempt. */
  behave: (call: ProbedCall) => unknown = () => {};

  /** Replaces the probe of the last test. */
  static install(): TaskProbe {
    const probe = new TaskProbe();
    Object.assign(globalThis, { taskProbe: probe });
    return probe;
  }

  async receive(call: ProbedCall): Promise<unknown> {
    this.calls.push(call);
    return this.behave(call);
  }

  listCalls(name: string): readonly ProbedCall[] {
    return this.calls.filter((call) => call.name === name);
  }

  async waitForCalls(name: string, count: number): Promise<readonly ProbedCall[]> {
    await waitFor(`${name} was called ${count} times`, () => this.listCalls(name).length >= count, {
      timeoutMs: 30_000,
    });
    return this.listCalls(name);
  }
}

/** Creates a promise that holds tasks until the test calls `resolve`. */
export function createGate(): { readonly promise: Promise<unknown>; readonly resolve: () => void } {
  const opened = new AbortController();
  return { promise: once(opened.signal, 'abort'), resolve: () => opened.abort() };
}
