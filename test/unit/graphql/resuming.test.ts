import { expect, test } from 'vitest';
import { createGenerator } from '../../../src/base/closable-generator.js';
import { ApiReplacedError, resumeAcrossReleases } from '../../../src/graphql/resuming.js';

const createReplacedStream = () =>
  createGenerator<string>(
    () => Promise.reject(new ApiReplacedError()),
    () => undefined,
  );

function blockThread(durationMs: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, durationMs);
}

test('requests are served while the open operations move to a new API', async () => {
  const names = ['a', 'b', 'c', 'd', 'e'];
  const events: string[] = [];
  const streams = names.map((name) =>
    resumeAcrossReleases(createReplacedStream(), async () => {
      if (events.length === 0) setImmediate(() => events.push('request'));
      events.push(name);
      blockThread(5);
      return name;
    }),
  );

  const results = await Promise.all(streams.map((stream) => stream.next()));

  expect(results.map(({ value }) => value)).toEqual(names);
  expect(events.slice(0, -1)).toContain('request');
});

test('an operation whose client leaves while it waits does not move', async () => {
  const moved: string[] = [];
  const createStream = (name: string, onMove = () => {}) =>
    resumeAcrossReleases(createReplacedStream(), async () => {
      moved.push(name);
      onMove();
      blockThread(10);
      return name;
    });
  const leaving = createStream('leaving');
  const staying = createStream('staying', () => void leaving.return(undefined));

  await Promise.all([staying.next(), leaving.next()]);

  expect(moved).toEqual(['staying']);
});
