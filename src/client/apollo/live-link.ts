import { ApolloLink, type ObservableQuery } from '@apollo/client';
import { Observable, type Subscription } from 'rxjs';
import { OverwriteCheck } from './overwrites.js';
import { identify, refetch } from './watchers.js';

// The gateway ends a live query this long after its last component, at the latest.
const unusedCheckMs = 1_000;

/**
 * Apollo resolves `refetch()` and its other promises only when a link completes. This link completes with the first result of a
 * live query, and writes the later results to the cache for as long as the query is watched. Meanwhile the query has
 * an entry in `checks`.
 */
export function createLiveLink(checks: Set<OverwriteCheck>): ApolloLink {
  const open = new Map<string, Subscription>();
  return new ApolloLink((operation, forward) => {
    const { client, query, variables } = operation;
    const key = identify(query, variables);
    const findWatchers = () =>
      [...client.getObservableQueries('active')].filter(
        (each) => identify(each.query, each.variables) === key,
      );

    return new Observable((observer) => {
      let previous: ApolloLink.Result | null = null;
      const timer = setInterval(() => previous !== null && closeIfUnused(), unusedCheckMs);
      const check = new OverwriteCheck(operation, () => findWatchers().forEach(refetch));
      const subscription = forward(operation).subscribe({
        next(result) {
          check.stop();
          const hadErrors = previous?.errors !== undefined;
          if (previous === null) begin(result);
          else for (const watcher of findWatchers()) update(watcher, result, { hadErrors });
          previous = result;
        },
        error: (error) => (previous === null ? observer.error(error) : findWatchers().forEach(refetch)),
        complete: () => observer.complete(),
      });
      subscription.add(() => {
        clearInterval(timer);
        check.stop();
        checks.delete(check);
        if (open.get(key) === subscription) open.delete(key);
      });

      function begin(result: ApolloLink.Result): void {
        previous = result;
        open.get(key)?.unsubscribe();
        open.set(key, subscription);
        checks.add(check);
        observer.next(result);
        observer.complete();
        closeIfUnused();
      }
      function closeIfUnused(): void {
        if (findWatchers().length === 0) subscription.unsubscribe();
      }
      return () => previous === null && subscription.unsubscribe();
    });
  });
}

function update(watcher: ObservableQuery, result: ApolloLink.Result, { hadErrors }: { hadErrors: boolean }) {
  // The cache holds no errors, so only a fetch can set or clear them.
  const needsFetch = hadErrors || result.errors !== undefined || watcher.options.fetchPolicy === 'no-cache';
  if (needsFetch) refetch(watcher);
  else watcher.updateQuery(() => result.data);
}
