import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  isReformatted,
  isRoundedBySpreadsheet,
} from '../../../src/import-export/import/spreadsheet-forms.js';

test.each([
  ['01581', '1581'],
  ['4006381333931', '4.00638E+12'],
  ['4006381333931', '4,00638E+12'],
  ['4006381333931', '4.01E+12'],
  ['+4930123456', '4930123456'],
  ['1.10', '1.1'],
  ['12E3', '1.20E+04'],
  ['12E3', '12000'],
  ['4111111111111119', '4111111111111110'],
  ['1-2', '2-Jan'],
  ['MARCH1', '1-Mar'],
  ['3/4', '03.04.2026'],
  ['2025-03-04', '3/4/2025'],
  ['true', 'TRUE'],
])('a spreadsheet turns %s into %s', (stored, given) => {
  expect(isReformatted(stored, given)).toBe(true);
});

test.each([
  ['01581', '01582'],
  ['01581', '1582'],
  ['1581', '01581'],
  ['4006381333931', '4.00639E+12'],
  ['4111111111111119', '4111111111111118'],
  ['1.2.3', '1.3.2'],
  ['2025-03-04', '3/5/2025'],
  ['Ann', 'ANN'],
])('%s to %s is an edit', (stored, given) => {
  expect(isReformatted(stored, given)).toBe(false);
});

test('every long number is recognized in scientific notation', async () => {
  await fc.assert(
    fc.property(
      fc.bigInt({ min: 10n ** 11n, max: 10n ** 22n }),
      fc.integer({ min: 0, max: 9 }),
      (number, digits) => {
        const saved = Number(number).toExponential(digits).toUpperCase();
        expect(isReformatted(String(number), saved)).toBe(true);
      },
    ),
  );
});

test.each([
  ['123456789012.50', '123457000000', true],
  ['1234567890123456789', '1234567890123450000', true],
  ['-1234567890123456789', '-1234567890123460000', true],
  ['52.5200065912345', '52.52000659', true],
  ['0.30000000000000004', '0.3', true],
  ['1.234567891e-7', '1.23457e-7', true],
  ['12.50', '12.5', false],
  ['12.499', '12.50', false],
  ['52.5200065912345', '52.52', false],
  ['5001', '5000', false],
  ['0.00000000001', '0', false],
  ['1234567890123456789', '1234567890123456780', false],
])('that a spreadsheet rounds %s to %s is %s', (stored, given, isRounded) => {
  expect(isRoundedBySpreadsheet(stored, given)).toBe(isRounded);
});

test('a string is rounded by the same rule as a number', () => {
  expect(isReformatted('0.12345678901234567', '0.123456789012346')).toBe(true);
});
