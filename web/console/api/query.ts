import { gatewayUrl } from '../../gateway-url.js';
import { authorizationHeader } from '../../socket-client.js';
import { rejectToken, tokenState } from '../../token-store.js';
import { type Operation, Ping } from '../graphql/operations.js';
import { ApiError, type GraphQLResponse, noResponse, readResponse } from '../graphql/response.js';

export const endpoint = gatewayUrl('graphql');

/** For dead connections only: the gateway has its own, shorter limit (REQUEST_TIMEOUT_MS). */
const timeoutMs = 60_000;

/** Runs an operation over HTTP. Rejects with ApiError, or with the signal's reason. */
export async function query<Result, Variables>(
  { text, name }: Operation<Result, Variables>,
  variables: Variables,
  signal?: AbortSignal,
): Promise<Result> {
  const { token } = tokenState();
  const response = await post<Result>({ query: text, operationName: name, variables }, { token, signal });
  try {
    return readResponse(response);
  } catch (error) {
    if (isUnauthenticated(error)) rejectToken(token, error.message);
    throw error;
  }
}

/** Resolves to the reason why the token is invalid, or null. Rejects with ApiError if it cannot be verified now. */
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

async function post<Result>(
  request: object,
  { token, signal }: PostOptions,
): Promise<GraphQLResponse<Result>> {
  try {
    const response = await fetch(endpoint, {
      method: 'POST',
      headers: {
        'content-type': 'application/json',
        accept: 'application/graphql-response+json',
        ...authorizationHeader(token),
      },
      body: JSON.stringify(request),
      signal: AbortSignal.any([AbortSignal.timeout(timeoutMs), ...(signal === undefined ? [] : [signal])]),
    });
    return await response.json();
  } catch (error) {
    signal?.throwIfAborted();
    throw noResponse('Gateway unreachable', error);
  }
}
