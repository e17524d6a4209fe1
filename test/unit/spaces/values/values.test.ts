import { describe, expect, test } from 'vitest';
import { parseSerialId } from '../../../../src/records/model/ids.js';
import { parseValueToStore } from '../../../../src/records/model/values.js';
import type { StoredValue } from '../../../../src/records/values/stored-value.js';
import { fieldWith } from '../declared.js';

const badInput = (field: string, reason: string) =>
  expect.objectContaining({ name: 'BadInputError', field, reason });

const multilineOnly = 'that needs a field with type: text';
const uuid = '6a8f5a1e-52a4-4f8b-a0a1-d80c9f7b1234';
const big = { type: 'unsigned', max: 2 ** 64 };
const bigInteger = { type: 'integer', min: -(2 ** 63), max: 2 ** 63 };

describe('an id', () => {
  test.each([
    ['1', 1],
    ['9007199254740991', Number.MAX_SAFE_INTEGER],
  ])('may be %s', (text, id) => {
    expect(parseSerialId(text, 'id')).toBe(id);
  });

  test.each([
    '',
    '0',
    '-1',
    '01',
    '+1',
    '1.0',
    '1e3',
    ' 1',
    '١',
    '9007199254740992',
    '99999999999999999',
    'x',
  ])('may not be %j', (text) => {
    expect(() => parseSerialId(text, 'input.id')).toThrow(
      badInput('input.id', 'must be a whole number from 1 to 9007199254740991'),
    );
  });
});

test.each<[declared: object, given: unknown, stored?: StoredValue]>([
  [{ type: 'string' }, 'x'],
  [{ type: 'string' }, 'Ñandú'],
  [{ type: 'string' }, '👩‍💻'],
  [{ type: 'string' }, " O'Hara "],
  [{ type: 'string' }, '💼'.repeat(200)],
  // Lengths are those of the stored form. The node makes it, so that a repeated request is the same for every version.
  [{ type: 'string', max: 2 }, ' e\u0301e\u0301 '],
  [{ type: 'string', multiline: true }, 'Main Street 5\r\n\tBerlin'],
  // A soft line break that is pasted from an Office program, and a form feed.
  [{ type: 'string', multiline: true }, 'Main Street 5\u000bBerlin\fGermany'],
  [{ type: 'string' }, 'می\u200cخواهم'],
  [{ type: 'string' }, 'C++\u200e'],
  [{ type: 'string', min: 0 }, ''],
  [{ type: 'string', is_nullable: true }, null],
  [{ type: 'unsigned' }, 2 ** 31 - 1],
  [{ type: 'double', max: 1.5 }, 1.5],
  [{ type: 'boolean' }, false],
  [{ type: 'uuid' }, uuid],
  [{ type: 'decimal' }, '1.50'],
  [{ type: 'decimal', min: 0, max: 99.99 }, '99.990'],
  [{ type: 'decimal', min: -0.5 }, '-0.5'],
  [{ type: 'datetime' }, new Date(0), '1970-01-01T00:00:00.000Z'],
  [{ type: 'unsigned', references: 'things', name: 'thing_id' }, '7', 7],
  // 64-bit integers are text where a number would be rounded.
  [big, '9007199254740991', 9007199254740991],
  [big, '9007199254740993'],
  [big, '18446744073709551615'],
  [bigInteger, '-9223372036854775808'],
])('%j can be %j', (declared, given, stored) => {
  expect(parseValueToStore(given, fieldWith(declared), 'input.value')).toBe(stored ?? given);
});

test.each<[declared: object, given: unknown, reason: string]>([
  [{ type: 'string' }, null, 'must not be null: omit it to keep the stored value'],
  [{ type: 'string' }, '', 'must be 1 to 200 characters long'],
  [
    { type: 'string' },
    'x'.repeat(201),
    'must be 1 to 200 characters long: a longer string needs a field with type: text, or a higher max',
  ],
  [{ type: 'string', max: 2 }, '💼💼💼', 'must be 1 to 2 characters long'],
  [{ type: 'string' }, ' \u00a0\u3000 ', 'must not be blank'],
  [{ type: 'string' }, '\u200b\u200d', 'must not be blank'],
  [{ type: 'string', min: 2, max: 2 }, 'a', 'must be 2 characters long'],
  [{ type: 'string', max: 2 }, ' abc ', 'must be 1 to 2 characters long'],
  [{ type: 'string' }, 'a\u0000b', 'must not contain the control character U+0000'],
  [{ type: 'string', multiline: true }, 'a\u009bb', 'must not contain the control character U+009B'],
  [{ type: 'string' }, 'a\nb', `must not contain a line break: ${multilineOnly}`],
  [{ type: 'string' }, 'a\u0085b', `must not contain a line break: ${multilineOnly}`],
  [{ type: 'string' }, 'a\u000bb', `must not contain a line break: ${multilineOnly}`],
  [{ type: 'string' }, 'a\fb', `must not contain a line break: ${multilineOnly}`],
  [{ type: 'string' }, 'a\u2028b', `must not contain a line break: ${multilineOnly}`],
  [{ type: 'string' }, 'a\tb', `must not contain a tab: ${multilineOnly}`],
  [{ type: 'string' }, 'a\ud800b', 'must not contain half of a surrogate pair'],
  [{ type: 'unsigned' }, -1, 'must be a whole number from 0 to 2147483647'],
  [{ type: 'integer', min: -5, max: 5 }, 6, 'must be a whole number from -5 to 5'],
  [{ type: 'double', max: 1.5 }, 1.6, 'must be a number up to 1.5'],
  [{ type: 'double', min: 1.5 }, 1.4, 'must be a number from 1.5 on'],
  [{ type: 'decimal', min: 0 }, '-0.00000000000000000000000000000000000001', 'must be a number from 0 on'],
  [{ type: 'decimal', min: 0, max: 99.99 }, '99.9900000000000000000001', 'must be a number from 0 to 99.99'],
  [big, '18446744073709551616', 'must be a whole number from 0 to 18446744073709551615'],
  [big, '-1', 'must be a whole number from 0 to 18446744073709551615'],
  [
    bigInteger,
    '9223372036854775808',
    'must be a whole number from -9223372036854775808 to 9223372036854775807',
  ],
  [{ ...big, min: 3 }, '2', 'must be a whole number from 3 to 18446744073709551615'],
  [
    { type: 'unsigned', references: 'things', name: 'thing_id' },
    '0',
    'must be a whole number from 1 to 9007199254740991',
  ],
])('%j cannot be %j', (declared, given, reason) => {
  expect(() => parseValueToStore(given, fieldWith(declared), 'input.value')).toThrow(
    badInput('input.value', reason),
  );
});
