import { describe, expect, test } from 'vitest';
import { checkMoment } from '../../../../tools/chaos/checks/check-restores.js';

const transfers = [
  { number: 0, beganAt: 10, acknowledgedAt: 20 },
  { number: 1, beganAt: 15, acknowledgedAt: 40 },
  { number: 2, beganAt: 16, acknowledgedAt: null },
  { number: 3, beganAt: 17, acknowledgedAt: null },
  { number: 4, beganAt: 21, acknowledgedAt: 50 },
];
const history = { transfers, committed: new Set([0, 1, 2, 4]) };

function check(numbers: readonly number[], deposited = numbers.length): readonly string[] {
  return [...checkMoment(history, { numbers, withdrawn: numbers.length, deposited }, 20)];
}

describe('A restored moment', () => {
  test('may have or lack the transfers that were in flight', () => {
    expect(check([0])).toEqual([]);
    expect(check([0, 1, 2])).toEqual([]);
  });

  test.each([
    [[1], 'transfer 0 is missing, but was acknowledged 0 ms earlier'],
    [[0, 4], 'transfer 4 is restored, but began 1 ms later'],
    [[0, 3], 'transfer 3 is restored, but the cluster never committed it'],
    [[0, 0], '1 receipts are duplicates'],
  ])('with the transfers %j is wrong', (numbers, problem) => {
    expect(check(numbers)).toEqual([problem]);
  });

  test('with a part of a transfer is wrong', () => {
    expect(check([0], 2)).toEqual(['1 withdrawals, 2 deposits and 1 receipts are no whole transfers']);
  });
});
