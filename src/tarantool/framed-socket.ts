import { EventEmitter } from 'node:events';
import { connect } from 'node:net';
import type { Duplex } from 'node:stream';
import type { Address } from '../base/address.js';
import { messageOf } from '../base/errors.js';
import { joinWave } from '../base/waves.js';
import { checkDecodedSize } from './decoded-size.js';
import type { NodeErrorCode } from './errors.js';
import { readHeader, type FrameHeader } from './frame-header.js';
import { FrameSplitter, checkGreeting, isWhole } from './frames.js';
import {
  type CallReply,
  decodeReply,
  encodeCall,
  encodePlain,
  type PlainReply,
  type PlainRequest,
  syncOf,
} from './iproto.js';

/** Why a connection was closed or could not be opened. */
export interface DisconnectReason {
  readonly code: NodeErrorCode;
  readonly message: string;
  readonly cause?: unknown;
}

/** `openStream` replaces the TCP connection to the address. */
type Destination = Address & { readonly openStream?: (() => Duplex) | undefined };

/** Who gets the reply to a request: the caller of a function, the sender of a plain request, or the driver. */
type Receiver =
  ((reply: CallReply) => void) | { readonly onPlain: (reply: PlainReply) => void } | typeof driver;
const driver = Symbol('driver');

/** Emptied when the reply arrives: an old table of the Map could keep it alive (see `SwapRemoveSet`). */
interface PendingRequest {
  receiver: Receiver | null;
}

/**
 * More than Tarantool processes at a time (`net_msg_max`). Without a limit, the requests to a node that replies only to pings
 * would fill the memory.
 */
const maxPending = 20_000;

/** The driver counts its own requests from 0 and sends few. */
const firstSync = 2 ** 31;
const lastSync = 2 ** 32 - 1;

/**
 * The socket to a node. It sends calls, and the driver uses it for the login and for pings. It works around these defects of the
 * driver:
 *
 * - While a reply arrives in parts, it queues new requests and never sends them: it gets only whole frames.
 * - A packet that belongs to no request makes it throw or settles another request: it gets only the replies to its requests.
 * - It throws in its data handler if a packet cannot be decoded: that closes the connection and does not end the process.
 * - It loses error numbers: the number of a failed login is stored here.
 * - It half-closes a connection, which a frozen peer then keeps open: the socket is destroyed instead.
 * - It never settles its calls when the connection breaks, or reconnects: `onDisconnect` is called once, and the driver is not
 *   notified.
 */
export class FramedSocket extends EventEmitter<{ data: [Buffer] }> {
  readonly #socket: Duplex;
  readonly #onDisconnect: (reason: DisconnectReason) => void;
  readonly #splitter = new FrameSplitter();
  /** By sync. Includes requests whose callers have timed out. */
  readonly #pending = new Map<number, PendingRequest>();
  #greeting = '';
  #closed = false;
  #nextSync = firstSync;
  #driverErrorNumber: number | null = null;
  #receivedBytes = 0;

  /** Connects. Never calls `onDisconnect` synchronously. */
  static open(destination: Destination, onDisconnect: (reason: DisconnectReason) => void): FramedSocket {
    return new FramedSocket(destination, onDisconnect);
  }

