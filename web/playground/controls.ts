/* Repairs of single controls of Playground. */

import { parse } from 'graphql';
import { type FocusedEditor, repairKeys } from '../editor-keys.js';
import { ignoreRepeatedPresses } from '../editor-mutations.js';
import { toErrorResult } from '../editor-results.js';
import { renderViewAs } from '../editor-view-as.js';
import { showTimesOfEvents } from './event-times.js';
import { fetchServedText } from './large-schema-tab.js';
import { isLargeSchema } from './large-schema.js';
import { dispatch, type DocsSubject, type Hints, intercept } from './library.js';
import { formatCurl, parseHeaders, parseRequest } from './request.js';
import { showResult, stopOutdatedRun } from './runs.js';
import { repairSchemaTab } from './schema-tab.js';
import { fetchIntrospection } from './schema.js';
import { getGlobalHeaders } from './settings.js';

/** Far more than a person scrolls through. The next key searches all names again. */
const maxHints = 200;

export function repairControls(): void {
  ignoreRepeatedPresses('[title^="Execute Query"]');
  repairKeys({ hintSelector: '.CodeMirror-hint', findFocusedEditor, stopOutdatedRun });
  removeClosedHints();
  limitHints();
  onChildrenChange(repairSchemaTab);
  closeHintsOfVariables();
  underlineUnexpectedEnd();
  scrollToNewResults();
  showTimesOfEvents();
  scrollToSelectedTab();
  connectLinksToDocs();
  addViewAs();
  reportErrorsOfPrettify();
  beforeClickOn('Copy CURL', copyCurl);
  beforeClickOn('JSON', (click) => void downloadIntrospection(click));
  beforeClickOn('SDL', (click) => void downloadServedText(click));
}

function findFocusedEditor(): FocusedEditor | null {
  const components = [window.g?.queryEditorComponent, window.g?.variableEditorComponent];
  const editors = components.map((component) => component?.getCodeMirror());
  const editor = editors.find((candidate) => candidate?.hasFocus() === true);
  if (editor == null) return null;

  return {
    text: editor.getValue(),
    cursor: editor.indexFromPos(editor.getCursor()),
    hasSelection: editor.somethingSelected() || editor.listSelections().length > 1,
    remove: ({ start, end }) => editor.replaceRange('', editor.posFromIndex(start), editor.posFromIndex(end)),
    moveCursor: (offset) => editor.setCursor(editor.posFromIndex(offset)),
    closeHints: () => editor.closeHint(),
  };
}

function onChildrenChange(listener: (parent: Node) => void): void {
  const observer = new MutationObserver((changes) => {
    for (const { target } of changes) listener(target);
  });
  observer.observe(document.body, { childList: true, subtree: true });
}

/** Removes the box around a closed list of hints. Playground waits for `DOMNodeRemoved`, which browsers no longer fire. */
function removeClosedHints(): void {
  const closedHints = '.CodeMirror-hints-wrapper:not(:has(.CodeMirror-hints))';
  onChildrenChange((parent) => {
    if (parent instanceof Element && parent.matches(closedHints)) parent.remove();
  });
}

/** Lists only the best hints. After each key, Playground would draw every match, and hundreds of spaces have thousands of root fields. */
function limitHints(): void {
  onChildrenChange(() => {
    const editor = window.g?.queryEditorComponent.getCodeMirror();
    if (editor == null) return;
    editor.options.hintOptions.hint ??= (_editor, options) => {
      const findHints = editor.getHelper(editor.getCursor(), 'hint');
      const hints = findHints(editor, options);
      if (hints === undefined) return undefined;

      const typed = editor.getRange(hints.from, editor.getCursor());
      hints.list = rankHints(hints.list, typed).slice(0, maxHints);
      return hints;
    };
  });
}

/** Playground ranks by edit distance, and would prefer `order` to `orderLines` for `orderL`. */
function rankHints(hints: Hints['list'], typed: string): Hints['list'] {
  const prefix = typed.trim().toLowerCase();
  const getRank = (text: string): number => (text.toLowerCase().startsWith(prefix) ? 0 : 1);
  return hints.toSorted((first, second) => getRank(first.text) - getRank(second.text));
}

/** Closes the hints for variables and headers after a click elsewhere. Playground does that only for the query. */
function closeHintsOfVariables(): void {
  addEventListener('mousedown', ({ target }) => {
    const isInHints = target instanceof Element && target.closest('.CodeMirror-hints-wrapper') !== null;
    if (!isInHints) window.g?.variableEditorComponent.getCodeMirror()?.closeHint();
  });
}

/** Marks a missing brace at the last token. Playground marks the end of the text, which is invisible on an empty line. */
function underlineUnexpectedEnd(): void {
  onChildrenChange(() => {
    const editor = window.g?.queryEditorComponent.getCodeMirror();
    if (editor == null) return;
    editor.options.lint.getAnnotations ??= (text, options) => {
      const lint = editor.getHelper(editor.getCursor(), 'lint');
      return lint(text.trimEnd(), options);
    };
  });
}

