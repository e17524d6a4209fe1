import { isDeepStrictEqual } from 'node:util';
import { expect } from 'vitest';
import { z } from 'zod';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import type { LiveClient, Result } from './live-client.js';

/** Something that a client keeps up to date. */
export interface Follower {
  /** Waits until the client has what a fresh query returns. Must be called after each transaction. */
  expectCurrent(about: string): Promise<void>;
}

/** After a timeout, the assertion shows the difference. */
async function expectEventually(read: () => unknown, expected: unknown, about: string): Promise<void> {
  let last: unknown;
  const isExpected = async () => {
    last = await read();
    return isDeepStrictEqual(last, expected);
  };
  await waitFor(about, isExpected, { timeoutMs: 30_000 }).catch(() => {});
  expect(last, about).toEqual(expected);
}

async function askFresh(client: LiveClient, query: string): Promise<Result> {
  const fresh = await client.ask(query);
  expect(fresh.errors, query).toBeUndefined();
  return fresh;
}

/** A live query, each of whose results must be a state that the database has had. */
export class CheckedQuery implements Follower {
  readonly results: readonly Result[];
  readonly #client: LiveClient;
  readonly #query: string;
  #checkedCount = 0;

  constructor(client: LiveClient, query: string) {
    this.#client = client;
    this.#query = query;
    this.results = client.live(query).results;
  }

  async expectCurrent(about: string): Promise<void> {
    const fresh = await askFresh(this.#client, this.#query);
    const description = `${about}: ${this.#query}`;
    await expectEventually(() => this.results.at(-1), fresh, description);

    // There was no state between the last check and now, so any other result has a part of the transaction.
    const torn = this.results.slice(this.#checkedCount).filter((result) => !isDeepStrictEqual(result, fresh));
    expect(torn, `A result that the database never had, ${description}`).toEqual([]);
    this.#checkedCount = this.results.length;
  }
}

const row = z.looseObject({ id: z.string() });
const listResult = z.object({ list: z.object({ nodes: z.array(row), changesCursor: z.string() }) });
const eventResult = z.object({ change: z.object({ id: z.string(), row: row.nullable() }) });

/** A copy of the visible rows of a space, which a subscription keeps current, and which is loaded again when its cursor expires. */
export class CheckedCopy implements Follower {
  eventCount = 0;
  loadCount = 0;
  readonly #client: LiveClient;
  readonly #singular: string;
  readonly #fields: string;
  #rows = new Map<string, unknown>();
  #isExpired = true;
  #failure: Result | null = null;

  constructor(
    client: LiveClient,
    { singular, fields }: { readonly singular: string; readonly fields: string },
  ) {
    this.#client = client;
    this.#singular = singular;
    this.#fields = fields;
  }

  async expectCurrent(about: string): Promise<void> {
    const { rows } = await this.#load();
    const read = async () => {
      if (this.#isExpired) await this.#subscribe();
      return this.#failure ?? this.#rows;
    };
    await expectEventually(read, rows, `${about}: the copy of the ${this.#singular}s`);
  }

  async #load(): Promise<{ readonly rows: Map<string, unknown>; readonly cursor: string }> {
    const query = `{ list: ${this.#singular}s(first: 100) { nodes { id ${this.#fields} } changesCursor } }`;
    const { list } = listResult.parse((await askFresh(this.#client, query)).data);
    return { rows: new Map(list.nodes.map((node) => [node.id, node])), cursor: list.changesCursor };
  }

  async #subscribe(): Promise<void> {
    const { rows, cursor } = await this.#load();
    this.#rows = rows;
    this.#isExpired = false;
    this.loadCount += 1;
    const selection = `{ id row: ${this.#singular} { id ${this.#fields} } }`;
    const query = `subscription { change: ${this.#singular}Changed(after: "${cursor}") ${selection} }`;
    this.#client.open(query, (result) => this.#receive(result));
  }

  #receive(result: Result): void {
    if (result.errors !== undefined) {
      this.#isExpired = result.errors[0]?.extensions?.['code'] === 'CURSOR_EXPIRED';
      if (!this.#isExpired) this.#failure = result;
      return;
    }

    const { change } = eventResult.parse(result.data);
    this.eventCount += 1;
    if (change.row === null) this.#rows.delete(change.id);
    else this.#rows.set(change.id, change.row);
  }
}
