import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { formatId, toCanonicalIdKey, parseId } from '../../../src/records/model/ids.js';
import { readRowId, getRowClass } from '../../../src/records/model/row.js';
import { findSpace, type Space } from '../../../src/records/model/space.js';
import { decodeCursor, encodeCursor } from '../../../src/records/query/cursor.js';
import { readSortKey, getPrimaryKeyOrder } from '../../../src/records/query/order.js';
import { declare } from '../../support/spaces.js';

function keyedBy(types: string): Space {
  const fields = types.split('+').map((type, index) => ({ name: `part_${index}`, type }));
  return findSpace(
    'things',
    declare({ things: { existing: true, key: fields.map(({ name }) => name), fields } }),
  );
}

const integer = (min: bigint, max: bigint) =>
  fc.oneof(
    fc.nat(),
    fc.bigInt({ min, max }).map((value) => (Number.isSafeInteger(Number(value)) ? Number(value) : value)),
  );
// Adding 0 turns -0 into 0, which is the same key.
const double = fc.double({ noNaN: true, noDefaultInfinity: true }).map((value) => value + 0);
const tricky = fc.string({ unit: fc.constantFrom(':', '%', '3A', '3a', '25', ' ', '\n', 'e\u0301') });

/** As the nodes send them. */
const values: Readonly<Record<string, fc.Arbitrary<unknown>>> = {
  string: fc.oneof(tricky, fc.string({ unit: 'binary' })),
  unsigned: integer(0n, 2n ** 64n - 1n),
  integer: integer(-(2n ** 63n), 2n ** 63n - 1n),
  number: fc.oneof(double, integer(-(2n ** 63n), 2n ** 64n - 1n)),
  double: fc.oneof(double, fc.double({ min: 2 ** 52, max: 1e22, noNaN: true })),
  boolean: fc.boolean(),
  uuid: fc.uuid(),
  decimal: fc.tuple(fc.integer(), fc.nat()).map((parts) => parts.join('.')),
  datetime: fc.date({ noInvalidDate: true }).map((date) => date.toISOString()),
  varbinary: fc.uint8Array().map((bytes) => Buffer.from(bytes).toString('base64')),
  scalar: fc.oneof(tricky, fc.integer(), fc.boolean()).map((value) => JSON.stringify(value)),
};
const types = Object.keys(values);

test.each([...types, 'string+string', types.join('+')])(
  'a key of %s survives its id and its cursor',
  async (kind) => {
    const space = keyedBy(kind);
    const scope = { order: getPrimaryKeyOrder(space), filterFingerprint: '' };
    await fc.assert(
      fc.property(fc.tuple(...space.key.flatMap(({ type }) => values[type] ?? [])), (parts) => {
        const row = new (getRowClass(space))(parts);
        const id = parseId(space, String(row.id), 'id');
        expect(id).toEqual(readRowId(space, row));
        expect(
          [id].flat().map((part, index) => (typeof parts[index] === 'bigint' ? BigInt(part ?? '') : part)),
        ).toEqual(parts);
        expect(decodeCursor(encodeCursor(readSortKey(row, scope.order), scope), scope, 'after')).toEqual(
          [id].flat(),
        );
      }),
      { numRuns: 200 },
    );
  },
);

test('the parts of an id are joined by colons', () => {
  expect(formatId([7, '50%: off', ''])).toBe('7:50%25%3A off:');
  expect(formatId('50%: off')).toBe('50%: off');
});

test('equal decimals name the same row, and similar texts do not', () => {
  const space = keyedBy('decimal+string');
  expect(toCanonicalIdKey(space, ['1.50', 'a'])).toBe(toCanonicalIdKey(space, ['1.5', 'a']));
  expect(toCanonicalIdKey(space, ['1.5', 'a '])).not.toBe(toCanonicalIdKey(space, ['1.5', 'a']));
});

test.each([
  ['unsigned', ['', '-1', '01', '1.0', '18446744073709551616']],
  ['integer', ['-0', '+1', '9223372036854775808']],
  ['number', ['', '1.0', 'NaN', 'Infinity', '0x10', '99999999999999999999']],
  ['double', ['9007199254740993']],
  ['boolean', ['1']],
  ['varbinary', ['aGk', 'aGl=']],
  ['string', ['\ud800']],
  ['string+string', ['a', 'a:b:c', 'a:%', 'a:%3a', 'a:%41']],
])('a key of %s has none of the ids %j', (kind, texts) => {
  for (const text of texts) expect(() => parseId(keyedBy(kind), text, 'id'), text).toThrow(/^id must/);
});
