import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import { createTimeoutSignal } from '../../../src/base/clock.js';

const reasonOf = (signal: AbortSignal) =>
  new Promise<unknown>((resolve) => {
    signal.addEventListener('abort', () => resolve(signal.reason));
  });

test('timeoutSignal aborts after its timeout, also when garbage is collected before', async () => {
  setFlagsFromString('--expose-gc');
  const collectGarbage: unknown = runInNewContext('gc');
  const reason = reasonOf(createTimeoutSignal(50, new AbortController().signal));
  if (typeof collectGarbage !== 'function') throw new Error('No access to garbage collection');
  // One collection is enough, and can take a second in a process that has run many tests.
  setImmediate(() => collectGarbage());
  const keepAlive = setInterval(() => {}, 5);
  expect(await reason).toMatchObject({ name: 'TimeoutError' });
  clearInterval(keepAlive);
});

test('timeoutSignal aborts with another signal, for the same reason', async () => {
  const other = new AbortController();
  const reason = reasonOf(createTimeoutSignal(60_000, new AbortController().signal, other.signal));
  other.abort('enough');
  expect(await reason).toBe('enough');
});

test('timeoutSignal is aborted at once if another signal already is', () => {
  expect(createTimeoutSignal(60_000, AbortSignal.abort('before'))).toMatchObject({
    aborted: true,
    reason: 'before',
  });
});
