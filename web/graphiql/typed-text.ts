/*
 * Keeps the controls of GraphiQL from destroying typed text. By themselves, they replace the text of an editor in a way that also
 * empties its undo stack.
 * - "Merge fragments" would drop all comments, and is turned off.
 * - "Prettify editors" is replaced. It would also overwrite what is typed, or another tab, while it loads its formatter.
 * - An entry of the history opens in a new tab.
 * - Closing a tab with the user's own text needs a confirmation.
 */

import {
  formatJSONC,
  type MonacoEditor,
  type TabsState,
  useGraphiQL,
  useGraphiQLActions,
  useMonaco,
} from '@graphiql/react';
import { useEffect, useLayoutEffect } from 'react';
import { clearNotice, showNotice } from '../editor-status.js';
import { listWritableEditors, serializeTab } from './monaco.js';

interface TabTexts {
  readonly query: string | null;
  readonly variables?: string | null;
}

const prettifyButton = ".graphiql-tab-strip-action[aria-label='Prettify editors']";
const historyEntry = '.graphiql-history-item-label';

let openTabs: TabsState['tabs'] = [];

/** Must be a child of GraphiQL. */
export function TypedTextGuard(): null {
  const { monaco } = useMonaco();
  const actions = useGraphiQLActions();
  const headerEditor = useGraphiQL((state) => state.headerEditor);
  const tabs = useGraphiQL((state) => state.tabs);

  useEffect(() => {
    openTabs = tabs;
  }, [tabs]);

  // A layout effect runs before the effects in which GraphiQL creates its editors.
  useLayoutEffect(() => {
    const listener = monaco?.editor.onDidCreateEditor(replaceActions);
    return () => listener?.dispose();
  }, [monaco]);

  useEffect(() => {
    const controller = new AbortController();
    const { signal } = controller;
    addEventListener('click', replacePrettifyClick, { capture: true, signal });
    openHistoryInNewTab(() => {
      // An entry without headers runs with those that the user has typed, such as a token.
      const headers = headerEditor?.getValue() ?? '';
      actions.addTab();
      headerEditor?.setValue(headers);
    }, signal);
    return () => controller.abort();
  }, [actions, headerEditor]);
  return null;
}

/** Says whether a tab may be closed. Asks the user, unless the tab is empty or an unchanged example. */
export function confirmClosing(tabIndex: number, examples: readonly TabTexts[]): boolean {
  const tab = openTabs[tabIndex];
  if (tab === undefined) return true;
  const join = ({ query, variables }: TabTexts) => `${query ?? ''}${variables ?? ''}`.trim();
  const hasOwnText = join(tab) !== '' && !examples.map(join).includes(join(tab));
  return !hasOwnText || confirm('Close this tab, and discard its text?');
}

const isClickOn = ({ target }: Event, selector: string): boolean =>
  target instanceof Element && target.closest(selector) !== null;

/** Further entries use the same tab, until the user edits it. */
function openHistoryInNewTab(addTab: () => void, signal: AbortSignal): void {
  let textsFromHistory: string | null = null;

  function makeRoom(click: Event): void {
    if (!isClickOn(click, historyEntry)) return;
    const isEmpty = listWritableEditors().every((editor) => editor.getValue().trim() === '');
    if (!isEmpty && serializeTab() !== textsFromHistory) addTab();
  }
  function noteTexts(click: Event): void {
    if (isClickOn(click, historyEntry)) textsFromHistory = serializeTab();
  }
  // GraphiQL handles the click between these two listeners.
  addEventListener('click', makeRoom, { capture: true, signal });
  addEventListener('click', noteTexts, { signal });
}

/** An action is a command of an editor, with its key and its entries in the menus. GraphiQL adds its actions to each new editor. */
function replaceActions(editor: object): void {
  if (!hasActions(editor)) return;
  const addAction = editor.addAction.bind(editor);
  editor.addAction = (action) => {
    if (action.id === 'graphql-merge') return { dispose: () => undefined };
    return addAction(action.id === 'graphql-prettify' ? { ...action, run: prettifyEditors } : action);
  };
}

const hasActions = (editor: object): editor is Pick<MonacoEditor, 'addAction'> => 'addAction' in editor;

function replacePrettifyClick(click: Event): void {
  if (!isClickOn(click, prettifyButton)) return;
  click.stopPropagation();
  void prettifyEditors();
}

async function prettifyEditors(): Promise<void> {
  clearNotice('prettify');
  await Promise.all(listWritableEditors().map(prettify));
}

/** Formats the text of an editor as one step that can be undone, unless the text changes meanwhile. */
async function prettify(editor: ReturnType<typeof listWritableEditors>[number]): Promise<void> {
  const model = editor.getModel();
  const text = editor.getValue();
  if (model === null || text.trim() === '') return;

  try {
    const format = model.getLanguageId() === 'graphql' ? formatQuery : formatJSONC;
    const formatted = await format(text);
    if (editor.getValue() !== text || formatted === text) return;
    editor.pushUndoStop();
    editor.executeEdits('prettify', [{ range: model.getFullModelRange(), text: formatted }]);
    editor.pushUndoStop();
  } catch (error) {
    // The further lines of a syntax error quote the text.
    const [reason] = (error instanceof Error ? error.message : String(error)).split('\n');
    showNotice('prettify', `Cannot prettify. ${reason}`);
    const listener = model.onDidChangeContent(() => {
      listener.dispose();
      clearNotice('prettify');
    });
  }
}

async function formatQuery(query: string): Promise<string> {
  const [prettier, plugin] = await Promise.all([
    import('prettier/standalone'),
    import('prettier/plugins/graphql'),
  ]);
  return prettier.format(query, { parser: 'graphql', plugins: [plugin] });
}
