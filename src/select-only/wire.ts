/* Converts between the fields of tuples and the values that the role of the nodes would send and accept (values/types.lua). */
import { parseJson } from '../base/json.js';
import type { Space, SpaceField } from '../records/model/space.js';
import { keyOfValue } from '../records/model/values.js';
import { isFloat, fieldTypes, type TypeName } from '../records/values/field-types.js';
import { encodeExtension, Extension } from '../tarantool/extensions.js';
import {
  decodeValue,
  encodeDouble,
  encodeInteger,
  encodeValue,
  nil,
  type Tuple,
  type Value,
} from '../tarantool/msgpack.js';

/** Fails its field when a client selects it. */
const misfit = {};

export const toRow = ({ fields }: Space, tuple: Tuple): unknown[] =>
  fields.map(({ index, type }) => {
    try {
      return toWire(decodeValue(tuple[index]), type);
    } catch (error) {
      if (error instanceof RangeError) return misfit;
      throw error;
    }
  });

function toWire(value: Value, type: TypeName): unknown {
  if (value === null) return null;
  if (fieldTypes[type].input === 'json') return toJson(value);
  if (type === 'varbinary')
    return typeof value === 'string' || Buffer.isBuffer(value)
      ? Buffer.from(value).toString('base64')
      : misfit;
  if (!(value instanceof Extension)) return typeof value === 'object' ? misfit : value;
  if (value.type === 'decimal' && type === 'number') return Number(value.text);
  return value.type === type ? value.text : misfit;
}

/** @throws RangeError for a number that JSON does not have */
function toJson(value: Value): string {
  if (Array.isArray(value)) return `[${value.map(toJson).join()}]`;
  if (value instanceof Map)
    return `{${[...value].map(([key, item]) => `${toJsonKey(key)}:${toJson(item)}`).join()}}`;
  if (value instanceof Extension) return JSON.stringify(value.text);
  if (Buffer.isBuffer(value)) return JSON.stringify(value.toString('base64'));
  if (typeof value === 'number' && !Number.isFinite(value)) throw new RangeError(`${value} is not JSON`);
  return typeof value === 'bigint' ? String(value) : JSON.stringify(value);
}

function toJsonKey(key: Value): string {
  const text = toJson(key);
  return text.startsWith('"') ? text : JSON.stringify(text);
}

/** A value of an id, a cursor or a filter as a part of a key. Undefined if the field cannot have it. */
export function toKeyPart(value: unknown, field: SpaceField): Buffer | undefined {
  const { type } = field;
  if (value === null) return nil;
  const text = typeof value === 'string' ? value : JSON.stringify(value);
  if (type === 'unsigned' || type === 'integer' || type === 'number' || type === 'scalar') {
    if (fieldTypes.unsigned.accepts(text) || (type !== 'unsigned' && fieldTypes.integer.accepts(text)))
      return encodeInteger(BigInt(text));
  }
  if (isFloat(type)) return typeof value === 'number' ? encodeDouble(value) : undefined;
  if (!fieldTypes[type].accepts(value)) return undefined;
  return keyEncoders[type](value, text, field);
}

/** Encodes a valid value as MessagePack. `text` is the value itself if that is a string, and otherwise its JSON. */
type KeyEncoder = (value: unknown, text: string, field: SpaceField) => Buffer;

const encodeUnchanged: KeyEncoder = (value) => encodeValue(value);

const keyEncoders: Readonly<Record<TypeName, KeyEncoder>> = {
  unsigned: encodeUnchanged,
  integer: encodeUnchanged,
  number: encodeUnchanged,
  double: encodeUnchanged,
  string: encodeUnchanged,
  boolean: encodeUnchanged,
  date: encodeUnchanged,
  map: encodeUnchanged,
  array: encodeUnchanged,
  any: encodeUnchanged,
  decimal: (_, text, field) => encodeExtension('decimal', keyOfValue(text, field)),
  uuid: (_, text) => encodeExtension('uuid', text),
  datetime: (_, text) => encodeExtension('datetime', text),
  varbinary: (_, text) => encodeValue(Buffer.from(text, 'base64')),
  scalar: (_, text) => encodeValue(parseJson(text)),
};
