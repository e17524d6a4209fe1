/* The entry point of the GraphiQL page. */

import 'graphiql/setup-workers/vite';
import 'graphiql/style.css';
import './page.css';
import { type Fetcher, StorageAPI } from '@graphiql/toolkit';
import { GraphiQL } from 'graphiql';
import { getOperationAST } from 'graphql';
import { createElement, useEffect, useState } from 'react';
import { createRoot } from 'react-dom/client';
import { repairKeys } from '../editor-keys.js';
import { ignoreRepeatedPresses } from '../editor-mutations.js';
import { decideDelivery, listOperations, parseOrNull } from '../editor-operation.js';
import { toErrorResult } from '../editor-results.js';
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
import { findFocusedEditor, hintSelector } from './monaco.js';
import { openStorage } from './storage.js';
import { noteTabs, runInSelectedTab, stopOutdatedRun, type Tabs } from './tab-runs.js';
import { gatewayEndpoint, openTransport, post, type RunOperation } from './transport.js';
import { parseIntrospection, repairWorkerSchema } from './worker-schema.js';

/** Simulates GraphiQL's keyboard shortcut. Passing a new `fetcher` would close the open page of the documentation. */
function reloadSchema(): void {
  dispatchEvent(new KeyboardEvent('keydown', { ctrlKey: true, key: 'R' }));
}

/**
 * Creates the function through which GraphiQL sends its requests. That function parses the text again, because GraphiQL debounces its own
 * parser: right after an edit it could use the previous operation name, or send a subscription over HTTP.
 */
function createFetcher(runOperation: RunOperation): Fetcher {
  return ({ query, variables = {}, operationName: givenName = null }, options) => {
    const document = parseOrNull(query);
    const operations = document === null ? [] : listOperations(document);
    const operationName = operations.length === 1 ? (operations[0]?.name?.value ?? null) : givenName;
    const headerEntries = Object.entries(options?.headers ?? {});
    const headers = Object.fromEntries(headerEntries.map(([name, value]) => [name.toLowerCase(), value]));
    const request = { endpoint: gatewayEndpoint, headers, body: { query, variables, operationName } };

    // GraphiQL passes a document with each operation of a tab, but not with its own request for the schema.
    const loadsSchema = givenName === 'IntrospectionQuery' && options?.documentAST === undefined;
    if (loadsSchema) {
      const fetchText = async (): Promise<string> => (await post(request, null)).text();
      return parseIntrospection(loadSchemaText(fetchText, reloadSchema)).catch(toErrorResult);
    }

    const delivery = decideDelivery(document === null ? null : getOperationAST(document, operationName));
    return runInSelectedTab((listener) => runOperation({ ...request, delivery }, listener), delivery);
  };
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
  const fetcher = createFetcher(openTransport());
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
  const logo = createElement(GraphiQL.Logo, null, createElement(PageLinks));
  repairWorkerSchema();
  createRoot(root).render(createElement(GraphiQL, { fetcher, storage, defaultTabs, onTabChange }, logo));
  ignoreRepeatedPresses('.graphiql-execute-button');
  repairKeys({ hintSelector, findFocusedEditor, stopOutdatedRun });

  reportGatewayProblems();
  void watchSchema(reloadSchema);
}
