import { EventEmitter } from 'node:events';
import { type Socket, connect } from 'node:net';

/** Tarantool's greeting. */
const greetingLength = 128;
/** Before each reply: 0xce and its length in 32 bits. */
const prefixLength = 5;

/**
 * A socket that emits complete replies only: calls that are sent while a part of a reply has arrived never settle
 * (tarantool-driver 3.1.0), which happens with lists of 200. Calls of one event-loop iteration are written together.
 */
export class CompleteReplies extends EventEmitter {
  readonly #socket: Socket;
  #hasGreeted = false;
  #rest: Buffer = Buffer.alloc(0);

  constructor(address: { readonly host: string; readonly port: number }) {
    super();
    this.#socket = connect({ ...address, noDelay: true });
    this.#socket.on('data', (chunk: Buffer) => this.#take(chunk));
    // The benchmark is pointless without the database: the process must fail with the reason.
    this.#socket.on('error', (error) => {
      throw error;
    });
  }

  get writable(): boolean {
    return this.#socket.writable;
  }

  write(request: Buffer): void {
    if (this.#socket.writableCorked === 0) {
      this.#socket.cork();
      process.nextTick(() => this.#socket.uncork());
    }
    this.#socket.write(request);
  }

  destroy(): void {
    this.#socket.destroy();
  }

  #take(chunk: Buffer): void {
    const bytes = this.#rest.length === 0 ? chunk : Buffer.concat([this.#rest, chunk]);
    const length = this.#hasGreeted ? lengthOfCompleteReplies(bytes) : greetingLength;
    if (length === 0 || bytes.length < length) {
      this.#rest = bytes;
      return;
    }
    this.#hasGreeted = true;
    this.#rest = bytes.subarray(length);
    this.emit('data', bytes.subarray(0, length));
  }
}

function lengthOfCompleteReplies(bytes: Buffer): number {
  let length = 0;
  while (bytes.length - length >= prefixLength) {
    const next = length + prefixLength + bytes.readUInt32BE(length + 1);
    if (next > bytes.length) break;
    length = next;
  }
  return length;
}
