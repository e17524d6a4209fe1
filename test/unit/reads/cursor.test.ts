import { describe, expect, test } from 'vitest';
import { parsePageRequest, type PageArgs } from '../../../src/records/api/page.js';
import { findSpace, type SpaceField } from '../../../src/records/model/space.js';
import {
  decodeCursor,
  decodeList,
  encodeCursor,
  fingerprintFilter,
} from '../../../src/records/query/cursor.js';
import { parseOrderVariants, type OrderBy, type RowSortKey } from '../../../src/records/query/order.js';
import { declare, spaces } from '../../support/spaces.js';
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
    expect(cursor).toMatch(/^[\w-]+(=c0)?$/);
    expect(decodeCursor(cursor, scope(order), 'after')).toEqual(key);
  });

  const plain = scope(fieldWith({ type: 'string' }));
  const collated = scope(fieldWith({ type: 'string', collation: 'unicode_ci' }));

  test.each([
    ['added', plain, collated],
    ['removed', collated, plain],
  ])('is rejected once a collation is %s, instead of skipping rows', (_change, before, after) => {
    const cursor = encodeCursor(['Zoe', 7], before);
    expect(decodeCursor(cursor, before, 'after')).toEqual(['Zoe', 7]);
    expect(() => decodeCursor(cursor, after, 'after')).toThrow('a collation has changed');
  });

  test('of version 0.10.0, which has no stamp of the collation, stays valid', () => {
    const cursor = forged(decodeList(encodeCursor(['Zoe', 7], collated)));
    expect(decodeCursor(cursor, collated, 'after')).toEqual(['Zoe', 7]);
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
        name: { startsWith: 'Ñ', in: ['a', 'b'] },
        salary: { lt: 9000, gte: 0 },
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

describe.each<[string, OrderBy, RowSortKey]>([
  ['an ordered enum', { field: 'LEVEL', direction: 'ASC' }, [2, 7]],
  [
    'an ordered enum in thenBy',
    { field: 'SIZE', direction: 'ASC', thenBy: { field: 'LEVEL', direction: 'DESC' } },
    [5, 2, 7],
  ],
  ['a derived ordered enum', { field: 'TEAM_LEVEL', direction: 'ASC' }, [2, 7]],
])('a cursor of %s', (_name, given, key) => {
  function scopeWith(values: string) {
    const idField = { name: 'id', type: 'unsigned' };
    const level = { name: 'level', type: 'string', values: values.split(' '), ordered: true };
    const declared = declare({
      teams: { fields: [idField, level] },
      players: {
        fields: [
          idField,
          level,
          { name: 'size', type: 'unsigned' },
          { name: 'team_id', type: 'unsigned', references: 'teams' },
        ],
        derived: { team_level: { from: 'team.level' } },
      },
    });
    const [order = orderBy(id)] = parseOrderVariants(findSpace('players', declared), given);
    return { order, filterFingerprint };
  }
  const cursor = encodeCursor(key, scopeWith('A B C D'));

  test.each(['B A C D', 'A C B D', 'A B D C', 'X A B C D', 'B C D'])(
    'is refused for the values %s',
    (values) => {
      expect(() => decodeCursor(cursor, scopeWith(values), 'after')).toThrow(
        'after must be a cursor from the same order',
      );
    },
  );

  test.each(['A B C D', 'A B C D E', 'A B C'])('stays valid for the values %s', (values) => {
    expect(decodeCursor(cursor, scopeWith(values), 'after')).toEqual(key);
  });

  test('has a stamp of the enum behind its base64url', () => {
    expect(cursor).toMatch(/^[\w-]+=4\.[\w-]+\.[\w-]+$/);
  });

  test('is valid for version 0.8.0, whose cursors stay valid too', () => {
    const list = decodeList(cursor);
    expect(list).toEqual([expect.stringContaining('rank of '), filterFingerprint, ...key]);
    expect(decodeCursor(forged(list), scopeWith('A B C D'), 'after')).toEqual(key);
  });
});
