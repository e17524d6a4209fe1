import { expect, test } from 'vitest';
import { parseChanges, parseExpected, parseNewRow, parseNewRows } from '../../../src/records/query/inputs.js';
import { spaceWith } from '../spaces/declared.js';

const things = spaceWith(
  { name: 'name', type: 'string' },
  { name: 'net_weight', type: 'integer', is_nullable: true },
  { name: 'open', type: 'boolean', default: true },
);
const thing = { name: 'Lamp' };

const badInput = (field: string, reason: string) =>
  expect.objectContaining({ name: 'BadInputError', field, reason });

test('a new row has a value for each field; the cluster fills the id and defaults', () => {
  expect(parseNewRow(things, { ...thing, netWeight: 5, open: false, id: '7' }, 'input').values).toEqual([
    7,
    'Lamp',
    5,
    false,
  ]);
  expect(parseNewRow(things, thing, 'input').values).toEqual([null, 'Lamp', null, null]);
});

const parse = (rows: readonly object[]) => () => parseNewRows(things, rows, 'input.things');

test('a list of new rows says which of them is wrong', () => {
  expect(parse([thing, { name: '' }])).toThrow(
    badInput('input.things[1].name', 'must be 1 to 200 characters long'),
  );
  expect(parse([{ ...thing, id: '7' }, thing, { ...thing, id: '7' }])).toThrow(
    badInput('input.things[2].id', 'must differ from input.things[0].id'),
  );
  expect(parse([])).toThrow(badInput('input.things', 'must hold 1 to 100 things, not 0'));
  expect(parse(Array.from({ length: 101 }, () => thing))).toThrow(
    badInput('input.things', 'must hold 1 to 100 things, not 101'),
  );
});

test.each([
  [{ type: 'string' }, 'Café', ' Cafe\u0301 '],
  [{ type: 'decimal' }, '1.5', '1.50'],
  [{ type: 'decimal' }, '100', '100.000'],
  [{ type: 'uuid' }, '6a8f5a1e-52a4-4f8b-a0a1-d80c9f7b1234', '6A8F5A1E-52A4-4F8B-A0A1-D80C9F7B1234'],
  [{ type: 'unsigned', max: 2 ** 64 }, '18446744073709551615', '18446744073709551615'],
])('a list of new rows has no equal values where they must be unique: %j', (declared, one, other) => {
  const space = spaceWith({ name: 'code', ...declared, unique: true, is_nullable: true });
  const inputs = [one, null, null, other].map((code) => ({ code }));
  expect(() => parseNewRows(space, inputs, 'input.things')).toThrow(
    badInput('input.things[3].code', 'must differ from input.things[0].code'),
  );
});

test('changes are the fields that are given; null clears one that can be null', () => {
  expect(parseChanges(things, { id: '1', netWeight: null, open: false })).toEqual({
    net_weight: null,
    open: false,
  });
  expect(() => parseChanges(things, { id: '1', name: null })).toThrow(
    badInput('input.name', 'must not be null: omit it to keep the stored value'),
  );
  expect(() => parseChanges(things, { id: '1' })).toThrow(
    badInput('input', 'must have at least one of name, netWeight and open'),
  );
});

test('expected values have no limits: a row that cannot exist is not found', () => {
  expect(parseExpected(things, { name: '', netWeight: null })).toEqual({
    name: '',
    net_weight: null,
  });
  expect(parseExpected(things, null)).toEqual({});
});
