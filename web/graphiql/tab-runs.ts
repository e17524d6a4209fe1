/*
 * GraphiQL runs one operation at a time, and writes its results into whichever tab is selected. So an operation must end when its tab is
 * left. The status line says that it has ended.
 */

import type { Observable } from '@graphiql/toolkit';
import { EventList, formatArrival, type ShownEvents } from '../editor-events.js';
import type { Delivery } from '../editor-operation.js';
import { type ResultListener, toErrorResult } from '../editor-results.js';
import { clearNotice, showNotice } from '../editor-status.js';
import { serializeTab } from './monaco.js';

export interface Tabs {
  readonly tabs: readonly { readonly id: string }[];
  readonly activeTabIndex: number;
}

interface Run {
  readonly tabId: string | undefined;
  /** The texts of the tab at the start. */
  readonly texts: string;
  readonly delivery: Delivery;
  readonly signal: AbortSignal;
  /** Aborts the signal, and tells GraphiQL that the operation has ended. */
  readonly stop: () => void;
}

interface Observer {
  next(result: unknown): void;
  complete(): void;
}

const notices: Readonly<Record<Delivery, string>> = {
  once: 'The response is not shown, because you chose a tab before it arrived.',
  events:
    'The subscription has stopped, because you chose a tab. To keep it running, use a second browser tab.',
  live: 'The live query has stopped, because you chose a tab. To keep it running, use a second browser tab.',
};

let selectedTabId: string | undefined;
let currentRun: Run | null = null;

/** For GraphiQL's `onTabChange`, which also reports each change of a tab's content, and the start of each run. */
export function noteTabs({ tabs, activeTabIndex }: Tabs): void {
  selectedTabId = tabs[activeTabIndex]?.id;
  if (currentRun === null) return;

  const { tabId, delivery, signal, stop } = currentRun;
  // GraphiQL has just stopped the run if the user has clicked an existing tab, even the selected tab.
  if (tabId === selectedTabId && !signal.aborted) return;
  stop();
  const isTabOpen = tabs.some(({ id }) => id === tabId);
  if (isTabOpen) showNotice('run', notices[delivery]);
}

export function stopOutdatedRun(): void {
  if (currentRun !== null && currentRun.texts !== serializeTab()) currentRun.stop();
}

/** Returns the results of an operation that runs until the user stops it, or leaves the tab that is selected now. */
export function runInSelectedTab(
  runOperation: (listener: ResultListener) => Promise<void>,
  delivery: Delivery,
): Observable<object> {
  function subscribe(given?: Observer | ((result: object) => void)) {
    if (typeof given !== 'object') throw new TypeError('GraphiQL has passed no observer');
    const observer = given;
    const controller = new AbortController();
    const { signal } = controller;
    const run = { tabId: selectedTabId, texts: serializeTab(), delivery, signal, stop };
    currentRun = run;
    clearNotice('run');

    function unsubscribe(): void {
      controller.abort();
      // If a click on a tab has stopped the run, GraphiQL calls `noteTabs` before this microtask.
      queueMicrotask(() => {
        if (currentRun === run) currentRun = null;
      });
    }
    function stop(): void {
      if (signal.aborted) return;
      unsubscribe();
      observer.complete();
    }
    const events = new EventList((shown) => observer.next(toNewestFirst(shown)), signal);
    function onResult(result: unknown): void {
      if (signal.aborted) return;
      if (delivery === 'events') events.add(result);
      else observer.next(result);
    }

    // GraphiQL would show an exception with its stack.
    void runOperation({ signal, onResult })
      .catch((error: unknown) => onResult(toErrorResult(error)))
      .then(() => events.render())
      .then(stop);
    return { unsubscribe };
  }
  return { subscribe };
}

/** Returns the events as one object, because GraphiQL shows one result, and would merge the items of an array. */
function toNewestFirst({ events, notice }: ShownEvents): object {
  const entries = events
    .toReversed()
    .map(({ number, receivedAt, result }) => [
      `#${number}, received at ${formatArrival(receivedAt)}`,
      result,
    ]);
  return { ...Object.fromEntries(entries), ...(notice !== null && { notice }) };
}
