import { expect, test } from 'vitest';
import { findDifferences } from '../../../../tools/bench/size/comparison.js';
import { chooseWrite } from '../../../../tools/bench/size/orders.js';

test('no order is removed twice, or both updated and removed', () => {
  const writes = Array.from({ length: 600 }, (_, number) => chooseWrite(number, 101));
  const removed = writes.filter(({ verb }) => verb === 'remove').map(({ id }) => id);
  expect(new Set(removed).size).toBe(50);
  expect(writes.filter(({ id }) => removed.includes(id))).toHaveLength(50);
});

/** Order 101 is added before the period, order 1 is removed within it, and order 2 is updated after it. */
const arrivals = [0, 10, 30].map((dueAt) => ({ dueAt, isWrite: true, latencyMs: 1 }));

test.each([
  [{ 101: 1 }, []],
  [{ 101: 1, 1: 1 }, []],
  [{}, ['order 101 has 0 of 1 acknowledged writes']],
  [{ 101: 1, 2: 1 }, ['order 2 has 1 writes, but clients sent 0']],
  [{ 101: 1, 8: -1 }, ['order 8 is lost, or has values that no client wrote']],
])('the write counts %j have the differences %j', (byId: Record<string, number>, differences) => {
  const counts = new Map(Object.entries(byId).map(([id, count]) => [Number(id), count]));
  expect(findDifferences(counts, { arrivals, loadedRows: 100, startedAt: 5, endedAt: 20 })).toEqual(
    differences,
  );
});
