import * as fc from 'fast-check';
import {
  GraphQLBoolean,
  GraphQLFloat,
  GraphQLInt,
  GraphQLString,
  coerceInputLiteral,
  parseValue as parseLiteral,
  type GraphQLScalarType,
} from 'graphql';
import { GraphQLUUID } from 'graphql-scalars';
import { expect, test } from 'vitest';
import { toEqualityKey, parseValueToStore } from '../../../../src/records/model/values.js';
import { decodeCursor, encodeCursor, fingerprintFilter } from '../../../../src/records/query/cursor.js';
import { parseFilter } from '../../../../src/records/query/parse-filter.js';
import { dateTimeScalar } from '../../../../src/records/values/date-time.js';
import { bigIntScalar, decimalScalar } from '../../../../src/records/values/scalars.js';
import { findTextProblem } from '../../../../src/records/values/texts.js';
import { fieldWith, orderBy, spaceWith } from '../declared.js';

const text = fc
  .string({ unit: 'binary', minLength: 1, maxLength: 20 })
  .filter((value) => findTextProblem(value, { min: 1, max: 200, isMultiline: true }) === null);
const decimal = fc
  .tuple(fc.bigInt({ min: -(10n ** 18n), max: 10n ** 18n }), fc.nat(10 ** 9))
  .map(([whole, fraction]) => `${whole}.${fraction}`);
const time = fc
  .tuple(fc.date({ noInvalidDate: true }), fc.nat(999_999))
  .map(([date, rest]) => date.toISOString().replace('Z', `${String(rest).padStart(6, '0')}Z`));

test.each<[declared: object, scalar: GraphQLScalarType, values: fc.Arbitrary<unknown>]>([
  [{ type: 'string', multiline: true }, GraphQLString, text],
  [{ type: 'integer' }, GraphQLInt, fc.integer()],
  [{ type: 'integer', min: -(2 ** 63), max: 2 ** 63 }, bigIntScalar, fc.maxSafeInteger()],
  [{ type: 'double' }, GraphQLFloat, fc.double({ noNaN: true, noDefaultInfinity: true })],
  [{ type: 'boolean' }, GraphQLBoolean, fc.boolean()],
  [{ type: 'uuid' }, GraphQLUUID, fc.uuid()],
  [{ type: 'decimal' }, decimalScalar, decimal],
  [{ type: 'datetime' }, dateTimeScalar, time],
])('%j: a value is equal by every way in and out', async (declared, scalar, values) => {
  const field = fieldWith(declared);
  const space = spaceWith({ name: 'value', ...declared });
  const scope = { order: orderBy(field), filterFingerprint: fingerprintFilter({}) };
  await fc.assert(
    fc.property(values, (value) => {
      const json = JSON.stringify(value);
      const literal = parseValueToStore(coerceInputLiteral(parseLiteral(json), scalar), field, 'input');
      const stored = parseValueToStore(scalar.parseValue(JSON.parse(json)), field, 'input');
      expect(stored).toEqual(literal);
      const key = toEqualityKey(stored, field);

      const read: unknown = JSON.parse(JSON.stringify(scalar.serialize(stored)));
      expect(toEqualityKey(parseValueToStore(scalar.parseValue(read), field, 'input'), field)).toBe(key);
      expect(decodeCursor(encodeCursor([stored, 7], scope), scope, 'after')).toEqual([stored, 7]);
      expect(parseFilter(space, { value: { eq: scalar.parseValue(read) } })).toEqual({
        value: { eq: stored },
      });
      expect(toEqualityKey(fieldWith({ ...declared, default: JSON.parse(json) }).default, field)).toBe(key);
    }),
    { numRuns: 100 },
  );
});
