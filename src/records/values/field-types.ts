import { GraphQLBoolean } from 'graphql';
import { GraphQLUUID } from 'graphql-scalars';
import { isDate } from '../../base/calendar.js';
import { parseJson } from '../../base/json.js';
import { memoize } from '../../base/memoize.js';
import { bytesType } from './bytes-type.js';
import { compareTimes, dateTimeScalar, isNodeTime } from './date-time.js';
import { dateScalar } from './date.js';
import { getEnumFieldType, type EnumField } from './enum-type.js';
import { compareUnordered, type DeclarableType, type FieldType, type NonNullValue } from './field-type.js';
import { jsonScalar } from './json.js';
import {
  decimalType,
  fitsInt,
  floatType,
  integerType,
  numberType,
  serialIdType,
  unsignedType,
} from './number-types.js';
import { isAcceptedBy } from './scalars.js';
import type { FieldLimits } from './stored-value.js';
import { textType, getStringFieldType, verbatimTextType } from './text-type.js';

/*
 * The types that a field can declare in config.yaml, and the choice of the variant that its other options call for. A
 * new type needs an entry in `fieldTypes`, and one in values/types.lua for the Tarantool nodes.
 */

/**
 * Creates a type whose values are sent to the nodes as JSON text. `hasShape` tests the parsed value, and `noun` names
 * that shape in errors.
 */
