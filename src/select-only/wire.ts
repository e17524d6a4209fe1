import { parseJson } from '../base/json.js';
import type { Space, SpaceField } from '../records/model/space.js';
import { toEqualityKey } from '../records/model/values.js';
import { isFloat, fieldTypes, type TypeName } from '../records/values/field-types.js';
import { encodeExtension, MsgpackExtension } from '../tarantool/msgpack-extensions.js';
import {
  decodeValue,
  encodeDouble,
  encodeInteger,
  encodeValue,
  nil,
  type EncodedTuple,
  type MsgpackValue,
} from '../tarantool/msgpack.js';

/*
 * Converts between the MessagePack fields of stored tuples and wire values: the form in which the rest of the gateway exchanges
 * values with nodes that run its Lua role (values/types.lua). On the wire, JSON, binary data, decimals, UUIDs and times are strings.
 */

/** The wire value for a stored value that does not fit the declared type. A client that selects the field gets an error for it. */
const invalidValue = {};

/** Returns the wire values of the declared fields of a tuple. */
export function toWireRow({ fields }: Space, tuple: EncodedTuple): unknown[] {
  return fields.map(({ index, type }) => {
    try {
      return toWireValue(decodeValue(tuple[index]), type);
    } catch (error) {
      // A RangeError means a value without a wire form, such as an interval, or NaN inside JSON.
      if (error instanceof RangeError) return invalidValue;
      throw error;
    }
  });
}

function toWireValue(value: MsgpackValue, type: TypeName): unknown {
  if (value === null) return null;
  if (fieldTypes[type].input === 'json') return toJson(value);

  if (type === 'varbinary') {
    const isBytes = typeof value === 'string' || Buffer.isBuffer(value);
    return isBytes ? Buffer.from(value).toString('base64') : invalidValue;
  }

  // A MessagePack extension is a decimal, a UUID or a time.
  if (value instanceof MsgpackExtension) {
    if (value.type === 'decimal' && type === 'number') return Number(value.text);
    return value.type === type ? value.text : invalidValue;
  }

  // The remaining objects are arrays, maps and bytes, which fit none of the remaining types.
  return typeof value === 'object' ? invalidValue : value;
}

/** @throws RangeError for NaN or an infinity, which JSON cannot express */
function toJson(value: MsgpackValue): string {
  if (Array.isArray(value)) return `[${value.map(toJson).join()}]`;
  if (value instanceof Map) {
    const members = [...value].map(([key, item]) => `${toJsonKey(key)}:${toJson(item)}`);
    return `{${members.join()}}`;
  }
  if (value instanceof MsgpackExtension) return JSON.stringify(value.text);
  if (Buffer.isBuffer(value)) return JSON.stringify(value.toString('base64'));
  if (typeof value === 'number' && !Number.isFinite(value)) throw new RangeError(`${value} is not JSON`);
  return typeof value === 'bigint' ? String(value) : JSON.stringify(value);
}

/** Quotes a key that is no string: MessagePack allows any key in a map, but JSON does not. */
function toJsonKey(key: MsgpackValue): string {
  const json = toJson(key);
  return json.startsWith('"') ? json : JSON.stringify(json);
}

/** Encodes a wire value from an id, a cursor or a filter for an index key. Returns undefined if the field cannot have the value. */
export function encodeKeyPart(value: unknown, field: SpaceField): Buffer | undefined {
  if (value === null) return nil;
  const { type } = field;
  const text = typeof value === 'string' ? value : JSON.stringify(value);

  // An integer beyond 2^53 is a string on the wire, so integers are recognized by their digits.
  if (isStorableInteger(text, type)) return encodeInteger(BigInt(text));
  if (isFloat(type)) return typeof value === 'number' ? encodeDouble(value) : undefined;
  if (!fieldTypes[type].accepts(value)) return undefined;
  return keyEncoders[type](value, text, field);
}

/** True if the string is a 64-bit integer that a field of this type can store. */
function isStorableInteger(text: string, type: TypeName): boolean {
  if (type === 'unsigned') return fieldTypes.unsigned.accepts(text);
  const storesSignedIntegers = type === 'integer' || type === 'number' || type === 'scalar';
  if (!storesSignedIntegers) return false;
  return fieldTypes.unsigned.accepts(text) || fieldTypes.integer.accepts(text);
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
  // The equality key of a decimal has no trailing zeros: `1.5` for `1.50`.
  decimal: (_, text, field) => encodeExtension('decimal', toEqualityKey(text, field)),
  uuid: (_, text) => encodeExtension('uuid', text),
  datetime: (_, text) => encodeExtension('datetime', text),
  varbinary: (_, text) => encodeValue(Buffer.from(text, 'base64')),
  // The wire value of a `scalar` field is JSON, such as `true` or `"a"`.
  scalar: (_, text) => encodeValue(parseJson(text)),
};
