import { setImmediate as nextIteration } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { joinWave, sizeWavesFor } from '../../../src/base/waves.js';

async function run(requests: number, shards = 1): Promise<string> {
  sizeWavesFor(shards);
  await nextIteration();
  let log = '';
  setImmediate(() => (log += '|'));
  const request = async () => {
    for (const step of 'ab') {
      await new Promise<void>(joinWave);
      log += step;
    }
  };
  await Promise.all([...Array.from({ length: requests }, request), nextIteration().then(() => (log += '|'))]);
  return log;
}

test('requests pass all their steps together, within one event-loop iteration', async () => {
  expect(await run(3)).toBe('|aaabbb|');
});

test('a wave for two shards is twice as large', async () => {
  expect(await run(16, 2)).toMatch(/^\|a{16}b{16}\|$/);
  expect(await run(32, 2)).toMatch(/^a{32}b{32}\|\|$/);
});

test('a full wave does not wait for the end of the iteration', async () => {
  expect(await run(16)).toMatch(/^a{16}b{16}\|\|$/);
});