  private constructor(
    { host, port, openStream }: Destination,
    onDisconnect: (reason: DisconnectReason) => void,
  ) {
    super();
    this.#onDisconnect = onDisconnect;
    this.#socket = openStream?.() ?? connect({ host, port, noDelay: true, keepAlive: true });
    this.#socket.on('data', (chunk: Buffer) => this.#receive(chunk));
    this.#socket.on('error', (cause) => this.#onError(cause));
    // The node sends no more replies, even if it still reads.
    this.#socket.on('end', () =>
      this.destroy({ code: 'CONNECTION_LOST', message: 'The node closed the connection' }),
    );
  }

  /** The driver reads it before each write. */
  get writable(): boolean {
    return !this.#closed;
  }

  /** The error number of the last failed request of the driver, whose error has only a message. */
  get driverErrorNumber(): number | null {
    return this.#driverErrorNumber;
  }

  /** Grows while the node is alive. */
  get receivedBytes(): number {
    return this.#receivedBytes;
  }

  /**
   * Calls a function. `onReply` is called once and asynchronously, or never if the node is silent or the connection closes.
   * Throws if an argument cannot be encoded, and then sends nothing.
   */
  call(fn: string, args: readonly unknown[], onReply: (reply: CallReply) => void): void {
    const sync = this.#takeSync();
    this.#send(encodeCall(sync, fn, args), { sync, receiver: onReply });
  }

  /** Calls back like {@link call}. */
  request(request: PlainRequest, onPlain: (reply: PlainReply) => void): void {
    const sync = this.#takeSync();
    this.#send(encodePlain(sync, request), { sync, receiver: { onPlain } });
  }

  #takeSync(): number {
    const sync = this.#nextSync;
    this.#nextSync = sync === lastSync ? firstSync : sync + 1;
    return sync;
  }

  /** The driver passes one whole request at a time. */
  write(request: Buffer): void {
    this.#send(request, { sync: syncOf(request), receiver: driver });
  }

  #send(request: Buffer, { sync, receiver }: { sync: number; receiver: Receiver }): void {
    if (this.#closed) return;
    this.#pending.set(sync, { receiver });
    if (this.#pending.size > maxPending) {
      const message = `The node has not replied to ${this.#pending.size} requests`;
      process.nextTick(() => this.destroy({ code: 'CONNECTION_LOST', message }));
    }
    // All requests of one wave are sent in one system call.
    if (this.#socket.writableCorked === 0) {
      this.#socket.cork();
      joinWave(() => this.#socket.uncork());
    }
    this.#socket.write(request);
  }

  /** Closes the connection without waiting for the node. Idempotent. */
  destroy(reason: DisconnectReason): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#pending.clear();
    this.#socket.destroy();
    this.#onDisconnect(reason);
  }

  #onError(cause: Error & { code?: unknown }): void {
    // The error for a host with several addresses has no message.
    const message = cause.message === '' ? String(cause.code) : cause.message;
    this.destroy({ code: 'CONNECTION_LOST', message, cause });
  }

  #receive(chunk: Buffer): void {
    this.#receivedBytes += chunk.length;
    try {
      for (const piece of this.#splitter.push(chunk)) this.#deliver(piece);
    } catch (cause) {
      const reason = messageOf(cause);
      this.destroy({ code: 'BAD_REPLY', message: `The node sent invalid data: ${reason}`, cause });
    }
  }

  #deliver(piece: Buffer): void {
    if (this.#closed) return;
    if (this.#greeting === '') {
      checkGreeting(piece);
      this.#greeting = piece.toString('latin1', 0, 63);
      this.emit('data', piece);
      return;
    }
    const header = readHeader(piece);
    const receiver = this.#takeReceiver(header);
    if (receiver === null) return;
    if (typeof receiver === 'object') {
      receiver.onPlain(this.#plainReplyOf(piece, header));
      return;
    }
    if (receiver !== driver && !isWhole(piece)) {
      receiver({ kind: 'too-large' });
      return;
    }
    checkDecodedSize(piece);
    if (receiver !== driver) {
      receiver(decodeReply(piece, header));
      return;
    }
    this.#driverErrorNumber = header.errorNumber;
    this.emit('data', piece);
  }

  #plainReplyOf(frame: Buffer, header: FrameHeader): PlainReply {
    if (!isWhole(frame)) return { kind: 'too-large' };
    try {
      checkDecodedSize(frame);
    } catch {
      // The tuples of another program can have any number of values.
      return { kind: 'too-large' };
    }
    const refusal = header.kind === 'error' ? decodeReply(frame, header) : null;
    return refusal?.kind === 'refused' ? refusal : { kind: 'frame', frame, greeting: this.#greeting };
  }

  /** Returns null if the frame belongs to no pending request. */
  #takeReceiver({ kind, sync }: FrameHeader): Receiver | null {
    const request = this.#pending.get(sync);
    if (kind === 'other' || request === undefined) return null;
    const { receiver } = request;
    request.receiver = null;
    this.#pending.delete(sync);
    return receiver;
  }
}
