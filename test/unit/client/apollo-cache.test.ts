import { ApolloClient, gql, type TypedDocumentNode } from '@apollo/client';
import { type Client, createClient } from 'graphql-ws';
import { expect, onTestFinished, test, vi } from 'vitest';
import { WebSocket } from 'ws';
import { createApolloOptions } from '../../../src/client/apollo/apollo.js';

type List = { employees: { nodes: { name: string }[] } };

const liveList: TypedDocumentNode<List> = gql('query @live { employees { nodes { id name } } }');
const count = gql('{ employees { totalCount } }');
const mutation = gql('mutation { rename { id name } }');

const employee = (name: string) => ({ __typename: 'Employee', id: '1', name });
const page = (fields: object) => ({ employees: { __typename: 'EmployeeConnection', ...fields } });

const fetch: typeof globalThis.fetch = async (input, init) => {
  const isMutation = (await new Request(input, init).text()).includes('rename');
  return Response.json({ data: isMutation ? { rename: employee('saved') } : page({ totalCount: 1 }) });
};

/** Wraps each object that is reached, as `reactive` of Vue does. */
function observeDeeply<Target extends object>(root: Target): Target {
  const proxies = new WeakMap<object, object>();
  const handler: ProxyHandler<object> = {
    get(target, name, receiver) {
      const value: unknown = Reflect.get(target, name, receiver);
      const isPlain = Object.prototype.toString.call(value) === '[object Object]';
      if (!(value instanceof Object) || !isPlain || !Object.isExtensible(value)) return value;
      const proxy = proxies.get(value) ?? new Proxy(value, handler);
      proxies.set(value, proxy).set(proxy, proxy);
      return proxy;
    },
  };
  return new Proxy<Target>(root, handler);
}

/** Resolves when the live list shows its first result. The socket never connects. */
async function watchList(wrap = (client: ApolloClient) => client) {
  const sinks: Parameters<Client['subscribe']>[1][] = [];
  const push = (name: string) => sinks.at(-1)?.next({ data: page({ nodes: [employee(name)] }) });
  const socket = createClient({ url: 'ws://127.0.0.1/graphql', webSocketImpl: WebSocket });
  socket.subscribe = (_request, sink) => {
    sinks.push(sink);
    queueMicrotask(() => push('Ann'));
    return () => {};
  };
  const options = createApolloOptions({ url: 'http://127.0.0.1/graphql', socket, fetch });
  const client = wrap(new ApolloClient(options));
  onTestFinished(() => client.stop());

  const shown: unknown[] = [];
  const watcher = client.watchQuery({ query: liveList });
  watcher.subscribe(({ data }) => shown.push(data?.employees?.nodes?.[0]?.name));
  await vi.waitFor(() => expect(shown).toContain('Ann'));
  const waitForRestart = () =>
    vi.waitFor(() => {
      expect(sinks).toHaveLength(2);
      expect(client.readQuery({ query: liveList })).not.toBeNull();
    });
  return { client, shown, push, waitForRestart };
}

test('a live list shows mutations after a plain query has replaced its page', async () => {
  const { client, shown, waitForRestart } = await watchList();
  await client.query({ query: count });
  await waitForRestart();
  await client.mutate({ mutation, optimisticResponse: { rename: employee('optimistic') } });
  await vi.waitFor(() => expect(shown.slice(-2)).toEqual(['optimistic', 'saved']));
});

test('a live list is fetched again after a mutation has evicted it', async () => {
  const { client, waitForRestart } = await watchList();
  await client.mutate({ mutation, update: (cache) => void cache.evict({ fieldName: 'employees' }) });
  await waitForRestart();
  expect(client.readQuery({ query: liveList })).toEqual(page({ nodes: [employee('Ann')] }));
});

test.each<[string, (client: ApolloClient) => boolean]>([
  ['evict', ({ cache }) => cache.evict({ fieldName: 'employees' })],
  ['modify', ({ cache }) => cache.modify({ fields: { employees: (_, { DELETE }) => DELETE } })],
])('a live list is fetched again if %s removes it right after a live result', async (_, remove) => {
  const { client, push, waitForRestart } = await watchList();
  push('Bea');
  expect(remove(client)).toBe(true);
  await waitForRestart();
});

test('a client works behind a deep proxy', async () => {
  const { client, shown, push } = await watchList(observeDeeply);
  push('Bea');
  await vi.waitFor(() => expect(shown).toContain('Bea'));
  const liveCount = gql('query @live { employees { totalCount } }');
  client.writeQuery({ query: liveCount, data: page({ totalCount: 1 }) });
  client.writeQuery({
    query: gql('query @live { employees { nodes { id } } }'),
    data: page({ nodes: [{ __typename: 'Employee', id: '2' }] }),
  });
  expect((await client.query({ query: count })).data).toEqual(page({ totalCount: 1 }));
});
