import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { exceedsScale } from '../../../../src/records/values/scale.js';

test('a decimal exceeds a scale unless shifting it by that scale gives an integer', async () => {
  const digits = fc.stringMatching(/^[0-2]{1,5}$/);
  const exponents = fc.integer({ min: -8, max: 8 });
  await fc.assert(
    fc.property(
      fc.constantFrom('', '-'),
      digits,
      digits,
      exponents,
      fc.nat(6),
      (sign, whole, fraction, exponent, scale) => {
        const furtherPlaces = Math.max(0, fraction.length - exponent - scale);
        const remainder = BigInt(whole + fraction) % 10n ** BigInt(furtherPlaces);
        expect(exceedsScale(`${sign}${whole}.${fraction}e${exponent}`, { scale })).toBe(remainder !== 0n);
      },
    ),
  );
});
