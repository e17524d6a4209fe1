import { createClient, type Client, type FormattedExecutionResult } from 'graphql-ws';
import { onTestFinished } from 'vitest';
import { WebSocket } from 'ws';
import type { Caller } from '../../../support/callers.js';

export type Result = FormattedExecutionResult;

/** One WebSocket of a caller, until the end of the test. */
export class LiveClient {
  readonly #client: Client;

  constructor({ url, headers: { authorization } }: Caller) {
    this.#client = createClient({
      url: url.replace('http', 'ws'),
      webSocketImpl: WebSocket,
      connectionParams: { authorization },
      lazy: false,
      retryAttempts: 0,
      // The default prints the event when a test stops its gateway. Each open operation gets that event as its error anyway.
      onNonLazyError: () => {},
    });
    onTestFinished(() => this.#client.dispose());
  }

  /** Resolves to the first result. */
  ask(query: string): Promise<Result> {
    return new Promise((resolve) => this.#open(query, resolve));
  }

  /** `results` grows until `stop` is called. */
  live(selection: string): { readonly results: readonly Result[]; readonly stop: () => void } {
    const results: Result[] = [];
    return { results, stop: this.#open(`query @live ${selection}`, (result) => results.push(result)) };
  }

  #open(query: string, next: (result: Result) => void): () => void {
    const error = (errors: unknown) =>
      next({ errors: Array.isArray(errors) ? errors : [{ message: String(errors) }] });
    return this.#client.subscribe({ query }, { next, error, complete: () => {} });
  }
}
