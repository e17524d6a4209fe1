/* GraphiQL runs one operation at a time, and ends it when its tab is left. The status line says that it has ended. */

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
  /** Aborts the operation, and ends its results. */
  readonly stop: () => void;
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

  // GraphiQL has just stopped the run if its tab was left. `currentRun` is cleared only in a microtask.
  const { tabId, delivery } = currentRun;
  const isTabOpen = tabs.some(({ id }) => id === tabId);
  if (isTabOpen && tabId !== selectedTabId) showNotice('run', notices[delivery]);
}

/** GraphiQL sees the end in microtasks, and so before the next listener of a key event. */
export function stopOutdatedRun(): void {
  if (currentRun !== null && currentRun.texts !== serializeTab()) currentRun.stop();
}

/** Yields what the selected tab shows for an operation, until that operation ends or is stopped. Each value replaces the previous one. */
export async function* runInSelectedTab(
  runOperation: (listener: ResultListener) => Promise<void>,
  { delivery, stopSignal }: { readonly delivery: Delivery; readonly stopSignal: AbortSignal },
): AsyncGenerator {
  const controller = new AbortController();
  const signal = AbortSignal.any([stopSignal, controller.signal]);
  const run = { tabId: selectedTabId, texts: serializeTab(), delivery, stop: () => controller.abort() };
  currentRun = run;
  clearNotice('run');

  const results = new ReadableStream({
    start(queue) {
      const events = new EventList((shown) => queue.enqueue(toNewestFirst(shown)), signal);
      function onResult(result: unknown): void {
        if (signal.aborted) return;
        if (delivery === 'events') events.add(result);
        else queue.enqueue(result);
      }
      signal.addEventListener('abort', () => queue.close());

      // GraphiQL would show an exception with its stack.
      void runOperation({ signal, onResult })
        .catch((error: unknown) => onResult(toErrorResult(error)))
        .then(() => events.render())
        .then(run.stop);
    },
  }).getReader();

  try {
    for (let next = await results.read(); !next.done; next = await results.read()) yield next.value;
  } finally {
    run.stop();
    if (currentRun === run) currentRun = null;
  }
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
