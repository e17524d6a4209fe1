import { clearEditorStorage } from '../../editor-storage.js';
import { readStorage, writeStorage } from '../../tab-storage.js';
import { clearToken } from '../../token-store.js';
import { getKnownSpaces } from '../api/known-spaces.js';
import { type DraftContent, renameDrafts } from '../state/outdated-drafts.js';
import { dropVersionEdits } from '../state/record-form.js';

/**
 * The unsaved input of one dialog. A draft survives a reload of the browser tab. It lasts until it is saved or discarded,
 * or another user signs in.
 */
export interface DialogDraft extends DraftContent {
  /** Says where the edits come from, if the user has not typed them. */
  readonly origin?: string | null;
  /** The mutation whose outcome is unknown, with its input as JSON. Null if there is no such mutation. */
  readonly sent: { readonly input: string; readonly idempotencyKey: string } | null;
}

interface DraftStore {
  /** The subject of the token that the drafts belong to. Null if no token was entered. */
  readonly user: string | null;
  readonly drafts: Readonly<Record<string, DialogDraft>>;
}

const storageKey = 'drafts';

let store = loadStore();

function loadStore(): DraftStore {
  const json = readStorage(storageKey);
  const saved: DraftStore | null = json === null ? null : JSON.parse(json);
  return saved ?? { user: null, drafts: {} };
}

function replaceStore(next: DraftStore): void {
  store = next;
  const isEmpty = next.user === null && Object.keys(next.drafts).length === 0;
  writeStorage(storageKey, isEmpty ? null : JSON.stringify(next));
}

/** Returns the draft with this name, or an empty draft. */
export const readDraft = (name: string): DialogDraft => store.drafts[name] ?? { edits: {}, sent: null };

/** Merges `changes` into the draft with this name. Null removes the draft. */
export function writeDraft(name: string, changes: Partial<DialogDraft> | null): void {
  const drafts = { ...store.drafts };
  if (changes === null) delete drafts[name];
  else drafts[name] = { ...readDraft(name), ...changes };
  replaceStore({ ...store, drafts });
}

/** Drops the values of earlier versions from all drafts, so that a later edit does not save them unnoticed. Typed input stays. */
export function dropAbandonedVersions(): void {
  for (const [name, { edits }] of Object.entries(store.drafts)) {
    writeDraft(name, { edits: dropVersionEdits(edits), origin: null });
  }
}

/** Moves the input of renamed spaces and fields to their present names. */
export function followRenames(): void {
  replaceStore({ ...store, drafts: renameDrafts(store.drafts, getKnownSpaces()) });
}

/**
 * Switches to the user of a token that the gateway has verified, or to no user for null. If the user changes, drops what
 * the previous user has left: drafts, tabs of the GraphQL editors, and the choices in the URL.
 */
export function switchUser(token: string | null): void {
  const user = token === null ? null : readTokenSubject(token);
  if (user === store.user) return;

  if (store.user !== null) history.replaceState(null, '', location.pathname);
  clearEditorStorage();
  replaceStore({ user, drafts: {} });
}

/** True if the token belongs to the user whose work this tab has. */
export const isCurrentUser = (token: string): boolean => readTokenSubject(token) === store.user;

/** Forgets the token and the work of its user. The console continues without a token. */
export function signOut(): void {
  switchUser(null);
  clearToken();
}

/**
 * Drops all drafts when a developer impersonates another user with "View as". Unlike `switchUser`, keeps the URL, so that the developer
 * can compare what both users see in the same list.
 */
export const dropDrafts = (): void => replaceStore({ user: null, drafts: {} });

/** Returns the `sub` claim of a JWT. For any other token, returns the token itself. */
function readTokenSubject(token: string): string {
  const [, claimsBase64Url = ''] = token.split('.');
  const claimsBase64 = claimsBase64Url.replaceAll('-', '+').replaceAll('_', '/');
  try {
    return JSON.parse(atob(claimsBase64)).sub;
  } catch {
    return token;
  }
}
