/*
 * The entry point of the GraphiQL page. Queries and mutations use HTTP, and subscriptions use a WebSocket. Queries with `@live` use
 * server-sent events, as do subscriptions if WebSockets are blocked or the tab has its own token.
 */

import 'graphiql/setup-workers/vite';
import 'graphiql/style.css';
import './page.css';
import { createGraphiQLFetcher, isAsyncIterable, StorageAPI, type Fetcher } from '@graphiql/toolkit';
import { GraphiQL } from 'graphiql';
import { getOperationAST, parse, type DocumentNode } from 'graphql';
import { createClient } from 'graphql-sse';
import { h, render } from 'preact';
import { createElement, useEffect, useState } from 'react';
import { createRoot } from 'react-dom/client';
import { repairKeys } from '../editor-keys.js';
import { decideDelivery, listOperations } from '../editor-operation.js';
import { loadSchemaText } from '../editor-schema.js';
import { clearNotice, showNotice } from '../editor-status.js';
import { chooseEditorStorage } from '../editor-storage.js';
import { fetchReferredIds } from '../example-references.js';
import { buildEditorExamples, parseLinkedExamples } from '../examples.js';
import { loadProjectName, loadServedPages, watchSchema } from '../page-headers.js';
import { waitBeforeReconnect, createReconnectingClient } from '../socket-client.js';
import { probeSockets } from '../socket-probe.js';
import { fetchSpaces } from '../fetch-spaces.js';
import { toGatewayUrl } from '../gateway-url.js';
import { writeStorage } from '../tab-storage.js';
import { fetchWithToken, obtainToken, reportRefusal } from '../token-renewal.js';
import { getTokenState } from '../token-store.js';
import { ViewAs } from '../view-as.js';
import { findFocusedEditor, hintSelector } from './monaco.js';
import { endWithTab, noteTabs, stopOutdatedRun, type Tabs } from './tab-runs.js';
import { parseIntrospection, repairWorkerSchema } from './worker-schema.js';

const url = toGatewayUrl('graphql').href;

/** Resolves to the token from the console or from "View as". While the provider is unavailable, that token can have expired. */
const getToken = (): Promise<string | null> => obtainToken().catch(() => getTokenState().token);

/** Whether WebSockets work: `blocked` while all attempts have failed, and permanently `usable` after the first successful connection. */
let socketSupport: 'unknown' | 'blocked' | 'usable' = 'unknown';

const wsClient = createReconnectingClient({
  url,
  getToken,
  onTokenRejected(token, reason) {
    reportRefusal(token, reason);
    const { session } = getTokenState();
    if (session?.refreshToken != null) return true;

    const remedy = session === null ? 'enter a token' : 'sign in again';
    showNotice(
      'connection',
      `${reason}. To use subscriptions, ${remedy} in the console in this browser tab.`,
    );
    return false;
  },
  onStateChange(state) {
    if (state === 'connected') {
      socketSupport = 'usable';
      clearNotice('connection');
    } else if (socketSupport === 'usable') {
      showNotice('connection', 'Gateway unreachable. Reconnecting automatically.');
    } else {
      socketSupport = 'blocked';
      void probeSockets({ onBlocked: reportBlockedSockets });
    }
  },
});

function reportBlockedSockets(): void {
  if (socketSupport === 'blocked')
    showNotice('connection', 'WebSockets do not connect. Subscriptions use event streams.');
}

const hasOwnToken = (headers?: HeadersInit): boolean => new Headers(headers).has('authorization');

/** Sends the stored token, unless the user has entered a token as a header. */
function fetchAsUser(target: string, init?: RequestInit): Promise<Response> {
  return hasOwnToken(init?.headers) ? fetch(target, init) : fetchWithToken(target, init);
}

const sendOverHttpOrSocket = createGraphiQLFetcher({
  url,
  wsClient,
  fetch: (_input: RequestInfo | URL, init?: RequestInit) => fetchAsUser(url, init),
});

