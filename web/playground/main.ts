/* The entry point of the GraphQL Playground page. It loads the prebuilt script of that editor, and configures it for the gateway. */

import { clearNotice, reportGatewayProblems, showNotice } from '../editor-status.js';
import { chooseEditorStorage } from '../editor-storage.js';
import { restoreUnsettled } from '../editor-unsettled.js';
import { fetchReferredIds } from '../example-references.js';
import { buildEditorExamples, parseLinkedExamples } from '../examples.js';
import { fetchSpaces } from '../fetch-spaces.js';
import { loadProjectName, loadServedPages, watchSchema } from '../page-headers.js';
import { probeSockets } from '../socket-probe.js';
import { shareViewer } from '../viewer-sharing.js';
import { repairControls } from './controls.js';
import { showServedTextOfLargeSchemas } from './large-schema-tab.js';
import { buildLargeSchemasLazily } from './large-schema.js';
import { dispatch } from './library.js';
import { takeOverRuns } from './runs.js';
import { reloadSchema, repairSchemaLoading } from './schema.js';
import { applyDefaultSettings, repairSettings } from './settings.js';
import { hasStoredTabs, mergeStoredState } from './storage.js';
import { gatewayEndpoint as endpoint } from './transport.js';

document.title = `GraphQL Playground · ${await loadProjectName()}`;
await shareViewer();
const servedPaths = await loadServedPages();
const spaces = await fetchSpaces();
await chooseEditorStorage(spaces, { storesHeaders: true });
const referredIds = await fetchReferredIds(spaces ?? []);

// The script is loaded after the storage has been chosen, because it reads the storage as soon as it runs.
const library = document.createElement('script');
library.src = document.querySelector('#library')?.getAttribute('href') ?? '';
library.addEventListener('load', openEditor);
document.head.append(library);

// If WebSockets are blocked, a subscription would only report that it is reconnecting.
void probeSockets({ onBlocked: reportBlockedSockets, onOpen: () => clearNotice('blocked sockets') });

function openEditor(): void {
  // The link of a table in the console has its parameters in the fragment.
  const examplesFromLink = parseLinkedExamples(location.search || location.hash.slice(1));
  // Removes the query string, from which Playground would read an endpoint: a crafted link could send a user's queries to another site.
  history.replaceState(null, '', location.pathname);

  restoreUnsettled();
  takeOverRuns();
  repairSettings();
  repairControls();
  showServedTextOfLargeSchemas();

  mergeStoredState();
  const isFirstVisit = !hasStoredTabs();
  window.GraphQLPlayground.init(document.querySelector('#root'), {
    endpoint,
    setTitle: false,
    // `tabs` would replace the stored tabs and history, so the examples are passed only on the first visit.
    tabs: isFirstVisit
      ? buildEditorExamples(spaces ?? [], referredIds).map((example) => ({ ...example, endpoint }))
      : undefined,
  });
  if (isFirstVisit) applyDefaultSettings();
  repairSchemaLoading();
  buildLargeSchemasLazily();

  for (const { name, query, variables } of examplesFromLink) {
    dispatch('NEW_SESSION', { endpoint });
    dispatch('EDIT_NAME', { name });
    dispatch('EDIT_QUERY', { query });
    dispatch('EDIT_VARIABLES', { variables });
  }

  reportGatewayProblems();
  void watchSchema(reloadSchema);
}

function reportBlockedSockets(): void {
  const problem = 'WebSockets do not connect, and Playground needs them for subscriptions.';
  showNotice('blocked sockets', problem);
  if (servedPaths !== null && !servedPaths.has('/graphiql')) return;

  const link = document.createElement('a');
  link.href = './graphiql';
  link.textContent = 'GraphiQL';
  showNotice('blocked sockets', problem, ' ', link, ' can use event streams instead.');
}
