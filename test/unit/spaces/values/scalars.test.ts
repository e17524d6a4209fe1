import * as fc from 'fast-check';
import { parseConstValue as parseLiteral } from 'graphql';
import { describe, expect, test } from 'vitest';
import { dateTimeScalar } from '../../../../src/records/values/date-time.js';
import { compareExactly } from '../../../../src/records/values/exact-number.js';
import { bigIntScalar as bigInt, decimalScalar as decimal } from '../../../../src/records/values/scalars.js';
const asJson = (value: unknown): unknown => JSON.parse(JSON.stringify(value));
const runs = { numRuns: 200 };

test.each<[given: unknown, stored: string]>([
  ['12.50', '12.50'],
  ['-0.10', '-0.10'],
  [19.99, '19.99'],
  [0.1, '0.1'],
  [100, '100'],
  [-5, '-5'],
  [1e-7, '0.0000001'],
  ['1E-7', '0.0000001'],
  ['1.5e2', '150'],
  ['1.25e1', '12.5'],
  ['2E+30', '2000000000000000000000000000000'],
  ['-0', '0'],
  ['0e9', '0'],
  ['.5', '0.5'],
  ['+.5', '0.5'],
  ['-.5e1', '-5'],
  ['5.', '5'],
  [' 12.50 ', '12.50'],
  ['\u00a0+12.50\n', '12.50'],
  [`0.${'3'.repeat(38)}`, `0.${'3'.repeat(38)}`],
  ['9'.repeat(76), '9'.repeat(76)],
  ['1E+40', `1${'0'.repeat(40)}`],
  ['-15.0E+99', '-1.5e100'],
  ['5E-323', '5e-323'],
])('a Decimal can be %j', (given, stored) => {
  expect(decimal.parseValue(given)).toBe(stored);
  expect(decimal.coerceInputLiteral?.(parseLiteral(JSON.stringify(given)))).toBe(stored);
  expect(decimal.serialize(String(given))).toBe(stored);
});

test.each([
  ['12,5', 'Decimal must be a number such as "12.50", with up to 38 digits, not \'12,5\''],
  ['abc', /^Decimal must be a number/],
  ['.', /^Decimal must be a number/],
  ['+-5', /^Decimal must be a number/],
  ['1 000', /^Decimal must be a number/],
  ['', /^Decimal must be a number/],
  ['1e999999999', /^Decimal must be a number/],
  ['9'.repeat(77), /^Decimal must be a number/],
  [`0.${'3'.repeat(77)}`, /^Decimal must be a number/],
  [true, /^Decimal must be a number/],
  [[1], /^Decimal must be a number/],
  [0.1 + 0.2, 'Decimal must be text here: the number 0.30000000000000004 may have been rounded'],
  [2 ** 53, /may have been rounded/],
  [1e21, /may have been rounded/],
])('a Decimal cannot be %j', (given, message) => {
  expect(() => decimal.parseValue(given)).toThrow(message);
});

test.each<[given: unknown, stored: string | null]>([
  ['42', '42'],
  [42, '42'],
  ['1e2', '100'],
  ['5.0', '5'],
  ['+5', '5'],
  [' 5 ', '5'],
  ['18446744073709551615', '18446744073709551615'],
  [19.99, null],
  ['12,5', null],
  ['abc', null],
  [2 ** 53, null],
])('a BigInt that is given as %j is %j', (given, stored) => {
  if (stored === null) expect(() => bigInt.parseValue(given)).toThrow(/^BigInt must be/);
  else expect(bigInt.parseValue(given)).toBe(stored);
});

