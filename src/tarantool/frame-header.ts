import { FrameError, prefixLength } from './frames.js';

export interface FrameHeader {
  readonly kind: 'reply' | 'error' | 'other';
  /** The number of the request. */
  readonly sync: number;
  /** Tarantool's error number; null unless `kind` is `error`. */
  readonly errorNumber: number | null;
  /** The offset of the body; the length of the frame if it has none. */
  readonly bodyAt: number;
}

const keyType = 0x00;
const keySync = 0x01;
const errorBit = 0x8000;

/** Reads the header of a whole frame: a MessagePack map of unsigned integers. Throws a {@link FrameError}. */
export function readHeader(frame: Buffer): FrameHeader {
  const map = frame.readUInt8(prefixLength);
  if (map >> 4 !== 0x8) throw new FrameError(`A header begins with byte ${map} instead of a map`);
  const fields = new UintReader(frame, prefixLength + 1);
  let type: number | undefined;
  let sync: number | undefined;
  for (let left = map & 0x0f; left > 0; left--) {
    const key = fields.next();
    const value = fields.next();
    if (key === keyType) type = value;
    else if (key === keySync) sync = value;
  }
  if (type === undefined || sync === undefined) throw new FrameError('A header without type or sync');
  const bodyAt = fields.offset;
  if (type === 0) return { kind: 'reply', sync, errorNumber: null, bodyAt };
  // Pushes (IPROTO_CHUNK) and events, which are never requested.
  if ((type & errorBit) === 0) return { kind: 'other', sync, errorNumber: null, bodyAt };
  return { kind: 'error', sync, errorNumber: type & (errorBit - 1), bodyAt };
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

  next(): number {
    const marker = this.#take(1);
    if (marker < 0x80) return marker;
    switch (marker) {
      case 0xcc:
        return this.#take(1);
      case 0xcd:
        return this.#take(2);
      case 0xce:
        return this.#take(4);
      case 0xcf:
        return this.#take(4) * 2 ** 32 + this.#take(4);
      default:
        throw new FrameError(`Byte ${marker} instead of an unsigned integer in a header`);
    }
  }

  #take(length: 1 | 2 | 4): number {
    const start = this.#offset;
    this.#offset += length;
    if (this.#offset > this.#bytes.length) throw new FrameError('A packet ends within its header');
    return this.#bytes.readUIntBE(start, length);
  }
}
