import type { Duplex } from 'node:stream';
import type { Clock } from '../base/clock.js';
import { messageOf } from '../base/errors.js';
import { DeadlineSet, timeoutAfterIo } from './deadline-set.js';
import { type Driver, openDriver } from './driver.js';
import { classifyTarantoolError, NodeError, type NodeErrorCode, type Outcome } from './errors.js';
import { type DisconnectReason, FramedSocket } from './framed-socket.js';
import { maxFrameLength } from './frames.js';
import type { CallReply, PlainReply, PlainRequest } from './iproto.js';
import { parseReply, type Reply } from './reply.js';
import type { Indexed } from './swap-remove-set.js';

export interface ConnectionOptions {
  readonly name: string;
  readonly host: string;
  readonly port: number;
  /** Opens the stream to the node, in place of a TCP connection to its address. */
  readonly openStream?: (() => Duplex) | undefined;
  readonly user: string;
  readonly password: string;
  readonly clock: Clock;
  /** The timeout for connecting and login together, and later for the reply to a ping. */
  readonly connectTimeoutMs: number;
}

interface ConnectionEvents {
  /** Called at most once, after the login. */
  readonly onReady: () => void;
  /** Called once, as the last event, after all calls in flight were rejected. */
  readonly onDisconnect: (reason: DisconnectReason) => void;
}

/**
 * The code of a rejection, by the node or of a reply that was longer than a frame may be. Nodes never do the latter to writes, whose
 * replies they can store.
 */
export const replyTooLarge = 'REPLY_TOO_LARGE';

interface PendingCall extends Indexed {
  readonly fn: string;
  readonly sentAt: number;
  readonly deadlineAt: number;
  /** `receivedBytes` when the call was sent. */
  readonly receivedBefore: number;
  readonly reject: (error: unknown) => void;
}

/**
 * One connection to one node. A call settles by its deadline, whatever the node does.
 *
 * A timeout does not close the connection, because the function can be slow while other calls are in flight; the late reply is
 * dropped. But if the node has sent nothing since that call, it can be frozen or disconnected without a notice. So it gets a ping,
 * and after another `connectTimeoutMs` of silence the connection is closed. (Rejected: closing it at the first silent timeout.
 * One write that waits for its quorum would abort all other calls.)
 */
export class Connection {
  readonly #options: ConnectionOptions;
  readonly #socket: FramedSocket;
  readonly #driver: Driver;
  readonly #pending: DeadlineSet<PendingCall>;
  readonly #cancelConnectTimeout: () => void;
  #cancelProbe: (() => void) | null = null;

  /** Connects. Never calls back synchronously. */
  static open(options: ConnectionOptions, events: ConnectionEvents): Connection {
    return new Connection(options, events);
  }

