import { expect, test } from 'vitest';
import { growthOf } from '../../../../tools/bench/soak.js';

test('the growth of a heap compares the minimum of the last tenths with that after the warm-up', () => {
  expect(growthOf({ minHeapBytes: [20, 90, 40, 50, 60, 60, 60, 50, 44, 80] })).toBeCloseTo(0.1);
  expect(growthOf({ minHeapBytes: [20, 90, 40, 50, 60, 60, 60, 50, 80, 36] })).toBeCloseTo(-0.1);
});
