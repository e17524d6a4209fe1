import { describe, expect, test } from 'vitest';
import { parsePageRequest, type PageArgs } from '../../../src/records/api/page.js';
import { findSpace, type SpaceField } from '../../../src/records/model/space.js';
import { decodeCursor, encodeCursor, fingerprintFilter } from '../../../src/records/query/cursor.js';
import type { RowSortKey } from '../../../src/records/query/order.js';
import { spaces } from '../../support/spaces.js';
import { fieldWith, orderBy, spaceWith } from '../spaces/declared.js';

const filterFingerprint = fingerprintFilter({});
const scope = (field: SpaceField) => ({ order: orderBy(field), filterFingerprint });
const [id] = spaceWith({ name: 'value', type: 'string' }).fields;
const forged = (value: unknown): string => Buffer.from(JSON.stringify(value)).toString('base64url');

describe('a cursor', () => {
  test.each<[RowSortKey, SpaceField]>([
    [[1], id],
    [[Number.MAX_SAFE_INTEGER], id],
    [['Ñandú "x" 💼', 7], fieldWith({ type: 'string' })],
    [[-5, 7], fieldWith({ type: 'integer' })],
    [['18446744073709551615', 7], fieldWith({ type: 'unsigned', max: 2 ** 64 })],
    [[2 ** 53, 7], fieldWith({ type: 'unsigned', max: 2 ** 64 })],
    [[1e17, 7], fieldWith({ type: 'double' })],
    [[false, 7], fieldWith({ type: 'boolean' })],
    [['-1.50', 7], fieldWith({ type: 'decimal' })],
    [['2026-01-01T00:00:00.123456789Z', 7], fieldWith({ type: 'datetime' })],
    [[null, 7], fieldWith({ type: 'datetime', is_nullable: true })],
    // Rows that are older than the field have no value.
    [[null, 7], fieldWith({ type: 'unsigned', default: 5 })],
  ])('has the key %j', (key, order) => {
    const cursor = encodeCursor(key, scope(order));
    expect(cursor).toMatch(/^[\w-]+$/);
    expect(decodeCursor(cursor, scope(order), 'after')).toEqual(key);
  });

  test('of another order or filter is rejected', () => {
    const cursor = encodeCursor([1], scope(id));
    expect(() => decodeCursor(cursor, scope(fieldWith({ type: 'string' })), 'before')).toThrow(
      'before must be a cursor from the same order',
    );
    const filtered = { order: orderBy(id), filterFingerprint: fingerprintFilter({ value: { eq: 'x' } }) };
    expect(() => decodeCursor(cursor, filtered, 'after')).toThrow(
      'after must be a cursor from the same filter',
    );
  });

  test.each([
    ['', id],
    ['garbage', id],
    ['💼', id],
    [forged(null), id],
    [forged({}), id],
    [forged(['id']), id],
    [forged(['id', filterFingerprint]), id],
    [forged(['id', filterFingerprint, '1']), id],
    [forged(['id', filterFingerprint, 1.5]), id],
    [forged(['id', filterFingerprint, -1]), id],
    [forged(['id', filterFingerprint, 1, 2]), id],
    [forged(['value', filterFingerprint, 1, 1]), fieldWith({ type: 'string' })],
    [forged(['value', filterFingerprint, null, 1]), fieldWith({ type: 'string' })],
    [forged(['value', filterFingerprint, '5', 1]), fieldWith({ type: 'double' })],
    [forged(['value', filterFingerprint, true]), fieldWith({ type: 'boolean' })],
    [forged(['value', filterFingerprint, -1, 1]), fieldWith({ type: 'unsigned' })],
    [forged(['value', filterFingerprint, '99999999999999999999', 1]), fieldWith({ type: 'unsigned' })],
    [forged(['value', filterFingerprint, 'a', 1]), fieldWith({ type: 'integer' })],
    [forged(['value', filterFingerprint, 1.5, 1]), fieldWith({ type: 'integer' })],
    [forged(['value', filterFingerprint, 'a', 1]), fieldWith({ type: 'uuid' })],
    [forged(['value', filterFingerprint, '', 1]), fieldWith({ type: 'decimal' })],
    [forged(['value', filterFingerprint, '2030-02-30T00:00:00Z', 1]), fieldWith({ type: 'datetime' })],
  ])('cannot be %j', (cursor, order) => {
    expect(() => decodeCursor(cursor, scope(order), 'after')).toThrow(
      'after must be a cursor from edges or pageInfo',
    );
  });
});

test.each<[args: PageArgs, cursor: string, key: RowSortKey]>([
  [{}, 'WyJpZCIsIlJCTnZvMVd6Iiw3XQ', [7]],
  [{ filter: {} }, 'WyJpZCIsIlJCTnZvMVd6Iiw3XQ', [7]],
  [
    { orderBy: { field: 'NAME', direction: 'DESC' } },
    'WyJuYW1lIiwiUkJOdm8xV3oiLCLDkWFuZMO6IFwieFwiIPCfkrwiLDdd',
    ['Ñandú "x" 💼', 7],
  ],
  [{ orderBy: { field: 'SALARY', direction: 'ASC' } }, 'WyJzYWxhcnkiLCJSQk52bzFXeiIsNTAwMCw3XQ', [5000, 7]],
  [{ filter: { position: {} } }, 'WyJpZCIsIjlmNklEay04Iiw3XQ', [7]],
  [
    {
      filter: {
        name: { startsWith: 'Ñ', contains: null, in: ['a', 'b'] },
        salary: { lt: 9000, gte: 0, eq: null },
      },
    },
    'WyJpZCIsImtza0RTLW1fIiw3XQ',
    [7],
  ],
  [
    { filter: { salary: { eq: 1, in: [1, 2], gt: 3, lte: 4 }, position: { contains: 'x', eq: 'y' } } },
    'WyJpZCIsInpPQkJZNFZzIiw3XQ',
    [7],
  ],
])('a cursor that version 0.2 made for %j is valid', (args, after, key) => {
  expect(parsePageRequest(findSpace('employees', spaces), { ...args, after }).after).toEqual(key);
});
