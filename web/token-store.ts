import type { SignInClient } from '../src/auth/sign-in-client.js';
import { readStorage, writeStorage } from './tab-storage.js';

/** The result of a sign-in at an OpenID Connect provider. */
export interface ProviderSession {
  readonly client: SignInClient;
  readonly userName: string;
  readonly accessToken: string;
  readonly refreshToken: string | null;
  readonly idToken: string | null;
  /** The scope that the provider has granted at the sign-in. A stored session can lack it. */
  readonly scope?: string | undefined;
  /** When the access token should be renewed, by the browser's wall clock. Null if the provider has not told its lifetime. */
  readonly renewAt: number | null;
}

/** The access token of all pages of this gateway, in this browser tab. */
export interface TokenState {
  /** The token without the `Bearer` prefix; null if the user has no token. */
  readonly token: string | null;
  /** The reason why the gateway has rejected the token, or requires a token. Null if no request has been rejected. */
  readonly rejection: string | null;
  /** The sign-in from which the token comes. Null for a token that was pasted, or chosen with "View as". */
  readonly session: ProviderSession | null;
  /** Why the last sign-in or sign-out has failed, if it has. */
  readonly signInProblem: string | null;
  /** Increases whenever the user may have changed. A renewal keeps the number. */
  readonly generation: number;
}

const withoutToken = { token: null, rejection: null, session: null, signInProblem: null };

let state = loadState();
const listeners = new Set<() => void>();

function loadState(): TokenState {
  const session: ProviderSession | null = JSON.parse(readStorage('session') ?? 'null');
  return { ...withoutToken, token: session?.accessToken ?? readStorage('token'), session, generation: 0 };
}

export const getTokenState = (): TokenState => state;

/** True if another page has begun, renewed or ended a sign-in, while the browser kept this page for its Back button. */
export function isSessionOutdated(): boolean {
  const hasPendingSignIn = readStorage('sign-in') !== null;
  return hasPendingSignIn || JSON.stringify(loadState().session) !== JSON.stringify(state.session);
}

/** Calls the listener after each change of the state, except for a renewal. Returns a function that removes the listener. */
export function onTokenChange(listener: () => void): () => void {
  listeners.add(listener);
  return () => void listeners.delete(listener);
}

export function saveToken(token: string): void {
  storePastedToken(token);
  replaceState({ token });
}

export function clearToken(): void {
  storePastedToken(null);
  replaceState({});
}

export function saveSession(session: ProviderSession): void {
  storeForNextPage(session);
  replaceState({ token: session.accessToken, session });
}

/** Replaces the tokens of the current user. The listeners are not called, so the page keeps its state. */
export function updateSession(session: ProviderSession): void {
  storeForNextPage(session);
  state = { ...state, token: session.accessToken, session };
}

/** Stores a session for the pages that this tab loads from now on. */
export function storeForNextPage(session: ProviderSession): void {
  writeStorage('token', null);
  writeStorage('session', JSON.stringify(session));
}

/** Forgets all tokens, and makes the console offer a sign-in, or ask for a token. */
export function askForSignIn(signInProblem: string | null): void {
  storePastedToken(null);
  replaceState({ rejection: 'A token is required', signInProblem });
}

/**
 * Records the first rejection of the current token, and removes the token from the storage.
 * A late rejection of an earlier token is ignored.
 */
export function rejectToken(sentToken: string | null, rejection: string): void {
  const isCurrentToken = sentToken === state.token;
  const isAlreadyRejected = state.rejection !== null;
  if (!isCurrentToken || isAlreadyRejected) return;

  storePastedToken(null);
  replaceState({ token: sentToken, rejection });
}

function storePastedToken(token: string | null): void {
  writeStorage('token', token);
  writeStorage('session', null);
}

function replaceState(next: Partial<TokenState>): void {
  state = { ...withoutToken, ...next, generation: state.generation + 1 };
  for (const listener of listeners) listener();
}
