import { GraphQLFloat, GraphQLID, GraphQLInt } from 'graphql';
import {
  compareExactly,
  isDecimalWithin,
  isExactNumber,
  isPortableDecimal,
  maxPortableDigits,
} from './exact-number.js';
import { checkNatural, noLimits, type ValueCheck, type FieldType, type NonNullValue } from './field-type.js';
import { bigIntScalar, decimalScalar, isAcceptedBy } from './scalars.js';
import type { FieldLimits } from './stored-value.js';

/*
 * The numeric field types: how their values are validated, compared and converted for the Tarantool nodes.
 * field-type.ts describes the properties. Each `check…` function returns an error message, or null for a valid value.
 */

/** The range of the ids that the nodes generate. */
export const idLimits = { min: 1, max: Number.MAX_SAFE_INTEGER };
const graphqlIntRange = { min: -(2 ** 31), max: 2 ** 31 - 1 };

/** True if all values within the limits fit into GraphQL's 32-bit `Int`. */
export const fitsInt = ({ min, max }: FieldLimits): boolean =>
  (min ?? -Infinity) >= graphqlIntRange.min && (max ?? Infinity) <= graphqlIntRange.max;

function describeRange(noun: string, min: number | bigint | null, max: number | bigint | null): string {
  if (min === null) return `must be a ${noun} up to ${max}`;
  if (max === null) return `must be a ${noun} from ${min} on`;
  return `must be a ${noun} from ${min} to ${max}`;
}

const checkWhole = (limit: number) => (Number.isInteger(limit) ? null : 'must be whole numbers');
// GraphQL reads `1e400` as infinity.
const checkFinite = (value: NonNullValue) =>
  Number.isFinite(value) ? null : describeRange('number', null, Number.MAX_VALUE);

/**
 * True for an integer in plain digits. Ids such as `1e3`, `01` or `1.0` would give one row several ids in a client's
 * cache.
 */
const isPlainInteger = (text: string): boolean => /^(0|-?[1-9]\d{0,19})$/.test(text);
const toNumberIfSafe = (value: NonNullValue): NonNullValue =>
  Number.isSafeInteger(Number(value)) ? Number(value) : value;

/**
 * Creates the type of the integers from `lowest` to `highest`. It is an `Int` in GraphQL, and its `wide` variant is a
 * `BigInt`.
 */
function createIntegerType(lowest: bigint, highest: bigint): FieldType {
  const check: ValueCheck = (value, { min, max }) => {
    const from = min ?? lowest;
    const to = max ?? highest;
    const integer = Number.isSafeInteger(value) ? Number(value) : BigInt(value);
    const isWithin = integer >= from && integer <= to;
    return isWithin ? null : describeRange('whole number', from, to);
  };

  const accepts = (value: unknown): boolean => {
    if (Number.isSafeInteger(value)) return lowest < 0 || Number(value) >= 0;

    // Larger integers must be strings, except for ±2^53, which a node still sends as an exact number.
    const isLargestExactNumber = typeof value === 'number' && Math.abs(value) === 2 ** 53;
    const text = isLargestExactNumber ? String(value) : value;
    const isIntegerText = typeof text === 'string' && /^-?\d{1,20}$/.test(text);
    return isIntegerText && check(text, noLimits) === null;
  };

  const parseId = (text: string): NonNullValue | null => {
    if (!isPlainInteger(text)) return null;
    const id = toNumberIfSafe(text);
    return accepts(id) ? id : null;
  };

  const shared = {
    operators: ['equality', 'list', 'range'],
    accepts,
    check,
    compare: compareExactly,
    parseId,
  } as const;
  return {
    ...shared,
    scalar: GraphQLInt,
    input: 'integer',
    // A filter can have any `Int`: `gt: -1` is valid even for an unsigned field.
    checkOperand: () => null,
    // The YAML parser rounds integers that are not safe.
    acceptsDeclared: (value) => Number.isSafeInteger(value) && accepts(value),
    limits: {
      of: 'value',
      defaults: { min: Math.max(Number(lowest), graphqlIntRange.min), max: graphqlIntRange.max },
      check: lowest < 0 ? checkWhole : checkNatural,
      describe: ({ min, max }) => `From ${min} to ${max}.`,
    },
    wide: {
      ...shared,
      scalar: bigIntScalar,
      input: 'bigInteger',
      checkOperand: (value) => check(value, noLimits),
      write: toNumberIfSafe,
    },
  };
}

