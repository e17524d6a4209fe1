/*
 * The entry point of the GraphiQL page. Queries and mutations use HTTP, and subscriptions use a WebSocket. Queries with `@live` use
 * server-sent events, as do subscriptions if WebSockets are blocked.
 */

import 'graphiql/setup-workers/vite';
import 'graphiql/style.css';
import './page.css';
import { createGraphiQLFetcher, StorageAPI, type Fetcher } from '@graphiql/toolkit';
import { GraphiQL } from 'graphiql';
import { getOperationAST, Kind, OperationTypeNode, parse, type DocumentNode } from 'graphql';
import { createClient } from 'graphql-sse';
import { h, render } from 'preact';
import { createElement, useEffect, useState } from 'react';
import { createRoot } from 'react-dom/client';
import { chooseEditorStorage } from '../editor-storage.js';
import { buildEditorExamples, parseLinkedExamples } from '../examples.js';
import { loadProjectName, loadServedPages, watchSchema } from '../page-headers.js';
import { waitBeforeReconnect, createReconnectingClient } from '../socket-client.js';
import { fetchSpaces } from '../fetch-spaces.js';
import { toGatewayUrl } from '../gateway-url.js';
import { writeStorage } from '../tab-storage.js';
import { fetchWithToken, obtainToken, reportRefusal } from '../token-renewal.js';
import { getTokenState } from '../token-store.js';
import { ViewAs } from '../view-as.js';

const url = toGatewayUrl('graphql').href;
const statusLine = document.querySelector('#link');

function showStatus(text: string): void {
  if (statusLine !== null) statusLine.textContent = text;
}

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
    showStatus(`${reason}. To use subscriptions, ${remedy} in the console in this browser tab.`);
    return false;
  },
  onStateChange(state) {
    if (state === 'connected') {
      socketSupport = 'usable';
      showStatus('');
    } else if (socketSupport === 'usable') {
      showStatus('Gateway unreachable. Reconnecting automatically.');
    } else {
      socketSupport = 'blocked';
      showStatus('WebSockets do not connect. Subscriptions use event streams.');
    }
  },
});

const streamClient = createClient({
  url: `${url}/stream`,
  fetchFn: fetchWithToken,
  retry: waitBeforeReconnect,
});

const sendOverHttpOrSocket = createGraphiQLFetcher({
  url,
  wsClient,
  fetch(input: RequestInfo | URL, init?: RequestInit) {
    // A header that the user enters overrides the stored token.
    const hasOwnToken = new Headers(init?.headers).has('authorization');
    return hasOwnToken ? fetch(input, init) : fetchWithToken(url, init);
  },
});

/**
 * Sends an operation over the transport that suits it. The text is parsed here again, because GraphiQL debounces its own parser: right
 * after an edit it could use the previous operation name, or send a subscription over HTTP.
 */
const fetcher: Fetcher = (params, options) => {
  const document = parseOrNull(params.query);
  if (document === null) return sendOverHttpOrSocket(params, options);

  const operations = document.definitions.filter(
    (definition) => definition.kind === Kind.OPERATION_DEFINITION,
  );
  const chosenName = operations.length === 1 ? operations[0]?.name?.value : params.operationName;
  const operationName = chosenName ?? null;
  const operation = getOperationAST(document, operationName);

  const isLive = operation?.directives?.some(({ name }) => name.value === 'live') === true;
  const isSubscription = operation?.operation === OperationTypeNode.SUBSCRIPTION;
  if (isLive || (isSubscription && socketSupport === 'blocked')) {
    return streamClient.iterate({
      query: params.query,
      variables: params.variables,
      // The types of graphql-sse allow no null here.
      operationName: operationName ?? '',
    });
  }
  return sendOverHttpOrSocket({ ...params, operationName }, { ...options, documentAST: document });
};

function parseOrNull(text: string): DocumentNode | null {
  try {
    return parse(text);
  } catch {
    // The gateway reports the syntax error.
    return null;
  }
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

  const storage = new StorageAPI();
  const examplesFromLink = parseLinkedExamples(location.search);
  const examples = [...examplesFromLink, ...buildEditorExamples(spaces ?? [])];
  // The query of a link is passed through the storage. GraphiQL would store an `initialQuery` only later, so an early reload would lose it.
  for (const { query, variables } of examplesFromLink) {
    storage.set('query', query);
    storage.set('variables', variables ?? '');
  }
  // Removes the query from the URL, so that a reload shows the edited query instead of the linked query.
  history.replaceState(null, '', location.pathname);

  const defaultTabs = examples.map(({ query, variables = null }) => ({ query, variables }));
  const logo = createElement(GraphiQL.Logo, null, createElement(PageLinks));
  createRoot(root).render(createElement(GraphiQL, { fetcher, defaultTabs }, logo));

  // Reloads the schema by simulating GraphiQL's keyboard shortcut. Passing a new `fetcher` would close the open page of the documentation.
  void watchSchema(() => dispatchEvent(new KeyboardEvent('keydown', { ctrlKey: true, key: 'R' })));
}
