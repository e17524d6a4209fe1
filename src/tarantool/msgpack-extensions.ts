/*
 * Converts Tarantool's decimal, uuid and datetime values between MessagePack and strings: see "MessagePack extensions" in its
 * manual. An encoded extension consists of a marker byte, a length unless the marker implies it, a type code, and the payload.
 */
import { packer, unpacker } from './iproto.js';
import { readScalarLength } from './msgpack-lengths.js';
import { isFixext, markers } from './msgpack-markers.js';

type ExtensionType = 'decimal' | 'uuid' | 'datetime';

/** A decoded extension. `text` has the format in which the stored functions (values/types.lua) send such a value. */
export class MsgpackExtension {
  readonly type: ExtensionType;
  readonly text: string;

  constructor(type: ExtensionType, text: string) {
    this.type = type;
    this.text = text;
  }
}

/** `decode` and `encode` convert between a payload and a string. */
const codecs = {
  decimal: { type: 'decimal', typeCode: 1, decode: decodeDecimal, encode: encodeDecimal },
  uuid: { type: 'uuid', typeCode: 2, decode: decodeUuid, encode: encodeUuid },
  datetime: { type: 'datetime', typeCode: 4, decode: decodeDatetime, encode: encodeDatetime },
} as const;

/**
 * Decodes a type code and the payload that follows it.
 * @throws RangeError for an unsupported type, such as `interval`
 */
export function decodeExtension(bytes: Buffer): MsgpackExtension {
  const typeCode = bytes[0];
  const codec = Object.values(codecs).find((candidate) => candidate.typeCode === typeCode);
  if (codec === undefined) throw new RangeError(`A value of the extension ${typeCode}`);
  return new MsgpackExtension(codec.type, codec.decode(bytes.subarray(1)));
}

/** True if an encoded value is an extension of this type. */
export function isExtension(encoded: Buffer, type: ExtensionType): boolean {
  return encoded[findTypeCodeOffset(encoded)] === codecs[type].typeCode;
}

/** Returns -1 unless the value is an extension below 256 bytes, as all values of the supported types are. */
function findTypeCodeOffset(encoded: Buffer): number {
  const marker = encoded.readUInt8(0);
  if (marker === markers.ext8) return 2; // After the marker and one byte of length.
  if (isFixext(marker)) return 1;
  return -1;
}

/** Encodes a whole value. The caller must validate `text`: Tarantool 2 does not check the bytes of a key. */
export function encodeExtension(type: ExtensionType, text: string): Buffer {
  const { typeCode, encode } = codecs[type];
  return prependHeader(typeCode, encode(text));
}

function prependHeader(typeCode: number, payload: Buffer): Buffer {
  // A UUID must be a fixext 16, because Tarantool compares UUIDs at a fixed offset.
  const header =
    payload.length === 16
      ? Buffer.of(markers.fixext16, typeCode)
      : Buffer.of(markers.ext8, payload.length, typeCode);
  return Buffer.concat([header, payload]);
}

/** Returns the hex digits in groups of 8-4-4-4-12. */
function decodeUuid(payload: Buffer): string {
  return payload.toString('hex').replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}

function encodeUuid(text: string): Buffer {
  return Buffer.from(text.replaceAll('-', ''), 'hex');
}

/*
 * The payload of a decimal begins with its scale, the number of digits after the point, as a MessagePack integer. Each following
 * nibble (half of a byte) is a digit, and the last nibble is the sign. In hex, -12.34 is 02 01 23 4d.
 */
const plusNibble = 'c';
const minusNibble = 'd';
const alternativeMinusNibble = 'b';
/** A decimal with a larger scale is written with an exponent instead of zeros. */
export const maxPlainScale = 38;

