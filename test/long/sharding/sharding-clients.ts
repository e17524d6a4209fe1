import { deepStrictEqual } from 'node:assert';
import { randomInt, randomUUID } from 'node:crypto';
import type { SelectedRow } from '../../../tools/testkit/check-changes.js';
import { GraphQLClient } from '../../../tools/testkit/graphql-client.js';
import { repeatUntilAborted } from '../../../tools/testkit/repeat-until-aborted.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';

interface Write {
  readonly kind: 'Add' | 'Update' | 'Remove';
  readonly input: object;
  readonly row: SelectedRow;
}

export const selection = { one: 'employee', fields: 'id name' };
const writerCount = 4;
const pageSize = 200;
/** 40 calls to the nodes, between which buckets move. */
const maxCounted = 20_000;
/** The rows from before the clients: their ids and salaries count from 1, and none is removed. */
const first = 'filter: {position: {eq: "First"}}';

/** Clients that write, repeat, read, page and count. They check each response, and never retry. */
export class Clients {
  /** Of the gateway, as a load balancer would choose it. */
  url: string;
  readonly problems: string[] = [];
  /** What the database must have, by id. */
  readonly rows: Map<string, SelectedRow>;
  readonly writes: Write[] = [];
  readonly #firstCount: number;
  #stopping = new AbortController();
  readonly #loops: { steps: number; ended: Promise<void> }[] = [];
  #figures: Record<string, { requests: number; longestMs: number }> = {};
  #page: { after: string | null; lastId: number } = { after: null, lastId: 0 };

  constructor(url: string, rows: readonly SelectedRow[]) {
    this.url = url;
    this.rows = new Map(rows.map((row) => [row.id, row]));
    this.#firstCount = rows.length;
  }

  /** Resolves after the first writes, which one client then repeats until the end. */
  async start(): Promise<void> {
    for (let writer = 0; writer < writerCount; writer++) this.#loop(10, () => this.#writeSome(writer));
    await this.waitForProgress(10);
    const early = this.writes.length;
    this.#loop(25, () => this.#repeat('repeat an early write', early));
    this.#loop(25, () => this.#repeat('repeat any write', this.writes.length));
    this.#loop(50, () => this.#readPage());
    this.#loop(250, () => this.#count());
  }

  /** Resolves when every client has made more steps. */
  async waitForProgress(steps = 2): Promise<void> {
    const goals = this.#loops.map((loop) => ({ loop, goal: loop.steps + steps }));
    const isReached = () => goals.every(({ loop, goal }) => loop.steps >= goal);
    await waitFor('every client has made progress', isReached, { timeoutMs: 60_000 });
  }

  /** By kind of request, since the last call. */
  takeFigures(): object {
    const figures = this.#figures;
    this.#figures = {};
    return figures;
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    for (const { ended } of this.#loops.splice(0)) await ended;
    this.#stopping = new AbortController();
  }

  /** Resolves to the id, after a read has returned the result. `label` is for the figures. */
  async write(kind: Write['kind'], values: object, label = 'write'): Promise<string> {
    const input = {
      ...values,
      ...(kind !== 'Remove' && { name: randomUUID() }),
      idempotencyKey: randomUUID(),
    };
    const row = await this.#mutate(label, { kind, input });
    this.writes.push({ kind, input, row });
    if (kind === 'Remove') this.rows.delete(row.id);
    else this.rows.set(row.id, { id: row.id, name: input.name });
    const query = 'query ($id: ID!) { result: employee(id: $id) { id name } }';
    deepStrictEqual(await this.#ask('read by id', query, { id: row.id }), this.rows.get(row.id) ?? null);
    return row.id;
  }

  add(): Promise<string> {
    return this.write('Add', { position: 'Later', salary: 0 });
  }

  /** No row has two writers. */
  async #writeSome(writer: number): Promise<void> {
    const id = await this.add();
    await this.write('Update', {
      id: randomInt(Math.floor(this.#firstCount / writerCount)) * writerCount + writer + 1,
    });
    await this.write(randomInt(2) === 0 ? 'Remove' : 'Update', { id });
  }

  async #repeat(label: string, among: number): Promise<void> {
    const write = this.writes[randomInt(among)];
    deepStrictEqual(write && (await this.#mutate(label, write)), write?.row);
  }

  async #readPage(): Promise<void> {
    const { after, lastId } = this.#page;
    const query = `query ($after: String) {
      result: employees(first: ${pageSize}, after: $after, ${first}) { nodes { id } pageInfo { endCursor hasNextPage } }
    }`;
    const { nodes, pageInfo } = Object(await this.#ask('page', query, { after }));
    const length = Math.min(pageSize, this.#firstCount - lastId);
    deepStrictEqual(
      nodes,
      Array.from({ length }, (_, index) => ({ id: String(lastId + index + 1) })),
    );
    deepStrictEqual(pageInfo.hasNextPage, lastId + length < this.#firstCount);
    this.#page = pageInfo.hasNextPage
      ? { after: pageInfo.endCursor, lastId: lastId + length }
      : { after: null, lastId: 0 };
  }

  async #count(): Promise<void> {
    const last = Math.min(this.#firstCount, maxCounted);
    const result = await this.#ask(
      'count',
      `{ result: employees(filter: {salary: {gte: 1, lte: ${last}}}) { totalCount } }`,
      {},
    );
    deepStrictEqual(result, { totalCount: last });
  }

  async #mutate(label: string, { kind, input }: Omit<Write, 'row'>): Promise<SelectedRow> {
    const query = `mutation ($input: ${kind}EmployeeInput!) {
      result: ${kind.toLowerCase()}Employee(input: $input) { employee { id name } }
    }`;
    return Object(await this.#ask(label, query, { input })).employee;
  }

  async #ask(label: string, query: string, variables: Record<string, unknown>): Promise<unknown> {
    const startedAt = performance.now();
    const response = await new GraphQLClient(this.url).ask({
      query,
      variables,
      signal: AbortSignal.timeout(30_000),
    });
    const figures = (this.#figures[label] ??= { requests: 0, longestMs: 0 });
    figures.requests += 1;
    figures.longestMs = Math.max(figures.longestMs, Math.round(performance.now() - startedAt));
    if (response.kind !== 'data') throw new Error(`${label} ${JSON.stringify([variables, response])}`);
    return response.data['result'];
  }

  #loop(pauseMs: number, step: () => Promise<void>): void {
    const loop = { steps: 0, ended: Promise.resolve() };
    loop.ended = repeatUntilAborted(this.#stopping.signal, pauseMs, async () => {
      await step().catch((error: unknown) =>
        this.problems.push(`${new Date().toISOString()} ${String(error)}`),
      );
      loop.steps += 1;
    });
    this.#loops.push(loop);
  }
}
