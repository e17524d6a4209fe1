/*
 * Runs the operations of the tabs. Playground's own runner swallows syntax errors, sends a reformatted query whose errors name other
 * lines, knows no `@live`, never reconnects, and adds each event to the history.
 */

import { EventList, type ShownEvents } from '../editor-events.js';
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

const resumedNotice =
  'The connection was lost, and the subscription has resumed. A subscription to changes continues without a gap.';

const runsBySessionId = new Map<string, StartedRun>();
const disconnectedSessionIds = new Set<string>();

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
  const events = new EventList((shown) => showEvents(sessionId, shown), signal);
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
  dispatch('SET_RESPONSE', { sessionId, response: createResponse(result, { id: 'only', time: new Date() }) });
}

function showEvents(sessionId: string, { events, notice }: ShownEvents): void {
  const responses = events.map(({ number, receivedAt, result }) =>
    createResponse(result, { id: String(number), time: receivedAt }),
  );
  if (notice !== null) responses.unshift(createResponse({ notice }, { id: 'removed', time: null }));

  // Playground has no action that removes one result, so the list is built again.
  const [first, ...others] = responses;
  renderOnce(() => {
    dispatch('SET_RESPONSE', { sessionId, response: first });
    for (const response of others) dispatch('ADD_RESPONSE', { sessionId, response });
  });
}

/** Playground keeps the text editor of a result for as long as its id stays the same. */
function createResponse(
  result: unknown,
  { id, time }: { readonly id: string; readonly time: Date | null },
): object {
  // `date` is Playground's name for the text.
  return { resultID: id, time, date: JSON.stringify(result, null, 2) };
}
