import { isObject, type JsonObject, tryParseJson } from '../json.js';
import { MutationAttempts } from '../mutation-attempts.js';
import { findOperationKind, getExtensions } from '../operation.js';
import { assertDuration, assertNoOtherOptions } from '../options.js';
import { hasCode } from '../results.js';
import { defaultRetryForMs, defaultTimeoutMs, raceAbort } from '../time.js';
import { type GetToken, Tokens } from '../tokens.js';
import { type Attempt, toResult } from './attempt.js';
import { PersistedRetries } from './persisted-retries.js';
import { type Call, type OutgoingRequest, sendWithRetries } from './retries.js';

/** The options of `createFetch`. */
export interface FetchOptions {
  /** Supplies the token of each request that has no `Authorization` header. */
  readonly getToken?: GetToken | undefined;
  /** The time for one attempt, and for `getToken`. It must exceed the gateway's `REQUEST_TIMEOUT_MS`. Default: 15,000. */
  readonly timeoutMs?: number | undefined;
  /** No retry begins later than this after the first attempt. Default: 30,000; at most 50,000. */
  readonly retryForMs?: number | undefined;
  /** Sends each attempt. Default: the global `fetch`. */
  readonly fetch?: typeof fetch | undefined;
}

/** Under heavy load, the nodes remember a key for only a minute after its deadline. The rest is a margin for the network. */
const maxRetryForMs = 50_000;
/** The longest delay of `setTimeout`. */
const maxTimeoutMs = 2 ** 31 - 1;

/** Paths of the gateway whose requests can look like GraphQL, but do not have a GraphQL result as their response. */
const otherPaths = /\/(routes|import|export)\/|\/graphql\/stream\/?$/;

/**
 * Creates a `fetch` for the gateway. It gives each mutation an idempotency key, retries GraphQL requests while that is safe, and
 * renews a refused token. If a mutation may have been applied without a result, the response has the error `OUTCOME_UNKNOWN`.
 * Other requests, such as those to routes, only get the token.
 */
export function createFetch(options: FetchOptions = {}): typeof fetch {
  const {
    getToken,
    timeoutMs = defaultTimeoutMs,
    retryForMs = defaultRetryForMs,
    // Test tools replace the global `fetch` at any time.
    fetch: baseFetch = (input, init) => globalThis.fetch(input, init),
    ...others
  } = options;
  assertNoOtherOptions('createFetch', others, 'use getToken, timeoutMs, retryForMs or fetch');
  assertDuration('timeoutMs', timeoutMs, { min: 1, max: maxTimeoutMs });
  assertDuration('retryForMs', retryForMs, { min: 0, max: maxRetryForMs });
  if (typeof baseFetch !== 'function') throw new TypeError('fetch must be a function like the global fetch');

  const userTokens = new Tokens(getToken, timeoutMs);
  const noTokens = new Tokens(undefined, timeoutMs);
  const persistedRetries = new PersistedRetries();

  return async function gatewayFetch(input, init) {
    if (globalThis.fetch === gatewayFetch)
      throw new TypeError(
        'As the global fetch, createFetch() would send the token to every host: pass it to your GraphQL client',
      );
    const request = new Request(input, init);
    const signal = findSignal(input, init);
    signal?.throwIfAborted();
    const tokens = request.headers.has('authorization') ? noTokens : userTokens;

    const operation = await raceAbort(readOperation(request), signal);
    if (operation === null) return sendWithToken(request, { baseFetch, tokens, signal });

    const isPost = request.method === 'POST';
    const send = (outgoing: OutgoingRequest): Promise<Response> => {
      const headers = buildHeaders(request, outgoing.authorization);
      headers.delete('content-length');
      const body = isPost ? JSON.stringify(outgoing.body ?? operation) : null;
      return baseFetch(input, { ...init, headers, body, signal: outgoing.signal });
    };

    const suspended = persistedRetries.take(operation);
    const kind = isPost ? findOperationKind(operation) : 'query';
    const canWrite = kind === 'mutation' || kind === 'unknown';
    const givenKey = getExtensions(operation)['idempotencyKey'] ?? request.headers.get('idempotency-key');
    const mutation = canWrite ? (suspended ?? new MutationAttempts(givenKey)) : null;
    return respond({ operation, mutation, send, tokens, signal, timeoutMs, retryForMs }, persistedRetries);
  };
}

/** Returns the caller's own signal. In Node.js, the signal of a copied `Request` stops working when the copy is collected. */
function findSignal(...[input, init]: Parameters<typeof fetch>): AbortSignal | null {
  if (init?.signal !== undefined) return init.signal;
  return input instanceof Request ? input.signal : null;
}

/** Resolves to the parameters of a GraphQL request, or to null for any other request. */
async function readOperation(request: Request): Promise<JsonObject | null> {
  const { pathname, searchParams } = new URL(request.url);
  if (otherPaths.test(pathname) && !pathname.endsWith('/graphql')) return null;

  let parameters: unknown;
  if (request.method === 'GET') parameters = Object.fromEntries(searchParams);
  if (request.method === 'POST') parameters = tryParseJson(await request.clone().text());
  return isObject(parameters) && ('query' in parameters || 'extensions' in parameters) ? parameters : null;
}

function buildHeaders(request: Request, authorization: string | null): Headers {
  const headers = new Headers(request.headers);
  if (authorization !== null) headers.set('authorization', authorization);
  return headers;
}

/** Sends a request once, and again only if its token was refused. */
async function sendWithToken(
  request: Request,
  { baseFetch, tokens, signal }: Pick<Call, 'tokens' | 'signal'> & { readonly baseFetch: typeof fetch },
): Promise<Response> {
  const credentials = await raceAbort(tokens.get(), signal);
  const headers = buildHeaders(request, credentials.authorization);
  const response = await baseFetch(request.clone(), { headers, signal });
  // A route can respond with 401 by itself, after it has run. Only a refused token comes with a challenge.
  if (response.status !== 401 || !response.headers.has('www-authenticate')) return response;

  const { authorization } = await raceAbort(tokens.renew(credentials), signal);
  if (authorization === null) return response;
  await response.body?.cancel();
  return baseFetch(request, { headers: buildHeaders(request, authorization), signal });
}

/** Settles like the last attempt, unless that would hide what an earlier attempt may have applied. */
async function respond(call: Call, persistedRetries: PersistedRetries): Promise<Response> {
  const { operation, mutation, signal } = call;
  const last = await sendWithRetries(call).catch((error: unknown): Attempt => ({ kind: 'failure', error }));
  signal?.throwIfAborted();

  if (mutation?.mayBeApplied === true && last.kind !== 'stream') {
    const result = toResult(last);
    const needsText = hasCode(result, 'PERSISTED_QUERY_NOT_FOUND');
    const isSuspended = needsText && persistedRetries.suspend(operation, mutation);
    const concluded = isSuspended ? result : mutation.conclude(result);
    // With status 200, every GraphQL client passes the errors on.
    if (concluded !== result)
      return new Response(JSON.stringify(concluded), { headers: { 'content-type': 'application/json' } });
  }
  if (last.kind === 'failure') throw last.error;
  return last.response;
}
