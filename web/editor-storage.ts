import { loadPageAccess } from './page-headers.js';
import type { SpaceDescription } from './spaces.js';
import { writeStorage } from './tab-storage.js';
import { getTokenState } from './token-store.js';
import { decodeViewer } from './viewer.js';

/**
 * The GraphiQL and Playground editors keep their tabs and history in `localStorage`, where the next user of the browser would see them.
 * Unless the gateway has a single user, this function replaces `localStorage` with `sessionStorage`, which ends with the browser tab.
 * The global is replaced because Playground has no option for its storage.
 * @param spaces null if the gateway was unreachable or has rejected the token, in which case the user is unknown
 * @param storesHeaders true for an editor that stores the headers of its tabs, in which a user types real tokens
 */
export async function chooseEditorStorage(
  spaces: readonly SpaceDescription[] | null,
  { storesHeaders = false } = {},
): Promise<void> {
  const { token } = getTokenState();
  const { withoutToken, hasViewAs } = await loadPageAccess();

  // "View as" lets a developer impersonate users on a local gateway. All these identities are the same person.
  const isImpersonating = token !== null && decodeViewer(token) !== null;
  const needsNoSignIn = token === null && (withoutToken === 'unrestricted' || hasViewAs);
  const hasSingleUser = isImpersonating || needsNoSignIn;
  const mayStoreTokens = storesHeaders && withoutToken !== 'unrestricted';
  if (spaces !== null && hasSingleUser && !mayStoreTokens) return;

  Object.defineProperty(window, 'localStorage', { get: () => sessionStorage });
  // The Back button can restore the page from memory, with the data of a previous user.
  addEventListener('pageshow', ({ persisted }) => {
    if (persisted) location.reload();
  });
}

/** Removes what the editors have stored in this browser tab. */
export function clearEditorStorage(): void {
  writeStorage('mutations', null);
  try {
    for (const key of Object.keys(sessionStorage)) {
      const isEditorKey = key.startsWith('graphiql:') || key === 'graphql-playground';
      if (isEditorKey) sessionStorage.removeItem(key);
    }
  } catch {
    // The browser blocks the storage, so there is nothing to remove.
  }
}
