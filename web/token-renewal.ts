/*
 * Renews the access token of a user who has signed in at a provider. Requests drive the renewal, because timers stop while a computer
 * sleeps.
 *
 * | the token is | since                      | a request                                                          |
 * | ------------ | -------------------------- | ------------------------------------------------------------------ |
 * | fresh        | a sign-in or a refresh     | is sent                                                            |
 * | aging        | `renewAt`                  | is sent, and starts a refresh in the background                    |
 * | refused      | the gateway has refused it | waits for a refresh                                                |
 * | lapsed       | that refresh has failed    | waits until the user signs in again, or until the provider is back |
 *
 * A pasted token has none of these states: its first refusal is final.
 */

import { sleep } from '../src/client/time.js';
import { toGatewayUrl } from './gateway-url.js';
import { GrantEndedError, ProviderUnavailableError, SignInError } from './sign-in-error.js';
import { buildAuthorizationHeader } from './socket-client.js';
import { getTokenState, type ProviderSession, rejectToken, updateSession } from './token-store.js';

/** With one refresh, the wait stays below the console's timeout of a query, and below an import's margin for its idempotency key. */
const maxWaitMs = 45_000;
/** How often a waiting request looks for a new token. Users do not notice this delay. */
const pollIntervalMs = 100;
/** The pause after a refresh that has found the provider unavailable. */
const retryAfterMs = 3_000;
const checkTimeoutMs = 10_000;

/** A token that the gateway has refused, and that could not be refreshed. */
export interface Lapse {
  /** What has prevented the refresh. Null if the session has simply ended. */
  readonly problem: string | null;
}

let refusedToken: string | null = null;
let refreshing: Promise<void> | null = null;
let lastFailure: (Lapse & { readonly token: string; readonly retryAt: number }) | null = null;
let showLapse: ((lapse: Lapse | null) => void) | null = null;

/**
 * Registers the part of the page that asks the user to sign in again. The listener gets null when the token is usable again. On a page
 * without a listener, requests do not wait for a sign-in. Returns a function that removes the listener.
 */
export function onLapse(listener: (lapse: Lapse | null) => void): () => void {
  showLapse = listener;
  return () => {
    if (showLapse === listener) showLapse = null;
  };
}

/** Continues with a new token of the same user. Waiting requests are then sent. */
export function resumeSession(session: ProviderSession): void {
  updateSession(session);
  refusedToken = null;
  showLapse?.(null);
}

/** Records that the gateway has refused a token. Returns true if `obtainToken` may get another token for the same user. */
export function reportRefusal(sentToken: string | null, reason: string): boolean {
  const { token, session } = getTokenState();
  if (session === null) {
    rejectToken(sentToken, reason);
    return false;
  }
  if (sentToken === token) refusedToken = token;
  return true;
}

/**
 * Resolves to the token for the next request, or to null if the user has no token. Rejects with SignInError if a refused token is not
 * replaced in time or the user changes, and with the signal's reason.
 */
export async function obtainToken(signal?: AbortSignal | null): Promise<string | null> {
  const { generation } = getTokenState();
  // The wall clock counts a computer's sleep, after which a waiting write must not be sent.
  const deadlineAt = Date.now() + maxWaitMs;

  while (Date.now() < deadlineAt && getTokenState().generation === generation) {
    signal?.throwIfAborted();
    const { token, session } = getTokenState();
    if (session === null) return token;

    const isRefused = token === refusedToken;
    const isAging = session.renewAt !== null && Date.now() >= session.renewAt;
    if (isRefused || isAging) void refreshToken();
    if (!isRefused) return token;

    const hasLapsed = refreshing === null;
    if (hasLapsed && showLapse === null) break;
    if (hasLapsed) showLapse?.(lastFailure?.token === token ? lastFailure : endOfSession);
    await sleep(pollIntervalMs);
  }
  throw new SignInError('The session has expired');
}

const endOfSession: Lapse = { problem: null };

