import { createClient } from 'graphql-ws';
import { isGatewayResponding } from '../../page-headers.js';
import { buildAuthorizationHeader, isTokenRejection } from '../../socket-client.js';
import { fetchWithToken, obtainToken, reportRefusal } from '../../token-renewal.js';
import type { SubscriptionPayload } from '../graphql/operations.js';
import { ApiError, type ApiResponse, readResponse } from '../graphql/response.js';
import { endpoint, toRequestError } from './query.js';

/** A WebSocket without a result in this time counts as blocked. */
const firstResultMs = 4_500;

interface Listener<Result> {
  readonly onResult: (result: Result) => void;
  /** The connection is closed after this time without a result. */
  readonly silenceLimitMs: number;
  readonly signal: AbortSignal;
}

/** Why a subscription has ended: `silent` if no result arrived, `closed` after at least one result, or an error of the gateway. */
type EndReason = 'silent' | 'closed' | ApiError;

/**
 * Runs a GraphQL subscription on a new connection, and resolves when the connection ends. Tries a WebSocket first, and falls back to
 * server-sent events if the WebSocket delivers nothing and the tab is visible.
 */
export async function runSubscription<Result>(
  subscription: SubscriptionPayload,
  listener: Listener<Result>,
): Promise<EndReason> {
  try {
    // The wait for a sign-in must not count as the silence of a connection.
    await obtainToken(listener.signal);
  } catch (error) {
    return toRequestError(error, 'The subscription was ended');
  }

  const openSocket = (signal: AbortSignal) => subscribeOverSocket<Result>(subscription, signal);
  const endReason = await forwardResults(openSocket, listener, firstResultMs);
  if (endReason !== 'silent' || document.hidden || listener.signal.aborted) return endReason;

  // The client of event streams is loaded on demand. While the gateway is down that load would fail, and browsers remember the failure.
  if (!(await isGatewayResponding())) return endReason;

  const openEventStream = (signal: AbortSignal) => subscribeOverEventStream<Result>(subscription, signal);
  return forwardResults(openEventStream, listener, listener.silenceLimitMs);
}

/** Opens a connection, and passes its results to the listener until it ends, fails or is silent for too long. Never rejects. */
async function forwardResults<Result>(
  open: (signal: AbortSignal) => AsyncGenerator<ApiResponse<Result>>,
  { onResult, silenceLimitMs, signal }: Listener<Result>,
  firstResultLimitMs: number,
): Promise<EndReason> {
  const connection = new AbortController();
  let silenceTimer = setTimeout(() => connection.abort(), firstResultLimitMs);
  let endReason: EndReason = 'silent';

  try {
    const responses = open(AbortSignal.any([signal, connection.signal]));
    for await (const response of responses) {
      signal.throwIfAborted();
      onResult(readResponse(response));
      endReason = 'closed';

      clearTimeout(silenceTimer);
      silenceTimer = setTimeout(() => connection.abort(), silenceLimitMs);
    }
  } catch (error) {
    // Aborts and network errors only end the connection.
    const isFromGateway = error instanceof ApiError && error.code !== 'NO_RESPONSE';
    if (isFromGateway) endReason = error;
  }

  clearTimeout(silenceTimer);
  // The connection can still be open, as after an error response or in a hidden tab.
  connection.abort();
  return endReason;
}

/** Yields responses from a WebSocket. When the gateway closes the socket because its token has expired, continues with a renewed token. */
async function* subscribeOverSocket<Result>(
  subscription: SubscriptionPayload,
  signal: AbortSignal,
): AsyncGenerator<ApiResponse<Result>> {
  for (let refusalsInARow = 0; refusalsInARow < 2; refusalsInARow++) {
    const token = await obtainToken(signal);
    const client = createClient({
      url: endpoint.href.replace(/^http/, 'ws'),
      connectionParams: buildAuthorizationHeader(token),
      retryAttempts: 0,
    });
    const terminate = () => client.terminate();
    signal.addEventListener('abort', terminate);
    try {
      for await (const response of client.iterate<Result>(subscription)) {
        refusalsInARow = 0;
        yield response;
      }
      return;
    } catch (error) {
      // graphql-ws throws an array for GraphQL errors. Anything else is a failure of the connection.
      if (Array.isArray(error)) {
        yield { errors: error };
        return;
      }
      const isRenewable = isTokenRejection(error) && reportRefusal(token, error.reason);
      if (!isRenewable) throw error;
      signal.removeEventListener('abort', terminate);
    }
  }
}

/**
 * Yields responses from server-sent events. Ends when the tab is hidden, to free the connection: all tabs of a browser share six
 * HTTP/1.1 connections to a host.
 */
async function* subscribeOverEventStream<Result>(
  subscription: SubscriptionPayload,
  signal: AbortSignal,
): AsyncGenerator<ApiResponse<Result>> {
  // Few users need this library, so the first view does not load it.
  const { createClient: createStreamClient, NetworkError } = await import('graphql-sse');
  signal.throwIfAborted();
  const client = createStreamClient({
    url: `${endpoint.href}/stream`,
    fetchFn: fetchWithToken,
    retryAttempts: 0,
  });
  signal.addEventListener('abort', () => client.dispose());
  try {
    for await (const response of client.iterate<Result>(subscription)) {
      yield response;
      if (document.hidden) return;
    }
  } catch (error) {
    if (!(error instanceof NetworkError) || !(error.response instanceof Response)) throw error;
    // The body of a refused request is a single response with errors.
    yield await error.response.json();
  }
}
