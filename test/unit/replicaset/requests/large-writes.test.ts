import { expect, test } from 'vitest';
import { systemClock } from '../../../../src/base/clock.js';
import { LargeWrites } from '../../../../src/replicaset/large-writes.js';
import { createFailedKeys } from '../../../support/fakes/fake-failed-keys.js';

test('waiting large writes take at most a quarter of the heap', async () => {
  const writes = new LargeWrites({
    clock: systemClock,
    failedKeys: createFailedKeys(),
    heapLimitBytes: 20e6,
  });
  const args = ['x'.repeat(2e6)];
  async function write() {
    const slot = writes.createSlot(args);
    const request = { key: null, deadlineAt: systemClock.now() + 60_000, signal: null };
    const result = await (slot?.tryAcquire() ? 'acquired' : slot?.acquire(request));
    slot?.release();
    return result;
  }

  // Two writes get the slots, and two wait. The second burst shows that the first has freed its bytes.
  for (let burst = 1; burst <= 2; burst += 1) {
    const results = await Promise.all(Array.from({ length: 5 }, write));
    expect(results).toEqual([...Array(4).fill('acquired'), 'refused']);
  }
});
