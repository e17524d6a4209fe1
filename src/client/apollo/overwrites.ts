import { ApolloLink, type ObservableQuery } from '@apollo/client';
import { tap } from 'rxjs';
import { refetch } from './watchers.js';

/*
 * The cache keeps the value that arrives last, so a late response can overwrite a newer result of a live query. The gateway does
 * not send that result again, and a client cannot tell which value is newer. So a live query is fetched again if another
 * operation has changed its data, and no live result follows.
 */

/** After a mutation, the live result usually arrives within this time, which spares the fetch. */
const confirmationMs = 250;

/** Notices when other operations change the cached data of one live query. */
export class OverwriteCheck {
  readonly #operation: ApolloLink.Operation;
  readonly #findWatchers: () => ObservableQuery[];
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(operation: ApolloLink.Operation, findWatchers: () => ObservableQuery[]) {
    this.#operation = operation;
    this.#findWatchers = findWatchers;
  }

  /** Must be called before the other result is written. */
  start(): void {
    if (this.#timer !== undefined) return;
    const cachedBefore = this.#readCache();
    const shownBefore = this.#readShown();
    this.#timer = setTimeout(() => {
      this.stop();
      // A watcher ignores data that has become incomplete, and an optimistic response changes only what it shows.
      const isOverwritten = this.#readCache() !== cachedBefore && this.#readShown() !== shownBefore;
      if (isOverwritten) this.#findWatchers().forEach(refetch);
    }, confirmationMs);
  }

  stop(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }

  #readShown(): unknown {
    const [watcher] = this.#findWatchers();
    return watcher?.getCurrentResult().data;
  }

  /** The cache returns the same object until its data changes. */
  #readCache(): unknown {
    const { client, query, variables } = this.#operation;
    return client.cache.readQuery({ query, variables, returnPartialData: true });
  }
}

/** Creates the link for operations that are not live. Each of their results starts the checks. */
export function createOverwriteLink(checks: ReadonlySet<OverwriteCheck>): ApolloLink {
  const startChecks = (): void => checks.forEach((check) => check.start());
  return new ApolloLink((operation, forward) => forward(operation).pipe(tap(startChecks)));
}
