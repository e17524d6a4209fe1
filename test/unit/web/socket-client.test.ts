import { assert, double, nat, property } from 'fast-check';
import { expect, test } from 'vitest';
import { computeSocketBackoffMs } from '../../../web/socket-client.js';

test('the first 4 retry delays increase from 150 to 1,200 ms', () => {
  expect([0, 1, 2, 3].map((retries) => computeSocketBackoffMs(retries, 0.5))).toEqual([150, 300, 600, 1_200]);
});

test('the backoff stays below 4 s and has jitter', () => {
  assert(
    property(nat(100_000), double({ min: 0, max: 1, noNaN: true }), (retries, chance) => {
      const ms = computeSocketBackoffMs(retries, chance);
      expect(ms).toBeGreaterThan(100);
      expect(ms).toBeLessThan(4_000);
    }),
  );
  expect(computeSocketBackoffMs(50, 0)).toBeLessThan(computeSocketBackoffMs(50, 1) * 0.7);
});
