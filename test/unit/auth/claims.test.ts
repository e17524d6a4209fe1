import fc from 'fast-check';
import { expect, test } from 'vitest';
import { claimIn, type Claims } from '../../../src/claims.js';

const name = fc.stringMatching(/^[a-c:/][a-c:/.]{0,5}$/);

const nest = (names: readonly string[], value: unknown): unknown =>
  names.reduceRight((inner, each) => ({ [each]: inner }), value);

test('a nested claim is found, wherever its names have dots', () => {
  fc.assert(
    fc.property(name, fc.array(name, { maxLength: 3 }), fc.integer(), (first, others, value) => {
      const claims: Claims = { [first]: nest(others, value) };
      const path = [first, ...others].join('.');
      expect(claimIn(claims, path)).toBe(value);
      expect(claimIn(claims, `${path}.x`)).toBeUndefined();
    }),
  );
});

test('inherited properties are no claims', () => {
  expect(claimIn({ a: {} }, 'a.constructor')).toBeUndefined();
});
