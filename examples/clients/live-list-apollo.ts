import { type ApolloClient, gql, type TypedDocumentNode } from '@apollo/client';
import { concatMap, defer, retry, tap, throwError, timer } from 'rxjs';

type Edge = { node: { id: string; name: string } };
type Page = { edges: Edge[]; changesCursor: string; pageInfo: { hasNextPage: boolean; endCursor: string } };
type Change = { cursor: string; id: string; node: Edge['node'] | null };

export const list: TypedDocumentNode<{ page: Page }> = gql(`query ($after: String) { page: employees(
  first: 100, after: $after) { edges { node { id name } } changesCursor pageInfo { hasNextPage endCursor } } }`);
const query: TypedDocumentNode<{ change: Change }> = gql(`subscription ($after: String) {
  change: employeeChanged(after: $after) { cursor id node: employee { id name } } }`);
const policies = { fetchPolicy: 'network-only', errorPolicy: 'all' } as const; // Private fields can be null.

async function load(client: ApolloClient, after?: string): Promise<string> {
  const { data, error } = await client.query({ query: list, variables: { after }, ...policies });
  if (data == null) throw error;
  if (data.page.pageInfo.hasNextPage) await load(client, data.page.pageInfo.endCursor);
  return data.page.changesCursor; // That of the first page.
}

function apply(page: Page, { id, node }: Change): Page {
  const edges = page.edges.filter((edge) => edge.node.id !== id).concat(node === null ? [] : { node });
  return { ...page, edges: edges.toSorted((a, b) => Number(a.node.id) - Number(b.node.id)) };
}

// Apollo copies the variables. With `toJSON`, graphql-ws still sends the last cursor after a reconnect.
const follow = (client: ApolloClient) => (cursor: string) =>
  client.subscribe({ query, variables: { after: { toJSON: () => cursor } }, ...policies }).pipe(
    tap(({ data, error }) => {
      if (data == null) throw error;
      cursor = data.change.cursor;
      client.cache.updateQuery({ query: list }, (old) => old && { page: apply(old.page, data.change) });
    }),
  );

const isExpired = (error: unknown) => Object(error).errors?.[0].extensions?.code === 'CURSOR_EXPIRED';
const delay = (error: unknown) => (isExpired(error) ? timer(1_000 * Math.random()) : throwError(() => error));
/** Keeps `list` current in the cache while it has a subscriber. */
export const liveEmployees = (client: ApolloClient) =>
  defer(() => load(client)).pipe(concatMap(follow(client)), retry({ delay }));
