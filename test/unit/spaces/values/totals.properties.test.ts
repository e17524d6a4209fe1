import { isDeepStrictEqual } from 'node:util';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { compareExactly } from '../../../../src/records/values/exact-number.js';
import {
  addExact,
  formatAverage,
  formatExact,
  parseExact,
} from '../../../../src/records/values/exact-sum.js';

const seeded = { seed: 40 };
const exact = fc.record({
  amount: fc.bigInt({ min: -(10n ** 30n), max: 10n ** 30n }),
  exponent: fc.integer({ min: -20, max: 0 }),
});

test('a number is parsed as it was formatted', async () => {
  await fc.assert(
    fc.property(exact, (number) => isDeepStrictEqual(parseExact(formatExact(number)), { ...number })),
    seeded,
  );
});

test('the average of equal numbers is that number', async () => {
  await fc.assert(
    fc.property(exact, fc.integer({ min: 1, max: 50 }), (number, count) => {
      const sum = Array.from({ length: count }, () => number).reduce((a, b) => addExact(a, b));
      return compareExactly(formatAverage(sum, count), formatExact(number)) === 0;
    }),
    seeded,
  );
});

test.for([
  [2n, 3, '0.6666666667'],
  [-2n, 3, '-0.6666666667'],
  [0n, 3, '0'],
  [200n, 2, '100'],
] as const)('%s divided by %i is %s', ([amount, count, average]) => {
  expect(formatAverage({ amount, exponent: 0 }, count)).toBe(average);
});
