import { MutationAttempts } from '../mutation-attempts.js';
import { findOperationKind, getExtensions } from '../operation.js';
import { assertDuration, assertNoOtherOptions } from '../options.js';
import { hasCode } from '../results.js';
import { defaultRetryForMs, defaultTimeoutMs, maxTimeoutMs, raceAbort } from '../time.js';
import { type TokenOptions, Tokens } from '../tokens.js';
import { userChanged } from '../users.js';
import { type Attempt, discardBody, respondWith, toResult } from './attempt.js';
import { sendOtherRequest } from './other-requests.js';
import { PersistedRetries } from './persisted-retries.js';
import { FetchRequest, type OutgoingRequest } from './request.js';
import { type Call, respondUserChanged, sendWithRetries } from './retries.js';
import { guardBody, hasUserLeft } from './user-check.js';

/** The options of `createFetch`. */
export interface FetchOptions extends TokenOptions {
  /** The time for one attempt, and for `getToken`. It must exceed the gateway's `REQUEST_TIMEOUT_MS`. Default: 15,000. */
  readonly timeoutMs?: number | undefined;
  /** No retry begins later than this after the first attempt. Default: 30,000; at most 50,000. */
  readonly retryForMs?: number | undefined;
  /** Sends each attempt. Default: the global `fetch`. */
  readonly fetch?: typeof fetch | undefined;
}

/** Under heavy load, the nodes remember a key for only a minute after its deadline. The rest is a margin for the network. */
export const maxRetryForMs = 50_000;

/**
 * Creates a `fetch` for the gateway. It gives each mutation an idempotency key, retries GraphQL requests while that is safe, and
 * renews a refused token. If a mutation may have been applied without a result, the response has the error `OUTCOME_UNKNOWN`.
 * Other requests, such as those to routes, only get the token. No response is passed on after its user has changed.
 */
export function createFetch(options: FetchOptions = {}): typeof fetch {
  const {
    getToken,
    userClaims,
    timeoutMs = defaultTimeoutMs,
    retryForMs = defaultRetryForMs,
    // Test tools replace the global `fetch` at any time.
    fetch: baseFetch = (input, init) => globalThis.fetch(input, init),
    ...others
  } = options;
  assertNoOtherOptions('createFetch', others, 'use getToken, userClaims, timeoutMs, retryForMs or fetch');
  assertDuration('timeoutMs', timeoutMs, { min: 1, max: maxTimeoutMs });
  assertDuration('retryForMs', retryForMs, { min: 0, max: maxRetryForMs });
  if (typeof baseFetch !== 'function') throw new TypeError('fetch must be a function like the global fetch');

  const userTokens = new Tokens({ getToken, userClaims }, timeoutMs);
  const noTokens = new Tokens({}, timeoutMs);
  const persistedRetries = new PersistedRetries();

  return async function gatewayFetch(input, init) {
    if (globalThis.fetch === gatewayFetch)
      throw new TypeError(
        'As the global fetch, createFetch() would send the token to every host: pass it to your GraphQL client',
      );
    const request = new FetchRequest(input, init);
    const { signal } = request;
    signal?.throwIfAborted();
    const tokens = request.headers.has('authorization') ? noTokens : userTokens.forRequest();

    // The token is requested before any wait, during which the user could change.
    const [credentials, operation] = await raceAbort(
      Promise.all([tokens.get(), request.readOperation()]),
      signal,
    );
    if (operation === null) return sendOtherRequest(request, { baseFetch, tokens, credentials, signal });

    const send = (outgoing: OutgoingRequest): Promise<Response> =>
      baseFetch(...request.withOperation(outgoing.body ?? operation, outgoing));

    const suspended = persistedRetries.take({ operation, credentials });
    const kind = request.isPost ? findOperationKind(operation) : 'query';
    const canWrite = kind === 'mutation' || kind === 'unknown';
    const givenKey = getExtensions(operation)['idempotencyKey'] ?? request.headers.get('idempotency-key');
    const mutation = canWrite ? (suspended ?? new MutationAttempts(givenKey)) : null;
    const call = { operation, mutation, send, tokens, credentials, signal, timeoutMs, retryForMs };
    return respond(call, persistedRetries);
  };
}

/** Settles like the last attempt, unless that would hide what an earlier attempt may have applied. */
async function respond(call: Call, persistedRetries: PersistedRetries): Promise<Response> {
  const { mutation, signal } = call;
  const last = await sendWithRetries(call).catch((error: unknown): Attempt => ({ kind: 'failure', error }));
  signal?.throwIfAborted();

  // graphql-sse would send the mutation of a failed stream again, as the next user.
  if (last.kind === 'stream' && mutation !== null) return last.response;
  const replacement = await replaceIfUserHasLeft(call, last);
  if (replacement !== null) return replacement;
  if (last.kind === 'stream') return guardBody(last.response, call);

  if (mutation?.mayBeApplied === true) {
    const result = toResult(last);
    const needsText = hasCode(result, 'PERSISTED_QUERY_NOT_FOUND');
    const isSuspended = needsText && persistedRetries.suspend(call, mutation);
    const concluded = isSuspended ? result : mutation.conclude(result);
    if (concluded !== result) return respondWith(concluded);
  }
  if (last.kind === 'failure') throw last.error;
  return last.response;
}

/** Resolves to the response that hides the data of a previous user, or to null if the user is still the same. */
async function replaceIfUserHasLeft(call: Call, last: Attempt): Promise<Response | null> {
  const { mutation, signal } = call;
  const isRefused = last.kind === 'failure' || last.response.status === 401;
  if (isRefused && mutation?.mayBeApplied !== true) return null;

  let tokenFailure: Attempt | null = null;
  try {
    if (!(await hasUserLeft(call))) return null;
  } catch (error) {
    signal?.throwIfAborted();
    tokenFailure = { kind: 'failure', error };
  }

  if (last.kind === 'stream') discardBody(last.response);
  // Such a response does not say what was applied.
  if (last.kind === 'other' && last.response.ok) mutation?.noteLoss();
  mutation?.noteResult(toResult(last));
  mutation?.discardResults();
  if (mutation?.mayBeApplied === true) {
    const reason = tokenFailure === null ? userChanged : toResult(tokenFailure);
    return respondWith(mutation.conclude(reason));
  }
  if (tokenFailure !== null) throw tokenFailure.error;
  return respondUserChanged();
}
