/*
 * Finds the lengths of MessagePack values without decoding them. The first byte of a value, its marker, gives its format.
 * The formats are named as in https://github.com/msgpack/msgpack/blob/master/spec.md.
 */
import { isFixarray, isFixmap, isFixstr, markers } from './msgpack-markers.js';

/**
 * Returns the number of bytes that follow the marker of a value that is neither an array nor a map. `offset` is the position
 * after the marker. The number includes the length field, and the type byte of an extension.
 */
export function readScalarLength(marker: number, bytes: Buffer, offset: number): number {
  // Runs for each value of a reply. The cases are literals, so that V8 can compile them to a jump table.
  switch (marker) {
    case 0xc4: // bin 8
    case 0xd9: // str 8
      return 1 + bytes.readUInt8(offset);
    case 0xc5: // bin 16
    case 0xda: // str 16
      return 2 + bytes.readUInt16BE(offset);
    case 0xc6: // bin 32
    case 0xdb: // str 32
      return 4 + bytes.readUInt32BE(offset);
    case 0xc7: // ext 8
      return 2 + bytes.readUInt8(offset);
    case 0xc8: // ext 16
      return 3 + bytes.readUInt16BE(offset);
    case 0xc9: // ext 32
      return 5 + bytes.readUInt32BE(offset);
    case 0xcc: // uint 8
    case 0xd0: // int 8
      return 1;
    case 0xcd: // uint 16
    case 0xd1: // int 16
    case 0xd4: // fixext 1
      return 2;
    case 0xd5: // fixext 2
      return 3;
    case 0xca: // float 32
    case 0xce: // uint 32
    case 0xd2: // int 32
      return 4;
    case 0xd6: // fixext 4
      return 5;
    case 0xcb: // float 64
    case 0xcf: // uint 64
    case 0xd3: // int 64
      return 8;
    case 0xd7: // fixext 8
      return 9;
    case 0xd8: // fixext 16
      return 17;
    default:
      // The marker of a fixstr contains its length. Nil, booleans and small integers consist of the marker alone.
      return isFixstr(marker) ? marker - markers.fixstr : 0;
  }
}

interface ContainerHeader {
  /** The number of values directly inside. Each entry of a map counts as two: its key and its value. */
  readonly valueCount: number;
  /** The number of bytes between the marker and the first value. */
  readonly lengthBytes: number;
}

/** Reads the header of an array or a map; returns null for any other value. `offset` is the position after the marker. */
export function readContainerHeader(marker: number, bytes: Buffer, offset: number): ContainerHeader | null {
  // The marker of a fixmap or a fixarray contains its length.
  if (isFixmap(marker)) return { valueCount: 2 * (marker - markers.fixmap), lengthBytes: 0 };
  if (isFixarray(marker)) return { valueCount: marker - markers.fixarray, lengthBytes: 0 };

  switch (marker) {
    case markers.array16:
      return { valueCount: bytes.readUInt16BE(offset), lengthBytes: 2 };
    case markers.array32:
      return { valueCount: bytes.readUInt32BE(offset), lengthBytes: 4 };
    case markers.map16:
      return { valueCount: 2 * bytes.readUInt16BE(offset), lengthBytes: 2 };
    case markers.map32:
      return { valueCount: 2 * bytes.readUInt32BE(offset), lengthBytes: 4 };
    default:
      return null;
  }
}
