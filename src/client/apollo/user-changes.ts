import { type ApolloClient, ApolloLink, type ObservableQuery } from '@apollo/client';
import { OperationTypeNode } from 'graphql';
import { Observable } from 'rxjs';
import { isObject } from '../json.js';
import type { GatewayCache } from './cache.js';
import { refetch } from './watchers.js';

/*
 * `socket.terminate()` means that the user has changed. The cache is emptied before that call returns, without asking `getToken`,
 * which can be asynchronous. `resetStore()` is no alternative: it begins a microtask later, and rejects all queries in flight, also
 * those of a visitor and the first ones of the next user.
 */

interface Socket {
  terminate(): void;
}

/** The references are weak, because a socket can outlive many clients. */
const listenersBySocket = new WeakMap<Socket, Set<WeakRef<UserChanges>>>();

/** Removes the rows of the previous user from one `ApolloClient`. */
export class UserChanges {
  readonly #cache: GatewayCache;
  /** Null until the first operation. */
  #client: ApolloClient | null = null;
  #count = 0;

  constructor(cache: GatewayCache) {
    this.#cache = cache;
  }

  /** Wraps `terminate` of the socket. No event of graphql-ws reports that call while there is no connection. */
  listenTo(socket: Socket): void {
    const listeners = listenersBySocket.get(socket) ?? new Set();
    for (const listener of listeners) if (listener.deref() === undefined) listeners.delete(listener);
    listeners.add(new WeakRef(this));
    if (!listenersBySocket.has(socket)) wrapTerminate(socket, listeners);
  }

  noteChange(): void {
    this.#count += 1;
    if (this.#client !== null) stopSharingRequests(this.#client);
    this.#forgetRows();
  }

  /** Creates the link for all operations. It only learns the client, which does not exist before its options. */
  createClientLink(): ApolloLink {
    return new ApolloLink((operation, forward) => {
      this.#client = operation.client;
      return forward(operation);
    });
  }

  /** Creates the link for operations over HTTP, whose response can arrive after a change. */
  createLateResponseLink(): ApolloLink {
    return new ApolloLink((operation, forward) => {
      const countAtStart = this.#count;
      const isLate = (): boolean => this.#count !== countAtStart;
      const isQuery = operation.operationType === OperationTypeNode.QUERY;
      return new Observable((observer) => {
        // Such data is a visitor's, or `fetch` has compared the users just before the change.
        let hasUnhandledData = false;
        const end = (report: () => void): void => {
          report();
          if (isLate() && hasUnhandledData) this.#forgetRows();
        };
        return forward(operation).subscribe({
          next: (result) => {
            const deliver = (): void => observer.next(result);
            // Apollo writes some results only later, and a mutation can have changed what the watchers have fetched.
            let isKeptOut = false;
            if (isLate() && isQuery) isKeptOut = this.#cache.discardWritesOf(deliver);
            else deliver();
            hasUnhandledData ||= !isKeptOut && 'data' in result && result.data != null;
          },
          error: (error) => end(() => observer.error(error)),
          complete: () => end(() => observer.complete()),
        });
      });
    });
  }

  #forgetRows(): void {
    const watchers = this.#listWatchers();
    // Without `reset`, which `resetStore()` calls too, a watcher keeps its data during a refetch and after its failure.
    for (const watcher of watchers) watcher.reset();
    void this.#cache.reset();
    watchers.filter(canFetch).forEach(refetch);
  }

  #listWatchers(): ObservableQuery[] {
    return [...(this.#client?.getObservableQueries('all') ?? [])];
  }
}

/**
 * Apollo merges a query into an equal request in flight, before any link sees it. It has no public way to forget these requests, and
 * `queryDeduplication: false` would also end the merging for one user. The requests themselves go on.
 */
function stopSharingRequests(client: ApolloClient): void {
  const manager: unknown = Reflect.get(client, 'queryManager');
  if (!isObject(manager)) return;
  const requests = manager['inFlightLinkObservables'];
  if (!isObject(requests)) return;
  const hasWeakKeys = false;
  Reflect.set(manager, 'inFlightLinkObservables', Reflect.construct(requests.constructor, [hasWeakKeys]));
}

function wrapTerminate(socket: Socket, listeners: Set<WeakRef<UserChanges>>): void {
  listenersBySocket.set(socket, listeners);
  const terminate = socket.terminate.bind(socket);
  socket.terminate = () => {
    terminate();
    for (const listener of listeners) listener.deref()?.noteChange();
  };
}

function canFetch({ options }: ObservableQuery): boolean {
  return options.fetchPolicy !== 'standby' && options.fetchPolicy !== 'cache-only';
}
