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
