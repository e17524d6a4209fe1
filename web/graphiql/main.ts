/* The entry point of the GraphiQL page. */

import 'graphiql/setup-workers/vite';
import 'graphiql/style.css';
import './page.css';
import { StorageAPI, type Transport, type TransportRequest, type TransportResponse } from '@graphiql/toolkit';
import { GraphiQL, HISTORY_PLUGIN } from 'graphiql';
import { type ExecutionResult, getOperationAST } from 'graphql';
import { createElement, Fragment, useEffect, useState } from 'react';
import { createRoot } from 'react-dom/client';
import { asObject } from '../../src/base/json.js';
import { repairKeys } from '../editor-keys.js';
import { ignoreRepeatedPresses } from '../editor-mutations.js';
import { decideDelivery, type EditorRequest, parseOrNull } from '../editor-operation.js';
import { type ResultListener, toErrorResult } from '../editor-results.js';
import { loadSchemaText } from '../editor-schema.js';
import { reportGatewayProblems } from '../editor-status.js';
import { chooseEditorStorage } from '../editor-storage.js';
import { restoreUnsettled } from '../editor-unsettled.js';
import { renderViewAs } from '../editor-view-as.js';
import { fetchReferredIds } from '../example-references.js';
import { buildEditorExamples, parseLinkedExamples } from '../examples.js';
import { fetchSpaces } from '../fetch-spaces.js';
import { loadProjectName, loadServedPages, watchSchema } from '../page-headers.js';
import { shareViewer } from '../viewer-sharing.js';
import { findFocusedEditor, hintSelector, MonacoWatcher, repairKeyboardEntry } from './monaco.js';
import { openStorage } from './storage.js';
import { noteTabs, runInSelectedTab, stopOutdatedRun, type Tabs } from './tab-runs.js';
import { gatewayEndpoint, openTransport, post, type RunOperation } from './transport.js';
import { confirmClosing, TypedTextGuard } from './typed-text.js';
import { parseIntrospection } from './worker-schema.js';

/** Simulates GraphiQL's keyboard shortcut. Passing a new `transport` would close the open page of the documentation. */
function reloadSchema(): void {
  dispatchEvent(new KeyboardEvent('keydown', { ctrlKey: true, key: 'R' }));
}

function toEditorRequest({
  query,
  variables = {},
  operationName = null,
  headers = {},
}: TransportRequest): EditorRequest {
  const headerEntries = Object.entries(headers).map(([name, value]) => [name.toLowerCase(), value]);
  return {
    endpoint: gatewayEndpoint,
    headers: Object.fromEntries(headerEntries),
    body: { query, variables, operationName },
  };
}

function toResponse(result: unknown, startedAt: number): TransportResponse {
  const body: ExecutionResult = asObject(result);
  return {
    ok: body.errors === undefined,
    body,
    timing: { totalMs: performance.now() - startedAt },
    size: {},
  };
}

/** Creates the object through which GraphiQL sends its requests. */
function createTransport(runOperation: RunOperation): Transport {
  async function* send(given: TransportRequest): AsyncGenerator<TransportResponse> {
    const startedAt = performance.now();
    const request = toEditorRequest(given);

    // GraphiQL passes a signal with each operation of a tab, but not with its own request for the schema.
    if (given.signal === undefined) {
      const fetchText = async (): Promise<string> => (await post(request, null)).text();
      const result = await parseIntrospection(loadSchemaText(fetchText, reloadSchema)).catch(toErrorResult);
      yield toResponse(result, startedAt);
      return;
    }

    const document = parseOrNull(given.query);
    const delivery = decideDelivery(
      document === null ? null : getOperationAST(document, given.operationName),
    );
    const run = (listener: ResultListener) => runOperation({ ...request, delivery }, listener);
    for await (const result of runInSelectedTab(run, { delivery, stopSignal: given.signal }))
      yield toResponse(result, startedAt);
  }
  return { url: gatewayEndpoint, method: 'POST', supportedMethods: ['POST'], send };
}

let shownTabIndex = 0;

function onTabChange(tabs: Tabs): void {
  noteTabs(tabs);
  // GraphiQL leaves a new tab out of view if the window is too narrow for all tabs.
  if (tabs.activeTabIndex === shownTabIndex) return;
  shownTabIndex = tabs.activeTabIndex;
  requestAnimationFrame(() =>
    document.querySelector('.graphiql-tab-active')?.scrollIntoView({ block: 'nearest' }),
  );
}

/**
 * Two plugins are left out. That for collections stores and exports the headers of a tab, in which a user types real tokens. The query
 * builder prints the query anew, which erases its comments, or all of it after a syntax error.
 */
const plugins = [HISTORY_PLUGIN];

const otherPages = [
  { href: './', name: 'Console' },
  { href: './playground', name: 'Playground' },
  { href: './schema.graphql', name: 'schema.graphql', download: 'schema.graphql' },
];

/** Resolves to the other pages that the gateway serves, or to all other pages if that is unknown. */
async function loadPageLinks(): Promise<typeof otherPages> {
  const servedPaths = await loadServedPages();
  if (servedPaths === null) return otherPages;
  return otherPages.filter(({ href }) => servedPaths.has(href.replace('./', '/')));
}

function PageLinks() {
  const [links, setLinks] = useState<typeof otherPages>([]);
  useEffect(() => {
    void loadPageLinks().then(setLinks);
  }, []);
  return createElement(
    'nav',
    { className: 'page-links', 'aria-label': 'Other pages' },
    createElement('div', { ref: renderViewAs }),
    links.map(({ name, ...attributes }) => createElement('a', { key: name, ...attributes }, name)),
  );
}

const root = document.querySelector('#root');
if (root !== null) {
  document.title = `GraphiQL · ${await loadProjectName()}`;
  await shareViewer();
  const transport = createTransport(openTransport());
  const spaces = await fetchSpaces();
  await chooseEditorStorage(spaces);
  const referredIds = await fetchReferredIds(spaces ?? []);

  restoreUnsettled();
  const storage = openStorage();
  const examplesFromLink = parseLinkedExamples(location.search);
  const examples = [...examplesFromLink, ...buildEditorExamples(spaces ?? [], referredIds)];
  // The query of a link is passed through the storage. GraphiQL would store an `initialQuery` only later, so an early reload would lose it.
  for (const { query, variables } of examplesFromLink) {
    const texts = new StorageAPI(storage);
    texts.set('query', query);
    texts.set('variables', variables ?? '');
  }
  // Removes the query from the URL, so that a reload shows the edited query instead of the linked query.
  history.replaceState(null, '', location.pathname);

  const defaultTabs = examples.map(({ query, variables = null }) => ({ query, variables }));
  const brand = createElement(PageLinks);
  const confirmCloseTab = (index: number) => confirmClosing(index, defaultTabs);
  const props = { transport, storage, plugins, brand, defaultTabs, onTabChange, confirmCloseTab };
  const editor = createElement(GraphiQL, props, createElement(TypedTextGuard));
  createRoot(root).render(createElement(Fragment, null, createElement(MonacoWatcher), editor));
  ignoreRepeatedPresses('.graphiql-execute-button-primary');
  repairKeys({ hintSelector, findFocusedEditor, stopOutdatedRun });
  repairKeyboardEntry();

  reportGatewayProblems();
  void watchSchema(reloadSchema);
}
