import {
  GraphQLBoolean,
  GraphQLFloat,
  GraphQLID,
  GraphQLInt,
  GraphQLString,
  type GraphQLScalarType,
} from 'graphql';
import { GraphQLUUID } from 'graphql-scalars';
import { parseJson } from '../json.js';
import { compareTimes, dateTime } from './date-time.js';
import { compareExactly, isDecimalWithin, isExactNumber } from './exact-number.js';
import { jsonScalar } from './json.js';
import type { OperatorGroup } from './operators.js';
import { base64Scalar, bigIntScalar, decimalScalar, isAcceptedBy, isBase64 } from './scalars.js';
import type { Comparison, Limits, StoredValue } from './stored-value.js';
import {
  formsOfText,
  loneSurrogate,
  normalText,
  problemWithSearchText,
  problemWithText,
  problemWithVerbatimText,
} from './texts.js';

/* The field types. A new one is an entry in `fieldTypes`, and one in records/types.lua for the nodes. */

type Value = NonNullable<StoredValue>;
/** Returns why a value is invalid, or null. */
type Check = (value: Value, limits: Limits) => string | null;

export interface FieldType extends Comparison {
  readonly scalar: GraphQLScalarType;
  /** The filter operators. Types with the same scalar share one filter input, so they must have the same. */
  readonly operators: readonly OperatorGroup[];
  /** The input of the console: web/console/state/inputs.ts. */
  readonly input:
    | 'bigInteger'
    | 'boolean'
    | 'code'
    | 'decimal'
    | 'float'
    | 'id'
    | 'integer'
    | 'json'
    | 'key'
    | 'text'
    | 'time';
  /** The name of the type in other programs, for the message about a mistake. */
  readonly alias?: string;
  /** For messages and example operations, if the name of the type does not tell how a value is written. */
  readonly example?: string;
  /** True if a value has this type. */
  readonly accepts: (value: unknown) => boolean;
  /** Replaces `accepts` for config.yaml. */
  readonly acceptsDeclared?: (value: unknown) => boolean;
  /** Absent if fields cannot declare `min` and `max`. */
  readonly limits?: LimitRules;
  /** Checks a value that is to be stored. The default is `accepts`. */
  readonly check?: Check;
  /** Checks a value of a filter, which can be outside the limits of the field. The default is `accepts`. */
  readonly checkOperand?: Check;
  /** Converts a checked value for the nodes. */
  readonly write?: (value: Value) => Value;
  /** Converts a value from a node for the scalar. */
  readonly read?: (value: unknown) => unknown;
  /** The value that a part of an id stands for, or null. The default is the text itself, if `accepts` allows it. */
  readonly parseId?: (text: string) => StoredValue;
  /** True if Tarantool has no index for it. */
  readonly isUnordered?: boolean;
  /** The value as the nodes store it. */
  readonly normalize?: (value: Value) => Value;
  /** The same text for normalized values that are equal. */
  readonly key?: (text: string) => string;
  /** Replaces this entry for fields whose limits exceed those of `Int`. */
  readonly wide?: FieldType;
}

interface LimitRules {
  readonly of: 'length' | 'value';
  readonly defaults: Limits;
  /** Returns why a declared limit is invalid, or null. */
  readonly check?: (limit: number) => string | null;
  /** The description of an input field. */
  readonly describe?: (limits: Limits) => string;
}

export const noLimits: Limits = { min: null, max: null };
export const idLimits = { min: 1, max: Number.MAX_SAFE_INTEGER };
const int = { min: -(2 ** 31), max: 2 ** 31 - 1 };

function rangeRule(noun: string, min: number | bigint | null, max: number | bigint | null): string {
  if (min === null) return `must be a ${noun} up to ${max}`;
  return `must be a ${noun} from ${min} ${max === null ? 'on' : `to ${max}`}`;
}

const checkWhole = (limit: number) => (Number.isInteger(limit) ? null : 'must be whole numbers');
const checkNatural = (limit: number) =>
  Number.isInteger(limit) && limit >= 0 ? null : 'must be whole numbers from 0 on';
// GraphQL reads `1e400` as infinity.
const checkFinite = (value: Value) =>
  Number.isFinite(value) ? null : rangeRule('number', null, Number.MAX_VALUE);

const compareUnordered = (a: unknown, b: unknown): number => (a === b ? 0 : NaN);

