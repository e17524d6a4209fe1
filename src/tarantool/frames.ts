/** The greeting has two lines of 64 bytes; the second one contains the salt for the login. */
const greetingLength = 128;
/** Every packet begins with its length: 0xce and 32 bits. */
export const prefixLength = 5;
/** Nodes reply with 7 MiB at most; those of version 0.3 with whatever a page has. */
export const maxFrameLength = 8 * 1024 * 1024;
/** The length of a stream that is not IPROTO is most often beyond it. */
const maxSkippedLength = 2 ** 30;
/** More than any header. */
const headLength = prefixLength + 64;

/** The stream violates Tarantool's binary protocol (IPROTO), and the rest of it cannot be decoded. */
export class FrameError extends Error {
  override readonly name = 'FrameError';
}

/** Splits a byte stream into the greeting and frames (prefix and packet). Of a frame that is too long it returns the beginning. */
export class FrameSplitter {
  readonly #maxFrameLength: number;
  #greeted = false;
  /** The incomplete last piece, which is checked again when it has `#needed` bytes. */
  #rest: Buffer[] = [];
  #restLength = 0;
  #needed = greetingLength;
  /** The rest of a frame that is too long. */
  #toSkip = 0;

  constructor(options: { maxFrameLength: number } = { maxFrameLength }) {
    this.#maxFrameLength = options.maxFrameLength;
  }

  /** Returns the pieces that `chunk` completes. Must not be called again after it has thrown a {@link FrameError}. */
  push(received: Buffer): Buffer[] {
    const pieces: Buffer[] = [];
    const chunk = this.#toSkip === 0 ? received : received.subarray(this.#skip(received.length));
    if (chunk.length === 0) return pieces;
    this.#rest.push(chunk);
    this.#restLength += chunk.length;
    if (this.#restLength < this.#needed) return pieces;
    // Chunks are joined only when the piece is complete, so that a large reply is copied once.
    const bytes = this.#rest.length === 1 ? chunk : Buffer.concat(this.#rest, this.#restLength);
    let offset = 0;
    for (;;) {
      const length = this.#pieceLength(bytes, offset);
      if (bytes.length - offset < length) {
        this.#needed = length;
        break;
      }
      pieces.push(bytes.subarray(offset, offset + length));
      offset += length;
      if (this.#greeted) {
        this.#toSkip = frameLengthOf(bytes, offset - length) - length;
        offset += this.#skip(bytes.length - offset);
      }
      this.#greeted = true;
    }
    this.#restLength = bytes.length - offset;
    this.#rest = this.#restLength === 0 ? [] : [bytes.subarray(offset)];
    return pieces;
  }

  /** Returns how many of the next bytes to skip. */
  #skip(available: number): number {
    const skipped = Math.min(this.#toSkip, available);
    this.#toSkip -= skipped;
    return skipped;
  }

  /** The length of the piece at `offset`; if its prefix is incomplete, the length of the prefix. */
  #pieceLength(bytes: Buffer, offset: number): number {
    if (!this.#greeted) return greetingLength;
    if (bytes.length - offset < prefixLength) return prefixLength;
    if (bytes[offset] !== 0xce)
      throw new FrameError(`A packet begins with byte ${bytes[offset]} instead of 206`);
    const length = bytes.readUInt32BE(offset + 1);
    if (length === 0 || length > maxSkippedLength) {
      throw new FrameError(`A packet of ${length} bytes; 1 to ${this.#maxFrameLength} are allowed`);
    }
    return length > this.#maxFrameLength ? headLength : prefixLength + length;
  }
}

const frameLengthOf = (bytes: Buffer, offset: number): number =>
  prefixLength + bytes.readUInt32BE(offset + 1);

/** False for the beginning of a frame that is too long. */
export const isWhole = (frame: Buffer): boolean => frame.length === frameLengthOf(frame, 0);

/** Throws a {@link FrameError} if this is not the greeting of Tarantool's binary port. */
export function checkGreeting(greeting: Buffer): void {
  const line = greeting.toString('latin1', 0, 63).trimEnd();
  // The greeting of a text console ends in "(Lua console)".
  if (!/^Tarantool .*\(Binary\)/.test(line)) {
    throw new FrameError(`Not a binary port of Tarantool; it says ${JSON.stringify(line)}`);
  }
}