/** Keeps the latest event of a subscription in view. Playground itself scrolls only when its editor changes. */
function scrollToNewResults(): void {
  onChildrenChange((parent) => {
    const results = window.g?.resultComponent;
    if (parent === results) results.scrollTo({ top: results.scrollHeight });
  });
}

/** Keeps the selected tab in view if the window is too narrow for all tabs. */
function scrollToSelectedTab(): void {
  let shownId: string | null = null;
  window.s.subscribe(() => {
    const { id } = window.session();
    if (id === shownId) return;
    shownId = id;

    const state = window.s.getState();
    const sessions = state.workspaces.get(state.selectedWorkspace).sessions.sessions;
    const index = [...sessions.keys()].indexOf(id);
    requestAnimationFrame(() => {
      const tabs = document.querySelectorAll('.playground :has(> .close)');
      tabs[index]?.scrollIntoView({ block: 'nearest' });
    });
  });
}

/** Keeps "View as" at the end of the toolbar, which Playground replaces after each visit to the settings. */
function addViewAs(): void {
  const viewer = document.createElement('div');
  viewer.id = 'viewer';
  renderViewAs(viewer);
  onChildrenChange(() => {
    // page.css explains such classes.
    if (!viewer.isConnected) document.querySelector('.sc-cvbbAY')?.append(viewer);
  });
}

/** Makes the names in hints and tooltips open the docs. Playground never sets the reference that these links call. */
function connectLinksToDocs(): void {
  addEventListener(
    'mousedown',
    (event) => {
      if (window.g !== undefined) window.g.docExplorerComponent = { showDocFromType: showDocs };
      // The hints would close before the click if the editor lost the focus.
      const isInHint = event.target instanceof Element && event.target.matches('.infoType a');
      if (isInHint) event.preventDefault();
    },
    { capture: true },
  );

  // The links of tooltips have a `javascript:` URL, which violates the Content-Security-Policy.
  addEventListener('click', (event) => {
    if (event.target instanceof Element && event.target.matches('.CodeMirror-info a[href^=javascript]'))
      event.preventDefault();
  });
}

function showDocs(subject: DocsSubject): void {
  const sessionId = window.session().id;
  const isReference = subject.kind !== undefined;
  const field = isReference ? subject.type : subject;
  dispatch('SET_DOCS_VISIBLE', { sessionId, open: true, activeTabIdx: 0 });
  // `y` is the highlighted row of the first column, which does not list the subject.
  if (field !== undefined) dispatch('ADD_STACK', { sessionId, field, x: 0, y: -1 });
}

function reportErrorsOfPrettify(): void {
  intercept('PRETTIFY_QUERY', (payload, forward) => {
    const { id, query } = window.session();
    try {
      parse(query);
      forward(payload);
    } catch (error) {
      showResult(id, toErrorResult(error));
    }
  });
}

/** Calls `listener` before Playground handles a click on the button with this label. */
function beforeClickOn(label: string, listener: (click: Event) => void): void {
  function filterClick(click: Event): void {
    if (click.target instanceof HTMLButtonElement && click.target.textContent === label) listener(click);
  }
  addEventListener('click', filterClick, { capture: true });
}

/** Replaces the command that Playground is about to copy, which escapes no quotes. `navigator.clipboard` would need HTTPS. */
function copyCurl(click: Event): void {
  const session = window.session();
  const editor = window.g?.queryEditorComponent.getCodeMirror();
  const position = editor?.indexFromPos(editor.getCursor()) ?? 0;
  try {
    const request = parseRequest(session, { position });
    const command = formatCurl({ ...request, headers: { ...getGlobalHeaders(), ...request.headers } });
    const replaceText = (copy: ClipboardEvent) => {
      copy.clipboardData?.setData('text/plain', command);
      copy.preventDefault();
    };
    document.addEventListener('copy', replaceText, { capture: true, once: true });
  } catch (error) {
    click.stopPropagation();
    showResult(session.id, toErrorResult(error));
  }
}

/** Downloads the result of the introspection query, which tools can read. Playground would serialize its internal objects. */
async function downloadIntrospection(click: Event): Promise<void> {
  click.stopPropagation();
  const { endpoint, headers } = window.session();
  const result = await fetchIntrospection(endpoint, parseHeaders(headers));
  if (result['data'] == null) {
    showFailedDownload(result);
    return;
  }

  const file = new Blob([JSON.stringify(result['data'], null, 2)], { type: 'application/json' });
  saveFile('introspectionSchema.json', file);
}

/** Downloads a large schema from the gateway. Playground would freeze while it formats the text. */
async function downloadServedText(click: Event): Promise<void> {
  if (!isLargeSchema(window.p.state.schema)) return;

  click.stopPropagation();
  try {
    saveFile('schema.graphql', new Blob([await fetchServedText()]));
  } catch (error) {
    showFailedDownload(toErrorResult(error));
  }
}

function showFailedDownload(result: object): void {
  const sessionId = window.session().id;
  dispatch('SET_DOCS_VISIBLE', { sessionId, open: false });
  showResult(sessionId, result);
}

function saveFile(name: string, file: Blob): void {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(file);
  link.download = name;
  link.click();
  URL.revokeObjectURL(link.href);
}
