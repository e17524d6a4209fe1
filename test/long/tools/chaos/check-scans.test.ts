import { expect, test } from 'vitest';
import { parseArguments } from '../../../../tools/chaos/arguments.js';
import {
  checkCount,
  checkGroups,
  checkSequence,
  checkSums,
  parseItem,
} from '../../../../tools/chaos/scans/check-scans.js';
import { createItem } from '../../../../tools/chaos/scans/dataset.js';

const ownerCount = 10;
const first = createItem(0, { ownerCount, rank: 3 });
const volatile = createItem(1, { ownerCount });
const second = createItem(2, { ownerCount, rank: 6 });
const stable = [first, second];

test('--scans takes a number of rows, and no faults', () => {
  const plan = { mode: 'scans', durationMs: 120_000, seed: 42, rows: 5_000 };
  expect(parseArguments('chaos', ['--scans', '--rows=5000'], () => 42)).toMatchObject({ plan });
  expect(() => parseArguments('chaos', ['--scans', '--faults=kill'], () => 42)).toThrow(
    'Unknown option --faults',
  );
});

test('counts, sums and groups must have each stable row once', () => {
  const group = { by: { color: 'BLUE' }, sum: { weight: '11', amount: '2.75' } };
  expect(checkCount(2, stable)).toBeNull();
  expect(checkCount(3, stable)).toBe('counted 3 rows instead of 2');
  expect(checkSums(group, [first, first])).toBe('the sum of weight is 11 instead of 8');
  expect(checkGroups([group], stable)).toBeNull();
  expect(checkGroups([group, group], stable)).toBe('BLUE has 2 groups');
  expect(checkGroups([], stable)).toBe('BLUE: the sum of weight is 0 instead of 11');
});

test('a list can repeat volatile rows, but cannot miss, repeat or reorder stable rows', () => {
  expect(checkSequence([volatile, first, volatile, second], stable)).toBeNull();
  for (const rows of [[first], [first, second, second], [second, first]])
    expect(checkSequence(rows, stable)).not.toBeNull();
});

test('a row with the values of two rows is refused', () => {
  expect(parseItem(volatile, ownerCount)).toEqual(volatile);
  expect(() => parseItem({ ...volatile, label: first.label }, ownerCount)).toThrow('no client has written');
});
