/*
 * Encodes and decodes the MessagePack values in tuples that other programs have written. Each field stays encoded until it is needed: a
 * field that cannot be decoded then fails alone, and can still be sent back as part of a key. The first byte of an encoded value, its
 * marker, gives its format.
 */
import { isUtf8 } from 'node:buffer';
import { decodeExtension, type MsgpackExtension } from './msgpack-extensions.js';
import { packer, unpacker } from './iproto.js';
import { readContainerHeader, readScalarLength } from './msgpack-lengths.js';
import { isFixext, isFixmap, isFixstr, isPositiveFixint, markers } from './msgpack-markers.js';

/** The encoded fields of a tuple, by position. Undefined stands for nil. */
export type EncodedTuple = readonly (Buffer | undefined)[];

/** A decoded value that is neither an array nor a map. A Buffer is `varbinary`, or a string that is not UTF-8. */
export type MsgpackScalar = null | boolean | number | bigint | string | Buffer | MsgpackExtension;
export type MsgpackValue = MsgpackScalar | MsgpackValue[] | Map<MsgpackValue, MsgpackValue>;

/** The deepest nesting of arrays and maps that Tarantool's own encoder allows. */
const maxDepth = 128;

/** The encoded form of null. */
export const nil: Buffer = Buffer.of(markers.nil);

export const encodeValue = (value: unknown): Buffer => Buffer.from(packer.pack(value));

/** Encodes even a whole number as a float, because an index of the type `double` refuses integers. */
export function encodeDouble(value: number): Buffer {
  const bytes = allocate64BitValue(markers.float64);
  bytes.writeDoubleBE(value, 1);
  return bytes;
}

/** Encodes in the shortest format, and unsigned if possible: Tarantool 2.6 compares the formats of two integers first. */
export function encodeInteger(value: bigint): Buffer {
  const fits32Bits = value >= -(2 ** 31) && value < 2 ** 32;
  if (fits32Bits) return encodeValue(Number(value));

  const bytes = allocate64BitValue(value < 0 ? markers.int64 : markers.uint64);
  // A negative value is written as its two's complement.
  bytes.writeBigUInt64BE(BigInt.asUintN(64, value), 1);
  return bytes;
}

/** Returns the marker, followed by 8 bytes for the caller to fill. */
function allocate64BitValue(marker: number): Buffer {
  const bytes = Buffer.alloc(1 + 8);
  bytes.writeUInt8(marker);
  return bytes;
}

/** Joins encoded fields into an encoded array. */
export function encodeTuple(tuple: EncodedTuple): Buffer {
  const lengthHighByte = tuple.length >> 8;
  const lengthLowByte = tuple.length & 0xff;
  const header = Buffer.of(markers.array16, lengthHighByte, lengthLowByte);
  const fields = Array.from(tuple, (field) => field ?? nil);
  return Buffer.concat([header, ...fields]);
}

/** Splits consecutive values without decoding them. */
export function splitValues(bytes: Buffer): Buffer[] {
  const values: Buffer[] = [];
  let start = 0;
  while (start < bytes.length) {
    const end = findValueEnd(bytes, start);
    values.push(bytes.subarray(start, end));
    start = end;
  }
  return values;
}

/** Returns the offset after the value that begins at `start`, including all values that are nested in it. */
function findValueEnd(bytes: Buffer, start: number): number {
  let offset = start;
  let valuesToSkip = 1;
  while (valuesToSkip > 0) {
    const marker = bytes.readUInt8(offset);
    offset += 1;
    valuesToSkip -= 1;

    const container = readContainerHeader(marker, bytes, offset);
    if (container === null) {
      offset += readScalarLength(marker, bytes, offset);
    } else {
      offset += container.lengthBytes;
      valuesToSkip += container.valueCount;
    }
  }
  return offset;
}

/** Returns the encoded items of an array, or the alternating keys and values of a map; null for a scalar. */
export function splitContainer(bytes: Buffer): Buffer[] | null {
  const container = readContainerHeader(bytes.readUInt8(0), bytes, 1);
  if (container === null) return null;
  return splitValues(bytes.subarray(1 + container.lengthBytes));
}

/** Returns the encoded value of a key in an encoded map, or nil if it is missing. The key must be below 128, and so one byte. */
export function findMapValue(map: Buffer, key: number): Buffer {
  const keysAndValues = splitContainer(map) ?? [];
  for (let index = 0; index < keysAndValues.length; index += 2) {
    const encodedKey = keysAndValues[index];
    if (encodedKey?.[0] === key) return keysAndValues[index + 1] ?? nil;
  }
  return nil;
}

/**
 * Decodes any value. `depth` is the number of arrays and maps around it.
 * @throws RangeError for an unsupported extension type, or if the nesting is too deep
 */
export function decodeValue(bytes: Buffer = nil, depth = 0): MsgpackValue {
  if (depth > maxDepth) throw new RangeError(`A value of more than ${maxDepth} levels`);
  const encodedItems = splitContainer(bytes);
  if (encodedItems === null) return decodeScalar(bytes);

  const items = encodedItems.map((item) => decodeValue(item, depth + 1));
  const marker = bytes.readUInt8(0);
  const isMap = isFixmap(marker) || marker === markers.map16 || marker === markers.map32;
  return isMap ? buildMap(items) : items;
}

function buildMap(keysAndValues: readonly MsgpackValue[]): Map<MsgpackValue, MsgpackValue> {
  const map = new Map<MsgpackValue, MsgpackValue>();
  for (let index = 0; index < keysAndValues.length; index += 2) {
    const key = keysAndValues[index] ?? null;
    const value = keysAndValues[index + 1] ?? null;
    map.set(key, value);
  }
  return map;
}

/**
 * Decodes a value that is neither an array nor a map.
 * @throws RangeError for an unsupported extension type
 */
export function decodeScalar(bytes: Buffer = nil): MsgpackScalar {
  const marker = bytes.readUInt8(0);
  if (isPositiveFixint(marker)) return marker;
  if (isFixstr(marker)) return decodeString(bytes.subarray(1));
  if (isFixext(marker)) return decodeExtension(bytes.subarray(1));

  switch (marker) {
    // Unsigned integers are frequent as ids, and the unpacker would take several times as long for them.
    case markers.uint8:
      return bytes.readUInt8(1);
    case markers.uint16:
      return bytes.readUInt16BE(1);
    case markers.uint32:
      return bytes.readUInt32BE(1);

    // The content of these formats follows the marker and a length of 1, 2 or 4 bytes.
    case markers.str8:
      return decodeString(bytes.subarray(2));
    case markers.str16:
      return decodeString(bytes.subarray(3));
    case markers.str32:
      return decodeString(bytes.subarray(5));
    case markers.ext8:
      return decodeExtension(bytes.subarray(2));
    case markers.ext16:
      return decodeExtension(bytes.subarray(3));
    case markers.ext32:
      return decodeExtension(bytes.subarray(5));

    default:
      return unpacker.unpack(bytes);
  }
}

/** Returns the bytes themselves if they are not valid UTF-8. */
const decodeString = (bytes: Buffer): string | Buffer => (isUtf8(bytes) ? bytes.toString() : bytes);
