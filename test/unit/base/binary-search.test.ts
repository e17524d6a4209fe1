import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { binarySearch } from '../../../src/base/binary-search.js';

const position = fc.integer({ min: -(2 ** 40), max: 2 ** 40 });

test('finds the first position that is reached, or the end, also beyond 32 bits', async () => {
  await fc.assert(
    fc.property(position, fc.nat(50), fc.integer({ min: -5, max: 55 }), (start, length, distance) => {
      const found = binarySearch(start, start + length, (probed) => probed >= start + distance);
      expect(found).toBe(start + Math.min(Math.max(distance, 0), length));
    }),
  );
});
