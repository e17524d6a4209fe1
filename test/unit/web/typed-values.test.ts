import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { getInputKind } from '../../../web/console/state/inputs.js';
import { parseInputText, explainInvalidText } from '../../../web/console/state/values.js';

/* What people type into the inputs of the console, on any keyboard. */

const numberInputs = ['integer', 'bigInteger', 'float', 'decimal'] as const;

test.each([
  ['5000,50', '5000.50'],
  ['5000.50', '5000.50'],
  ['5.000,50', '5000.50'],
  ['5,000.50', '5000.50'],
  ["1'234'567.5", '1234567.5'],
  ['1 234 567,5', '1234567.5'],
  ['0,500', '0.500'],
  ['.5', '0.5'],
  ['-,5', '-0.5'],
  ['５０００．５', '5000.5'],
  ['5000.125', '5000.125'],
])('%j is the decimal %s', (typed, text) => {
  expect(parseInputText(typed, { input: 'decimal' })).toBe(text);
  expect(parseInputText(typed, { input: 'float' })).toBe(Number(text));
  expect(parseInputText(typed, { input: 'integer' })).toBeNull();
  expect(parseInputText(typed, { input: 'bigInteger' })).toBeNull();
});

test.each([
  ['5000', 5000],
  [' 5 000 ', 5000],
  ['5\u202f000', 5000],
  ["1'000", 1000],
  ['1’000', 1000],
  ['1.000.000', 1_000_000],
  ['1,000,000', 1_000_000],
  ['１２３', 123],
  ['+5', 5],
  ['-5', -5],
  ['\u22125', -5],
  ['－5', -5],
  ['5,0', 5],
  ['007', 7],
])('%j is the integer %d', (typed, value) => {
  expect(parseInputText(typed, { input: 'integer' })).toBe(value);
  expect(parseInputText(typed, { input: 'float' })).toBe(value);
  expect(parseInputText(typed, { input: 'bigInteger' })).toBe(String(value));
  expect(Number(parseInputText(typed, { input: 'decimal' }))).toBe(value);
});

test('5e3 is 5000', () => {
  expect(parseInputText('5e3', { input: 'integer' })).toBe(5000);
  expect(parseInputText('5e3', { input: 'bigInteger' })).toBe('5000');
  expect(parseInputText('5e3', { input: 'decimal' })).toBe('5e3');
});

test.each([
  ['5.000', '5000 or 5.0000', '5000 or 5'],
  ['5,000', '5000 or 5.0000', '5000 or 5'],
  ['-12,345', '-12345 or -12.3450', '-12345'],
])('%j has two meanings: the message names those that the field can have', (typed, numbers, integers) => {
  for (const input of numberInputs) expect(parseInputText(typed, { input })).toBeNull();
  for (const input of ['float', 'decimal'] as const)
    expect(explainInvalidText({ input }, typed)).toBe(`Can have two meanings: enter ${numbers}.`);
  for (const input of ['integer', 'bigInteger'] as const)
    expect(explainInvalidText({ input }, typed)).toBe(`Enter it without a separator: ${integers}.`);
});

test.each(['', ' ', 'abc', '50 00', '1.2.3', '5,00,00', '5²', '5.-', '-12€50', '5,–', '--5', '0x10', '1/2'])(
  '%j is no number',
  (typed) => {
    for (const input of numberInputs) expect(parseInputText(typed, { input })).toBeNull();
    expect(explainInvalidText({ input: 'integer' }, typed)).toBe('Must be an integer.');
    expect(explainInvalidText({ input: 'decimal' }, typed)).toBe('Must be a number.');
  },
);

