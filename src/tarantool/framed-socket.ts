import { EventEmitter } from 'node:events';
import { connect } from 'node:net';
import type { Duplex } from 'node:stream';
import type { Address } from '../base/address.js';
import { getErrorMessage } from '../base/errors.js';
import { joinWave } from '../base/waves.js';
import { checkDecodedSize } from './decoded-size.js';
import type { NodeErrorCode } from './errors.js';
import { readHeader, type FrameHeader } from './frame-header.js';
import { FrameSplitter, checkGreeting, isWholeFrame, readGreetingLine } from './frames.js';
import {
  type CallReply,
  decodeReply,
  encodeCall,
  encodePlainRequest,
  type PlainReply,
  type PlainRequest,
  readRequestSync,
} from './iproto.js';

/** Why a connection was closed or could not be opened. */
export interface DisconnectReason {
  readonly code: NodeErrorCode;
  readonly message: string;
  readonly cause?: unknown;
}

/** `openStream` replaces the TCP connection to the address. */
type Destination = Address & { readonly openStream?: (() => Duplex) | undefined };

/** Marks a request of the driver, which gets its reply as a `data` event. */
const driverReceiver = Symbol('driver');
type CallReceiver = (reply: CallReply) => void;
interface PlainReceiver {
  readonly onPlainReply: (reply: PlainReply) => void;
}
/** Where the reply to a request is delivered. */
type Receiver = CallReceiver | PlainReceiver | typeof driverReceiver;

interface PendingRequest {
  /**
   * Set to null when the reply arrives. V8 can keep a deleted entry of a Map in memory for a while (see `SwapRemoveSet`), and the receiver
   * would then keep its reply in memory too.
   */
  receiver: Receiver | null;
}

/**
 * With more unanswered requests, the connection is closed. Without a limit, the requests to a node that replies only to pings
 * would fill the memory. The limit is above the number of requests that Tarantool processes at a time (`net_msg_max`).
 */
export const maxPending = 20_000;

/** The range of syncs (request ids) that this socket assigns. The driver counts its few requests from 0, so they do not collide. */
const firstSync = 2 ** 31;
const lastSync = 2 ** 32 - 1;

/**
 * The socket to a Tarantool node. It sends requests, splits the received bytes into frames (one reply each), and matches each
 * frame to its request by the request id, which Tarantool calls the sync.
 *
 * The driver (the package tarantool-driver) uses this socket for the login and for pings. The socket works around its defects:
 *
 * - While a reply arrives in parts, the driver queues new requests and never sends them. So it gets only whole frames.
 * - An unexpected frame makes the driver throw or settle another request. So it gets only the replies to its own requests.
 * - The driver throws in its data handler if a frame cannot be decoded. The socket catches the error and closes the connection.
 * - The driver loses error numbers. The socket stores the number of a failed login.
 * - The driver half-closes a connection, which a frozen peer then keeps open. The socket is destroyed instead.
 * - When the connection breaks, the driver never settles its calls, or reconnects. So only `onDisconnect` is notified, once.
 */
export class FramedSocket extends EventEmitter<{ data: [Buffer] }> {
  readonly #socket: Duplex;
  readonly #onDisconnect: (reason: DisconnectReason) => void;
  readonly #splitter = new FrameSplitter();
  /** The unanswered requests, by sync. Includes requests whose callers have timed out. */
  readonly #pending = new Map<number, PendingRequest>();
  /** The first line that the node has sent, with its version; empty until it arrives. */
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

  /** True until the socket is closed. The driver checks this property before each write. */
  get writable(): boolean {
    return !this.#closed;
  }

  /** The error number of the last failed request of the driver, whose error has only a message. */
  get driverErrorNumber(): number | null {
    return this.#driverErrorNumber;
  }

  /** The total number of bytes received. An increase shows that the node is alive. */
  get receivedBytes(): number {
    return this.#receivedBytes;
  }

  /**
   * Calls a stored function. `onReply` is called once and asynchronously, or never if the node is silent or the connection closes.
   * Throws if an argument cannot be encoded, and then sends nothing.
   */
  call(fn: string, args: readonly unknown[], onReply: (reply: CallReply) => void): void {
    const sync = this.#takeSync();
    this.#send(encodeCall(sync, fn, args), { sync, receiver: onReply });
  }

