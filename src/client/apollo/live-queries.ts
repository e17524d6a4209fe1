import { ApolloLink, type ObservableQuery } from '@apollo/client';
import { getMainDefinition, isSubscriptionOperation } from '@apollo/client/utilities';
import { type DocumentNode, Kind } from 'graphql';
import { Observable, of, type Subscription } from 'rxjs';
import { OverwriteCheck } from './overwrites.js';
import { identify, refetch } from './watchers.js';

// The gateway ends a live query this long after its last component, at the latest.
const unusedCheckMs = 1_000;

/** True for a query with `@live`. */
export function isLiveQuery(document: DocumentNode): boolean {
  return getMainDefinition(document).directives?.some(({ name }) => name.value === 'live') === true;
}

/** True for both forms of a live query: the query with `@live`, and the subscription to `live`. */
export function hasLiveResults(document: DocumentNode): boolean {
  if (!isSubscriptionOperation(document)) return isLiveQuery(document);
  return getMainDefinition(document).selectionSet.selections.some(
    (each) => each.kind === Kind.FIELD && each.name.value === 'live',
  );
}

/** The open live queries of one `ApolloClient`. `GatewayCache` explains why no member has a `#`. */
export class LiveQueries {
  /** One for each query that has had its first result. */
  readonly checks = new Set<OverwriteCheck>();
  private readonly open = new Map<string, Subscription>();
  /** The result that answers the fetch of a watcher, while `handOver` runs. */
  private handedOver: { readonly key: string; readonly result: ApolloLink.Result } | null = null;

  /** True if the gateway sends each further result of this query. */
  isOpen(query: DocumentNode, variables: object): boolean {
    return isLiveQuery(query) && this.open.has(identify(query, variables));
  }

  /**
   * Apollo resolves `refetch()` and its other promises only when a link completes. This link completes with the first result of a
   * live query, and writes the later results to the cache for as long as the query is watched.
   */
  createLink(): ApolloLink {
    return new ApolloLink((operation, forward) => {
      const key = identify(operation.query, operation.variables);
      if (this.handedOver?.key === key) return of(this.handedOver.result);
      return this.follow(key, operation, forward);
    });
  }

  private follow(
    key: string,
    operation: ApolloLink.Operation,
    forward: ApolloLink.ForwardFunction,
  ): Observable<ApolloLink.Result> {
    const findWatchers = () =>
      [...operation.client.getObservableQueries('active')].filter(
        (each) => identify(each.query, each.variables) === key,
      );

    return new Observable((observer) => {
      let previous: ApolloLink.Result | null = null;
      const begin = (result: ApolloLink.Result): void => {
        previous = result;
        this.open.get(key)?.unsubscribe();
        this.open.set(key, subscription);
        this.checks.add(check);
        observer.next(result);
        observer.complete();
        closeIfUnused();
      };
      const update = (watcher: ObservableQuery, result: ApolloLink.Result): void => {
        // The cache holds no errors, so only a fetch can set or clear them.
        const concernsErrors = previous?.errors !== undefined || result.errors !== undefined;
        if (concernsErrors || watcher.options.fetchPolicy === 'no-cache') this.handOver(watcher, key, result);
        else watcher.updateQuery(() => result.data);
      };
      function closeIfUnused(): void {
        if (findWatchers().length === 0) subscription.unsubscribe();
      }

      const timer = setInterval(() => previous !== null && closeIfUnused(), unusedCheckMs);
      const check = new OverwriteCheck(operation, findWatchers);
      const subscription = forward(operation).subscribe({
        next(result) {
          check.stop();
          if (previous === null) begin(result);
          else for (const watcher of findWatchers()) update(watcher, result);
          previous = result;
        },
        error: (error) => (previous === null ? observer.error(error) : findWatchers().forEach(refetch)),
        complete: () => observer.complete(),
      });
      subscription.add(() => {
        clearInterval(timer);
        check.stop();
        this.checks.delete(check);
        if (this.open.get(key) === subscription) this.open.delete(key);
      });
      return () => previous === null && subscription.unsubscribe();
    });
  }

  /** Lets a watcher fetch a result that has already arrived. A fetch that reaches the link only later starts the query again. */
  private handOver(watcher: ObservableQuery, key: string, result: ApolloLink.Result): void {
    this.handedOver = { key, result };
    try {
      refetch(watcher);
    } finally {
      this.handedOver = null;
    }
  }
}