  private constructor(options: ConnectionOptions, events: ConnectionEvents) {
    const { connectTimeoutMs } = options;
    this.#options = options;
    this.#pending = new DeadlineSet(options.clock, (calls) => this.#expire(calls));
    this.#socket = FramedSocket.open(options, (reason) => {
      this.#release(reason);
      events.onDisconnect(reason);
    });
    this.#driver = openDriver(this.#socket, {
      user: options.user,
      password: options.password,
      onReady: () => {
        if (!this.#socket.writable) return;
        this.#cancelConnectTimeout();
        events.onReady();
      },
      onLoginFailed: ({ error, errorNumber }) =>
        this.destroy({ ...classify(errorNumber, error.message), cause: error }),
    });
    this.#cancelConnectTimeout = timeoutAfterIo(connectTimeoutMs, () => {
      this.destroy({ code: 'TIMEOUT', message: `No login within ${connectTimeoutMs} ms` });
    });
  }

  /** Only after `onReady`. Rejects with a {@link NodeError}. */
  call(fn: string, args: readonly unknown[], deadlineAt: number): Promise<Reply> {
    return new Promise((resolve, reject) => {
      const call = this.#begin(fn, deadlineAt, reject);
      try {
        this.#socket.call(fn, args, (reply) => this.#settle(call, reply, resolve));
      } catch (cause) {
        const message = `Not sent: ${messageOf(cause)}`;
        throw this.#error({ code: 'NODE_FAILURE', outcome: 'not-applied', message, cause });
      }
      this.#pending.add(call);
    });
  }

  /** Like {@link call}, but resolves to every reply, also to an error. */
  request(request: PlainRequest, deadlineAt: number): Promise<PlainReply> {
    return new Promise((resolve, reject) => {
      const call = this.#begin(request.name, deadlineAt, reject);
      this.#socket.request(request, (reply) => {
        if (this.#pending.delete(call)) resolve(reply);
      });
      this.#pending.add(call);
    });
  }

  /** @throws NodeError after the deadline */
  #begin(fn: string, deadlineAt: number, reject: PendingCall['reject']): PendingCall {
    const sentAt = this.#options.clock.now();
    if (!(deadlineAt > sentAt))
      throw this.#error({
        code: 'TIMEOUT',
        outcome: 'not-applied',
        message: `No time was left to send ${fn}`,
      });
    return { fn, sentAt, deadlineAt, receivedBefore: this.#socket.receivedBytes, reject, index: -1 };
  }

  /** Closes the connection. Calls in flight reject with the code of `reason` and an unknown outcome. Idempotent. */
  destroy(reason: DisconnectReason): void {
    this.#socket.destroy(reason);
  }

  #settle(call: PendingCall, reply: CallReply, resolve: (reply: Reply) => void): void {
    if (!this.#pending.delete(call)) return;
    if (reply.kind === 'refused') {
      call.reject(this.#error(classify(reply.errorNumber, reply.message)));
      return;
    }
    if (reply.kind === 'too-large') {
      resolve({ status: 'rejected', code: replyTooLarge, max: maxFrameLength });
      return;
    }
    try {
      resolve(parseReply(reply.value, this.#options.name));
    } catch (error) {
      call.reject(error);
    }
  }

  #expire(calls: readonly PendingCall[]): void {
    for (const call of calls) {
      const message = `No reply to ${call.fn} within ${Math.round(call.deadlineAt - call.sentAt)} ms`;
      call.reject(this.#error({ code: 'TIMEOUT', outcome: 'unknown', message }));
    }
    const { receivedBytes } = this.#socket;
    if (calls.some((call) => call.receivedBefore === receivedBytes)) this.#probe();
  }

  #probe(): void {
    if (this.#cancelProbe !== null) return;
    const { connectTimeoutMs } = this.#options;
    const receivedBefore = this.#socket.receivedBytes;
    this.#driver.ping();
    this.#cancelProbe = timeoutAfterIo(connectTimeoutMs, () => {
      this.#cancelProbe = null;
      if (this.#socket.receivedBytes !== receivedBefore) return;
      this.destroy({ code: 'CONNECTION_LOST', message: `No reply to a ping within ${connectTimeoutMs} ms` });
    });
  }

  #release({ code, message, cause }: DisconnectReason): void {
    this.#cancelConnectTimeout();
    this.#cancelProbe?.();
    for (const call of this.#pending.drain()) {
      const text = `${message}, with no reply to ${call.fn} yet`;
      call.reject(this.#error({ code, outcome: 'unknown', message: text, cause }));
    }
  }

  #error({ code, ...options }: ErrorDetails & { readonly cause?: unknown }): NodeError {
    return new NodeError(code, { ...options, node: this.#options.name });
  }
}

interface ErrorDetails {
  readonly code: NodeErrorCode;
  readonly outcome: Outcome;
  readonly message: string;
}

const maxMessageLength = 500;

/** The driver can pass anything as `text`. */
function classify(errorNumber: number | null, text: unknown): ErrorDetails {
  const message = typeof text === 'string' ? text.slice(0, maxMessageLength) : 'No error message';
  if (errorNumber === null) return { code: 'NODE_FAILURE', outcome: 'unknown', message };
  return { ...classifyTarantoolError(errorNumber), message: `${message} (Tarantool error ${errorNumber})` };
}
