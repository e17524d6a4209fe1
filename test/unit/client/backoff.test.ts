import { assert, nat, property } from 'fast-check';
import { expect, test } from 'vitest';
import { chooseBackoffMs, computeBackoffMs } from '../../../src/client/backoff.js';

const limits = { firstMs: 100, maxMs: 500 };

test('the backoff doubles up to its limit, after any number of retries', () => {
  const backoffs = [0, 1, 2, 3, 100_000].map((retries) => computeBackoffMs(retries, limits));
  expect(backoffs).toEqual([100, 200, 400, 500, 500]);
});

test('a chosen pause is between half of the backoff and all of it', async () => {
  await assert(
    property(nat(20), (retries) => {
      const share = chooseBackoffMs(retries, limits) / computeBackoffMs(retries, limits);
      expect(share).toBeGreaterThanOrEqual(0.5);
      expect(share).toBeLessThanOrEqual(1);
    }),
  );
});

test('clients do not all choose the same pause', () => {
  const pauses = Array.from({ length: 10 }, () => chooseBackoffMs(3, limits));
  expect(new Set(pauses).size).toBeGreaterThan(1);
});
