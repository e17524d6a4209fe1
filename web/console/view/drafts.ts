import { clearEditorStorage } from '../../editor-storage.js';
import { readStorage, writeStorage } from '../../tab-storage.js';
import { clearToken } from '../../token-store.js';
import type { ChildEdits } from '../state/child-forms.js';
import type { Edits } from '../state/record-form.js';

/** The unfinished work of one dialog. It lasts in this browser tab until it is saved or discarded, or the user changes. */
export interface Draft {
  readonly edits: Edits;
  readonly children?: ChildEdits;
  /** The input, as JSON, of a mutation with an unknown outcome. */
  readonly sent: { readonly input: string; readonly idempotencyKey: string } | null;
}

interface Store {
  readonly user: string | null;
  readonly drafts: Readonly<Record<string, Draft>>;
}

let store: Store = JSON.parse(readStorage('drafts') ?? 'null') ?? { user: null, drafts: {} };

function save(next: Store): void {
  store = next;
  const isEmpty = next.user === null && Object.keys(next.drafts).length === 0;
  writeStorage('drafts', isEmpty ? null : JSON.stringify(next));
}

export const readDraft = (name: string): Draft => store.drafts[name] ?? { edits: {}, sent: null };

/** Null removes the draft. */
export function writeDraft(name: string, changes: Partial<Draft> | null): void {
  const { [name]: _replaced, ...others } = store.drafts;
  save({
    ...store,
    drafts: changes === null ? others : { ...others, [name]: { ...readDraft(name), ...changes } },
  });
}

/** Drops the drafts, editor tabs and address of the previous user, unless this verified token has the same subject. */
export function setUser(token: string | null): void {
  const user = token === null ? null : subjectOf(token);
  if (user === store.user) return;
  if (store.user !== null) history.replaceState(null, '', location.pathname);
  clearEditorStorage();
  save({ user, drafts: {} });
}

/** Continues without a token. */
export function signOut(): void {
  setUser(null);
  clearToken();
}

/** For a new viewer. The address stays, so that the same list can be compared. */
export const dropDrafts = (): void => save({ user: null, drafts: {} });

function subjectOf(token: string): string {
  const [, claims = ''] = token.replaceAll('-', '+').replaceAll('_', '/').split('.');
  try {
    return JSON.parse(atob(claims)).sub;
  } catch {
    // No JWT: only the same token is the same user.
    return token;
  }
}