/** Plain digits only: `1e3`, `01` and `1.0` would give one row several ids in the cache of a client. */
const isPlainInteger = (text: string): boolean => /^(0|-?[1-9]\d{0,19})$/.test(text);
const toInteger = (value: Value): Value => (Number.isSafeInteger(Number(value)) ? Number(value) : value);

function integerType(lowest: bigint, highest: bigint): FieldType {
  const check: Check = (value, { min, max }) => {
    const [from, to] = [min ?? lowest, max ?? highest];
    return BigInt(value) >= from && BigInt(value) <= to ? null : rangeRule('whole number', from, to);
  };
  const accepts = (value: unknown): boolean => {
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

const float: FieldType = {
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

const unsigned = integerType(0n, 2n ** 64n - 1n);
const integer = integerType(-(2n ** 63n), 2n ** 63n - 1n);

/** Its values travel as JSON text. */
function jsonType(noun: string, example: string, has: (value: unknown) => boolean): FieldType {
  const accepts = (text: unknown): boolean => {
    const value = typeof text === 'string' ? parseJson(text) : undefined;
    return value != null && has(value);
  };
  return {
    scalar: jsonScalar,
    operators: [],
    compare: compareUnordered,
    input: 'json',
    isUnordered: true,
    example,
    accepts,
    check: (text) => (accepts(text) ? null : `must be ${noun}`),
  };
}

/** Infers the names of the types. */
const table = <Name extends string>(types: Record<Name, FieldType>): Readonly<Record<Name, FieldType>> =>
  types;

/** By their names in config.yaml, which must be field types of Tarantool. */
export const fieldTypes = table({
  string: {
    scalar: GraphQLString,
    operators: ['equality', 'list', 'text'],
    compare: compareUnordered,
    forms: (value) => formsOfText(String(value)),
    input: 'text',
    alias: 'text',
    example: 'a text in quotes',
    accepts: (value) => typeof value === 'string' && !loneSurrogate.test(value),
    limits: {
      of: 'length',
      defaults: { min: 1, max: 200 },
      check: checkNatural,
      describe: ({ min, max, isMultiline = false }) =>
        `${min} to ${max} characters${min === 0 ? '' : ', not blank'}, no control characters${isMultiline ? ' except line breaks and tabs' : ''}.`,
    },
    check: (value, limits) => problemWithText(String(value), limits),
    checkOperand: (value, limits) => problemWithSearchText(String(value), limits),
    normalize: (value) => normalText(String(value)),
  },
  unsigned,
  integer: { ...integer, alias: 'int' },
  number: {
    ...float,
    // It can be an integer of 64 bits, which JavaScript would round.
    parseId: (text) => parseFloatId(text) ?? unsigned.parseId?.(text) ?? integer.parseId?.(text) ?? null,
  },
  double: { ...float, alias: 'float' },
  boolean: {
    scalar: GraphQLBoolean,
    operators: ['equality'],
    compare: compareUnordered,
    input: 'boolean',
    alias: 'bool',
    accepts: (value) => typeof value === 'boolean',
    parseId: (text) => [true, false].find((value) => String(value) === text) ?? null,
  },
  uuid: {
    scalar: GraphQLUUID,
    operators: ['equality', 'list'],
    compare: compareUnordered,
    forms: (value) => [String(value).toLowerCase()],
    input: 'code',
    example: '6a8f5a1e-52a4-4f8b-a0a1-d80c9f7b1234',
    // The scalar also accepts braces, which the nodes do not.
    accepts: (value) => typeof value === 'string' && /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i.test(value),
    normalize: (value) => String(value).toLowerCase(),
  },
  decimal: {
    scalar: decimalScalar,
    operators: ['equality', 'list', 'range'],
    compare: compareExactly,
    input: 'decimal',
    example: '12.50',
    accepts: (value) => isAcceptedBy(decimalScalar, value),
    limits: {
      of: 'value',
      defaults: noLimits,
      check: (limit) => (isExactNumber(limit) ? null : 'must have up to 15 digits'),
    },
    check: (value, limits) =>
      isDecimalWithin(String(value), limits) ? null : rangeRule('number', limits.min, limits.max),
    normalize: (value) => String(decimalScalar.parseValue(value)),
    key: (text) => text.replace(/(\.\d*?)0+$/, '$1').replace(/\.$/, ''),
  },
  datetime: {
    scalar: dateTime,
    operators: ['equality', 'list', 'range'],
    compare: compareTimes,
    input: 'time',
    example: '2026-01-31T12:00:00+01:00',
    accepts: (value) => typeof value === 'string' && isAcceptedBy(dateTime, value),
    normalize: (value) => dateTime.parseValue(value).toISOString(),
  },
  varbinary: {
    scalar: base64Scalar,
    operators: ['equality', 'list'],
    compare: compareUnordered,
    input: 'code',
    example: 'aGk=',
    accepts: isBase64,
  },
  map: jsonType('an object', '{}', (value) => typeof value === 'object' && !Array.isArray(value)),
  array: jsonType('a list', '[]', Array.isArray),
  any: jsonType('JSON', '{}', () => true),
  scalar: {
    ...jsonType('a text, a number or a boolean', '1', (value) => typeof value !== 'object'),
    isUnordered: false,
    key: (text) => JSON.stringify(parseJson(text) ?? text),
  },
});

export type TypeName = keyof typeof fieldTypes;

export const isTypeName = (name: unknown): name is TypeName =>
  typeof name === 'string' && Object.hasOwn(fieldTypes, name);

export const typeNames = Object.keys(fieldTypes).filter(isTypeName).toSorted();

/** For the ids that the nodes generate. */
export const checkId = (value: Value): string | null =>
  /^[1-9]\d{0,15}$/.test(String(value)) && Number.isSafeInteger(Number(value))
    ? null
    : rangeRule('whole number', idLimits.min, idLimits.max);

const serialId: FieldType = {
  scalar: GraphQLID,
  operators: ['equality', 'list'],
  compare: compareExactly,
  input: 'id',
  example: '1',
  accepts: fieldTypes.unsigned.accepts,
  check: checkId,
  checkOperand: checkId,
  write: Number,
};

/** The texts of keys and of existing spaces, which are stored and compared as they are given. */
const verbatimText: FieldType = {
  scalar: GraphQLString,
  operators: fieldTypes.string.operators,
  compare: compareUnordered,
  input: 'text',
  example: 'a text in quotes',
  accepts: fieldTypes.string.accepts,
  check: (value, limits) => problemWithVerbatimText(String(value), limits),
};

/** A type as `ID`, whose values are texts. */
function asId(name: TypeName): FieldType {
  const type = name === 'string' ? verbatimText : fieldTypes[name];
  const { accepts, compare, check, normalize } = type;
  const { parseId = (text) => (accepts(text) ? (normalize?.(text) ?? text) : null) } = type;
  const example = type.example ?? (name === 'boolean' ? 'true' : '1');
  const write = (value: Value): Value => parseId(String(value)) ?? value;
  const checkOperand = (value: Value) =>
    parseId(String(value)) === null ? `must be of type ${name}, such as "${example}"` : null;
  return {
    ...serialId,
    input: 'key',
    example: name === 'string' ? 'a' : example,
    accepts,
    compare,
    write,
    checkOperand,
    check: (value, limits) => checkOperand(value) ?? check?.(write(value), limits) ?? null,
  };
}

const idTypes: Partial<Record<TypeName, FieldType>> = {};

/** All scalars that fields can have. */
export const fieldScalars = new Set(
  [serialId, ...Object.values(fieldTypes)].flatMap(({ scalar, wide }) => [scalar, wide?.scalar ?? scalar]),
);

/** What decides on the type of a `SpaceField`. */
interface TypedField extends Limits {
  readonly type: TypeName;
  readonly graphqlName: string;
  readonly references: string | null;
  readonly isKey: boolean;
  readonly isSerial: boolean;
  readonly isExisting: boolean;
}

/** The type of a field as an id, or as a part of one. */
export const idTypeOf = ({ type, isSerial }: TypedField): FieldType =>
  isSerial ? serialId : (idTypes[type] ??= asId(type));

/** The declared type of a field, with its rules for texts. */
export const storedTypeOf = ({ type, isKey, isExisting, references }: TypedField): FieldType =>
  type === 'string' && (isKey || isExisting || references !== null) ? verbatimText : fieldTypes[type];

/** The type of a field in GraphQL: that of its declaration, unless it is an id or a wide integer. */
export function fieldTypeOf(field: TypedField): FieldType {
  const type = storedTypeOf(field);
  // JSON has no filter, which a key needs.
  const isJsonKey = field.isKey && type.scalar === jsonScalar;
  if (field.graphqlName === 'id' || field.references !== null || isJsonKey) return idTypeOf(field);
  const fitsInt = (field.min ?? -Infinity) >= int.min && (field.max ?? Infinity) <= int.max;
  return fitsInt ? type : (type.wide ?? type);
}
