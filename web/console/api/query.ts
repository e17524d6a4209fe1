import { toGatewayUrl } from '../../gateway-url.js';
import { SignInError } from '../../sign-in-error.js';
import { buildAuthorizationHeader } from '../../socket-client.js';
import { fetchWithToken } from '../../token-renewal.js';
import { type TypedOperation, Ping } from '../graphql/operations.js';
import {
  ApiError,
  type ApiResponse,
  createNoResponseError,
  createRetryableError,
  readResponse,
} from '../graphql/response.js';

export const endpoint = toGatewayUrl('graphql');

/** Detects dead connections. The gateway ends slow requests itself, after a shorter time (REQUEST_TIMEOUT_MS). */
const timeoutMs = 60_000;

/**
 * Runs a GraphQL operation over HTTP with the user's token.
 * Rejects with ApiError, or with the signal's reason.
 */
export async function queryGateway<Result, Variables>(
  { text, name }: TypedOperation<Result, Variables>,
  variables: Variables,
  signal?: AbortSignal,
): Promise<Result> {
  const request = { query: text, operationName: name, variables };
  return readResponse(await post<Result>(request, { signal }));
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
  /** A token to send instead of the user's token. */
  readonly token?: string;
  readonly signal?: AbortSignal | undefined;
}

/** Resolves to the parsed body, which can contain GraphQL errors. Rejects if no JSON arrives, or the signal aborts. */
async function post<Result>(request: object, { token, signal }: PostOptions): Promise<ApiResponse<Result>> {
  try {
    const signals = [AbortSignal.timeout(timeoutMs)];
    if (signal !== undefined) signals.push(signal);

    const send = token === undefined ? fetchWithToken : fetch;
    const response = await send(endpoint, {
      method: 'POST',
      headers: {
        'content-type': 'application/json',
        accept: 'application/graphql-response+json',
        ...buildAuthorizationHeader(token ?? null),
      },
      body: JSON.stringify(request),
      signal: AbortSignal.any(signals),
    });
    return await response.json();
  } catch (error) {
    signal?.throwIfAborted();
    throw toRequestError(error, 'Gateway unreachable');
  }
}

/** Returns the error for a request without a response. `message` applies unless the request has waited in vain for a sign-in. */
export function toRequestError(cause: unknown, message: string): ApiError {
  if (!(cause instanceof SignInError)) return createNoResponseError(message, cause);
  return createRetryableError('UNAUTHENTICATED', cause.message);
}
