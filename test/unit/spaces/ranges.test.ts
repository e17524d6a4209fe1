import { expect, test } from 'vitest';
import { parseDeclaration } from '../../../src/records/declaration/declaration.js';
import { createRangeIndexes } from '../../../src/records/model/range-index.js';
import { Dice } from '../../support/dice.js';
import { fieldsOf } from '../../support/existing-spaces.js';

const fields = fieldsOf(
  'id:unsigned room:unsigned low:unsigned? high:unsigned? day:date? a:string? b:string?',
);
const key = { fields: ['room'], without_overlaps: ['low', 'high'] };
const parse = (unique: object, more: object = {}) =>
  parseDeclaration({ slots: { fields, unique: [unique], ...more } });

test.each([
  [{ without_overlaps: ['low'] }, {}, '.without_overlaps: must be the fields of a start and an end'],
  [{ without_overlaps: ['low', 'low'] }, {}, '.without_overlaps: must be a list of different fields'],
  [{ without_overlaps: ['low', 'day'] }, {}, ': needs the same type for low and day'],
  [{ without_overlaps: ['a', 'b'] }, {}, ': needs the same type for a and b: a number, date or datetime'],
  [{ without_overlaps: ['id', 'high'] }, {}, ': cannot have id in without_overlaps'],
  [{ ...key, fields: ['low'] }, {}, ': has low in without_overlaps; remove it from fields'],
  [{ ...key, where: {} }, {}, '.where: must be a filter'],
  [key, { existing: true }, ': cannot have without_overlaps in an existing space'],
  [{ without_overlaps: ['low', 'high'] }, { sharding_key: ['id'] }, ': must contain the sharding key'],
])('the key %j with %j is refused', (unique, more, problem) => {
  expect(parse(unique, more).problems).toEqual([expect.stringContaining(`spaces.slots.unique[0]${problem}`)]);
});

test('initial rows must not overlap', () => {
  const rows = [
    [1, 1, 10, 20],
    [2, 1, 20, null],
    [3, 2, 10, 20],
    [4, 1, 30, 40],
  ];
  expect(parse(key, { rows }).problems).toEqual([
    expect.stringContaining('rows[3][2]: starts a range that overlaps that of rows[1]'),
  ]);
});

test('an index of thousands of ranges finds the same overlaps as a comparison with each range', () => {
  const [index] = parse(key).spaces.flatMap((space) => createRangeIndexes<number>(space));
  const dice = new Dice(1);
  const added: { low: number; high: number; id: number }[] = [];
  for (let id = 1; id <= 4000; id += 1) {
    const low = dice.between(0, 40_000);
    const high = low + (id % 100 === 0 ? 20_000 : dice.between(1, 8));
    const overlapping = added.filter((other) => other.low < high && low < other.high);
    const ids = overlapping.toSorted((a, b) => a.low - b.low).map((other) => other.id);

    expect(new Set(index?.listOverlapping([id, 1, low, high]))).toEqual(new Set(ids));
    expect(index?.add([id, 1, low, high], id)).toBe(ids.at(-1) ?? null);
    if (ids.length === 0) added.push({ low, high, id });
  }
  expect(added.length).toBeGreaterThan(2048);
});
