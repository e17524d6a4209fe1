import type { Socket } from 'node:net';
import { resetSocket } from './reset-socket.js';

/** Bytes, or how the sender has closed the connection. */
type Chunk = Buffer | 'end' | 'reset';

/** Beyond this limit, data stays in the kernel's buffers, and the sender blocks. */
const maxDelayedBytes = 1024 * 1024;

/**
 * One direction of one connection. While it is held nothing passes, not even a close: data stays in the kernel's buffers,
 * as with an unplugged cable, and continues when the stream is released. So nothing is lost in the middle of a stream, and
 * memory is bounded.
 */
export class ProxyStream {
  readonly #source: Socket;
  readonly #destination: Socket;
  readonly #delayed: { readonly chunk: Chunk; readonly dueAt: number }[] = [];
  #delayedBytes = 0;
  #timer: NodeJS.Timeout | null = null;
  #isHeld = false;
  #isDraining = false;
  /** How the source has closed while the stream was held. */
  #heldClose: 'end' | 'reset' | null = null;
  #delayMs: number;

  /** `inspect` gets the bytes that have arrived, and returns those that may pass. */
  constructor(
    source: Socket,
    destination: Socket,
    options: { delayMs: number; inspect: (bytes: Buffer) => Buffer },
  ) {
    this.#source = source;
    this.#destination = destination;
    this.#delayMs = options.delayMs;
    source.on('data', (bytes: Buffer) => this.#take(options.inspect(bytes)));
    source.on('end', () => this.#take('end'));
    source.on('error', () => {});
    source.on('close', (hadError) => {
      if (hadError) this.#take('reset');
    });
    destination.on('drain', () => {
      this.#isDraining = false;
      this.#flow();
    });
  }

  set delayMs(delayMs: number) {
    this.#delayMs = delayMs;
  }

  hold(): void {
    this.#isHeld = true;
    this.#flow();
  }

  release(): void {
    this.#isHeld = false;
    const heldClose = this.#heldClose;
    this.#heldClose = null;
    this.#flow();
    if (heldClose !== null) this.#take(heldClose);
    else this.#deliverDue();
  }

  stop(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#delayed.length = 0;
  }

  #take(chunk: Chunk): void {
    if (this.#isHeld && typeof chunk === 'string') {
      this.#heldClose = chunk;
      return;
    }
    // Chunks that were read before the stream was held are held as well.
    if (this.#delayMs === 0 && this.#delayed.length === 0 && !this.#isHeld) {
      this.#deliver(chunk);
      return;
    }
    this.#delayed.push({ chunk, dueAt: performance.now() + this.#delayMs });
    this.#delayedBytes += sizeOf(chunk);
    this.#flow();
    this.#deliverDue();
  }

  /** Delivers the chunks that are due, and sets a timer for the next one. */
  #deliverDue(): void {
    if (this.#isHeld || this.#timer !== null) return;
    for (let next = this.#delayed[0]; next !== undefined; next = this.#delayed[0]) {
      const leftMs = next.dueAt - performance.now();
      if (leftMs > 0) {
        this.#timer = setTimeout(() => {
          this.#timer = null;
          this.#deliverDue();
        }, leftMs);
        return;
      }
      this.#delayed.shift();
      this.#delayedBytes -= sizeOf(next.chunk);
      this.#deliver(next.chunk);
    }
    this.#flow();
  }

  #deliver(chunk: Chunk): void {
    if (chunk === 'reset') resetSocket(this.#destination);
    else if (this.#destination.destroyed || this.#destination.writableEnded) return;
    else if (chunk === 'end') this.#destination.end();
    else if (chunk.length > 0 && !this.#destination.write(chunk)) {
      this.#isDraining = true;
      this.#flow();
    }
  }

  #flow(): void {
    if (this.#isHeld || this.#isDraining || this.#delayedBytes > maxDelayedBytes) this.#source.pause();
    else this.#source.resume();
  }
}

const sizeOf = (chunk: Chunk): number => (typeof chunk === 'string' ? 0 : chunk.length);
