import { z } from 'zod';
import type { Change, List, SelectedRow } from './check-changes.js';
import { GraphQLClient } from './graphql-client.js';
import { Subscriber } from './subscriber.js';

/** What a client lists and follows. */
export interface Selection {
  /** The name of a row in GraphQL, such as `employee`. That of its list has an `s`. */
  readonly one: string;
  /** Such as `id name`. */
  readonly fields: string;
  /** A GraphQL literal. */
  readonly filter?: string;
}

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

/** Follows changes. On the next gateway, it continues from its last cursor. */
export class ChangeSubscriber extends Subscriber<{ change: Change }, Change> {
  readonly changes = this.events;

  /** `urls` are those of gateways, such as `http://127.0.0.1:4000`. */
  static start(
    urls: readonly string[],
    { one, fields, filter = '{}' }: Selection,
    after: string,
  ): ChangeSubscriber {
    const query = `subscription ($after: String) {
      change: ${one}Changed(after: $after, filter: ${filter}) {
        cursor kind id row: ${one} { ${fields} } previous { ${fields} }
      }
    }`;
    return new ChangeSubscriber({
      payloadAfter: (last) => ({ query, variables: { after: last?.cursor ?? after } }),
      eventOf: ({ data }) => data.change,
    }).connect(urls);
  }
}
