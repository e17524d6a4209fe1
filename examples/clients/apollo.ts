import { ApolloClient, ApolloLink, CombinedGraphQLErrors, HttpLink, InMemoryCache } from '@apollo/client';
import { ServerError, ServerParseError } from '@apollo/client/errors';
import { RetryLink } from '@apollo/client/link/retry';
import { GraphQLWsLink } from '@apollo/client/link/subscriptions';
import { getMainDefinition } from '@apollo/client/utilities';
import { type DocumentNode, OperationTypeNode } from 'graphql';
import type { Client } from 'graphql-ws';
import { map } from 'rxjs';
import { createLiveLink } from './apollo-live.js';
import { listPolicy as employees } from './apollo-pages.js';
import { dataIdFromObject, documentTransform } from './apollo-previous.js';

declare module '@apollo/client' {
  namespace ApolloClient.DeclareDefaultOptions {
    interface WatchQuery {
      errorPolicy?: 'all';
    }
  }
}

const isLive = (query: DocumentNode): boolean =>
  getMainDefinition(query).directives?.some(({ name }) => name.value === 'live') === true;

/** Queries and mutations over HTTP, repeated while that is safe; subscriptions and live queries over the WebSocket of socket.ts. */
export function createApolloClient(url: string, socket: Client): ApolloClient {
  const link = ApolloLink.split(
    ({ operationType, query }) => operationType === OperationTypeNode.SUBSCRIPTION || isLive(query),
    ApolloLink.split(({ query }) => isLive(query), createLiveLink()).concat(new GraphQLWsLink(socket)),
    ApolloLink.from([giveKey, retry, throwRetryable, new HttpLink({ uri: url, fetch: fetchInTime })]),
  );
  const cache = new InMemoryCache({ typePolicies: { Query: { fields: { employees } } }, dataIdFromObject });
  // A live query must reach the gateway although the cache has an answer, and go on after an error.
  const defaultOptions = { watchQuery: { fetchPolicy: 'cache-and-network', errorPolicy: 'all' } } as const;
  return new ApolloClient({ link, cache, documentTransform, defaultOptions });
}

// The gateway responds within 10 s, its REQUEST_TIMEOUT_MS: longer silence is a broken connection.
const attemptTimeoutMs = 12_000;
// No attempt begins later than this. So a user waits 10 s when the cluster has no quorum, and 20 s at most.
const retryForMs = 8_000;

const fetchInTime: typeof fetch = (input, init) => {
  const signals = [AbortSignal.timeout(attemptTimeoutMs), init?.signal ?? []].flat();
  return fetch(input, { ...init, signal: AbortSignal.any(signals) });
};

// Above the retries: each of them sends the same key, so that a mutation is applied once.
const giveKey = new ApolloLink((operation, forward) => {
  operation.setContext(({ headers }: { headers?: object }) => ({
    headers: { 'idempotency-key': crypto.randomUUID(), ...headers },
    retryUntil: performance.now() + retryForMs,
  }));
  return forward(operation);
});

const retry = new RetryLink({
  delay: { initial: 100, max: 2_000, jitter: true },
  attempts: (_attempt, operation, error) =>
    isRetryable(error) && performance.now() < operation.getContext()['retryUntil'],
});

// RetryLink repeats only what is thrown, and a response with errors is a result.
const throwRetryable = new ApolloLink((operation, forward) =>
  forward(operation).pipe(
    map((result) => {
      const error = result.errors === undefined ? null : new CombinedGraphQLErrors(result);
      if (error !== null && isRetryable(error)) throw error;
      return result;
    }),
  ),
);

function isRetryable(error: unknown): boolean {
  // One is enough: with the same key, no mutation is applied twice.
  if (CombinedGraphQLErrors.is(error))
    return error.errors.some(({ extensions }) => extensions?.['retryable'] === true);
  // A response of a proxy; any other error is a broken connection.
  return ServerError.is(error) || ServerParseError.is(error) ? error.statusCode >= 500 : true;
}
