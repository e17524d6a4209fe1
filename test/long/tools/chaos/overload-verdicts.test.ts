import { expect, test } from 'vitest';
import { findRecovery, findWrongWrites, listLatencies } from '../../../../tools/chaos/overload/verdicts.js';

const write = (latencyMs: number, dueAt = 0) => ({ dueAt, latencyMs, isWrite: true });

test('a recovery counts from the last relapse, and needs three calm seconds', () => {
  expect(findRecovery([900, 5, 5, 5, Infinity, 5, 5, 5], 100)).toBe(5);
  expect(findRecovery([900, 5, 5], 100)).toBeNull();
});

test('a second without requests is not calm', () => {
  const arrivals = [write(900, 0), write(5, 1_500)];
  expect(listLatencies(arrivals, { startAt: 1_000, seconds: 2 })).toEqual([5, Infinity]);
});

test('a write is wrong if it is stored twice, or is acknowledged and lost', () => {
  const arrivals = [5, 5, Infinity, Infinity, Infinity].map((latencyMs) => write(latencyMs));
  expect(findWrongWrites(arrivals, [0, 3, 4, 4])).toEqual([
    'write 1 is stored 0 times',
    'write 4 is stored 2 times',
  ]);
});
