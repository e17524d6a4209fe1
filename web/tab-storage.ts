/* Values that last until the browser tab is closed. Storage can be blocked or full: callers keep a copy in memory. */

type Key = 'token' | 'unrestricted-token' | 'drafts';

export function readStorage(key: Key): string | null {
  try {
    return sessionStorage.getItem(`employee-gateway.${key}`);
  } catch {
    return null;
  }
}

export function writeStorage(key: Key, value: string | null): void {
  try {
    if (value === null) sessionStorage.removeItem(`employee-gateway.${key}`);
    else sessionStorage.setItem(`employee-gateway.${key}`, value);
  } catch {
    // The value lasts until the page is closed.
  }
}
