/*
 * Runs the operations of the tabs. Playground's own runner swallows syntax errors, sends a reformatted query whose errors name other
 * lines, knows no `@live`, never reconnects, and adds each event to the history.
 */

import { sendOnce } from '../editor-mutations.js';
import { reopenWhileRetryable, type ResultListener, toErrorResult } from '../editor-results.js';
import { clearNotice, showNotice } from '../editor-status.js';
import { dispatch, intercept, renderOnce } from './library.js';
import { type OperationChoice, parseRequest, type TabRequest, type TabTexts } from './request.js';
import { assertOwnOrigin, fetchResult, streamResults } from './transport.js';

interface Run {
  readonly sessionId: string;
  readonly signal: AbortSignal;
}

interface StartedRun {
  readonly controller: AbortController;
  /** The texts of the tab at the start. */
  readonly texts: string;
}

/** Playground creates a text editor for each event, so a long list slows the page down. */
const maxEvents = 30;

const resumedNotice =
  'The connection was lost, and the subscription has resumed. A subscription to changes continues without a gap.';

const runsBySessionId = new Map<string, StartedRun>();
const disconnectedSessionIds = new Set<string>();
let lastResultId = 0;

/** Connects the Play button and its shortcut to the runner of this file. */
export function takeOverRuns(): void {
  // When the menu of operations is first dismissed by a click elsewhere, Playground runs the first operation, even a mutation.
  let isDismissingMenu = false;
  const noteMouseUp = ({ target }: Event) => (isDismissingMenu = !(target instanceof HTMLLIElement));
  addEventListener('mouseup', noteMouseUp, { capture: true });
  addEventListener('mouseup', () => (isDismissingMenu = false));

  intercept('RUN_QUERY', (choice) => {
    if (!isDismissingMenu) void runSelectedTab(choice);
  });
  intercept('RUN_QUERY_AT_POSITION', (choice) => void runSelectedTab(choice));
  for (const type of ['STOP_QUERY', 'CLOSE_TAB'] as const) {
    intercept(type, (payload, forward) => {
      stopRun(payload.sessionId);
      forward(payload);
    });
  }
}

async function runSelectedTab(choice: OperationChoice): Promise<void> {
  const session = window.session();
  const sessionId = session.id;
  // Playground reports the first choice in the menu of operations twice.
  if (runsBySessionId.has(sessionId)) return;

  const controller = new AbortController();
  const { signal } = controller;
  runsBySessionId.set(sessionId, { controller, texts: serializeTab(session) });
  dispatch('CLEAR_RESPONSES');
  dispatch('START_QUERY', { queryRunning: true });
  try {
    const request = parseRequest(session, choice);
    assertOwnOrigin(request.endpoint);
    dispatch('ADD_HISTORY_ITEM', { session: session.set('operationName', request.body.operationName) });
    if (request.delivery === 'once')
      showResult(sessionId, await sendOnce(request, { send: fetchResult, signal }));
    else await listen(request, { sessionId, signal });
  } catch (error) {
    if (!signal.aborted) showResult(sessionId, toErrorResult(error));
  }
  if (!signal.aborted) dispatch('STOP_QUERY', { sessionId });
}

function listen(request: TabRequest, { sessionId, signal }: Run): Promise<void> {
  const hasEvents = request.delivery === 'events';
  const events = new EventList({ sessionId, signal });
  let hasConnected = false;

  function onResult(result: unknown): void {
    if (signal.aborted) return;
    if (hasEvents) events.add(result);
    else showResult(sessionId, result);
  }
  function onConnected(): void {
    if (signal.aborted) return;
    if (hasConnected && hasEvents) events.add({ notice: resumedNotice });
    hasConnected = true;
    clearDisconnection(sessionId);
    clearNotice('blocked sockets');
  }
  function onDisconnected(): void {
    disconnectedSessionIds.add(sessionId);
    showNotice('connection', 'No connection to the gateway. Reconnecting automatically.');
  }
  const runStream = (listener: ResultListener): Promise<void> =>
    streamResults(request, { ...listener, onConnected, onDisconnected });

  dispatch('SET_SUBSCRIPTION_ACTIVE', { subscriptionActive: true });
  // A subscription that is opened anew would repeat or miss events.
  if (hasEvents) return runStream({ signal, onResult }).finally(() => events.render());
  return reopenWhileRetryable(runStream, { signal, onResult });
}

const serializeTab = ({ endpoint, query, variables, headers }: TabTexts): string =>
  JSON.stringify([endpoint, query, variables, headers]);

export function stopOutdatedRun(): void {
  const session = window.session();
  const run = runsBySessionId.get(session.id);
  if (run !== undefined && run.texts !== serializeTab(session))
    dispatch('STOP_QUERY', { sessionId: session.id });
}

function stopRun(sessionId: string): void {
  runsBySessionId.get(sessionId)?.controller.abort();
  runsBySessionId.delete(sessionId);
  clearDisconnection(sessionId);
}

function clearDisconnection(sessionId: string): void {
  disconnectedSessionIds.delete(sessionId);
  if (disconnectedSessionIds.size === 0) clearNotice('connection');
}

/** Shows a result in place of the previous results of a tab. */
export function showResult(sessionId: string, result: unknown): void {
  dispatch('SET_RESPONSE', { sessionId, response: createResponse(result) });
}

/** The latest events of a subscription. They are rendered once per frame, so that a burst does not block the page. */
class EventList {
  readonly #run: Run;
  readonly #responses: object[] = [];
  #removedCount = 0;
  #isRenderDue = false;

  constructor(run: Run) {
    this.#run = run;
  }

  add(event: unknown): void {
    this.#responses.push(createResponse(event));
    if (this.#responses.length > maxEvents) {
      this.#responses.shift();
      this.#removedCount += 1;
    }
    if (!this.#isRenderDue) requestAnimationFrame(() => this.render());
    this.#isRenderDue = true;
  }

  render(): void {
    const { sessionId, signal } = this.#run;
    if (!this.#isRenderDue || signal.aborted) return;
    this.#isRenderDue = false;

    const responses = [...this.#responses];
    if (this.#removedCount > 0) {
      const notice = `Earlier events that are not shown: ${this.#removedCount}`;
      responses.unshift({ ...createResponse({ notice }), resultID: 'removed' });
    }
    // Playground has no action that removes one result, so the list is built again.
    const [first, ...others] = responses;
    renderOnce(() => {
      dispatch('SET_RESPONSE', { sessionId, response: first });
      for (const response of others) dispatch('ADD_RESPONSE', { sessionId, response });
    });
  }
}

function createResponse(result: unknown): object {
  lastResultId += 1;
  // `date` is Playground's name for the text.
  return { resultID: String(lastResultId), time: new Date(), date: JSON.stringify(result, null, 2) };
}
