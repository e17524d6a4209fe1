/* The storage of GraphiQL, which several browser tabs can use at once without erasing each other's queries. */

import type { Storage as GraphiqlStorage } from '@graphiql/toolkit';
import { asObject, parseJson } from '../../src/base/json.js';
import { createIdempotencyKey as createId } from '../../src/client/operation.js';
import { ConcurrentList, type ListEntry } from '../concurrent-list.js';

type Item = Readonly<Record<string, unknown>>;

const tabsKey = 'graphiql:tabState';

/** The keys whose JSON has a list, with the name of that list. */
const listNamesByKey = new Map([
  [tabsKey, 'tabs'],
  ['graphiql:queries', 'queries'],
  ['graphiql:favorites', 'favorites'],
]);

/** GraphiQL stores these texts of the selected tab a second time, and opens with them. Each browser tab has its own. */
const textNames = ['query', 'variables', 'headers'];
const textKeys = new Set(textNames.map((name) => `graphiql:${name}`));

const chooseStorage = (key: string): Storage => (textKeys.has(key) ? sessionStorage : localStorage);

/** Must be called after `chooseEditorStorage`. */
export function openStorage(): GraphiqlStorage {
  const lists = new Map<string, ConcurrentList<Item>>();
  selectLastUsedTab();
  // The page has no control that could leave a stored view "Table": see page.css.
  localStorage.removeItem('graphiql:responseView');

  return {
    getItem(key) {
      const text = chooseStorage(key).getItem(key);
      const isFirstRead = listNamesByKey.has(key) && !lists.has(key);
      if (isFirstRead) lists.set(key, new ConcurrentList(parseEntries(key, text), createId));
      return text;
    },
    setItem(key, text) {
      const list = lists.get(key);
      chooseStorage(key).setItem(key, list === undefined ? text : mergeWithStored(list, { key, text }));
    },
    removeItem: (key) => chooseStorage(key).removeItem(key),
    clear() {
      for (const storage of [localStorage, sessionStorage]) {
        for (const key of listOwnKeys(storage)) storage.removeItem(key);
      }
    },
    get length() {
      return listOwnKeys(localStorage).length;
    },
  };
}

const listOwnKeys = (storage: Storage): readonly string[] =>
  Object.keys(storage).filter((key) => key.startsWith('graphiql:'));

/** Gives a new browser tab the texts of the tab that was selected last. Otherwise a reload would open what another browser tab has selected. */
function selectLastUsedTab(): void {
  if ([...textKeys].some((key) => sessionStorage.getItem(key) !== null)) return;

  const text = localStorage.getItem(tabsKey);
  const { activeTabIndex } = asObject(parseJson(text ?? ''));
  const tab = parseEntries(tabsKey, text)[Number(activeTabIndex)]?.value;
  for (const name of textNames) {
    const value = tab?.[name];
    if (typeof value === 'string' && value !== '') sessionStorage.setItem(`graphiql:${name}`, value);
  }
}

function parseEntries(key: string, text: string | null): readonly ListEntry<Item>[] {
  const items = asObject(parseJson(text ?? ''))[listNamesByKey.get(key) ?? ''];
  if (!Array.isArray(items)) return [];

  return items.map(asObject).map((value) => {
    const content = JSON.stringify([...textNames, 'label'].map((name) => value[name] ?? ''));
    // An operation in the history has no id.
    return { id: typeof value['id'] === 'string' ? value['id'] : content, content, value };
  });
}

function mergeWithStored(list: ConcurrentList<Item>, { key, text }: { key: string; text: string }): string {
  const state = asObject(parseJson(text));
  const own = parseEntries(key, text);
  const merged = list.merge(own, parseEntries(key, localStorage.getItem(key)));
  if (key !== tabsKey)
    return JSON.stringify({ [listNamesByKey.get(key) ?? '']: merged.map(({ value }) => value) });

  const selectedId = list.getStoredId(own[Number(state['activeTabIndex'])]?.id ?? '');
  const selectedIndex = merged.findIndex(({ id }) => id === selectedId);
  const tabs = merged.map(({ id, value }) => ({ ...value, id }));
  // GraphiQL cannot open without a tab. Two pages can have closed each other's last tab.
  return tabs.length === 0 ? text : JSON.stringify({ tabs, activeTabIndex: Math.max(selectedIndex, 0) });
}
