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
import { examplesFor, linkedExamples } from '../examples.js';
import { projectName, servedPages, watchSchema } from '../page-headers.js';
import { authorizationHeader, backoff, createSocketClient } from '../socket-client.js';
import { fetchSpaces } from '../fetch-spaces.js';
import { gatewayUrl } from '../gateway-url.js';
import { writeStorage } from '../tab-storage.js';
import { rejectToken, tokenState } from '../token-store.js';
import { ViewAs } from '../view-as.js';

const url = gatewayUrl('graphql').href;
const link = document.querySelector('#link');
const showStatus = (text: string) => {
  if (link !== null) link.textContent = text;
};
/** Entered in the console, or chosen with "View as". */
const { token } = tokenState();
/** `blocked`: the gateway has sent this page, but no WebSocket has reached it. */
let socket: 'new' | 'blocked' | 'usable' = 'new';
const wsClient = createSocketClient({
  url,
  token,
  onTokenRejected(reason) {
    rejectToken(token, reason);
    showStatus(`${reason}. To use subscriptions, enter a token in the console in this browser tab.`);
  },
  onStateChange(state) {
    if (socket !== 'usable') socket = state === 'connected' ? 'usable' : 'blocked';
    if (socket === 'blocked')
      return showStatus('WebSockets do not connect. Subscriptions use event streams.');
    showStatus(state === 'connected' ? '' : 'Gateway unreachable. Reconnecting automatically.');
  },
});
const streamClient = createClient({
  url: `${url}/stream`,
  headers: authorizationHeader(token),
  retry: backoff,
});
const send = createGraphiQLFetcher({
  url,
  wsClient,
  fetch(input: RequestInfo | URL, init?: RequestInit) {
    // Headers that the user enters override the stored token.
    const headers = new Headers({ ...authorizationHeader(token) });
    for (const [name, value] of new Headers(init?.headers)) headers.set(name, value);
    return fetch(input, { ...init, headers });
  },
});

/**
 * Parses the operation again: GraphiQL debounces its own parser, so right after an edit it can use the previous operation
 * name, or send a subscription over HTTP.
 */
const fetcher: Fetcher = (params, options) => {
  const document = parseOrNull(params.query);
  if (document === null) return send(params, options);
  const names = document.definitions.flatMap((each) =>
    each.kind === Kind.OPERATION_DEFINITION ? [each.name?.value ?? null] : [],
  );
  const operationName = (names.length === 1 ? names[0] : params.operationName) ?? null;
  const operation = getOperationAST(document, operationName);
  const isLive = operation?.directives?.some(({ name }) => name.value === 'live') === true;
  if (isLive || (socket === 'blocked' && operation?.operation === OperationTypeNode.SUBSCRIPTION)) {
    return streamClient.iterate({
      query: params.query,
      variables: params.variables,
      operationName: operationName ?? '',
    });
  }
  return send({ ...params, operationName }, { ...options, documentAST: document });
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

/** The results and connections of the previous viewer end with the page, and its drafts in the console are dropped. */
function onViewerChange(): void {
  writeStorage('drafts', null);
  location.reload();
}

/** The component is shared with the console, which has Preact. */
function renderViewAs(element: HTMLElement | null): void {
  if (element !== null) render(h(ViewAs, { onChange: onViewerChange }), element);
}

/** Links to the pages that the gateway serves; to all if unknown. */
function PageLinks() {
  const [links, setLinks] = useState<typeof otherPages>([]);
  useEffect(() => {
    void servedPages().then((served) =>
      setLinks(otherPages.filter(({ href }) => served === null || served.has(href.slice(1)))),
    );
  }, []);
  return createElement(
    'nav',
    { className: 'page-links', 'aria-label': 'Other pages' },
    createElement('div', { ref: renderViewAs }),
    links.map(({ name, ...rest }) => createElement('a', { key: name, ...rest }, name)),
  );
}

const root = document.querySelector('#root');
if (root !== null) {
  document.title = `GraphiQL · ${await projectName()}`;
  const spaces = await fetchSpaces();
  await chooseEditorStorage(spaces);
  const storage = new StorageAPI();
  const linked = linkedExamples(location.search);
  const examples = [...linked, ...examplesFor(spaces ?? [])];
  // GraphiQL opens the stored query. It would store `initialQuery` only later, so an early reload would lose it.
  for (const { query, variables } of linked) {
    storage.set('query', query);
    storage.set('variables', variables ?? '');
  }
  // GraphiQL stores its tabs: a reload must show the edited query, not that of the link again.
  history.replaceState(null, '', location.pathname);
  createRoot(root).render(
    createElement(
      GraphiQL,
      {
        fetcher,
        defaultTabs: examples.map(({ query, variables = null }) => ({ query, variables })),
      },
      createElement(GraphiQL.Logo, null, createElement(PageLinks)),
    ),
  );
  // GraphiQL's shortcut to load the schema again. A new `fetcher` would close the open page of its documentation.
  void watchSchema(() => dispatchEvent(new KeyboardEvent('keydown', { ctrlKey: true, key: 'R' })));
}
