import { expect, test } from 'vitest';
import { computeReconnectDelayMs } from '../../../src/tarantool/node.js';

const limits = { minMs: 10, maxMs: 500 };

test('the delay is at least the minimum, and its limit doubles with each attempt up to the maximum', () => {
  const attempts = [1, 2, 3, 4, 5, 6, 7, 1000];
  expect(attempts.map((attempt) => computeReconnectDelayMs(attempt, limits, () => 0))).toEqual(
    attempts.map(() => 10),
  );
  expect(attempts.map((attempt) => computeReconnectDelayMs(attempt, limits, () => 1))).toEqual([
    20, 40, 80, 160, 320, 500, 500, 500,
  ]);
});

test('the delay is random between the minimum and its limit', () => {
  expect(computeReconnectDelayMs(3, limits, () => 0.5)).toBe(45);
});
