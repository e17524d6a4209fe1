import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { parseLocalizedNumber } from '../../../src/base/localized-numbers.js';
import { readNumber } from '../../../web/console/state/number-text.js';

test.each([
  ['$5', '5'],
  ['(12.50)', '-12.50'],
  ['5-', '-5'],
  ['1_000', '1000'],
  ['12,34,567.5', '1234567.5'],
])('an import and a form both read %s as %s', (typed, text) => {
  expect(parseLocalizedNumber(typed, 'point')).toBe(text);
  expect(readNumber(typed)).toEqual({ kind: 'number', text });
});

test.each([
  ['en-US', 'point'],
  ['en-IN', 'point'],
  ['de-CH', 'point'],
  ['de-DE', 'comma'],
  ['fr-FR', 'comma'],
  ['sv-SE', 'comma'],
] as const)('reads every amount in the format of %s', async (locale, decimalSign) => {
  const format = new Intl.NumberFormat(locale, { minimumFractionDigits: 2 });
  await fc.assert(
    fc.property(fc.integer(), (cents) => {
      const amount = cents / 100;
      expect(parseLocalizedNumber(format.format(amount), decimalSign)).toBe(amount.toFixed(2));
    }),
  );
});
