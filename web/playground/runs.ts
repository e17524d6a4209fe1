/*
 * Runs the operations of the tabs. Playground's own runner swallows syntax errors, sends a reformatted query whose errors name other
 * lines, knows no `@live`, never reconnects, and adds each event to the history.
 */

import { clearNotice, showNotice } from '../editor-status.js';
import { dispatch, intercept } from './library.js';
import { type OperationChoice, parseRequest, type TabRequest, toErrorResult } from './request.js';
import { fetchResult, streamResults } from './transport.js';

interface Run {
  readonly sessionId: string;
  readonly signal: AbortSignal;
}

const resumedNotice =
  'The connection was lost, and the subscription has resumed. Unless it selects `cursor`, events in between can be missing.';

const runsBySessionId = new Map<string, AbortController>();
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
  runsBySessionId.set(sessionId, controller);
  dispatch('CLEAR_RESPONSES');
  dispatch('START_QUERY', { queryRunning: true });
  try {
    const request = parseRequest(session, choice);
    dispatch('ADD_HISTORY_ITEM', { session: session.set('operationName', request.body.operationName) });
    if (request.delivery === 'once') showResult(sessionId, await fetchResult(request, signal));
    else await listen(request, { sessionId, signal });
  } catch (error) {
    if (!signal.aborted) showResult(sessionId, toErrorResult(error));
  }
  if (!signal.aborted) dispatch('STOP_QUERY', { sessionId });
}

function listen(request: TabRequest, { sessionId, signal }: Run): Promise<void> {
  const hasEvents = request.delivery === 'events';
  const show = hasEvents ? appendResult : showResult;
  let hasConnected = false;

  dispatch('SET_SUBSCRIPTION_ACTIVE', { subscriptionActive: true });
  return streamResults(request, {
    signal,
    onResult(result) {
      if (!signal.aborted) show(sessionId, result);
    },
    onConnected() {
      if (signal.aborted) return;
      if (hasConnected && hasEvents) appendResult(sessionId, { notice: resumedNotice });
      hasConnected = true;
      clearDisconnection(sessionId);
      clearNotice('blocked sockets');
    },
    onDisconnected() {
      disconnectedSessionIds.add(sessionId);
      showNotice('connection', 'No connection to the gateway. Reconnecting automatically.');
    },
  });
}

function stopRun(sessionId: string): void {
  runsBySessionId.get(sessionId)?.abort();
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

function appendResult(sessionId: string, result: unknown): void {
  dispatch('ADD_RESPONSE', { sessionId, response: createResponse(result) });
}

function createResponse(result: unknown): object {
  lastResultId += 1;
  // `date` is Playground's name for the text.
  return { resultID: String(lastResultId), time: new Date(), date: JSON.stringify(result, null, 2) };
}