  /** Sends a plain request: one that needs no stored function, such as SELECT. Calls back like {@link call}. */
  request(request: PlainRequest, onPlainReply: (reply: PlainReply) => void): void {
    const sync = this.#takeSync();
    this.#send(encodePlainRequest(sync, request), { sync, receiver: { onPlainReply } });
  }

  #takeSync(): number {
    const sync = this.#nextSync;
    this.#nextSync = sync === lastSync ? firstSync : sync + 1;
    return sync;
  }

  /** Sends a request of the driver, which passes one whole request at a time. */
  write(request: Buffer): void {
    this.#send(request, { sync: readRequestSync(request), receiver: driverReceiver });
  }

  #send(request: Buffer, { sync, receiver }: { sync: number; receiver: Receiver }): void {
    if (this.#closed) return;
    this.#pending.set(sync, { receiver });
    if (this.#pending.size > maxPending) {
      const message = `The node has not replied to ${this.#pending.size} requests`;
      // Deferred, so that the caller has registered this request, and rejects it together with the others.
      process.nextTick(() => this.destroy({ code: 'CONNECTION_LOST', message }));
    }

    // Writes are held until the next wave (a batch of deferred steps) runs, so that concurrent requests share one system call.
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
      const reason = getErrorMessage(cause);
      this.destroy({ code: 'BAD_REPLY', message: `The node sent invalid data: ${reason}`, cause });
    }
  }

  /** The first piece of the stream is the greeting of the node, and all others are frames. */
  #deliver(piece: Buffer): void {
    if (this.#closed) return;
    if (this.#greeting === '') this.#deliverGreeting(piece);
    else this.#deliverFrame(piece);
  }

  #deliverGreeting(greeting: Buffer): void {
    checkGreeting(greeting);
    this.#greeting = readGreetingLine(greeting);
    // The driver needs the greeting for the login.
    this.emit('data', greeting);
  }

  #deliverFrame(frame: Buffer): void {
    const header = readHeader(frame);
    const receiver = this.#takeReceiver(header);
    if (receiver === null) return;

    if (receiver === driverReceiver) this.#deliverToDriver(frame, header);
    else if (typeof receiver === 'function') receiver(this.#parseCallReply(frame, header));
    else receiver.onPlainReply(this.#parsePlainReply(frame, header));
  }

  #deliverToDriver(frame: Buffer, header: FrameHeader): void {
    checkDecodedSize(frame);
    this.#driverErrorNumber = header.errorNumber;
    this.emit('data', frame);
  }

  #parseCallReply(frame: Buffer, header: FrameHeader): CallReply {
    // The splitter truncates a frame that exceeds the size limit.
    if (!isWholeFrame(frame)) return { kind: 'too-large' };
    checkDecodedSize(frame);
    return decodeReply(frame, header);
  }

  /** Decodes only an error. A successful reply is passed on as its frame. */
  #parsePlainReply(frame: Buffer, header: FrameHeader): PlainReply {
    if (!isWholeFrame(frame)) return { kind: 'too-large' };
    try {
      checkDecodedSize(frame);
    } catch {
      // The frame has too many values. Rows that another program has written can be that large, so only this request fails, and the
      // connection stays open.
      return { kind: 'too-large' };
    }

    if (header.kind === 'error') {
      const reply = decodeReply(frame, header);
      if (reply.kind === 'refused') return reply;
    }
    return { kind: 'frame', frame, greeting: this.#greeting };
  }

  /** Removes the pending request that a frame replies to, and returns its receiver; null if there is no such request. */
  #takeReceiver({ kind, sync }: FrameHeader): Receiver | null {
    const request = this.#pending.get(sync);
    // A frame of the kind `other` is a push or an event, which does not end a request.
    if (kind === 'other' || request === undefined) return null;
    const { receiver } = request;
    request.receiver = null;
    this.#pending.delete(sync);
    return receiver;
  }
}
