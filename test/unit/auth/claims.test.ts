import { array, assert, integer, property, stringMatching } from 'fast-check';
import { expect, test } from 'vitest';
import { findClaim, type Claims } from '../../../src/base/claims.js';

const name = stringMatching(/^[a-c:/][a-c:/.]{0,5}$/);

const nest = (names: readonly string[], value: unknown): unknown =>
  names.reduceRight((inner, each) => ({ [each]: inner }), value);

test('a nested claim is found, wherever its names have dots', async () => {
  await assert(
    property(name, array(name, { maxLength: 3 }), integer(), (first, others, value) => {
      const claims: Claims = { [first]: nest(others, value) };
      const path = [first, ...others].join('.');
      expect(findClaim(claims, path)).toBe(value);
      expect(findClaim(claims, `${path}.x`)).toBeUndefined();
    }),
  );
});

test('inherited properties are no claims', () => {
  expect(findClaim({ a: {} }, 'a.constructor')).toBeUndefined();
});
