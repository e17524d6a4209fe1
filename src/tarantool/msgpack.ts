/*
 * The values of other programs' tuples. Each field stays encoded until it is needed: one that cannot be decoded then fails alone,
 * and can still be sent back as a key.
 */
import { isUtf8 } from 'node:buffer';
import { contentOf, lengthOf } from './decoded-size.js';
import { decodeExtension, type Extension } from './extensions.js';
import { packer, unpacker } from './iproto.js';

/** Encoded fields, by position. */
export type Tuple = readonly (Buffer | undefined)[];

/** A Buffer is `varbinary`, or a string that is not UTF-8. */
export type Scalar = null | boolean | number | bigint | string | Buffer | Extension;
export type Value = Scalar | Value[] | Map<Value, Value>;

/** Tarantool's own encoder has this limit. */
const maxDepth = 128;

export const nil: Buffer = Buffer.of(0xc0);

export const encodeValue = (value: unknown): Buffer => Buffer.from(packer.pack(value));

/** An index of the type `double` refuses integers. */
export function encodeDouble(value: number): Buffer {
  const bytes = Buffer.alloc(9, 0xcb);
  bytes.writeDoubleBE(value, 1);
  return bytes;
}

/** In the shortest form, and unsigned if possible: Tarantool 2.6 compares the forms of two integers first. */
export function encodeInteger(value: bigint): Buffer {
  if (value >= -(2 ** 31) && value < 2 ** 32) return encodeValue(Number(value));
  const bytes = Buffer.alloc(9, value < 0 ? 0xd3 : 0xcf);
  bytes.writeBigUInt64BE(BigInt.asUintN(64, value), 1);
  return bytes;
}

export const encodeTuple = (tuple: Tuple): Buffer =>
  Buffer.concat([
    Buffer.of(0xdc, tuple.length >> 8, tuple.length),
    ...Array.from(tuple, (field) => field ?? nil),
  ]);

/** Splits consecutive values without decoding them. */
export function splitValues(bytes: Buffer): Buffer[] {
  const values: Buffer[] = [];
  for (let at = 0; at < bytes.length;) {
    const start = at;
    for (let left = 1; left > 0; left--) {
      const marker = bytes.readUInt8(at++);
      const content = contentOf(marker, bytes, at);
      left += content?.count ?? 0;
      at += content?.bytes ?? lengthOf(marker, bytes, at);
    }
    values.push(bytes.subarray(start, at));
  }
  return values;
}

/** The items of an array, or the keys and values of a map in turn; null for a scalar. */
export function itemsOf(bytes: Buffer): Buffer[] | null {
  const content = contentOf(bytes.readUInt8(0), bytes, 1);
  return content && splitValues(bytes.subarray(1 + content.bytes));
}

/** The value of a key below 128 in a map; nil without it. */
export function entryOf(map: Buffer, key: number): Buffer {
  return itemsOf(map)?.find((_, at, items) => at % 2 === 1 && items[at - 1]?.[0] === key) ?? nil;
}

/** @throws RangeError for an extension that has no text, and for too many levels */
export function decodeValue(bytes: Buffer = nil, depth = 0): Value {
  if (depth > maxDepth) throw new RangeError(`A value of more than ${maxDepth} levels`);
  const items = itemsOf(bytes)?.map((item) => decodeValue(item, depth + 1));
  if (items === undefined) return decodeScalar(bytes);
  const marker = bytes.readUInt8(0);
  if (marker >= 0x90 && marker < 0xde) return items;
  return new Map(items.flatMap((key, at) => (at % 2 === 0 ? [[key, items[at + 1] ?? null] as const] : [])));
}

/** Throws like {@link decodeValue}. */
export function decodeScalar(bytes: Buffer = nil): Scalar {
  const marker = bytes.readUInt8(0);
  // Ids, which the unpacker would take several times as long for.
  if (marker < 0x80) return marker;
  if (marker >= 0xcc && marker <= 0xce) return bytes.readUIntBE(1, 2 ** (marker - 0xcc));
  const afterLength = (first: number) => bytes.subarray(1 + 2 ** (marker - first));
  if (marker >= 0xa0 && marker < 0xc0) return decodeText(bytes.subarray(1));
  if (marker >= 0xd9 && marker <= 0xdb) return decodeText(afterLength(0xd9));
  if (marker >= 0xd4 && marker <= 0xd8) return decodeExtension(bytes.subarray(1));
  if (marker >= 0xc7 && marker <= 0xc9) return decodeExtension(afterLength(0xc7));
  return unpacker.unpack(bytes);
}

const decodeText = (bytes: Buffer): string | Buffer => (isUtf8(bytes) ? bytes.toString() : bytes);
