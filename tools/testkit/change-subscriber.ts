import { setTimeout as delay } from 'node:timers/promises';
import { createClient } from 'graphql-ws';
import { WebSocket } from 'ws';
import { z } from 'zod';
import { asObject } from '../../src/json.js';
import type { Change, List, SelectedRow } from './check-changes.js';
import { GraphQLClient } from './graphql-client.js';

/** What a client lists and follows. */
export interface Selection {
  /** The name of a row in GraphQL, such as `employee`. That of its list has an `s`. */
  readonly one: string;
  /** Such as `id name`. */
  readonly fields: string;
  /** A GraphQL literal. */
  readonly filter?: string;
}

const reconnectDelayMs = 50;
const pageTimeoutMs = 10_000;

const pageFields = z.object({
  nodes: z.array(z.looseObject({ id: z.string() })),
  changesCursor: z.string('The list has no changesCursor'),
  pageInfo: z.object({ hasNextPage: z.boolean(), endCursor: z.string().nullable() }),
});

/** Loads all pages of a list. Rejects if a request fails. */
export async function loadList(url: string, { one, fields, filter = '{}' }: Selection): Promise<List> {
  const query = `query ($after: String) {
    page: ${one}s(first: 100, after: $after, filter: ${filter}) {
      nodes { ${fields} } changesCursor pageInfo { hasNextPage endCursor }
    }
  }`;
  const client = new GraphQLClient(url);
  const rows: SelectedRow[] = [];
  let cursor: string | undefined;
  for (let after: unknown = null; ;) {
    const result = await client.ask({
      query,
      variables: { after },
      signal: AbortSignal.timeout(pageTimeoutMs),
    });
    if (result.kind !== 'data') throw new Error(`The list was not loaded: ${JSON.stringify(result)}`);
    const { nodes, changesCursor, pageInfo } = pageFields.parse(result.data['page']);
    rows.push(...nodes);
    cursor ??= changesCursor;
    if (!pageInfo.hasNextPage) return { rows, cursor, isSnapshot: after === null };
    after = pageInfo.endCursor;
  }
}

/** Follows changes over a WebSocket. When that closes, it continues from its last cursor on the next gateway. */
export class ChangeSubscriber {
  /** As received: nothing is sorted or dropped. */
  readonly changes: Change[] = [];
  /** The code of the error that has ended the subscription, such as CURSOR_EXPIRED. */
  failure: string | null = null;
  reconnects = 0;
  readonly #query: string;
  #isStopped = false;
  #disconnect = (): void => {};
  #following = Promise.resolve();

  private constructor({ one, fields, filter = '{}' }: Selection) {
    this.#query = `subscription ($after: String) {
      change: ${one}Changed(after: $after, filter: ${filter}) {
        cursor kind id row: ${one} { ${fields} } previous { ${fields} }
      }
    }`;
  }

  /** `urls` are those of gateways, such as `http://127.0.0.1:4000`. */
  static start(urls: readonly string[], selection: Selection, after: string): ChangeSubscriber {
    const subscriber = new ChangeSubscriber(selection);
    subscriber.#following = subscriber.#follow(urls, after);
    return subscriber;
  }

  /** Closes the connection, and ignores the events in flight. */
  reconnect(): void {
    this.#disconnect();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#disconnect();
    await this.#following;
  }

  async #follow(urls: readonly string[], after: string): Promise<void> {
    while (!this.#isStopped) {
      await this.#receive(urls[this.reconnects % urls.length] ?? '', this.changes.at(-1)?.cursor ?? after);
      if (this.#isStopped || this.failure !== null) return;
      this.reconnects += 1;
      await delay(reconnectDelayMs);
    }
  }

  /** Resolves when the connection or the subscription has ended. */
  async #receive(gatewayUrl: string, after: string): Promise<void> {
    const url = `${gatewayUrl.replace(/^http/, 'ws')}/graphql`;
    const client = createClient({ url, webSocketImpl: WebSocket, retryAttempts: 0 });
    const results = client.iterate<{ change: Change }>({ query: this.#query, variables: { after } });
    this.#disconnect = () => void results.return?.();
    try {
      for await (const { data, errors } of results) {
        if (data == null || errors !== undefined) return this.#fail(errors ?? []);
        this.changes.push(data.change);
      }
    } catch (error) {
      // Anything else is an event of the socket.
      if (Array.isArray(error)) this.#fail(error);
    }
  }

  #fail(errors: readonly unknown[]): void {
    const { code } = asObject(asObject(errors[0])['extensions']);
    this.failure = typeof code === 'string' ? code : JSON.stringify(errors);
  }
}
