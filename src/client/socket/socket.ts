import type { JsonObject } from '../json.js';
import { hasOneResult } from '../operation.js';
import { assertDuration } from '../options.js';
import type { Result } from '../results.js';
import { defaultRetryForMs, maxTimeoutMs } from '../time.js';
import { createPatchingClient } from './patching-client.js';
import type { SocketClient } from './socket-client.js';
import { setUpSocket, type SocketOptions, type SocketSettings } from './socket-options.js';

/** The second argument of `createSocket`. */
export interface SocketClientSettings extends SocketSettings {
  /** A query or mutation fails after this time, also without a connection. Not for live queries. Default: 30,000. */
  readonly deadlineMs?: number | undefined;
  /** False makes live queries receive whole results, as an own `jsonMessageReviver` may need. Default: true. */
  readonly patches?: boolean | undefined;
}

/**
 * Creates a graphql-ws client with the options of `createSocketOptions`, with a deadline for queries and mutations, and with
 * patches for live queries. Options alone can neither end an operation while there is no connection, nor start it again.
 */
export function createSocket<Client extends SocketClient>(
  createClient: (options: SocketOptions) => Client,
  settings: SocketClientSettings,
): Client {
  if (typeof createClient !== 'function')
    throw new TypeError('Write createSocket(createClient, { url }), with createClient of graphql-ws');
  const { deadlineMs = defaultRetryForMs, patches = true, ...socketSettings } = settings;
  assertDuration('deadlineMs', deadlineMs, { min: 1, max: maxTimeoutMs });
  if (typeof patches !== 'boolean') throw new TypeError('patches must be true or false');
  const { options, rewriter } = setUpSocket(socketSettings);
  const client = createClient(options);
  const streams = patches ? createPatchingClient(client) : client;
  const message = `The gateway did not respond within ${deadlineMs} ms (deadlineMs)`;
  const timedOut: Result = { errors: [{ message, extensions: { code: 'DEADLINE_EXCEEDED' } }] };

  /** Resolves to the result, or to null after an abort. Rejects with the error that graphql-ws reports. */
  function execute(request: JsonObject & { query: string }, signal: AbortSignal): Promise<unknown> {
    let timer: ReturnType<typeof setTimeout> | undefined;
    return new Promise((resolve, reject) => {
      const cancel = client.subscribe(request, {
        next: resolve,
        error: reject,
        complete: () => resolve(null),
      });
      const end = (result: Result | null): void => {
        resolve(result);
        cancel();
      };
      timer = setTimeout(() => end(rewriter.find(request)?.giveUp(timedOut) ?? timedOut), deadlineMs);
      signal.addEventListener('abort', () => end(null));
    }).finally(() => clearTimeout(timer));
  }

  // Each operation gets its own copy of the request, by which the rewriter finds it.
  const limited: SocketClient = {
    subscribe(request, sink) {
      if (!hasOneResult(request)) return streams.subscribe(request, sink);
      const controller = new AbortController();
      const deliver = (result: unknown): void => {
        if (result !== null) sink.next(result);
        sink.complete();
      };
      execute({ ...request }, controller.signal)
        .then(deliver)
        .catch((error: unknown) => sink.error(error));
      return () => controller.abort();
    },
    iterate(request) {
      if (!hasOneResult(request)) return streams.iterate(request);
      const controller = new AbortController();
      return iterateOnce(execute({ ...request }, controller.signal), controller);
    },
  };
  return { ...client, ...limited };
}

/** Yields the result unless it is null. Leaving the iterator aborts the controller. */
function iterateOnce(pending: Promise<unknown>, controller: AbortController): AsyncIterableIterator<unknown> {
  // A failure waits for the call of `next`.
  pending.catch(() => {});
  async function* generate(): AsyncIterableIterator<unknown> {
    const result = await pending;
    if (result !== null) yield result;
  }
  const iterator = generate();
  iterator.return = async () => {
    controller.abort();
    return { done: true, value: undefined };
  };
  return iterator;
}
