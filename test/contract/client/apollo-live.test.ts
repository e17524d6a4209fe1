import { ApolloClient, gql, type TypedDocumentNode } from '@apollo/client';
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { WebSocket } from 'ws';
import { createApolloOptions } from '../../../src/client/apollo/apollo.js';
import { createApolloClient, createSocketClient } from '../../support/clients.js';
import { withoutPermissions } from '../../support/fakes/identities.js';
import { declare } from '../../support/spaces.js';
import { startGateway, type GatewayUnderTest } from '../http/gateway-under-test.js';

interface List {
  readonly page: { readonly nodes?: readonly { readonly name: string }[] };
}

let gateway: GatewayUnderTest;
let client: ReturnType<typeof createApolloClient>;
let socket: ReturnType<typeof createSocketClient>;
let openQueries: number;
beforeEach(async () => {
  vi.stubGlobal('WebSocket', WebSocket);
  openQueries = 0;
  gateway = await startGateway({
    rows: ['A', 'B', 'C', 'D'].map((name, at) => [at + 1, name, 'Worker', 1]),
    authenticator: withoutPermissions(),
    observer: { received: () => void (openQueries += 1), completed: () => void (openQueries -= 1) },
  });
  socket = createSocketClient(gateway.socketUrl);
  client = createApolloClient(`${gateway.url}/graphql`, socket);
});
afterEach(async () => {
  client.stop();
  await socket.dispose();
  await gateway.stop();
  vi.unstubAllGlobals();
});

const poll = <Value>(read: () => Value) => expect.poll(read, { timeout: 10_000 });

function watch(text: string, variables: Record<string, unknown> = {}) {
  const query: TypedDocumentNode<List> = gql(text);
  const watcher = client.watchQuery({ query, variables });
  const subscription = watcher.subscribe(() => {});
  onTestFinished(() => subscription.unsubscribe());
  const names = () =>
    watcher
      .getCurrentResult()
      .data?.page?.nodes?.map((row) => row?.name)
      .join('');
  return { query, watcher, subscription, names };
}

function rename(id: number, name: string): void {
  const space = gateway.replicaSet.records.space('employees');
  const previous = space.rows.get(id) ?? null;
  const row = [id, name, 'Worker', 1];
  space.put(row);
  space.log.append(previous, row);
}

test('pages that differ in one argument each show their own rows', async () => {
  const pages = ['first: 2, offset: 0', 'first: 2, offset: 2', 'first: 1', 'first: 3', 'last: 1'].map(
    (args) => watch(`{ page: employees(${args}) { nodes { id name } } }`),
  );
  await poll(() => pages.map(({ names }) => names())).toEqual(['AB', 'CD', 'A', 'ABC', 'D']);
});

test('fetchMore joins pages with edges', async () => {
  const { watcher } = watch(
    'query ($after: String) { page: employees(first: 2, after: $after) { edges { node { id name } } pageInfo { endCursor } } }',
  );
  const { data } = await watcher.refetch();
  await watcher.fetchMore({ variables: { after: Object(data).page.pageInfo.endCursor } });
  await poll(() => Object(watcher.getCurrentResult().data).page.edges.length).toBe(4);
});

const liveList = 'query List($first: Int) @live { page: employees(first: $first) { nodes { id name } } }';
const mutation = gql('mutation { removeEmployee(input: { id: 4 }) { bookmark } }');
type Watched = ReturnType<typeof watch>;

test.each([
  ['refetch', ({ watcher }: Watched) => watcher.refetch()],
  ['fetchMore', ({ watcher }: Watched) => watcher.fetchMore({ variables: { first: 3 } })],
  ['resetStore', () => client.resetStore()],
  ['query', ({ query }: Watched) => client.query({ query, variables: { first: 1 } })],
  ['a mutation', () => client.mutate({ mutation, refetchQueries: ['List'], awaitRefetchQueries: true })],
])('%s resolves, and leaves one query that is still live', async (_, act) => {
  const list = watch(liveList, { first: 2 });
  await poll(list.names).toBe('AB');
  await act(list);
  rename(1, 'X');
  await poll(list.names).toBe('XB');
  await poll(() => openQueries).toBe(1);
});

