import { expect, test } from 'vitest';
import { matchesNothing, withEqualCondition } from '../../../src/records/query/filter.js';
import { parseFilter } from '../../../src/records/query/parse-filter.js';
import { fieldTypes } from '../../../src/records/values/field-types.js';
import { spaceWith } from '../spaces/declared.js';

const things = spaceWith(
  { name: 'full_name', type: 'string' },
  { name: 'size', type: 'unsigned' },
  { name: 'serial', type: 'unsigned', max: 2 ** 64, is_nullable: true },
  { name: 'made_at', type: 'datetime' },
  { name: 'open', type: 'boolean' },
  { name: 'parent_id', type: 'unsigned', references: 'things', is_nullable: true },
);

test('a filter has the names of the declaration, and its operators in a fixed order', () => {
  const filter = parseFilter(things, {
    parentId: { in: ['7', '8'] },
    madeAt: { gt: new Date(0) },
    open: { eq: false },
    serial: { isNull: false, gt: '9007199254740993' },
    fullName: { contains: 'b', startsWith: 'a' },
  });
  // As text: fingerprints in cursors depend on the order.
  expect(JSON.stringify(filter)).toBe(
    JSON.stringify({
      full_name: { starts_with: 'a', contains: 'b' },
      serial: { gt: '9007199254740993', is_null: false },
      made_at: { gt: '1970-01-01T00:00:00.000Z' },
      open: { eq: false },
      parent_id: { in: [7, 8] },
    }),
  );
});

test('no filter and an empty one are the same', () => {
  for (const given of [undefined, null, {}]) expect(parseFilter(things, given)).toEqual({});
});

test('an empty list matches nothing', () => {
  expect(matchesNothing(parseFilter(things, { size: { in: [], gt: 1 } }))).toBe(true);
  expect(matchesNothing(parseFilter(things, { size: { in: [1] }, fullName: { eq: '' } }))).toBe(false);
});

test.each<[object, field: string, reason: string]>([
  [
    { size: { in: Array.from({ length: 101 }, () => 1) } },
    'filter.size.in',
    'must hold 100 values at most, not 101',
  ],
  [
    { fullName: { in: ['💼'.repeat(10_200), 'b'.repeat(201)] } },
    'filter.fullName.in[1]',
    'must be shorter: the strings of a filter may exceed the max of their fields by a total of 10000 characters',
  ],
  [
    { fullName: { in: ['a', '\ud800'] } },
    'filter.fullName.in[1]',
    'must not contain half of a surrogate pair',
  ],
  [{ parentId: { eq: 'x' } }, 'filter.parentId.eq', 'must be a whole number from 1 to 9007199254740991'],
  [
    { serial: { lt: '99999999999999999999' } },
    'filter.serial.lt',
    'must be a whole number from 0 to 18446744073709551615',
  ],
])('%j is rejected', (filter, field, reason) => {
  expect(() => parseFilter(things, filter)).toThrow(
    expect.objectContaining({ name: 'BadInputError', field, reason }),
  );
});

test('the condition of a relation is added to those of the client, whatever their operators', () => {
  const filter = { id: { new_operator: 7 }, size: { gt: 1 } };
  expect(withEqualCondition(filter, things.fields[0], 7)).toEqual({
    ...filter,
    id: { new_operator: 7, eq: 7 },
  });
});

test('field types with the same scalar have the same operators: they share a filter input', () => {
  const types = Object.values(fieldTypes);
  for (const { scalar, operators } of types) {
    expect(operators, scalar.name).toEqual(types.find((type) => type.scalar === scalar)?.operators);
  }
});
