import type { SpaceDescription } from './spaces.js';
import { tokenState } from './token-store.js';

/**
 * GraphiQL and Playground keep their tabs and history in `localStorage`, which outlasts a user. Unless the gateway has
 * listed its spaces without a token, they get the storage of the browser tab in its place: Playground has no option for it.
 */
export function chooseEditorStorage(spaces: readonly SpaceDescription[] | null): void {
  if (spaces !== null && tokenState().token === null) return;
  Object.defineProperty(window, 'localStorage', { get: () => sessionStorage });
  // Back can restore the page from memory after the user has changed.
  addEventListener('pageshow', ({ persisted }) => persisted && location.reload());
}

/** Removes what the editors have stored in this browser tab. */
export function clearEditorStorage(): void {
  try {
    for (const key of Object.keys(sessionStorage))
      if (/^(graphiql:|graphql-playground$)/.test(key)) sessionStorage.removeItem(key);
  } catch {
    // Blocked storage is empty.
  }
}
