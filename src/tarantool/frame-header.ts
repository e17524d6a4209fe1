import { FrameError, prefixLength } from './frames.js';
import { isFixmap, isPositiveFixint, markers } from './msgpack-markers.js';

/** The header of a frame: one message of a node in Tarantool's binary protocol (IPROTO). */
export interface FrameHeader {
  /** `other` is a push (IPROTO_CHUNK) or an event, which the gateway never requests. */
  readonly kind: 'reply' | 'error' | 'other';
  /** The id of the request that the frame replies to. */
  readonly sync: number;
  /** Tarantool's error number; null unless `kind` is `error`. */
  readonly errorNumber: number | null;
  /** The offset of the body; the length of the frame if it has none. */
  readonly bodyAt: number;
}

const typeKey = 0x00;
const syncKey = 0x01;

const successType = 0;
/** This bit is set in the type of an error reply. The bits below it are the error number. */
const errorBit = 0x8000;
const errorNumberMask = errorBit - 1;

/** Reads the header of a frame: a MessagePack map of unsigned integers. Throws a {@link FrameError} if it is invalid. */
export function readHeader(frame: Buffer): FrameHeader {
  const marker = frame.readUInt8(prefixLength);
  if (!isFixmap(marker)) throw new FrameError(`A header begins with byte ${marker} instead of a map`);
  const entryCount = marker - markers.fixmap;

  const reader = new UintReader(frame, prefixLength + 1);
  let type: number | undefined;
  let sync: number | undefined;
  for (let index = 0; index < entryCount; index += 1) {
    const key = reader.readNext();
    const value = reader.readNext();
    if (key === typeKey) type = value;
    else if (key === syncKey) sync = value;
  }
  if (type === undefined || sync === undefined) throw new FrameError('A header without type or sync');

  const bodyAt = reader.offset;
  if (type === successType) return { kind: 'reply', sync, errorNumber: null, bodyAt };
  const isError = (type & errorBit) !== 0;
  if (isError) return { kind: 'error', sync, errorNumber: type & errorNumberMask, bodyAt };
  return { kind: 'other', sync, errorNumber: null, bodyAt };
}

/** Reads consecutive MessagePack unsigned integers. */
class UintReader {
  readonly #bytes: Buffer;
  #offset: number;

  constructor(bytes: Buffer, offset: number) {
    this.#bytes = bytes;
    this.#offset = offset;
  }

  get offset(): number {
    return this.#offset;
  }

  readNext(): number {
    const marker = this.#readBigEndian(1);
    if (isPositiveFixint(marker)) return marker;
    switch (marker) {
      case markers.uint8:
        return this.#readBigEndian(1);
      case markers.uint16:
        return this.#readBigEndian(2);
      case markers.uint32:
        return this.#readBigEndian(4);
      case markers.uint64: {
        const highBits = this.#readBigEndian(4);
        const lowBits = this.#readBigEndian(4);
        return highBits * 2 ** 32 + lowBits;
      }
      default:
        throw new FrameError(`Byte ${marker} instead of an unsigned integer in a header`);
    }
  }

  /** Reads the next `length` bytes as an unsigned integer, and moves past them. */
  #readBigEndian(length: 1 | 2 | 4): number {
    const start = this.#offset;
    this.#offset += length;
    if (this.#offset > this.#bytes.length) throw new FrameError('A packet ends within its header');
    return this.#bytes.readUIntBE(start, length);
  }
}