test('a number in the notation of any country is that number, or there is a message', async () => {
  const locales = ['en', 'de', 'fr', 'de-CH', 'sv', 'pt-BR', 'ja'];
  await fc.assert(
    fc.property(
      fc.constantFrom(...locales),
      fc.integer({ min: -(10 ** 9), max: 10 ** 9 }),
      fc.integer({ min: 0, max: 4 }),
      (locale, digits, places) => {
        const value = digits / 10 ** places;
        const typed = value.toLocaleString(locale, { minimumFractionDigits: places });
        expect([value, null]).toContain(parseInputText(typed, { input: 'float' }));
      },
    ),
    { numRuns: 500 },
  );
});

describe('a time', () => {
  test.each([
    ['2026-01-31T12:00', '2026-01-31T12:00:00.000Z'],
    ['2026-01-31 12:00:05', '2026-01-31T12:00:05.000Z'],
    ['2026-01-31T12:00:05.123456', '2026-01-31T12:00:05.123456Z'],
    ['2026-01-31', '2026-01-31T00:00:00.000Z'],
    ['31.1.2026 0:30:00,5 +01:00', '2026-01-30T23:30:00.500Z'],
    ['March 24th, 2025 at 1 PM', '2025-03-24T13:00:00.000Z'],
  ])('%s', (typed, value) => {
    expect(parseInputText(typed, { input: 'time' })).toBe(value);
  });

  test.each(['', '2026-02-30T12:00', '2026-01-31 24:00', '2026-01-31 12:00+25', '12:00'])(
    'is not %j',
    (typed) => {
      expect(parseInputText(typed, { input: 'time' })).toBeNull();
      expect(explainInvalidText({ input: 'time' }, typed)).toMatch(/^Must be a date with a time/);
    },
  );
});

describe('a date', () => {
  test.each([
    '2025-03-24',
    '20250324',
    ' 24.3.2025 ',
    '3/24/2025',
    '24 Mar 2025',
    'March 24th, 2025',
    '24. März 2025',
    '２０２５/３/２４',
    '2025-03-24T00:00:00Z',
  ])('%j', (typed) => {
    expect(parseInputText(typed, { input: 'day' })).toBe('2025-03-24');
  });

  test.each([
    ['03/04/2025', 'Can have two meanings: enter 3 Apr 2025 or 4 Mar 2025.'],
    ['24.3.25', 'Enter the year with four digits.'],
    ['2025-03-24 13:05', 'Must be a date without a time of day.'],
    ['29.2.2025', 'Must be a date, such as 2026-01-31.'],
    ['45740', 'Must be a date, such as 2026-01-31.'],
  ])('is not %j', (typed, message) => {
    expect(parseInputText(typed, { input: 'day' })).toBeNull();
    expect(explainInvalidText({ input: 'day' }, typed)).toBe(message);
  });

  test('in the notation of any country is that date, or the message offers a text for that date', async () => {
    const days = fc.date({ min: new Date('1900-01-01'), max: new Date('2100-01-01'), noInvalidDate: true });
    const locales = fc.constantFrom('en-US', 'en-GB', 'de', 'fr', 'nl', 'sv', 'ja');
    await fc.assert(
      fc.property(days, locales, (day, locale) => {
        const typed = day.toLocaleDateString(locale, { timeZone: 'UTC' });
        const offer = /enter (.+) or (.+)\.$/.exec(explainInvalidText({ input: 'day' }, typed));
        const texts = offer?.slice(1) ?? [typed];
        const values = texts.map((text) => parseInputText(text, { input: 'day' }));
        expect(values).toContain(day.toISOString().slice(0, 10));
      }),
      { numRuns: 500, seed: 59 },
    );
  });
});

test('a JSON input refuses an integer that the browser would round', () => {
  const { parse, problem } = getInputKind({ input: 'json' });
  const rounded = '{"a": 123456789012345678901234}';
  expect(parse(rounded)).toBeNull();
  expect(problem?.(rounded)).toBe('Put 123456789012345678901234 in quotes, or it would be rounded.');
  expect(parse('["123456789012345678901234", 0.10000000000000001]')).toBe('["123456789012345678901234",0.1]');
});
