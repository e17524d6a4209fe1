/* Tarantool's own types in MessagePack: "MessagePack extensions" in its manual. */
import { lengthOf } from './decoded-size.js';
import { packer, unpacker } from './iproto.js';

type ExtensionType = 'decimal' | 'uuid' | 'datetime';

/** A value with the text that values/types.lua sends for it. */
export class Extension {
  readonly type: ExtensionType;
  readonly text: string;

  constructor(type: ExtensionType, text: string) {
    this.type = type;
    this.text = text;
  }
}

const codecs = {
  decimal: { type: 'decimal', number: 1, decode: decodeDecimal, encode: encodeDecimal },
  uuid: {
    type: 'uuid',
    number: 2,
    decode: (bytes: Buffer) => bytes.toString('hex').replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-'),
    encode: (text: string) => Buffer.from(text.replaceAll('-', ''), 'hex'),
  },
  datetime: { type: 'datetime', number: 4, decode: decodeTime, encode: encodeTime },
} as const;

/** `bytes` begin with the number of the type. @throws RangeError for other types, such as `interval` */
export function decodeExtension(bytes: Buffer): Extension {
  const codec = Object.values(codecs).find(({ number }) => number === bytes[0]);
  if (codec === undefined) throw new RangeError(`A value of the extension ${bytes[0]}`);
  return new Extension(codec.type, codec.decode(bytes.subarray(1)));
}

/** True if an encoded value has this type. */
export const isExtension = (bytes: Buffer, type: ExtensionType): boolean =>
  bytes[numberAt(bytes.readUInt8(0))] === codecs[type].number;

/** The place of the number of the type, or -1. Only an extension of 256 bytes has a longer header. */
const numberAt = (marker: number): number =>
  marker === 0xc7 ? 2 : marker >= 0xd4 && marker <= 0xd8 ? 1 : -1;

/** The text must be valid: Tarantool 2 does not check the bytes of a key. */
export const encodeExtension = (type: ExtensionType, text: string): Buffer =>
  withHeader(codecs[type].number, codecs[type].encode(text));

function withHeader(number: number, bytes: Buffer): Buffer {
  // Tarantool compares UUIDs at a fixed offset.
  const head = bytes.length === 16 ? [0xd8] : [0xc7, bytes.length];
  return Buffer.concat([Buffer.of(...head, number), bytes]);
}

/** Beyond this scale, the zeros of a decimal are not written out. */
const maxScale = 38;

/** The scale, then a digit in each half of a byte, then the sign. */
function decodeDecimal(bytes: Buffer): string {
  const digitsAt = 1 + lengthOf(bytes.readUInt8(0), bytes, 1);
  const scale = Number(unpacker.unpack(bytes.subarray(0, digitsAt)));
  const halves = bytes.toString('hex', digitsAt);
  const sign = /[bd]$/.test(halves) ? '-' : '';
  const digits = halves.slice(0, -1).replace(/^0+(?=\d)/, '');
  if (Math.abs(scale) > maxScale) return `${sign}${digits}e${-scale}`;
  if (scale <= 0) return sign + digits + '0'.repeat(-scale);
  const padded = digits.padStart(scale + 1, '0');
  return `${sign}${padded.slice(0, -scale)}.${padded.slice(-scale)}`;
}

function encodeDecimal(text: string): Buffer {
  const [mantissa = '', exponent = 0] = text.split('e');
  const scale = (mantissa.split('.')[1]?.length ?? 0) - Number(exponent);
  const halves = mantissa.replace(/\D/g, '').replace(/^0+(?=\d)/, '') + (text.startsWith('-') ? 'd' : 'c');
  return Buffer.concat([packer.pack(scale), Buffer.from('0'.repeat(halves.length % 2) + halves, 'hex')]);
}

/** Seconds in UTC, then optionally nanoseconds and the zone. */
function decodeTime(bytes: Buffer): string {
  const nanoseconds = bytes.length > 8 ? bytes.readInt32LE(8) : 0;
  const fraction = String(nanoseconds)
    .padStart(9, '0')
    .replace(/(000)+$/, '');
  return new Date(1000 * Number(bytes.readBigInt64LE()))
    .toISOString()
    .replace('.000', fraction && `.${fraction}`);
}

function encodeTime(text: string): Buffer {
  const [fraction = ''] = /\.\d+/.exec(text) ?? [];
  const seconds = Date.parse(text.replace(fraction, '').toUpperCase()) / 1000;
  return packTime(seconds, Number(fraction.slice(1, 10).padEnd(9, '0')));
}

function packTime(seconds: number, nanoseconds: number): Buffer {
  const bytes = Buffer.alloc(16);
  bytes.writeBigInt64LE(BigInt(seconds));
  bytes.writeInt32LE(nanoseconds, 8);
  return bytes;
}

/** An encoded time. Tarantool has more years than a Date, so this function and the next use none. */
export const timeBytes = (seconds: number, nanoseconds: number): Buffer =>
  withHeader(codecs.datetime.number, packTime(seconds, nanoseconds));

/** The nanoseconds since 1970 of an encoded time. */
export function instantOf(bytes: Buffer): bigint {
  const time = bytes.subarray(1 + numberAt(bytes.readUInt8(0)));
  return time.readBigInt64LE() * 10n ** 9n + BigInt(time.length > 8 ? time.readInt32LE(8) : 0);
}