test('a live list grows with first, and ends with its last watcher', async () => {
  const { watcher, subscription, names } = watch(liveList, { first: 2 });
  await poll(names).toBe('AB');
  await watcher.setVariables({ first: 4 });
  rename(4, 'X');
  await poll(names).toBe('ABCX');
  subscription.unsubscribe();
  await poll(() => openQueries).toBe(0);
});

/** Adds three rows, and expects that the watchers show what the gateway returns after each. */
async function addRowsAndCompare(selections: readonly string[]): Promise<void> {
  const watchers = selections.map((selection) => watch(`query @live { ${selection} }`).watcher);
  const listShown = () =>
    watchers.map((watcher) => {
      const { data, error, loading } = watcher.getCurrentResult();
      return { data, hasError: error !== undefined, loading };
    });
  async function compare(): Promise<void> {
    const responses = await Promise.all(selections.map((selection) => gateway.post(`{ ${selection} }`)));
    const expected = responses.map(({ body }) => ({
      data: body.data,
      hasError: 'errors' in body,
      loading: false,
    }));
    await poll(listShown).toMatchObject(expected);
  }
  await compare();
  for (const id of [5, 6, 7]) {
    rename(id, `New ${id}`);
    await compare();
  }
}

test.each([
  ['totalCount', 'nodes { id }'],
  ['nodes { id name }', 'nodes { id position }'],
  ['nodes { name }', 'nodes { position }'],
  ['pageInfo { endCursor }', 'pageInfo { hasNextPage } edges { node { id } }'],
  ['totalCount', 'nodes { id salary }'],
])('live queries for %s and %s of one list do not start again', async (...selections) => {
  client = new ApolloClient(createApolloOptions({ url: `${gateway.url}/graphql`, socket }));
  let subscribed = 0;
  const subscribe = socket.subscribe.bind(socket);
  socket.subscribe = (request, sink) => {
    subscribed += 1;
    return subscribe(request, sink);
  };
  await addRowsAndCompare(selections.map((selection) => `employees { ${selection} }`));
  expect(subscribed).toBe(2);
});

test('the cache has the fields of both live queries of a list, but drops them for a newer response', async () => {
  client = new ApolloClient(createApolloOptions({ url: `${gateway.url}/graphql`, socket }));
  await addRowsAndCompare(['employees { totalCount }', 'employees { nodes { id } }']);
  const both = gql('{ employees { totalCount nodes { id } } }');
  expect(client.readQuery({ query: both })).toMatchObject({
    employees: { totalCount: 7, nodes: { length: 7 } },
  });
  await client.query({ query: gql('{ employees { nodes { id } } }'), fetchPolicy: 'network-only' });
  expect(client.readQuery({ query: both })).toBeNull();
});

test('a watcher gets the error that ends its live query', async () => {
  const { watcher, names } = watch(liveList, { first: 2 });
  await poll(names).toBe('AB');
  const spaces = declare({
    employees: {
      fields: [
        { name: 'id', type: 'unsigned' },
        { name: 'title', type: 'string' },
      ],
    },
  });
  await gateway.server.api.replace({ spaces }, async () => {});
  await poll(() => watcher.getCurrentResult().error?.message).toContain('Cannot query field "name"');
});

test.each(['query', 'mutation'])(
  'the late response of a %s does not leave an old value on a live page',
  async (kind) => {
    const data = { row: { __typename: 'Employee', id: '1', name: 'Old' } };
    client = createApolloClient(`${gateway.url}/graphql`, socket, async () => Response.json({ data }));
    const { names } = watch(liveList, { first: 2 });
    await poll(names).toBe('AB');
    const query = gql(`${kind} { row { id name } }`);
    await (kind === 'query' ? client.query({ query }) : client.mutate({ mutation: query }));
    await poll(() => client.extract()).toMatchObject({ 'Employee:1': { name: 'A' } });
    await poll(names).toBe('AB');
  },
);
