import { type ApolloCache, type ApolloClient, ApolloLink, type ObservableQuery } from '@apollo/client';
import { Observable } from 'rxjs';
import { identify, refetch } from './watchers.js';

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
  readonly #cache: ApolloCache;
  /** Null until the first operation. */
  #client: ApolloClient | null = null;
  #count = 0;

  constructor(cache: ApolloCache) {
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
      return new Observable((observer) => {
        let hasData = false;
        const end = (report: () => void): void => {
          report();
          if (this.#count !== countAtStart) this.#repairAfter(operation, { hasData });
        };
        return forward(operation).subscribe({
          next(result) {
            hasData ||= 'data' in result && result.data != null;
            observer.next(result);
          },
          error: (error) => end(() => observer.error(error)),
          complete: () => end(() => observer.complete()),
        });
      });
    });
  }

  #repairAfter({ query, variables }: ApolloLink.Operation, { hasData }: { hasData: boolean }): void {
    // The data is a visitor's, or `fetch` has compared the users just before the change.
    if (hasData) return this.#forgetRows();

    // Apollo has merged equal queries of the next user into the failed request.
    const key = identify(query, variables);
    const merged = this.#listWatchers().filter((each) => identify(each.query, each.variables) === key);
    merged.filter(canFetch).forEach(refetch);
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
