import { pageAccess } from './page-headers.js';
import type { SpaceDescription } from './spaces.js';
import { tokenState } from './token-store.js';
import { viewerOf } from './viewer.js';

/**
 * GraphiQL and Playground keep their tabs and history in `localStorage`, which outlasts a user. Where users sign in,
 * they get the storage of the browser tab in its place: Playground has no option for it. All viewers of "View as" are one developer.
 */
export async function chooseEditorStorage(spaces: readonly SpaceDescription[] | null): Promise<void> {
  const { token } = tokenState();
  const { withoutToken, hasViewAs } = await pageAccess();
  const hasOneUser = token === null ? withoutToken === 'unrestricted' || hasViewAs : viewerOf(token) !== null;
  if (spaces !== null && hasOneUser) return;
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
