import { setImmediate as nextIteration } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { joinWave } from '../../src/waves.js';

async function run(requests: number): Promise<string> {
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

test('a full wave does not wait for the end of the iteration', async () => {
  expect(await run(16)).toMatch(/^a{16}b{16}\|\|$/);
});
