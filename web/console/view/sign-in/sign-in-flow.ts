/*
 * Signs users in and out at their provider. The first sign-in leaves the page and returns to it. When a session has lapsed, the user signs
 * in in a second window instead, so that the page keeps what no draft can hold, such as the file of an import.
 *
 * The Cross-Origin-Opener-Policy cuts that window off from its opener, so the window reports through a BroadcastChannel. The code that it
 * reports is useless to other tabs, which lack the PKCE verifier.
 */

import type { SignInClient } from '../../../../src/auth/sign-in-client.js';
import {
  type AuthorizationRequest,
  createAuthorizationRequest,
  getRedirectUri,
  prepareSignOut,
  redeemCode,
} from '../../../oidc-client.js';
import { SignInError } from '../../../sign-in-error.js';
import { readStorage, writeStorage } from '../../../tab-storage.js';
import { findAccessTokenProblem, resumeSession } from '../../../token-renewal.js';
import {
  askForSignIn,
  getTokenState,
  type ProviderSession,
  saveSession,
  storeForNextPage,
} from '../../../token-store.js';
import { isCurrentUser, switchUser } from '../drafts.js';

const channelName = 'employee-gateway.sign-in';
const windowStatePrefix = 'window.';
/** Long enough to reset a password on the way. */
const windowTimeoutMs = 30 * 60_000;

/** A sign-in for which this tab has gone to the provider. */
interface PendingSignIn {
  readonly request: AuthorizationRequest;
  /** The URL fragment to return to. It is not sent to the provider, because it can contain search terms. */
  readonly fragment: string;
}

/** Leaves the page for the provider's sign-in. Rejects with SignInError. */
export async function signInByRedirect(client: SignInClient): Promise<void> {
  // A provider that has kept its session would sign the previous user in again without asking.
  const prompt = readStorage('signed-out') === null ? {} : { prompt: 'login' };
  const request = await createAuthorizationRequest({
    ...client,
    parameters: { ...client.parameters, ...prompt },
  });
  const pending: PendingSignIn = { request: { ...request, client }, fragment: location.hash };
  const json = JSON.stringify(pending);
  writeStorage('sign-in', json);
  if (readStorage('sign-in') !== json)
    throw new SignInError('Signing in needs the storage of the browser. Allow this site to store data.');
  location.assign(request.url);
}

/** Completes a sign-in from which the tab has just returned, if any. The sign-in page shows a failure. Call it before the first render. */
export async function completeSignIn(): Promise<void> {
  try {
    await redeemPendingSignIn();
  } catch (error) {
    if (!(error instanceof SignInError)) throw error;
    askForSignIn(error.message);
  }
  const { session } = getTokenState();
  if (session !== null) switchUser(session.accessToken);
}

async function redeemPendingSignIn(): Promise<void> {
  const pending: PendingSignIn | null = JSON.parse(readStorage('sign-in') ?? 'null');
  writeStorage('sign-in', null);

  const callback = new URLSearchParams(location.search);
  const isCallback = callback.has('state') && (callback.has('code') || callback.has('error'));
  if (!isCallback) {
    if (pending === null) return;
    // A provider never redirects to a URI that it does not know, so the user has come back without a response.
    throw new SignInError(
      `The sign-in was not completed. If the provider has shown an error, check that it has the client ${pending.request.client.clientId} with the redirect URI ${getRedirectUri()}`,
    );
  }

  history.replaceState(null, '', location.pathname + (pending?.fragment ?? ''));
  if (pending === null || pending.request.state !== callback.get('state')) {
    // The Back button can repeat a response, which must not sign the user out.
    if (getTokenState().token !== null) return;
    throw new SignInError('This sign-in was not started in this browser tab. Sign in again.');
  }
  saveSession(await openSession(pending.request, callback));
  writeStorage('signed-out', null);
}

async function openSession(
  request: AuthorizationRequest,
  callback: URLSearchParams,
): Promise<ProviderSession> {
  const session = await redeemCode(request, callback);
  const problem = await findAccessTokenProblem(session.accessToken);
  if (problem !== null) throw new SignInError(problem);
  return session;
}

/** Signs in again in a second window, or by a redirect if the browser blocks the window. Rejects with SignInError, or the signal's reason. */
export async function signInAgain(client: SignInClient, signal: AbortSignal): Promise<void> {
  const request = await createAuthorizationRequest(client, windowStatePrefix);
  signal.throwIfAborted();
  const opened = window.open(request.url, '_blank', 'popup,width=520,height=680');
  if (opened === null) return signInByRedirect(client);

  const callback = await waitForCallback(request.state, signal);
  const session = await openSession(request, callback);
  signal.throwIfAborted();
  if (isCurrentUser(session.accessToken)) return resumeSession(session);

  // This page never gets the token of another user, so none of its waiting writes can be sent in that user's name.
  askForSignIn(null);
  storeForNextPage(session);
  location.reload();
}

async function waitForCallback(state: string, signal: AbortSignal): Promise<URLSearchParams> {
  const channel = new BroadcastChannel(channelName);
  let timer: number | undefined;
  try {
    return await new Promise((resolve, reject) => {
      timer = window.setTimeout(
        () => reject(new SignInError('The sign-in was not completed in time.')),
        windowTimeoutMs,
      );
      signal.addEventListener('abort', () => reject(signal.reason));
      channel.addEventListener('message', ({ data }) => {
        const callback = new URLSearchParams(String(data));
        if (callback.get('state') === state) resolve(callback);
      });
    });
  } finally {
    clearTimeout(timer);
    channel.close();
  }
}

/** True if this page is the provider's response in the second window. */
export const isSignInWindow = (): boolean =>
  new URLSearchParams(location.search).get('state')?.startsWith(windowStatePrefix) === true;

/** Passes the provider's response to the tab that has opened this window, and closes the window. */
export function finishSignInWindow(): void {
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- A channel reaches only its own origin.
  new BroadcastChannel(channelName).postMessage(location.search);
  window.close();
}

/** Forgets the tokens and the work of the user, and then leaves for the provider's sign-out. The sign-in page shows a failure. */
export async function signOutAtProvider(): Promise<void> {
  const { session } = getTokenState();
  if (session === null) return;

  askForSignIn(null);
  switchUser(null);
  writeStorage('signed-out', 'true');

  let reason = 'The provider offers no sign-out to applications.';
  try {
    const url = await prepareSignOut(session);
    if (url !== null) return location.assign(url);
  } catch (error) {
    if (!(error instanceof SignInError)) throw error;
    reason = error.message;
  }
  if (getTokenState().token === null)
    askForSignIn(`You are signed out of the console, but not at the provider. ${reason}`);
}
