import type { JsonObject } from '../json.js';
import type { MutationAttempts } from '../mutation-attempts.js';
import { raceAbort, sleep } from '../time.js';
import type { Credentials } from '../tokens.js';
import { hasUserChanged, userChanged } from '../users.js';
import { type Attempt, findMinPauseMs, isLost, runAttempt } from './attempt.js';
import type { OutgoingRequest } from './request.js';
import { RetrySchedule } from './retry-schedule.js';
import { hasUserLeft, type UserCheck } from './user-check.js';

/** One call of `fetch` with a GraphQL operation. */
export interface Call extends UserCheck {
  readonly operation: JsonObject;
  /** Null if the operation surely writes nothing. */
  readonly mutation: MutationAttempts | null;
  readonly send: (request: OutgoingRequest) => Promise<Response>;
  readonly timeoutMs: number;
  readonly retryForMs: number;
}

/** Resolves to the credentials with which a refused request may be repeated, or to the reason why there are none. */
export async function renewForSameUser(
  refused: Credentials,
  { tokens, signal }: Pick<Call, 'tokens' | 'signal'>,
): Promise<Credentials | 'refused' | 'userChanged'> {
  if (refused.origin === 'renewal') return 'refused';
  const renewed = await raceAbort(tokens.renew(refused), signal);
  // The request of a user who has signed out must not run as that of a visitor.
  if (renewed.authorization === null) return 'refused';
  // An application may get its first token only when the gateway demands one.
  if (refused.authorization === null) return renewed;
  if (hasUserChanged(refused, renewed)) return 'userChanged';
  return { ...renewed, user: renewed.user ?? refused.user };
}

/** With this media type, GraphQL clients read the errors despite the status. */
export function respondUserChanged(): Response {
  const headers = { 'content-type': 'application/graphql-response+json' };
  return new Response(JSON.stringify(userChanged), { status: 401, headers });
}

/** Repeats a request while that is safe and can help. Resolves to the last attempt; rejects after an abort or without a token. */
export async function sendWithRetries(call: Call): Promise<Attempt> {
  const { mutation, signal, retryForMs } = call;
  let { credentials } = call;
  let attempt: Attempt = { kind: 'failure', error: new Error('It is too late for a retry') };
  const schedule = new RetrySchedule(retryForMs);

  for (;;) {
    signal?.throwIfAborted();
    // The age of the key is checked after all waits, because the device can sleep during any of them.
    const body = mutation?.begin(call.operation, retryForMs) ?? null;
    if (mutation !== null && body === null) return attempt;

    const { authorization } = credentials;
    const addedHeaders = mutation === null ? schedule.queryHeaders : {};
    attempt = await runAttempt(
      (limited) => call.send({ body, authorization, addedHeaders, signal: limited }),
      call,
    );
    if (isLost(attempt)) mutation?.noteLoss();

    const isTokenRefused = attempt.kind !== 'failure' && attempt.response.status === 401;
    if (isTokenRefused) {
      const renewed = await renewForSameUser(credentials, call);
      if (renewed === 'refused') return attempt;
      if (renewed === 'userChanged')
        return { kind: 'result', response: respondUserChanged(), result: userChanged };
      credentials = renewed;
      continue;
    }
    // Even a fresh token can expire before the next attempt.
    credentials = { ...credentials, origin: 'cache' };

    if (findMinPauseMs(attempt) === null) return attempt;
    if (attempt.kind === 'result') mutation?.noteResult(attempt.result);

    const pauseMs = schedule.planRetry(attempt);
    if (pauseMs === null) return attempt;
    await sleep(pauseMs, signal);
    // Without a network, `getToken` can fail. The retry then has the token of the same user as before.
    const hasLeft = await hasUserLeft(call).catch(() => false);
    if (hasLeft) return { kind: 'result', response: respondUserChanged(), result: userChanged };
  }
}
