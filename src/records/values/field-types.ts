import { GraphQLBoolean } from 'graphql';
import { GraphQLUUID } from 'graphql-scalars';
import { parseJson } from '../../base/json.js';
import { compareTimes, dateTime, isNodeTime } from './date-time.js';
import { dateScalar, isDate } from './date.js';
import { enumTypeOf, type EnumField } from './enum-type.js';
import { compareUnordered, type DeclarableType, type FieldType, type Value } from './field-type.js';
import { jsonScalar } from './json.js';
import { decimal, fitsInt, float, integer, number, serialId, unsigned } from './number-types.js';
import { base64Scalar, isAcceptedBy, isBase64 } from './scalars.js';
import type { Limits } from './stored-value.js';
import { textType, textTypeOf, verbatimText } from './text-type.js';

/* The field types. A new one is an entry in `fieldTypes`, and one in values/types.lua for the nodes. */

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

const normalTime = (value: Value): string => dateTime.parseValue(value).toISOString();

/** Infers the names of the types. */
const table = <Name extends string>(
  types: Record<Name, DeclarableType>,
): Readonly<Record<Name, DeclarableType>> => types;

/** By their names in config.yaml, which are those of Tarantool unless they have `storedAs`. */
export const fieldTypes = table({
  string: { ...textType, isShardable: true, hasOneEncoding: true },
  unsigned: { ...unsigned, numberKind: 'integer', isShardable: true, hasOneEncoding: true },
  integer: { ...integer, alias: 'int', numberKind: 'integer', isShardable: true, hasOneEncoding: true },
  number: { ...number, numberKind: 'float', isShardable: true },
  double: { ...float, alias: 'float', numberKind: 'float' },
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
  decimal: { ...decimal, numberKind: 'decimal', isUnhashable: true },
  datetime: {
    scalar: dateTime,
    operators: ['equality', 'list', 'range'],
    compare: compareTimes,
    input: 'time',
    example: '2026-01-31T12:00:00+01:00',
    accepts: (value) => typeof value === 'string' && isAcceptedBy(dateTime, value),
    acceptsDeclared: (value) => isNodeTime(value) && isAcceptedBy(dateTime, value),
    // A project's own operations give texts.
    write: (value) => (isNodeTime(value) ? value : normalTime(value)),
    normalize: normalTime,
    periods: ['day', 'month', 'year'],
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
    periods: ['month', 'year'],
  },
  varbinary: {
    scalar: base64Scalar,
    operators: ['equality', 'list'],
    compare: compareUnordered,
    input: 'code',
    example: 'aGk=',
    accepts: isBase64,
    isBinary: true,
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

/** True for the types whose stored values can be infinite, or NaN. */
export const isFloat = (type: TypeName): boolean => fieldTypes[type].numberKind === 'float';

export const isIntegerType = (type: TypeName): boolean => fieldTypes[type].numberKind === 'integer';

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
interface TypedField extends Limits, EnumField {
  readonly type: TypeName;
  readonly graphqlName: string;
  readonly isSerial: boolean;
}

/** The type of a field as an id, or as a part of one. */
export const idTypeOf = ({ type, isSerial }: TypedField): FieldType =>
  isSerial ? serialId : (idTypes[type] ??= asId(type));

/** The declared type of a field, with its rules for texts. */
export const storedTypeOf = (field: TypedField): FieldType =>
  field.type === 'string' ? textTypeOf(field) : fieldTypes[field.type];

/** The type of a field in GraphQL: that of its declaration, unless it is an id, an enum or a wide integer. */
export function fieldTypeOf(field: TypedField): FieldType {
  const type = enumTypeOf(field) ?? storedTypeOf(field);
  // JSON has no filter, which a key needs.
  const isJsonKey = field.isKey && type.scalar === jsonScalar;
  if (field.graphqlName === 'id' || field.references !== null || isJsonKey) return idTypeOf(field);
  return fitsInt(field) ? type : (type.wide ?? type);
}
