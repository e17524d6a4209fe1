/*
 * Queries and mutations use HTTP, and subscriptions use a WebSocket. Queries with `@live` use server-sent events, as do subscriptions if
 * WebSockets are blocked or the tab has its own token.
 */

import { createClient } from 'graphql-sse';
import { sendOnce } from '../editor-mutations.js';
import type { Delivery, EditorRequest } from '../editor-operation.js';
import {
  createNoResponseError,
  describeSocketFailure,
  readResult,
  reopenWhileRetryable,
  type ResultListener,
  toErrorResult,
} from '../editor-results.js';
import { clearNotice, showNotice } from '../editor-status.js';
import { toGatewayUrl } from '../gateway-url.js';
import { SignInError } from '../sign-in-error.js';
import { createReconnectingClient, waitBeforeReconnect } from '../socket-client.js';
import { probeSockets } from '../socket-probe.js';
import { fetchWithToken, obtainToken, reportRefusal } from '../token-renewal.js';
import { getTokenState } from '../token-store.js';

export const gatewayEndpoint = toGatewayUrl('graphql').href;

const unreachableNotice = 'Gateway unreachable. Reconnecting automatically.';

/** An entry in the list of events, which would otherwise look complete. */
const restartEntry = { notice: 'The subscription has started again. Events can be missing or repeated.' };

type RunRequest = EditorRequest & { readonly delivery: Delivery };

/** Resolves to the token from the console or from "View as". While the provider is unavailable, that token can have expired. */
const getToken = (): Promise<string | null> => obtainToken().catch(() => getTokenState().token);

const hasOwnToken = (headers?: HeadersInit): boolean => new Headers(headers).has('authorization');

/** Sends the stored token, unless the user has entered a token as a header. */
function fetchAsUser(target: string, init?: RequestInit): Promise<Response> {
  return hasOwnToken(init?.headers) ? fetch(target, init) : fetchWithToken(target, init);
}

/** Resolves to the response to a request over HTTP, whatever its status. */
export function post(
  { endpoint, headers, body }: EditorRequest,
  signal: AbortSignal | null,
): Promise<Response> {
  return fetchAsUser(endpoint, {
    method: 'POST',
    headers: { 'content-type': 'application/json', accept: 'application/json', ...headers },
    body: JSON.stringify(body),
    signal,
  }).catch((cause: unknown) => {
    throw cause instanceof SignInError ? cause : createNoResponseError(endpoint, cause);
  });
}

const fetchResult = async (request: EditorRequest, signal: AbortSignal): Promise<unknown> =>
  readResult(request.endpoint, await post(request, signal));

/** Runs an operation. Resolves when it has ended or is aborted, and rejects if it gets no response. */
export type RunOperation = (request: RunRequest, listener: ResultListener) => Promise<void>;

/** Opens the WebSocket of the page, and returns the function that runs each operation over the transport that suits it. */
export function openTransport(): RunOperation {
  /** Whether WebSockets work: `blocked` while all attempts have failed, and permanently `usable` after the first successful connection. */
  let socketSupport: 'unknown' | 'blocked' | 'usable' = 'unknown';

  function reportBlockedSockets(): void {
    if (socketSupport === 'blocked')
      showNotice('blocked sockets', 'WebSockets do not connect. Subscriptions use event streams.');
  }

  const socket = createReconnectingClient({
    url: gatewayEndpoint,
    getToken,
    onTokenRejected,
    onStateChange(state) {
      if (state === 'connected') {
        socketSupport = 'usable';
        for (const topic of ['connection', 'blocked sockets']) clearNotice(topic);
      } else if (socketSupport === 'usable') {
        showNotice('connection', unreachableNotice);
      } else {
        socketSupport = 'blocked';
        void probeSockets({ onBlocked: reportBlockedSockets });
      }
    },
  });

  function streamOverSocket({ body }: EditorRequest, { signal, onResult }: ResultListener): Promise<void> {
    const stopListening = socket.on('connected', (_socket, _payload, isRetry) => {
      if (isRetry) onResult(restartEntry);
    });
    signal.addEventListener('abort', stopListening);

    return new Promise<void>((resolve) => {
      const { query, variables, operationName } = body;
      const unsubscribe = socket.subscribe(
        { query, variables, operationName },
        {
          next: onResult,
          error(failure) {
            onResult(describeSocketFailure(failure));
            resolve();
          },
          complete: resolve,
        },
      );
      signal.addEventListener('abort', unsubscribe);
    }).finally(stopListening);
  }

  return async (request, listener) => {
    const { signal, onResult } = listener;
    if (request.delivery === 'once') return onResult(await sendOnce(request, { send: fetchResult, signal }));

    const canUseSocket = socketSupport !== 'blocked' && !hasOwnToken(request.headers);
    const stream = request.delivery === 'events' && canUseSocket ? streamOverSocket : streamEvents;
    return reopenWhileRetryable((attempt) => stream(request, attempt), listener);
  };
}

function onTokenRejected(token: string | null, reason: string): boolean {
  reportRefusal(token, reason);
  const { session } = getTokenState();
  if (session?.refreshToken != null) return true;

  const remedy = session === null ? 'enter a token' : 'sign in again';
  showNotice('connection', `${reason}. To use subscriptions, ${remedy} in the console in this browser tab.`);
  return false;
}

/** Runs an operation over server-sent events. Reconnects without a limit, unless the gateway refuses the request. */
function streamEvents(
  { endpoint, headers, body, delivery }: RunRequest,
  { signal, onResult }: ResultListener,
): Promise<void> {
  return new Promise((resolve) => {
    let isDisconnected = false;
    function clearDisconnection(): void {
      if (isDisconnected) clearNotice('connection');
      isDisconnected = false;
    }
    function end(): void {
      client.dispose();
      clearDisconnection();
      resolve();
    }
    function fail(result: unknown): void {
      onResult(result);
      end();
    }

    // graphql-sse would take a refusal for a lost connection, and hide its errors.
    async function fetchStream(target: string, init: RequestInit): Promise<Response> {
      const response = await fetchAsUser(target, init).catch((error: unknown) => {
        if (error instanceof SignInError) fail(toErrorResult(error));
        throw error;
      });
      const isRefused = response.status >= 400 && response.status < 500;
      if (isRefused) fail(await readResult(target, response).catch(toErrorResult));
      return response;
    }

    const client = createClient({
      url: `${endpoint}/stream`,
      headers,
      fetchFn: fetchStream,
      retryAttempts: Infinity,
      retry(retries) {
        isDisconnected = true;
        showNotice('connection', unreachableNotice);
        return waitBeforeReconnect(retries);
      },
      on: {
        connected() {
          if (isDisconnected && delivery === 'events') onResult(restartEntry);
          clearDisconnection();
        },
      },
    });
    client.subscribe(
      // The types of graphql-sse allow no null as the name.
      { query: body.query, variables: body.variables, operationName: body.operationName ?? '' },
      { next: onResult, error: (error) => fail(toErrorResult(error)), complete: end },
    );
    signal.addEventListener('abort', end);
  });
}
