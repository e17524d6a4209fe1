import type { JsonObject } from '../json.js';
import type { MutationAttempts } from '../mutation-attempts.js';
import { chooseBackoffMs, raceAbort, sleep } from '../time.js';
import type { Tokens } from '../tokens.js';
import { type Attempt, findMinPauseMs, isLost, runAttempt } from './attempt.js';

/** A user waits for the response, so a gateway that is back must be noticed soon. */
const maxBackoffMs = 2_000;

export interface OutgoingRequest {
  /** Replaces the original body, unless it is null. */
  readonly body: JsonObject | null;
  readonly authorization: string | null;
  readonly signal: AbortSignal;
}

/** One call of `fetch` with a GraphQL operation. */
export interface Call {
  readonly operation: JsonObject;
  /** Null if the operation surely writes nothing. */
  readonly mutation: MutationAttempts | null;
  readonly send: (request: OutgoingRequest) => Promise<Response>;
  readonly tokens: Tokens;
  readonly signal: AbortSignal | null;
  readonly timeoutMs: number;
  readonly retryForMs: number;
}

/** Repeats a request while that is safe and can help. Resolves to the last attempt; rejects after an abort or without a token. */
export async function sendWithRetries(call: Call): Promise<Attempt> {
  const { mutation, tokens, signal, retryForMs } = call;
  let credentials = await raceAbort(tokens.get(), signal);
  let isTokenFresh = false;
  let attempt: Attempt = { kind: 'failure', error: new Error('It is too late for a retry') };
  const giveUpAt = performance.now() + retryForMs;

  for (let retries = 0; ; retries += 1) {
    signal?.throwIfAborted();
    // The age of the key is checked after all waits, because the device can sleep during any of them.
    const body = mutation?.begin(call.operation, retryForMs) ?? null;
    if (mutation !== null && body === null) return attempt;

    const { authorization } = credentials;
    attempt = await runAttempt((limited) => call.send({ body, authorization, signal: limited }), call);
    if (isLost(attempt)) mutation?.noteLoss();

    const isTokenRefused = attempt.kind !== 'failure' && attempt.response.status === 401;
    if (isTokenRefused) {
      if (isTokenFresh) return attempt;
      credentials = await raceAbort(tokens.renew(credentials), signal);
      // The request of a user who has signed out must not run as that of a visitor.
      if (credentials.authorization === null) return attempt;
      isTokenFresh = true;
      continue;
    }
    isTokenFresh = false;

    const minPauseMs = findMinPauseMs(attempt);
    if (minPauseMs === null) return attempt;
    if (attempt.kind === 'result') mutation?.noteResult(attempt.result);

    const pauseMs = minPauseMs + chooseBackoffMs(retries, maxBackoffMs);
    if (performance.now() + pauseMs > giveUpAt) return attempt;
    await sleep(pauseMs, signal);
  }
}
