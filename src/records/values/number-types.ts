import { GraphQLFloat, GraphQLID, GraphQLInt } from 'graphql';
import {
  compareExactly,
  isDecimalWithin,
  isExactNumber,
  isPortableDecimal,
  maxPortableDigits,
} from './exact-number.js';
import { checkNatural, noLimits, type Check, type FieldType, type Value } from './field-type.js';
import { bigIntScalar, decimalScalar, isAcceptedBy } from './scalars.js';
import type { Limits } from './stored-value.js';

export const idLimits = { min: 1, max: Number.MAX_SAFE_INTEGER };
const int = { min: -(2 ** 31), max: 2 ** 31 - 1 };

export const fitsInt = ({ min, max }: Limits): boolean =>
  (min ?? -Infinity) >= int.min && (max ?? Infinity) <= int.max;

function rangeRule(noun: string, min: number | bigint | null, max: number | bigint | null): string {
  if (min === null) return `must be a ${noun} up to ${max}`;
  return `must be a ${noun} from ${min} ${max === null ? 'on' : `to ${max}`}`;
}

const checkWhole = (limit: number) => (Number.isInteger(limit) ? null : 'must be whole numbers');
// GraphQL reads `1e400` as infinity.
const checkFinite = (value: Value) =>
  Number.isFinite(value) ? null : rangeRule('number', null, Number.MAX_VALUE);

/** Plain digits only: `1e3`, `01` and `1.0` would give one row several ids in the cache of a client. */
const isPlainInteger = (text: string): boolean => /^(0|-?[1-9]\d{0,19})$/.test(text);
const toInteger = (value: Value): Value => (Number.isSafeInteger(Number(value)) ? Number(value) : value);

function integerType(lowest: bigint, highest: bigint): FieldType {
  const check: Check = (value, { min, max }) => {
    const [from, to] = [min ?? lowest, max ?? highest];
    return BigInt(value) >= from && BigInt(value) <= to ? null : rangeRule('whole number', from, to);
  };
  const accepts = (value: unknown): boolean => {
    if (Number.isSafeInteger(value)) return lowest < 0 || Number(value) >= 0;
    const text = typeof value === 'number' && Math.abs(value) <= 2 ** 53 ? String(value) : value;
    return typeof text === 'string' && /^-?\d{1,20}$/.test(text) && check(text, noLimits) === null;
  };
  const shared = {
    operators: ['equality', 'list', 'range'],
    accepts,
    check,
    compare: compareExactly,
    parseId: (text: string) => (isPlainInteger(text) && accepts(text) ? toInteger(text) : null),
  } as const;
  return {
    ...shared,
    scalar: GraphQLInt,
    input: 'integer',
    // `gt: -1` is valid for an unsigned field.
    checkOperand: () => null,
    // YAML rounds larger integers.
    acceptsDeclared: (value) => Number.isSafeInteger(value) && accepts(value),
    limits: {
      of: 'value',
      defaults: { min: Math.max(Number(lowest), int.min), max: int.max },
      check: lowest < 0 ? checkWhole : checkNatural,
      describe: ({ min, max }) => `From ${min} to ${max}.`,
    },
    wide: {
      ...shared,
      scalar: bigIntScalar,
      input: 'bigInteger',
      checkOperand: (value) => check(value, noLimits),
      write: toInteger,
    },
  };
}

export const float: FieldType = {
  scalar: GraphQLFloat,
  operators: ['equality', 'list', 'range'],
  compare: (a, b) => Number(a) - Number(b),
  input: 'float',
  accepts: Number.isFinite,
  limits: { of: 'value', defaults: noLimits },
  check: (value, { min, max }) => {
    const isWithin = Number(value) >= (min ?? -Infinity) && Number(value) <= (max ?? Infinity);
    return checkFinite(value) ?? (isWithin ? null : rangeRule('number', min, max));
  },
  checkOperand: checkFinite,
  // Tarantool sends whole numbers as integers.
  read: (value) => (typeof value === 'bigint' ? Number(value) : value),
  parseId: parseFloatId,
};

function parseFloatId(text: string): number | null {
  const number = Number(text);
  const isExact = isPlainInteger(text) ? BigInt(number) === BigInt(text) : String(number) === text;
  return isExact && Number.isFinite(number) ? number : null;
}

export const unsigned = integerType(0n, 2n ** 64n - 1n);
export const integer = integerType(-(2n ** 63n), 2n ** 63n - 1n);

export const number: FieldType = {
  ...float,
  // It can be an integer of 64 bits, which JavaScript would round.
  parseId: (text) => parseFloatId(text) ?? unsigned.parseId?.(text) ?? integer.parseId?.(text) ?? null,
};

export const decimal: FieldType = {
  scalar: decimalScalar,
  operators: ['equality', 'list', 'range'],
  compare: compareExactly,
  input: 'decimal',
  example: '12.50',
  // Only a text can stand for a longer value that another program has stored.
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
    return isDecimalWithin(String(value), limits) ? null : rangeRule('number', limits.min, limits.max);
  },
  normalize: (value) => String(decimalScalar.parseValue(value)),
  key: (text) => text.replace(/(\.\d*?)0+$/, '$1').replace(/\.$/, ''),
};

/** For the ids that the nodes generate. */
export const checkId = (value: Value): string | null =>
  /^[1-9]\d{0,15}$/.test(String(value)) && Number.isSafeInteger(Number(value))
    ? null
    : rangeRule('whole number', idLimits.min, idLimits.max);

export const serialId: FieldType = {
  scalar: GraphQLID,
  operators: ['equality', 'list'],
  compare: compareExactly,
  input: 'id',
  example: '1',
  accepts: unsigned.accepts,
  check: checkId,
  checkOperand: checkId,
  write: Number,
};
