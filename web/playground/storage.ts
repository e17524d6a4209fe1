/* Lets several browser tabs use the storage of Playground at once, without erasing each other's queries. */

import { asObject, parseJson } from '../../src/base/json.js';
import { createIdempotencyKey as createId } from '../../src/client/operation.js';
import { ConcurrentList, type ListEntry } from '../concurrent-list.js';
import { gatewayEndpoint } from './transport.js';

type Item = Readonly<Record<string, unknown>>;

/** Playground stores its whole state in one JSON text, which has a workspace for the URL of each gateway. */
const stateKey = 'graphql-playground';

/** The properties of a tab, and of an operation in the history, that the user sets. */
const contentNames = ['name', 'query', 'variables', 'headers', 'starred'];

/** True if an earlier visit has stored tabs for this gateway. */
export const hasStoredTabs = (): boolean => parseState(localStorage.getItem(stateKey)).tabs.length > 0;

/** Must be called after `chooseEditorStorage`, and directly after Playground's script has read the storage. */
export function mergeStoredState(): void {
  const loaded = parseState(localStorage.getItem(stateKey));
  const tabList = new ConcurrentList(loaded.tabs, createId);
  const historyList = new ConcurrentList(loaded.history, createId);
  let knownSettings = loaded.root['settingsString'];

  function merge(text: string): string {
    const own = parseState(text);
    const stored = parseState(localStorage.getItem(stateKey));
    if (own.tabs.length === 0) return text;

    const mergedTabs = tabList.merge(own.tabs, stored.tabs);
    // Playground cannot open without a tab. Two pages can have closed each other's last tab.
    const tabs = mergedTabs.length === 0 ? own.tabs : mergedTabs;
    const selectedId = tabList.getStoredId(String(own.sessions['selectedSessionId']));
    const selectedTab = tabs.find(({ id }) => id === selectedId) ?? tabs[0];
    const workspace = {
      ...own.workspace,
      sessions: { ...own.sessions, sessions: toItemsById(tabs), selectedSessionId: selectedTab?.id },
      history: toItemsById(historyList.merge(own.history, stored.history)),
    };

    const ownSettings = own.root['settingsString'];
    const settingsString = ownSettings === knownSettings ? stored.root['settingsString'] : ownSettings;
    knownSettings = ownSettings;

    const workspaces = { ...own.workspaces, ...stored.workspaces, [gatewayEndpoint]: workspace };
    return JSON.stringify({ ...own.root, settingsString: settingsString ?? ownSettings, workspaces });
  }

  // Playground has no option for its storage, and an assignment to `localStorage.setItem` would only store an item.
  const setItem = localStorage.setItem.bind(localStorage);
  const setOtherItem: Storage['setItem'] = Reflect.get(Storage.prototype, 'setItem');
  Storage.prototype.setItem = function (key, text) {
    if (key === stateKey) setItem(key, merge(text));
    else setOtherItem.call(this, key, text);
  };
}

function parseState(text: string | null) {
  const root = asObject(parseJson(text ?? ''));
  const workspaces = asObject(root['workspaces']);
  const workspace = asObject(workspaces[gatewayEndpoint]);
  const sessions = asObject(workspace['sessions']);
  const tabs = toEntries(sessions['sessions']);
  return { root, workspaces, workspace, sessions, tabs, history: toEntries(workspace['history']) };
}

function toEntries(itemsById: unknown): readonly ListEntry<Item>[] {
  return Object.entries(asObject(itemsById)).map(([id, item]) => {
    const value = asObject(item);
    return { id, content: JSON.stringify(contentNames.map((name) => value[name] ?? '')), value };
  });
}

const toItemsById = (entries: readonly ListEntry<Item>[]): Item =>
  Object.fromEntries(entries.map(({ id, value }) => [id, { ...value, id }]));