/** Replaces the access token if that is possible now. Concurrent callers share one request, because a refresh token can be single-use. */
export async function refreshToken(): Promise<void> {
  const { session } = getTokenState();
  if (session === null || session.refreshToken === null) return;
  if (lastFailure?.token === session.accessToken && performance.now() < lastFailure.retryAt) return;

  refreshing ??= runRefresh(session, session.refreshToken).finally(() => {
    refreshing = null;
  });
  await refreshing;
}

const loadOidcClient = () =>
  import('./oidc-client.js').catch((cause: unknown) => {
    throw new ProviderUnavailableError('A file of this page could not be loaded. Reload the page.', {
      cause,
    });
  });

async function runRefresh(session: ProviderSession, grant: string): Promise<void> {
  let renewed: ProviderSession;
  try {
    const { refreshSession } = await loadOidcClient();
    renewed = await refreshSession(session, grant);
  } catch (error) {
    if (error instanceof ProviderUnavailableError)
      lastFailure = {
        token: session.accessToken,
        problem: error.message,
        retryAt: performance.now() + retryAfterMs,
      };
    else if (error instanceof GrantEndedError) stopRefreshing(session, null);
    else stopRefreshing(session, error instanceof Error ? error.message : String(error));
    return;
  }
  if (getTokenState().session !== session) return;

  // A rotated refresh token is stored at once, because the page can be left during the check.
  const rotated = { ...session, refreshToken: renewed.refreshToken };
  updateSession(rotated);
  // Without the check, a gateway that refuses all tokens of the provider would cause endless refreshes.
  const problem = await findAccessTokenProblem(renewed.accessToken);
  if (problem !== null) stopRefreshing(rotated, problem);
  else if (getTokenState().session === rotated) resumeSession(renewed);
}

function stopRefreshing(session: ProviderSession, problem: string | null): void {
  if (getTokenState().session !== session) return;
  updateSession({ ...session, refreshToken: null });
  lastFailure = { token: session.accessToken, problem, retryAt: Infinity };
}

/** Resolves to the reason why the gateway refuses a provider's new token. Null if the gateway accepts the token, or is unreachable. */
export async function findAccessTokenProblem(token: string): Promise<string | null> {
  const isSignedJwt = token.split('.').length === 3;
  if (!isSignedJwt) {
    return 'The provider has issued an opaque access token, but the gateway needs a JWT. Name your API in CONSOLE_CLIENT_ID with the parameter audience, resource or scope (docs/sign-in.md).';
  }

  const init = { headers: buildAuthorizationHeader(token), signal: AbortSignal.timeout(checkTimeoutMs) };
  const response = await fetch(toGatewayUrl('spaces.json'), init).catch(() => null);
  if (response?.status !== 401) return null;
  const reason = await readRefusalReason(response);
  return `The gateway refuses the provider's token. ${reason}. Compare the JWT settings and CONSOLE_CLIENT_ID with the provider's (docs/sign-in.md).`;
}

/** Resolves to the message in a response with status 401. */
async function readRefusalReason(response: Response): Promise<string> {
  const body: { errors?: readonly { message: string }[] } = await response.json().catch(() => ({}));
  return body.errors?.[0]?.message ?? 'The token is not valid';
}

/**
 * Sends a request to the gateway with the user's token. If the gateway refuses a token that can be renewed, the request is repeated once:
 * a refused request was not applied. Rejects like `fetch` and `obtainToken`.
 */
export async function fetchWithToken(url: URL | string, init: RequestInit = {}): Promise<Response> {
  const { generation } = getTokenState();
  for (let attempt = 1; ; attempt++) {
    const token = await obtainToken(init.signal);
    const headers = new Headers(init.headers);
    if (token !== null) headers.set('authorization', `Bearer ${token}`);
    const response = await fetch(url, { ...init, headers });
    if (response.status !== 401) return response;

    const reason = await readRefusalReason(response.clone());
    if (getTokenState().generation !== generation) return response;
    const isRenewable = reportRefusal(token, reason);
    if (!isRenewable || attempt === 2) return response;
  }
}