function decodeDecimal(payload: Buffer): string {
  const scaleMarker = payload.readUInt8(0);
  const digitsOffset = 1 + readScalarLength(scaleMarker, payload, 1);
  const scale = Number(unpacker.unpack(payload.subarray(0, digitsOffset)));

  const nibbles = payload.toString('hex', digitsOffset);
  const isNegative = nibbles.endsWith(minusNibble) || nibbles.endsWith(alternativeMinusNibble);
  const sign = isNegative ? '-' : '';
  const digits = trimLeadingZeros(nibbles.slice(0, -1));

  if (Math.abs(scale) > maxPlainScale) return `${sign}${digits}e${-scale}`;
  if (scale <= 0) return sign + digits + '0'.repeat(-scale);
  const paddedDigits = digits.padStart(scale + 1, '0');
  return `${sign}${paddedDigits.slice(0, -scale)}.${paddedDigits.slice(-scale)}`;
}

function encodeDecimal(text: string): Buffer {
  const [mantissa = '', exponent = '0'] = text.split('e');
  const fraction = mantissa.split('.')[1] ?? '';
  const scale = fraction.length - Number(exponent);

  const digits = trimLeadingZeros(mantissa.replace(/\D/g, ''));
  const signNibble = text.startsWith('-') ? minusNibble : plusNibble;
  const nibbles = digits + signNibble;
  const wholeBytes = nibbles.length % 2 === 0 ? nibbles : `0${nibbles}`;
  return Buffer.concat([packer.pack(scale), Buffer.from(wholeBytes, 'hex')]);
}

/** Keeps the last digit, so that "000" becomes "0". */
const trimLeadingZeros = (digits: string): string => digits.replace(/^0+(?=\d)/, '');

/* The payload of a datetime has 8 bytes of seconds since 1970 in UTC, then optionally 4 of nanoseconds and 4 of the time zone. */
const nanosecondsOffset = 8;
const fullDatetimeBytes = 16;
const nanosecondDigits = 9;
const nanosecondsPerSecond = 1_000_000_000n;

/** Returns ISO 8601 in UTC. The fraction of a second has 0, 3, 6 or 9 digits, as few as possible. */
function decodeDatetime(payload: Buffer): string {
  const allDigits = String(readNanoseconds(payload)).padStart(nanosecondDigits, '0');
  const neededDigits = allDigits.replace(/(000)+$/, '');
  const fraction = neededDigits === '' ? '' : `.${neededDigits}`;

  const seconds = Number(payload.readBigInt64LE());
  return new Date(1000 * seconds).toISOString().replace('.000', fraction);
}

function readNanoseconds(payload: Buffer): number {
  return payload.length > nanosecondsOffset ? payload.readInt32LE(nanosecondsOffset) : 0;
}

function encodeDatetime(text: string): Buffer {
  // The fraction of a second is parsed separately, because a Date has only milliseconds.
  const fractionWithPoint = /\.\d+/.exec(text)?.[0] ?? '';
  const fractionDigits = fractionWithPoint.slice(1, 1 + nanosecondDigits);
  const nanoseconds = Number(fractionDigits.padEnd(nanosecondDigits, '0'));

  const textWithoutFraction = text.replace(fractionWithPoint, '');
  const seconds = Date.parse(textWithoutFraction.toUpperCase()) / 1000;
  return buildDatetimePayload(seconds, nanoseconds);
}

function buildDatetimePayload(seconds: number, nanoseconds: number): Buffer {
  const payload = Buffer.alloc(fullDatetimeBytes);
  payload.writeBigInt64LE(BigInt(seconds));
  payload.writeInt32LE(nanoseconds, nanosecondsOffset);
  return payload;
}

/** Encodes a whole datetime value from the time since 1970. Also works for years beyond the range of a Date. */
export function encodeEpochTime(seconds: number, nanoseconds: number): Buffer {
  return prependHeader(codecs.datetime.typeCode, buildDatetimePayload(seconds, nanoseconds));
}

/** Returns the nanoseconds since 1970 of an encoded datetime. Also works for years beyond the range of a Date. */
export function decodeEpochNanoseconds(encoded: Buffer): bigint {
  const payload = encoded.subarray(findTypeCodeOffset(encoded) + 1);
  const seconds = payload.readBigInt64LE();
  return seconds * nanosecondsPerSecond + BigInt(readNanoseconds(payload));
}
