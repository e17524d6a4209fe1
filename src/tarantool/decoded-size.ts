import { FrameError, prefixLength } from './frames.js';

/** The largest page has about 2,500. 8 MiB of empty arrays, a byte each, would become half a gigabyte of objects. */
const maxValues = 500_000;
/** Smaller frames cannot have too many values. */
const uncheckedBelowBytes = 64 * 1024;

/** The length of a scalar value after its marker. */
export function lengthOf(marker: number, bytes: Buffer, at: number): number {
  switch (marker) {
    case 0xc4:
    case 0xd9:
      return 1 + bytes.readUInt8(at);
    case 0xc5:
    case 0xda:
      return 2 + bytes.readUInt16BE(at);
    case 0xc6:
    case 0xdb:
      return 4 + bytes.readUInt32BE(at);
    case 0xc7:
      return 2 + bytes.readUInt8(at);
    case 0xc8:
      return 3 + bytes.readUInt16BE(at);
    case 0xc9:
      return 5 + bytes.readUInt32BE(at);
    case 0xcc:
    case 0xd0:
      return 1;
    case 0xcd:
    case 0xd1:
    case 0xd4:
      return 2;
    case 0xd5:
      return 3;
    case 0xca:
    case 0xce:
    case 0xd2:
      return 4;
    case 0xd6:
      return 5;
    case 0xcb:
    case 0xcf:
    case 0xd3:
      return 8;
    case 0xd7:
      return 9;
    case 0xd8:
      return 17;
    default:
      return marker >= 0xa0 && marker < 0xc0 ? marker - 0xa0 : 0;
  }
}

/** The number of values in an array or a map, and the length of that number; null for scalar values. */
export function contentOf(
  marker: number,
  bytes: Buffer,
  at: number,
): { count: number; bytes: number } | null {
  if (marker >= 0x80 && marker < 0x90) return { count: 2 * (marker - 0x80), bytes: 0 };
  if (marker >= 0x90 && marker < 0xa0) return { count: marker - 0x90, bytes: 0 };
  if (marker === 0xdc) return { count: bytes.readUInt16BE(at), bytes: 2 };
  if (marker === 0xdd) return { count: bytes.readUInt32BE(at), bytes: 4 };
  if (marker === 0xde) return { count: 2 * bytes.readUInt16BE(at), bytes: 2 };
  if (marker === 0xdf) return { count: 2 * bytes.readUInt32BE(at), bytes: 4 };
  return null;
}

/** The markers of arrays and maps with more than 15 items, for which the codec allocates memory in advance. */
const longMarkers = [0xdc, 0xdd, 0xde, 0xdf];

/**
 * Throws a {@link FrameError} if decoding the frame would take much more memory than it has bytes: if it claims more values than
 * it can contain, also in nested arrays, or contains very many small ones. Does not decode it.
 */
export function checkDecodedSize(frame: Buffer): void {
  // The usual case: a small frame without long arrays or maps.
  if (frame.length < uncheckedBelowBytes && !longMarkers.some((marker) => frame.includes(marker))) return;
  let values = 0;
  let claimed = 0;
  for (let at = prefixLength; at < frame.length;) {
    const marker = frame.readUInt8(at);
    at += 1;
    values += 1;
    if (values > maxValues) throw new FrameError(`A packet of more than ${maxValues} values`);
    const content = contentOf(marker, frame, at);
    if (content === null) {
      at += lengthOf(marker, frame, at);
      continue;
    }
    claimed += content.count;
    // Each value has at least one byte.
    if (claimed > frame.length) throw new FrameError('An array or a map that is longer than its packet');
    at += content.bytes;
  }
}
