import { setImmediate } from 'node:timers/promises';
import { expect, onTestFinished, test, vi } from 'vitest';
import { findSpace } from '../../../src/records/model/space.js';
import { leaderMode } from '../../../src/records/query/read-mode.js';
import { createRowRead } from '../../../src/records/query/read.js';
import { LiveQuery, type LiveRequest } from '../../../src/records/store/live/live-query.js';
import { createLiveScope } from '../../../src/records/store/live/live-scope.js';
import type { StoreOperation } from '../../../src/records/store/operation.js';
import type { Reader } from '../../../src/records/store/reader.js';
import { Watcher } from '../../../src/records/store/watches/watcher.js';
import { spaces } from '../../support/spaces.js';

const clock = { now: () => Date.now(), date: () => new Date() };

/** Opens a query whose result tells whether it has failed. Its reads never get a reply. */
function openQuery(execute: LiveRequest<boolean>['execute'], onRead = (_operation: StoreOperation) => {}) {
  const reader: Pick<Reader, 'read'> = { read: (_read, operation) => new Promise(() => onRead(operation)) };
  const watcher = new Watcher({ reader, clock, attachSources: vi.fn<() => never>() });
  const scope = createLiveScope({ reader, spaces, clock, watcher }, () => 0);
  const query = new LiveQuery(scope, {
    spaces: [],
    subject: 'ann',
    timeoutMs: 10_000,
    onRunStart: () => {},
    execute,
    onResult: (hasTransientError) => ({ characters: 1, isChanged: true, hasTransientError }),
    onError: (error) => expect.unreachable(String(error)),
  });
  onTestFinished(() => query.close());
  query.refresh();
  return query;
}

test('a failing query runs at growing intervals of up to 4 s, and rests once it has recovered', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'Date'], now: 0 });
  onTestFinished(() => void vi.useRealTimers());
  const startTimes: number[] = [];
  openQuery(async () => {
    startTimes.push(clock.now());
    return clock.now() < 12_000;
  });

  while (clock.now() < 30_000) {
    // A round of the pacer takes several iterations of the event loop.
    for (let iteration = 0; iteration < 5; iteration++) await setImmediate();
    vi.advanceTimersByTime(500);
  }
  expect(startTimes).toEqual([0, 500, 1_500, 3_500, 7_500, 11_500, 15_500]);
});

test('the reads of a run are canceled when its query closes', async () => {
  const read = createRowRead(findSpace('employees', spaces), 1, leaderMode);
  let query: LiveQuery<boolean> | undefined;
  const { signal } = await new Promise<StoreOperation>((onRead) => {
    query = openQuery(
      async (reader, deadlineAt) => (await reader.read(read, { deadlineAt })) === null,
      onRead,
    );
  });
  expect(signal?.aborted).toBe(false);
  query?.close();
  expect(signal?.aborted).toBe(true);
});
