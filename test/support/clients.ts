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