async function fetchText(params: object, headers: object): Promise<string> {
  const accept = 'application/graphql-response+json, application/json;q=0.9';
  const response = await fetchAsUser(url, {
    method: 'POST',
    headers: { 'content-type': 'application/json', accept, ...headers },
    body: JSON.stringify(params),
  });
  return response.text();
}

/** Simulates GraphiQL's keyboard shortcut. Passing a new `fetcher` would close the open page of the documentation. */
function reloadSchema(): void {
  dispatchEvent(new KeyboardEvent('keydown', { ctrlKey: true, key: 'R' }));
}

/**
 * Sends an operation over the transport that suits it. The text is parsed here again, because GraphiQL debounces its own parser: right
 * after an edit it could use the previous operation name, or send a subscription over HTTP.
 */
const fetcher: Fetcher = async (params, options) => {
  const headers = options?.headers ?? {};
  // GraphiQL passes a document with each operation of a tab, but not with its own request for the schema.
  const loadsSchema = params.operationName === 'IntrospectionQuery' && options?.documentAST === undefined;
  if (loadsSchema) return parseIntrospection(loadSchemaText(() => fetchText(params, headers), reloadSchema));

  const document = parseOrNull(params.query);
  if (document === null) return sendOverHttpOrSocket(params, options);

  const operations = listOperations(document);
  const chosenName = operations.length === 1 ? operations[0]?.name?.value : params.operationName;
  const operationName = chosenName ?? null;
  const delivery = decideDelivery(getOperationAST(document, operationName));

  const canUseSocket = socketSupport !== 'blocked' && !hasOwnToken(headers);
  if (delivery === 'live' || (delivery === 'events' && !canUseSocket)) {
    const client = createClient({
      url: `${url}/stream`,
      headers,
      fetchFn: fetchAsUser,
      retry: waitBeforeReconnect,
    });
    // The types of graphql-sse allow no null as the name.
    const request = { query: params.query, variables: params.variables, operationName: operationName ?? '' };
    return endWithTab(client.iterate(request), delivery);
  }

  const response = sendOverHttpOrSocket({ ...params, operationName }, { ...options, documentAST: document });
  const results = await response;
  // Only an operation with the name `IntrospectionQuery` has a plain result.
  return isAsyncIterable(results) ? endWithTab(results, delivery) : results;
};

function parseOrNull(text: string): DocumentNode | null {
  try {
    return parse(text);
  } catch {
    // The gateway reports the syntax error.
    return null;
  }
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

/** Discards what belongs to the previous identity: its unsaved drafts in the console, and, by reloading, its results and connections. */
function onViewerChange(): void {
  writeStorage('drafts', null);
  location.reload();
}

/** Mounts the "View as" button inside this React page. The button is a Preact component, because it is shared with the console. */
function renderViewAs(element: HTMLElement | null): void {
  if (element !== null) render(h(ViewAs, { onChange: onViewerChange }), element);
}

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
  const spaces = await fetchSpaces();
  await chooseEditorStorage(spaces);
  const referredIds = await fetchReferredIds(spaces ?? []);

  const storage = new StorageAPI();
  const examplesFromLink = parseLinkedExamples(location.search);
  const examples = [...examplesFromLink, ...buildEditorExamples(spaces ?? [], referredIds)];
  // The query of a link is passed through the storage. GraphiQL would store an `initialQuery` only later, so an early reload would lose it.
  for (const { query, variables } of examplesFromLink) {
    storage.set('query', query);
    storage.set('variables', variables ?? '');
  }
  // Removes the query from the URL, so that a reload shows the edited query instead of the linked query.
  history.replaceState(null, '', location.pathname);

  const defaultTabs = examples.map(({ query, variables = null }) => ({ query, variables }));
  const logo = createElement(GraphiQL.Logo, null, createElement(PageLinks));
  repairWorkerSchema();
  createRoot(root).render(createElement(GraphiQL, { fetcher, defaultTabs, onTabChange }, logo));
  repairKeys({ hintSelector, findFocusedEditor, stopOutdatedRun });

  void watchSchema(reloadSchema);
}
