import { ApolloClient } from '@apollo/client';
import { type Client, createClient } from 'graphql-ws';
import { WebSocket } from 'ws';
import { createApolloOptions, listPolicy } from '../../src/client/apollo/apollo.js';
import { createSocketOptions, type GetToken } from '../../src/client/client.js';

/* The setups of docs/clients.md. */

export function createSocketClient(url: string, getToken?: GetToken): Client {
  return createClient({ ...createSocketOptions({ url, getToken }), webSocketImpl: WebSocket });
}

export function createApolloClient(
  url: string,
  socket: Client,
  fetch?: typeof globalThis.fetch,
): ApolloClient {
  const typePolicies = { Query: { fields: { employees: listPolicy } } };
  return new ApolloClient(createApolloOptions({ url, socket, typePolicies, fetch }));
}

/** The second argument of `fetch` for a GraphQL request. */
export function toPost(operation: object, headers: Readonly<Record<string, string>> = {}): RequestInit {
  return {
    method: 'POST',
    headers: { 'content-type': 'application/json', ...headers },
    body: JSON.stringify(operation),
  };
}

/** Subscribes, and runs `write` between two connections, before any event. Resolves to the first result. */
export async function receiveAfterReconnect(
  query: string,
  { url, token, write }: { url: string; token?: string | undefined; write: () => Promise<unknown> },
): Promise<unknown> {
  const socket = createClient({
    ...createSocketOptions({ url, getToken: () => token }),
    webSocketImpl: WebSocket,
    retryWait: async () => void (await write()),
  });
  const results = socket.iterate({ query });
  await new Promise((resolve) => socket.on('connected', resolve));
  // The next message reports where the subscription starts.
  await new Promise((resolve) => socket.on('message', resolve));
  socket.terminate();
  const { value } = await results.next();
  await socket.dispose();
  return value;
}
