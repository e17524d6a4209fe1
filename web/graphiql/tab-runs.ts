/*
 * GraphiQL runs one operation at a time, and writes its results into whichever tab is selected. So an operation must end when its tab is
 * left. The status line says that it has ended.
 */

import type { Delivery } from '../editor-operation.js';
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
  readonly controller: AbortController;
}

const notices: Readonly<Record<Delivery, string>> = {
  once: 'The response is not shown, because you chose a tab before it arrived. A mutation may have been applied.',
  events:
    'The subscription has stopped, because you chose a tab. To keep it running, use a second browser tab.',
  live: 'The live query has stopped, because you chose a tab. To keep it running, use a second browser tab.',
};

const end = { done: true, value: undefined } as const;

let selectedTabId: string | undefined;
let currentRun: Run | null = null;

/** For GraphiQL's `onTabChange`, which also reports each change of a tab's content, and the start of each run. */
export function noteTabs({ tabs, activeTabIndex }: Tabs): void {
  selectedTabId = tabs[activeTabIndex]?.id;
  if (currentRun === null) return;

  const { tabId, delivery, controller } = currentRun;
  // GraphiQL has just stopped the run if the user has clicked an existing tab, even the selected tab.
  if (tabId === selectedTabId && !controller.signal.aborted) return;
  controller.abort();
  const isTabOpen = tabs.some(({ id }) => id === tabId);
  if (isTabOpen) showNotice('run', notices[delivery]);
}

export function stopOutdatedRun(): void {
  if (currentRun !== null && currentRun.texts !== serializeTab()) currentRun.controller.abort();
}

/** Returns the results that arrive until the user stops the operation, or leaves the tab that is selected now. */
export function endWithTab<Result>(
  results: AsyncIterable<Result>,
  delivery: Delivery,
): AsyncIterableIterator<Result> {
  const source = results[Symbol.asyncIterator]();
  const controller = new AbortController();
  let endWait: ((last: typeof end) => void) | undefined;
  controller.signal.addEventListener('abort', () => {
    endWait?.(end);
    void source.return?.();
  });
  clearNotice('run');

  const run = { tabId: selectedTabId, texts: serializeTab(), delivery, controller };
  const iterator: AsyncIterableIterator<Result> = {
    [Symbol.asyncIterator]: () => iterator,
    async next() {
      // The user can act only during this wait, because GraphiQL asks for the next result at once.
      currentRun = run;
      try {
        return await new Promise<IteratorResult<Result>>((resolve, reject) => {
          endWait = resolve;
          source.next().then(resolve, reject);
        });
      } finally {
        currentRun = null;
      }
    },
    async return() {
      controller.abort();
      return end;
    },
  };
  return iterator;
}
