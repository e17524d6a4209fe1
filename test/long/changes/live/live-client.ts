import { createClient, MessageType, type Client, type FormattedExecutionResult } from 'graphql-ws';
import { onTestFinished } from 'vitest';
import { WebSocket } from 'ws';
import { createPatchingClient } from '../../../../src/client/socket/patching-client.js';
import type { SocketClient } from '../../../../src/client/socket/socket-client.js';
import type { Caller } from '../../../support/callers.js';

export type Result = FormattedExecutionResult;

/** One WebSocket of a caller, until the end of the test. It neither reconnects nor retries, which would hide a missed change. */
export class LiveClient {
  /** The number of patches that have arrived. */
  patchCount = 0;
  readonly #client: SocketClient;

  constructor({ url, headers: { authorization } }: Caller, { patches = false } = {}) {
    const client: Client = createClient({
      url: url.replace('http', 'ws'),
      webSocketImpl: WebSocket,
      connectionParams: { authorization },
      lazy: false,
      retryAttempts: 0,
      // The default prints the event when a test stops its gateway. Each open operation gets that event as its error anyway.
      onNonLazyError: () => {},
    });
    client.on('message', (message) => {
      if (message.type === MessageType.Next && 'patch' in message.payload) this.patchCount += 1;
    });
    this.#client = patches ? createPatchingClient(client) : client;
    onTestFinished(() => client.dispose());
  }

  /** Resolves to the first result. */
  ask(query: string): Promise<Result> {
    return new Promise((resolve) => this.open(query, resolve));
  }

  /** `results` grows until `stop` is called. */
  live(selection: string): { readonly results: readonly Result[]; readonly stop: () => void } {
    const results: Result[] = [];
    return { results, stop: this.open(`query @live ${selection}`, (result) => results.push(result)) };
  }

  /** Passes on each result, and the errors that end the operation. Returns the function that stops it. */
  open(query: string, next: (result: Result) => void, variables: Record<string, unknown> = {}): () => void {
    const error = (errors: unknown) =>
      next({ errors: Array.isArray(errors) ? errors : [{ message: String(errors) }] });
    const request = { query, variables };
    return this.#client.subscribe(request, { next, error, complete: () => {} });
  }
}