function createJsonType(noun: string, example: string, hasShape: (value: unknown) => boolean): FieldType {
  const accepts = (text: unknown): boolean => {
    const value = typeof text === 'string' ? parseJson(text) : undefined;
    return value != null && hasShape(value);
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

const normalizeTime = (value: NonNullValue): string => dateTimeScalar.parseValue(value).toISOString();

/** Returns its argument. Lets TypeScript infer the names of the types, while each entry stays a `DeclarableType`. */
const defineTypes = <Name extends string>(
  types: Record<Name, DeclarableType>,
): Readonly<Record<Name, DeclarableType>> => types;

/** The types by their names in config.yaml. Tarantool uses the same names, except for types with `storedAs`. */
export const fieldTypes = defineTypes({
  string: { ...textType, isShardable: true, hasOneEncoding: true },
  unsigned: { ...unsignedType, numberKind: 'integer', isShardable: true, hasOneEncoding: true },
  integer: { ...integerType, alias: 'int', numberKind: 'integer', isShardable: true, hasOneEncoding: true },
  number: { ...numberType, numberKind: 'float', isShardable: true },
  double: { ...floatType, alias: 'float', numberKind: 'float' },
  boolean: {
    scalar: GraphQLBoolean,
    operators: ['equality'],
    compare: compareUnordered,
    input: 'boolean',
    alias: 'bool',
    hasOneEncoding: true,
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
    isShardable: true,
    hasOneEncoding: true,
  },
  decimal: { ...decimalType, numberKind: 'decimal', isUnhashable: true },
  datetime: {
    scalar: dateTimeScalar,
    operators: ['equality', 'list', 'range'],
    compare: compareTimes,
    input: 'time',
    example: '2026-01-31T12:00:00+01:00',
    accepts: (value) => typeof value === 'string' && isAcceptedBy(dateTimeScalar, value),
    acceptsDeclared: (value) => isNodeTime(value) && isAcceptedBy(dateTimeScalar, value),
    // Custom operations bypass the scalar, and can pass a time in a format that the nodes do not accept.
    write: (value) => (isNodeTime(value) ? value : normalizeTime(value)),
    normalize: normalizeTime,
    periods: ['hour', 'day', 'week', 'month', 'quarter', 'year'],
    isUnhashable: true,
  },
  date: {
    scalar: dateScalar,
    storedAs: 'string',
    operators: ['equality', 'list', 'range'],
    compare: textType.compare,
    input: 'day',
    example: '2026-01-31',
    accepts: isDate,
    periods: ['week', 'month', 'quarter', 'year'],
  },
  varbinary: { ...bytesType, isBinary: true },
  map: createJsonType('an object', '{}', (value) => typeof value === 'object' && !Array.isArray(value)),
  array: createJsonType('a list', '[]', Array.isArray),
  any: createJsonType('JSON', '{}', () => true),
  scalar: {
    ...createJsonType('a string, a number or a boolean', '1', (value) => typeof value !== 'object'),
    isUnordered: false,
    key: (text) => JSON.stringify(parseJson(text) ?? text),
  },
});

export type TypeName = keyof typeof fieldTypes;

export const isTypeName = (name: unknown): name is TypeName =>
  typeof name === 'string' && Object.hasOwn(fieldTypes, name);

export const typeNames = Object.keys(fieldTypes).filter(isTypeName).toSorted();

/** True for the types whose stored values can be infinite, or NaN. */
export const isFloat = (type: TypeName): boolean => fieldTypes[type].numberKind === 'float';

export const isIntegerType = (type: TypeName): boolean => fieldTypes[type].numberKind === 'integer';

/**
 * Creates the variant of a type that GraphQL exposes as `ID`. Clients send strings, which are parsed into the stored
 * type.
 */
function createIdType(name: TypeName): FieldType {
  const type = name === 'string' ? verbatimTextType : fieldTypes[name];
  const { accepts, compare, normalize } = type;
  const example = type.example ?? (name === 'boolean' ? 'true' : '1');

  const parseStringId = (text: string): NonNullValue | null => {
    if (!accepts(text)) return null;
    return normalize?.(text) ?? text;
  };
  const parseId = type.parseId ?? parseStringId;

  const write = (value: NonNullValue): NonNullValue => parseId(String(value)) ?? value;
  const checkOperand = (value: NonNullValue) =>
    parseId(String(value)) === null ? `must be of type ${name}, such as "${example}"` : null;
  const check = (value: NonNullValue, limits: FieldLimits) => {
    const typeProblem = checkOperand(value);
    if (typeProblem !== null) return typeProblem;
    return type.check?.(write(value), limits) ?? null;
  };

  return {
    ...serialIdType,
    input: 'key',
    example: name === 'string' ? 'a' : example,
    accepts,
    compare,
    write,
    checkOperand,
    check,
  };
}

/** Caches the results of `createIdType`. */
const idTypes: Partial<Record<TypeName, FieldType>> = {};

/** All scalars that fields can have. */
export const fieldScalars = new Set(
  [serialIdType, ...Object.values(fieldTypes)].flatMap(({ scalar, wide }) => [
    scalar,
    wide?.scalar ?? scalar,
  ]),
);

/** The properties of a declared field that determine its type. */
interface TypedField extends FieldLimits, EnumField {
  readonly type: TypeName;
  readonly graphqlName: string;
  /** True if the field holds numeric ids that the nodes generate. */
  readonly isSerial: boolean;
}

/** Returns the type that a field has when it is used as an id, or as a part of a composite id. */
export function getIdFieldType({ type, isSerial }: TypedField): FieldType {
  if (isSerial) return serialIdType;
  idTypes[type] ??= createIdType(type);
  return idTypes[type];
}

/** Returns the declared type of a field. For a string, that is the variant for the options of the field. */
export const getStoredFieldType = (field: TypedField): FieldType =>
  field.type === 'string' ? getStringFieldType(field) : fieldTypes[field.type];

/**
 * Returns the type of a field in GraphQL: the declared type, unless the field is an id, an enum or an integer beyond 32
 * bits.
 */
export const getFieldType = memoize((field: TypedField): FieldType => {
  const type = getEnumFieldType(field) ?? getStoredFieldType(field);
  // Clients must be able to filter by a primary key. JSON has no filter operators, so such a key becomes an `ID`.
  const isJsonKey = field.isKey && type.scalar === jsonScalar;
  const isForeignKey = field.references !== null;
  if (field.graphqlName === 'id' || isForeignKey || isJsonKey) return getIdFieldType(field);
  return fitsInt(field) ? type : (type.wide ?? type);
});
