/* Tarantool's own types in MessagePack: "MessagePack extensions" in its manual. */
import { lengthOf } from './decoded-size.js';
import { packer, unpacker } from './iproto.js';

type ExtensionType = 'decimal' | 'uuid' | 'datetime';

/** A value with the text that records/types.lua sends for it. */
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

/** The text must be valid, and a decimal must have no exponent: Tarantool 2 does not check the bytes of a key. */
export function encodeExtension(type: ExtensionType, text: string): Buffer {
  const { number, encode } = codecs[type];
  const bytes = encode(text);
  // Tarantool compares UUIDs at a fixed offset.
  const head = bytes.length === 16 ? [0xd8] : [0xc7, bytes.length];
  return Buffer.concat([Buffer.of(...head, number), bytes]);
}

/** Beyond the 38 digits of a decimal, its zeros are not written out. */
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
  const scale = text.split('.')[1]?.length ?? 0;
  const halves = text.replace(/\D/g, '').replace(/^0+(?=\d)/, '') + (text.startsWith('-') ? 'd' : 'c');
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
  const bytes = Buffer.alloc(16);
  bytes.writeBigInt64LE(BigInt(Date.parse(text.replace(fraction, '').toUpperCase()) / 1000));
  bytes.writeInt32LE(Number(fraction.slice(1, 10).padEnd(9, '0')), 8);
  return bytes;
}
