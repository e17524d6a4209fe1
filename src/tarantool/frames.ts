/*
 * Splits the bytes that a node sends in Tarantool's binary protocol (IPROTO). The stream begins with a greeting, and continues
 * with frames. A frame is a length prefix and a packet, and a packet is the header and the body of one reply.
 */
import { markers } from './msgpack-markers.js';

/** The greeting has two lines: the version of Tarantool, and the salt for the login. */
const greetingLineLength = 64;
const greetingLength = 2 * greetingLineLength;
/** The prefix of a frame is the length of its packet as a MessagePack uint 32: a marker byte and 4 bytes. */
export const prefixLength = 5;
/** The longest packet that is accepted. Nodes limit their replies to 7 MiB. */
export const maxFrameLength = 8 * 1024 * 1024;
/** An oversized packet is skipped only up to this length. A greater length is an error: the bytes are most likely not IPROTO. */
const maxSkippedLength = 2 ** 30;
/** How much of an oversized frame is kept: enough for any header, which identifies the request. */
const truncatedFrameLength = prefixLength + 64;

/** The stream violates IPROTO, and the rest of it cannot be decoded. */
export class FrameError extends Error {
  override readonly name = 'FrameError';
}

/** Splits a byte stream into pieces: first the greeting, then frames. An oversized frame is truncated, and its rest is skipped. */
export class FrameSplitter {
  readonly #maxFrameLength: number;
  #hasReadGreeting = false;
  /** The chunks of the next piece, which is still incomplete. */
  #bufferedChunks: Buffer[] = [];
  #bufferedBytes = 0;
  /** The buffered chunks are examined again when they have this many bytes. */
  #neededBytes = greetingLength;
  /** The number of bytes of an oversized frame that have yet to be skipped. */
  #bytesToSkip = 0;

  constructor(options: { maxFrameLength: number } = { maxFrameLength }) {
    this.#maxFrameLength = options.maxFrameLength;
  }

  /** Returns the pieces that the received bytes complete. Must not be called again after it has thrown a {@link FrameError}. */
  push(received: Buffer): Buffer[] {
    const skippedBytes = this.#skipUpTo(received.length);
    const chunk = skippedBytes === 0 ? received : received.subarray(skippedBytes);
    if (chunk.length === 0) return [];

    this.#bufferedChunks.push(chunk);
    this.#bufferedBytes += chunk.length;
    if (this.#bufferedBytes < this.#neededBytes) return [];

    // Chunks are joined only when the piece is complete, so that a large reply is copied once.
    const bytes =
      this.#bufferedChunks.length === 1 ? chunk : Buffer.concat(this.#bufferedChunks, this.#bufferedBytes);
    return this.#splitAndBufferRest(bytes);
  }

  /** Returns the complete pieces in `bytes`, and keeps what follows them for the next `push`. */
  #splitAndBufferRest(bytes: Buffer): Buffer[] {
    const pieces: Buffer[] = [];
    let offset = 0;
    let pieceLength = this.#readPieceLength(bytes, offset);
    while (offset + pieceLength <= bytes.length) {
      const piece = bytes.subarray(offset, offset + pieceLength);
      pieces.push(piece);
      offset += pieceLength;

      if (this.#hasReadGreeting) {
        // The difference is 0 unless the frame was truncated.
        this.#bytesToSkip = readFrameLength(piece) - pieceLength;
        offset += this.#skipUpTo(bytes.length - offset);
      }
      this.#hasReadGreeting = true;
      pieceLength = this.#readPieceLength(bytes, offset);
    }

    this.#neededBytes = pieceLength;
    this.#bufferedBytes = bytes.length - offset;
    this.#bufferedChunks = this.#bufferedBytes === 0 ? [] : [bytes.subarray(offset)];
    return pieces;
  }

  /** Returns how many of the available bytes belong to an oversized frame, and counts them as skipped. */
  #skipUpTo(availableBytes: number): number {
    const skippedBytes = Math.min(this.#bytesToSkip, availableBytes);
    this.#bytesToSkip -= skippedBytes;
    return skippedBytes;
  }

  /** Returns the length of the piece at `offset`; if its prefix is incomplete, the length of a prefix. */
  #readPieceLength(bytes: Buffer, offset: number): number {
    if (!this.#hasReadGreeting) return greetingLength;
    if (bytes.length - offset < prefixLength) return prefixLength;

    if (bytes[offset] !== markers.uint32) {
      throw new FrameError(`A packet begins with byte ${bytes[offset]} instead of ${markers.uint32}`);
    }
    const packetLength = bytes.readUInt32BE(offset + 1);
    if (packetLength === 0 || packetLength > maxSkippedLength) {
      throw new FrameError(`A packet of ${packetLength} bytes; 1 to ${this.#maxFrameLength} are allowed`);
    }
    return packetLength > this.#maxFrameLength ? truncatedFrameLength : prefixLength + packetLength;
  }
}

/** Returns the full length of a frame, according to its prefix. */
const readFrameLength = (frame: Buffer): number => prefixLength + frame.readUInt32BE(1);

/** False for a frame that {@link FrameSplitter} has truncated. */
export const isWholeFrame = (frame: Buffer): boolean => frame.length === readFrameLength(frame);

/** Returns the first line of a greeting without its line break: "Tarantool 3.3.1 (Binary) …". */
export const readGreetingLine = (greeting: Buffer): string =>
  greeting.toString('latin1', 0, greetingLineLength - 1);

/** Throws a {@link FrameError} if this is not the greeting of Tarantool's binary port. */
export function checkGreeting(greeting: Buffer): void {
  const line = readGreetingLine(greeting).trimEnd();
  // The greeting of a text console has "(Lua console)" in place of "(Binary)".
  if (!/^Tarantool .*\(Binary\)/.test(line)) {
    throw new FrameError(`Not a binary port of Tarantool; it says ${JSON.stringify(line)}`);
  }
}
