/* The public module `employee-gateway/client/apollo`. It imports the application's own Apollo Client 4, graphql and rxjs. */

import {
  ApolloLink,
  type DocumentTransform,
  HttpLink,
  type InMemoryCache,
  type TypePolicies,
} from '@apollo/client';
import { GraphQLWsLink } from '@apollo/client/link/subscriptions';
import { OperationTypeNode } from 'graphql';
import { throwError } from 'rxjs';
import { createFetch, type FetchOptions } from '../http/fetch.js';
import { assertNoOtherOptions } from '../options.js';
import { GatewayCache } from './cache.js';
import { isLiveQuery, LiveQueries } from './live-queries.js';
import { createOverwriteLink } from './overwrites.js';
import { UserChanges } from './user-changes.js';
import { documentTransform } from './versions.js';

export { listPolicy } from './list-policy.js';

declare module '@apollo/client' {
  namespace ApolloClient.DeclareDefaultOptions {
    interface WatchQuery {
      errorPolicy?: 'all';
    }
  }
}

/** The argument of `createApolloOptions`. */
export interface ApolloSettings extends FetchOptions {
  /** The gateway's `/graphql`. */
  readonly url: string;
  /**
   * A client from `createSocket`, or one with `createSocketOptions`. Subscriptions and live queries need it. Its `terminate()`
   * empties the cache, and fetches the watched queries again.
   */
  readonly socket?: GraphQLWsLink['client'] | undefined;
  /** The type policies of the cache, such as `{ Query: { fields: { employees: listPolicy } } }`. */
  readonly typePolicies?: TypePolicies | undefined;
}

/** Options for `new ApolloClient`. */
export interface ApolloOptions {
  readonly link: ApolloLink;
  readonly cache: InMemoryCache;
  readonly documentTransform: DocumentTransform;
  readonly defaultOptions: {
    readonly watchQuery: { readonly fetchPolicy: 'cache-and-network'; readonly errorPolicy: 'all' };
  };
}

/** Creates the options for one `ApolloClient`. Queries and mutations use `createFetch`, so do not add a `RetryLink`. */
export function createApolloOptions(settings: ApolloSettings): ApolloOptions {
  const {
    url,
    socket,
    typePolicies = {},
    getToken,
    userClaims,
    timeoutMs,
    retryForMs,
    fetch,
    ...others
  } = settings;
  assertNoOtherOptions(
    'createApolloOptions',
    others,
    'use url, socket, typePolicies or an option of createFetch',
  );
  if (typeof url !== 'string') throw new TypeError('url must be a string such as "/graphql"');
  if (socket !== undefined && typeof socket.subscribe !== 'function')
    throw new TypeError(`socket must be a graphql-ws client: ${socketAdvice}`);

  const gatewayFetch = createFetch({ getToken, userClaims, timeoutMs, retryForMs, fetch });
  const httpLink = new HttpLink({ uri: url, fetch: gatewayFetch });
  const liveQueries = new LiveQueries();
  const cache = new GatewayCache(typePolicies, liveQueries);
  const userChanges = new UserChanges(cache);
  if (typeof socket?.terminate === 'function') userChanges.listenTo(socket);
  return {
    link: ApolloLink.from([
      userChanges.createClientLink(),
      ApolloLink.split(isLive, liveQueries.createLink(), createOverwriteLink(liveQueries.checks)),
      ApolloLink.split(
        needsSocket,
        createSocketLink(socket),
        userChanges.createLateResponseLink().concat(httpLink),
      ),
    ]),
    cache,
    documentTransform,
    // A live query must reach the gateway although the cache has an answer, and go on after an error.
    defaultOptions: { watchQuery: { fetchPolicy: 'cache-and-network', errorPolicy: 'all' } },
  };
}

const socketAdvice = 'pass socket: createSocket(createClient, { url }) to createApolloOptions';

function createSocketLink(socket: ApolloSettings['socket']): ApolloLink {
  if (socket !== undefined) return new GraphQLWsLink(socket);
  const message = `Subscriptions and live queries need a WebSocket: ${socketAdvice}`;
  return new ApolloLink(() => throwError(() => new TypeError(message)));
}

function needsSocket(operation: ApolloLink.Operation): boolean {
  return operation.operationType === OperationTypeNode.SUBSCRIPTION || isLive(operation);
}

function isLive({ query }: ApolloLink.Operation): boolean {
  return isLiveQuery(query);
}
