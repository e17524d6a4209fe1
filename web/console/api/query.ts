import { toGatewayUrl } from '../../gateway-url.js';
import { buildAuthorizationHeader } from '../../socket-client.js';
import { rejectToken, getTokenState } from '../../token-store.js';
import { type TypedOperation, Ping } from '../graphql/operations.js';
import { ApiError, type ApiResponse, createNoResponseError, readResponse } from '../graphql/response.js';

export const endpoint = toGatewayUrl('graphql');

/** Detects dead connections. The gateway ends slow requests itself, after a shorter time (REQUEST_TIMEOUT_MS). */
const timeoutMs = 60_000;

/**
 * Runs a GraphQL operation over HTTP with the stored access token, and marks the token as rejected if the gateway does not accept it.
 * Rejects with ApiError, or with the signal's reason.
 */
export async function queryGateway<Result, Variables>(
  { text, name }: TypedOperation<Result, Variables>,
  variables: Variables,
  signal?: AbortSignal,
): Promise<Result> {
  const { token } = getTokenState();
  const response = await post<Result>({ query: text, operationName: name, variables }, { token, signal });
  try {
    return readResponse(response);
  } catch (error) {
    if (isUnauthenticated(error)) rejectToken(token, error.message);
    throw error;
  }
}

/** Resolves to the reason why the token is invalid, or to null if it is valid. Rejects with ApiError if it cannot be verified now. */
export async function checkToken(token: string): Promise<string | null> {
  try {
    readResponse(await post({ query: Ping.text }, { token }));
    return null;
  } catch (error) {
    if (isUnauthenticated(error)) return error.message;
    throw error;
  }
}

const isUnauthenticated = (error: unknown): error is ApiError =>
  error instanceof ApiError && error.code === 'UNAUTHENTICATED';

interface PostOptions {
  readonly token: string | null;
  readonly signal?: AbortSignal | undefined;
}

/** Resolves to the parsed body, which can contain GraphQL errors. Rejects if no JSON arrives, or the signal aborts. */
async function post<Result>(request: object, { token, signal }: PostOptions): Promise<ApiResponse<Result>> {
  try {
    const signals = [AbortSignal.timeout(timeoutMs)];
    if (signal !== undefined) signals.push(signal);

    const response = await fetch(endpoint, {
      method: 'POST',
      headers: {
        'content-type': 'application/json',
        accept: 'application/graphql-response+json',
        ...buildAuthorizationHeader(token),
      },
      body: JSON.stringify(request),
      signal: AbortSignal.any(signals),
    });
    return await response.json();
  } catch (error) {
    signal?.throwIfAborted();
    throw createNoResponseError('Gateway unreachable', error);
  }
}
