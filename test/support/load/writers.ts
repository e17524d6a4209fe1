import { randomUUID } from 'node:crypto';
import { expect } from 'vitest';
import { type Add, checkAdds } from '../../../tools/testkit/check-adds.js';
import { EmployeesApi } from '../../../tools/testkit/employees-api.js';
import { GraphQLClient } from '../../../tools/testkit/graphql-client.js';
import type { Outcome } from '../../../tools/testkit/history.js';
import { repeatUntilAborted } from '../../../tools/testkit/repeat-until-aborted.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';

const writerCount = 4;
/** Milliseconds between a response and the next request: each failover still meets every writer. With 4 ms, they fill a core. */
const thinkMs = 20;
/** Longer than the request timeout of the gateway. */
const patienceMs = 10_000;

/**
 * Clients that continuously add employees with unique names over HTTP. They use the first gateway. If it does not respond, or
 * rejects a request because it is shutting down, they retry on the next gateway with the same idempotency key. With one gateway
 * they do not retry.
 */
export class Writers {
  readonly adds: Add[] = [];
  readonly #clients: readonly GraphQLClient[];
  readonly #gateways: readonly EmployeesApi[];
  readonly #stopping = new AbortController();
  readonly #writing: Promise<unknown>;
  readonly #name: string;
  #acknowledged = 0;
  #repeated = 0;

  /** Begins at once; `name` tells the employees of these writers from others. */
  constructor(name: string, urls: readonly string[]) {
    this.#name = name;
    this.#clients = urls.map((url) => new GraphQLClient(url));
    this.#gateways = this.#clients.map((client) => new EmployeesApi(client, patienceMs));
    this.#writing = Promise.all(
      Array.from({ length: writerCount }, () =>
        repeatUntilAborted(this.#stopping.signal, thinkMs, () => this.#write()),
      ),
    );
  }

  get acknowledged(): number {
    return this.#acknowledged;
  }

  /** What had to be sent again, to another gateway. */
  get repeated(): number {
    return this.#repeated;
  }

  /** Resolves when `count` more have been acknowledged. */
  async waitForProgress(count = 25): Promise<void> {
    const wanted = this.acknowledged + count;
    await waitFor(`${count} more of ${this.#name} are acknowledged`, () => this.acknowledged >= wanted, {
      timeoutMs: 30_000,
    });
  }

  /** Resolves when every request has its answer. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#writing;
    for (const client of this.#clients) await client.stop();
  }

  /** Each was acknowledged, and is on every node once, at the latest when the nodes have caught up. They must have stopped. */
  async expectAllThere(nodes: readonly string[], url: string): Promise<void> {
    const client = new GraphQLClient(url);
    const api = new EmployeesApi(client, patienceMs);
    const find = async (node: string): Promise<[string, readonly string[]]> => {
      const rows = await api.allOn(node, { position: { eq: this.#name } });
      return [node, rows.map(({ name }) => name)];
    };
    let found = new Map<string, readonly string[]>();
    const haveCaughtUp = async (): Promise<boolean> => {
      found = new Map(await Promise.all(nodes.map(find)));
      return [...found.values()].every(({ length }) => length >= this.acknowledged);
    };
    // What is missing for longer is told with its name below.
    await waitFor('the nodes have caught up', haveCaughtUp).catch(() => undefined);
    await client.stop();
    expect(
      this.adds.filter(({ outcome }) => outcome.kind !== 'ok'),
      'not acknowledged',
    ).toEqual([]);
    expect(checkAdds(this.adds, found)).toMatchObject({
      acknowledged: this.adds.length,
      lost: [],
      duplicated: [],
      diverged: [],
      unrequested: [],
    });
  }

  async #write(): Promise<void> {
    const name = randomUUID();
    const outcome = await this.#addSomewhere(name);
    this.adds.push({ name, outcome });
    if (outcome.kind === 'ok') this.#acknowledged += 1;
  }

  async #addSomewhere(name: string): Promise<Outcome> {
    const key = randomUUID();
    let outcome: Outcome = { kind: 'failed', code: 'NO_GATEWAY' };
    for (const [index, gateway] of this.#gateways.entries()) {
      if (index > 0) this.#repeated += 1;
      outcome = await gateway.add({ name, position: this.#name, salary: 1 }, key);
      if (outcome.kind === 'ok' || outcome.kind === 'refused') return outcome;
    }
    return outcome;
  }
}
