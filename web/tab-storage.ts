/* Values that last until the browser tab is closed. Storage can be blocked or full: callers keep a copy in memory. */

type Key =
  | 'token'
  | 'session'
  | 'sign-in'
  | 'signed-out'
  | 'unrestricted-token'
  | 'has-viewer'
  | 'drafts'
  | 'mutations';

/** Returns null if nothing is stored under the key, or the storage is blocked. */
export function readStorage(key: Key): string | null {
  try {
    return sessionStorage.getItem(`employee-gateway.${key}`);
  } catch {
    return null;
  }
}

/** Stores a value, or removes it if `value` is null. Never throws. */
export function writeStorage(key: Key, value: string | null): void {
  try {
    if (value === null) sessionStorage.removeItem(`employee-gateway.${key}`);
    else sessionStorage.setItem(`employee-gateway.${key}`, value);
  } catch {
    // The caller's copy in memory still lasts until the page is closed.
  }
}