export const floatType: FieldType = {
  scalar: GraphQLFloat,
  operators: ['equality', 'list', 'range'],
  compare: (a, b) => Number(a) - Number(b),
  input: 'float',
  accepts: Number.isFinite,
  limits: { of: 'value', defaults: noLimits },
  check: (value, { min, max }) => {
    const isWithin = Number(value) >= (min ?? -Infinity) && Number(value) <= (max ?? Infinity);
    return checkFinite(value) ?? (isWithin ? null : describeRange('number', min, max));
  },
  checkOperand: checkFinite,
  // Tarantool sends whole numbers as integers.
  read: (value) => (typeof value === 'bigint' ? Number(value) : value),
  parseId: parseFloatId,
};

/**
 * Parses the id of a row whose key is a float. Returns null unless the text is the exact, canonical form of a finite
 * number.
 */
function parseFloatId(text: string): number | null {
  const number = Number(text);
  const isExact = isPlainInteger(text) ? BigInt(number) === BigInt(text) : String(number) === text;
  return isExact && Number.isFinite(number) ? number : null;
}

export const unsignedType = createIntegerType(0n, 2n ** 64n - 1n);
export const integerType = createIntegerType(-(2n ** 63n), 2n ** 63n - 1n);

/** Tarantool's `number`, which holds a float or a 64-bit integer. */
export const numberType: FieldType = {
  ...floatType,
  parseId: (text) => {
    const float = parseFloatId(text);
    if (float !== null) return float;
    // The id can still be a 64-bit integer, which a float would round.
    return unsignedType.parseId?.(text) ?? integerType.parseId?.(text) ?? null;
  },
};

export const decimalType: FieldType = {
  scalar: decimalScalar,
  operators: ['equality', 'list', 'range'],
  compare: compareExactly,
  input: 'decimal',
  example: '12.50',
  // A "portable" decimal has few enough digits for every Tarantool version. Other programs can store longer decimals, and a node
  // sends those as strings. `accepts` takes them, so that they can be read; `check` keeps clients from writing them.
  accepts: (value) =>
    isAcceptedBy(decimalScalar, value) && (typeof value === 'string' || isPortableDecimal(String(value))),
  acceptsDeclared: (value) => isAcceptedBy(decimalScalar, value) && isPortableDecimal(String(value)),
  limits: {
    of: 'value',
    defaults: noLimits,
    check: (limit) => (isExactNumber(limit) ? null : 'must have up to 15 digits'),
  },
  check: (value, limits) => {
    if (!isPortableDecimal(String(value)))
      return `must be a number of up to ${maxPortableDigits} digits, such as "12.50"`;
    return isDecimalWithin(String(value), limits) ? null : describeRange('number', limits.min, limits.max);
  },
  normalize: (value) => String(decimalScalar.parseValue(value)),
  // Removes trailing zeros of the fraction, and then a trailing point: `1.50` -> `1.5`, `1.0` -> `1`.
  key: (text) => text.replace(/(\.\d*?)0+$/, '$1').replace(/\.$/, ''),
};

/** Checks that an id is in plain digits, and in the range of the ids that the nodes generate. */
export function checkSerialId(value: NonNullValue): string | null {
  const isPositive = typeof value === 'number' ? value > 0 : /^[1-9]\d{0,15}$/.test(String(value));
  const isValid = isPositive && Number.isSafeInteger(Number(value));
  return isValid ? null : describeRange('whole number', idLimits.min, idLimits.max);
}

/** The type of the ids that the nodes generate. */
export const serialIdType: FieldType = {
  scalar: GraphQLID,
  operators: ['equality', 'list'],
  compare: compareExactly,
  input: 'id',
  example: '1',
  accepts: unsignedType.accepts,
  check: checkSerialId,
  checkOperand: checkSerialId,
  write: Number,
};
