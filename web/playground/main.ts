import { chooseEditorStorage } from '../editor-storage.js';
import { examplesFor, linkedExamples } from '../examples.js';
import { fetchSpaces } from '../fetch-spaces.js';
import { gatewayUrl } from '../gateway-url.js';
import { projectName, servedPages, watchSchema } from '../page-headers.js';
import { connectTimeoutMs } from '../socket-client.js';

/** Defined by middleware.js. */
declare global {
  interface Window {
    GraphQLPlayground: { init(root: Element | null, options: object): void };
    /** Its Redux store. */
    s: { dispatch(action: { type: string; payload: object }): void };
    /** Its editor, with the element that has the results. */
    g?: { readonly resultComponent: Element | null };
  }
}

const endpoint = gatewayUrl('graphql').href;
const subscriptionEndpoint = endpoint.replace(/^http/, 'ws');
document.title = `GraphQL Playground · ${await projectName()}`;
const spaces = await fetchSpaces();
await chooseEditorStorage(spaces);

// Only now: the script reads the storage as soon as it runs.
const library = document.createElement('script');
library.src = document.querySelector('#library')?.getAttribute('href') ?? '';
library.addEventListener('load', openEditor);
document.head.append(library);

// Playground itself would blame the URL of the endpoint.
const probe = new WebSocket(subscriptionEndpoint, 'graphql-ws');
probe.addEventListener('open', () => probe.close());
probe.addEventListener('error', () => void reportBlockedSockets());
setTimeout(() => probe.close(), connectTimeoutMs);

function openEditor(): void {
  const linked = linkedExamples(location.search);
  // Playground reads endpoints from the page URL: a crafted link could send the queries of a user to another site.
  history.replaceState(null, '', location.pathname);
  const hasStoredTabs = localStorage.getItem('graphql-playground')?.includes(`"${endpoint}"`) === true;
  window.GraphQLPlayground.init(document.querySelector('#root'), {
    endpoint,
    subscriptionEndpoint,
    setTitle: false,
    // Polling would load the schema every 2 s.
    settings: { 'schema.polling.enable': false, 'request.credentials': 'same-origin' },
    // This option replaces the stored tabs and history.
    tabs: hasStoredTabs ? undefined : examplesFor(spaces ?? []).map((example) => ({ ...example, endpoint })),
  });
  for (const { name, query, variables } of linked) {
    window.s.dispatch({ type: 'NEW_SESSION', payload: { endpoint } });
    window.s.dispatch({ type: 'EDIT_NAME', payload: { name } });
    window.s.dispatch({ type: 'EDIT_QUERY', payload: { query } });
    window.s.dispatch({ type: 'EDIT_VARIABLES', payload: { variables } });
  }
  void watchSchema(() => window.s.dispatch({ type: 'REFETCH_SCHEMA', payload: {} }));
  followResults();
}

/** Playground scrolls to the end of the results only when its editor changes, which a new event does not do. */
function followResults(): void {
  new MutationObserver((changes) => {
    const results = window.g?.resultComponent;
    if (changes.some(({ target }) => target === results)) results?.scrollTo({ top: results.scrollHeight });
  }).observe(document.body, { childList: true, subtree: true });
}

async function reportBlockedSockets(): Promise<void> {
  const status = document.querySelector('#link');
  status?.append('WebSockets do not connect, and Playground needs them for subscriptions.');
  if ((await servedPages())?.has('/graphiql') === false) return;
  const link = Object.assign(document.createElement('a'), { href: './graphiql', textContent: 'GraphiQL' });
  status?.append(' ', link, ' can use event streams instead.');
}
