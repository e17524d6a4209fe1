import { readStorage, writeStorage } from './tab-storage.js';

/** The access token of all pages of this gateway, in this browser tab. */
export interface TokenState {
  /** Without `Bearer`. */
  readonly token: string | null;
  /** The reason why the gateway rejected the token, or requires one. */
  readonly rejection: string | null;
}

let state: TokenState = { token: readStorage('token'), rejection: null };
const listeners = new Set<() => void>();

export const tokenState = (): TokenState => state;

/** Returns a function that removes the listener. */
export function onTokenChange(listener: () => void): () => void {
  listeners.add(listener);
  return () => void listeners.delete(listener);
}

export function saveToken(token: string): void {
  writeStorage('token', token);
  setState({ token, rejection: null });
}

export function clearToken(): void {
  writeStorage('token', null);
  setState({ token: null, rejection: null });
}

/** Ignores late responses to requests with an earlier token. */
export function rejectToken(sent: string | null, rejection: string): void {
  if (sent !== state.token || state.rejection !== null) return;
  writeStorage('token', null);
  setState({ token: sent, rejection });
}

function setState(next: TokenState): void {
  state = next;
  for (const listener of listeners) listener();
}