describe('a DateTime', () => {
  test.each([
    ['2026-01-01T00:00:00Z', '2026-01-01T00:00:00.000Z'],
    ['2026-01-01t00:00:00.5z', '2026-01-01T00:00:00.500Z'],
    ['2026-01-01T00:00:00.123456Z', '2026-01-01T00:00:00.123456Z'],
    ['2026-01-01T00:00:00.123456789Z', '2026-01-01T00:00:00.123456789Z'],
    ['2026-01-01T02:30:00.000001+02:30', '2026-01-01T00:00:00.000001Z'],
    ['1950-01-01T00:00:00.0000010Z', '1950-01-01T00:00:00.000001Z'],
    ['2025-03-04T09:15Z', '2025-03-04T09:15:00.000Z'],
    ['2025-03-04T09:15:00+0100', '2025-03-04T08:15:00.000Z'],
    ['2025-03-04 09:15:00Z', '2025-03-04T09:15:00.000Z'],
    ['2025-03-04 09:15:00,5 -03', '2025-03-04T12:15:00.500Z'],
    ['20250304T091500Z', '2025-03-04T09:15:00.000Z'],
    ['2025-03-04T09:15+01:00[Europe/Paris]', '2025-03-04T08:15:00.000Z'],
    ['0001-01-01T00:00:00Z', '0001-01-01T00:00:00.000Z'],
    ['9999-12-31T23:59:59.999999999Z', '9999-12-31T23:59:59.999999999Z'],
    ['+012026-01-01T00:00:00Z', '+012026-01-01T00:00:00.000Z'],
  ])('%s keeps all digits', (given, stored) => {
    expect(asJson(dateTimeScalar.parseValue(given))).toBe(stored);
    expect(asJson(dateTimeScalar.coerceInputLiteral(parseLiteral(JSON.stringify(given))))).toBe(stored);
    expect(asJson(dateTimeScalar.serialize(dateTimeScalar.parseValue(given)))).toBe(stored);
  });

  test.each([
    // As <input type="date"> and "datetime-local" have them.
    '2026-01-01',
    '2026-01-01T10:00',
    '2026-02-30T00:00:00Z',
    '2026-01-01T24:00:01Z',
    '2026-01-01T00:00:00',
    '2026-01-01T00:00:00.1234567891Z',
    '2026-01-01T00:00:00 01:00',
    'yesterday',
    '',
    5,
    null,
  ])('cannot be %j', (given) => {
    expect(() => dateTimeScalar.parseValue(given)).toThrow(
      /^DateTime must be an existing date with time and offset, such as "2026-01-31T12:00:00Z" or /,
    );
  });

  test('of a node has at least milliseconds', () => {
    expect(dateTimeScalar.serialize('2026-01-01T00:00:00Z')).toBe('2026-01-01T00:00:00.000Z');
    expect(dateTimeScalar.serialize('2026-01-01T00:00:00.123456Z')).toBe('2026-01-01T00:00:00.123456Z');
    expect(dateTimeScalar.serialize('+012026-01-01T00:00:00Z')).toBe('+012026-01-01T00:00:00.000Z');
  });

  test('of another resolver is in UTC, too', () => {
    for (const value of [new Date(0), 0, '1970-01-01T01:00:00+01:00'])
      expect(asJson(dateTimeScalar.serialize(value))).toBe('1970-01-01T00:00:00.000Z');
    expect(() => dateTimeScalar.serialize('yesterday')).toThrow();
  });
});

test('a price with up to 15 digits is stored as it was typed: as a number, a literal and a text', async () => {
  const price = fc.tuple(fc.integer({ min: -(10 ** 9), max: 10 ** 9 }), fc.integer({ min: 1, max: 999_999 }));
  await fc.assert(
    fc.property(price, ([whole, fraction]) => {
      // No zeros at the end: a JSON number does not have them.
      const typed = `${whole}.${String(fraction).padStart(6, '0').replace(/0+$/, '')}`;
      expect(decimal.parseValue(JSON.parse(typed))).toBe(typed);
      expect(decimal.coerceInputLiteral?.(parseLiteral(typed))).toBe(typed);
      expect(decimal.serialize(decimal.parseValue(typed))).toBe(typed);
    }),
    runs,
  );
});

test('decimals of any length are read and compared by value', async () => {
  const number = fc.tuple(fc.bigInt(-(10n ** 75n), 10n ** 75n), fc.integer({ min: -200, max: 200 }));
  await fc.assert(
    fc.property(number, number, ([a, x], [b, y]) => {
      const [first, second] = [`${a}E${x}`, `${b}E${y}`];
      const difference = a * 10n ** BigInt(x + 200) - b * 10n ** BigInt(y + 200);
      expect(Math.sign(compareExactly(first, second))).toBe(Math.sign(Number(difference)));
      expect(compareExactly(decimal.parseValue(decimal.serialize(first)), first)).toBe(0);
    }),
  );
});

test('a time that is read is accepted as it is', async () => {
  const time = fc.tuple(fc.date({ noInvalidDate: true }), fc.integer({ min: 0, max: 999_999 }));
  await fc.assert(
    fc.property(time, ([date, nanoseconds]) => {
      const text = date.toISOString().replace('Z', `${String(nanoseconds).padStart(6, '0')}Z`);
      const read = asJson(dateTimeScalar.serialize(text));
      expect(asJson(dateTimeScalar.parseValue(read))).toBe(asJson(dateTimeScalar.parseValue(text)));
    }),
    runs,
  );
});
