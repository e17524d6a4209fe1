import { computeBackoffMs } from '../client/backoff.js';
import { Connection, type ConnectionOptions } from './connection.js';
import { NodeError } from './errors.js';
import type { DisconnectReason } from './framed-socket.js';
import type { PlainReply, PlainRequest } from './iproto.js';
import type { Reply } from './reply.js';

/**
 * The state of the connection to a node.
 *
 * | phase | meaning | entered | left |
 * | --- | --- | --- | --- |
 * | `stopped` | there is no connection | at first, and by `stop()` | by `start()` |
 * | `connecting` | connecting and login | by `start()`, `wake()`, or at `retryAt` | when it is ready or has failed, within `connectTimeoutMs` for each password |
 * | `ready` | calls can be sent; `epoch` counts the connections | after the login | when the connection closes |
 * | `waiting` | the last connection has closed or failed because of `reason` | when a connection closes or fails | at `retryAt`, or by `wake()` |
 */
export type NodePhase =
  | { readonly phase: 'stopped' }
  | { readonly phase: 'connecting'; readonly attempt: number }
  | { readonly phase: 'ready'; readonly epoch: number }
  | {
      readonly phase: 'waiting';
      readonly attempt: number;
      readonly retryAt: number;
      readonly reason: NodeError;
    };

/** A phase with the resources that it owns. */
type ConnectionState =
  | Extract<NodePhase, { phase: 'stopped' }>
  | (Extract<NodePhase, { phase: 'connecting' | 'ready' }> & { readonly connection: Connection })
  | (Extract<NodePhase, { phase: 'waiting' }> & { readonly timer: NodeJS.Timeout });

/** Returns the state without its connection or timer, which cannot be logged. */
function toPublicPhase(state: ConnectionState): NodePhase {
  switch (state.phase) {
    case 'stopped':
      return state;
    case 'connecting':
      return { phase: 'connecting', attempt: state.attempt };
    case 'ready':
      return { phase: 'ready', epoch: state.epoch };
    case 'waiting':
      return { phase: 'waiting', attempt: state.attempt, retryAt: state.retryAt, reason: state.reason };
    default:
      return state satisfies never;
  }
}

export interface TarantoolNodeOptions extends Omit<ConnectionOptions, 'connectTimeoutMs'> {
  /** Reads the current passwords, which are tried after a refused login. Must resolve soon, and never reject. */
  readonly readPasswords?: (() => Promise<readonly string[]>) | undefined;
  /** Returns a random number (0 <= x < 1) for the jitter between attempts to connect. */
  readonly random: () => number;
  /** The timeout for connecting and login together. */
  readonly connectTimeoutMs?: number;
  readonly backoff?: BackoffLimits;
  /** Called synchronously after each change of phase. It can call the node, and must not throw. */
  readonly onPhase?: (phase: NodePhase) => void;
}

/** On a local network a login takes a few milliseconds. */
const defaultConnectTimeoutMs = 1_000;
/** The gateway reconnects soon after a restart of a node, and makes only a few attempts per second while the node stays down. */
const defaultBackoff: BackoffLimits = { minMs: 10, maxMs: 500 };

/**
 * Keeps one connection to a Tarantool node open and calls functions over it. It does not retry or queue calls: the router does,
 * because it knows the other nodes.
 */
export class TarantoolNode {
  readonly #options: TarantoolNodeOptions;
  #state: ConnectionState = { phase: 'stopped' };
  /** The number of successful logins. */
  #epoch = 0;
  /** The last password that this node accepted. Nodes accept different passwords while a new password replicates. */
  #password: string;

  /** Does not connect. Throws a TypeError if the password is empty, because the driver would log in as guest. */
  constructor(options: TarantoolNodeOptions) {
    if (options.password === '' && options.user !== 'guest')
      throw new TypeError(`The password of user ${options.user} is empty`);
    this.#options = options;
    this.#password = options.password;
  }

  get name(): string {
    return this.#options.name;
  }

  get phase(): NodePhase {
    return toPublicPhase(this.#state);
  }

  /** Starts to connect and returns. Does nothing unless the phase is `stopped`. */
  start(): void {
    if (this.#state.phase === 'stopped') this.#connect(1);
  }

  /** Reconnects now instead of at `retryAt`, because the node is known to be back. */
  wake(): void {
    if (this.#state.phase !== 'waiting') return;
    clearTimeout(this.#state.timer);
    this.#connect(this.#state.attempt);
  }

  /** Replaces an open connection that does not seem to work. Calls in flight reject with an unknown outcome. */
  renew(reason: string): void {
    const state = this.#state;
    if (state.phase === 'ready') state.connection.destroy({ code: 'CONNECTION_LOST', message: reason });
  }

  /** Closes the connection. Calls in flight reject with an unknown outcome. Idempotent. */
  stop(): void {
    const state = this.#state;
    if (state.phase === 'stopped') return;
    // The state changes first, so that closing the connection does not start a new attempt.
    this.#state = { phase: 'stopped' };
    if (state.phase === 'waiting') clearTimeout(state.timer);
    else state.connection.destroy({ code: 'CONNECTION_LOST', message: 'The connection was stopped' });
    this.#reportPhase();
  }

  /**
   * Calls a Lua function. Settles by `deadlineAt` (monotonic), whatever the node does. Resolves even if the reply is `rejected`.
   * Rejects with a {@link NodeError}, whose outcome is `not-applied` if the request was not sent or the node says so, else
   * `unknown`.
   */
  call(fn: string, args: readonly unknown[], deadlineAt: number): Promise<Reply> {
    const state = this.#state;
    return state.phase === 'ready'
      ? state.connection.call(fn, args, deadlineAt)
      : Promise.reject(this.#createNotConnectedError(state));
  }

  /** Sends a request that needs no Lua function, such as SELECT. Unlike {@link call}, it also resolves to an error reply. */
  request(request: PlainRequest, deadlineAt: number): Promise<PlainReply> {
    const state = this.#state;
    return state.phase === 'ready'
      ? state.connection.request(request, deadlineAt)
      : Promise.reject(this.#createNotConnectedError(state));
  }

  /** Opens a connection. `refusedPasswords` are the passwords that the node has already refused in this attempt. */
  #connect(attempt: number, password = this.#password, refusedPasswords: readonly string[] = []): void {
    const options = { connectTimeoutMs: defaultConnectTimeoutMs, ...this.#options, password };
    const connection = Connection.open(options, {
      onReady: () => {
        this.#password = password;
        this.#epoch += 1;
        this.#setState({ phase: 'ready', epoch: this.#epoch, connection });
      },
      onDisconnect: (reason) => {
        if (reason.code === 'ACCESS_DENIED') {
          void this.#tryOtherPassword(reason, [...refusedPasswords, password]);
        } else {
          this.#scheduleReconnect(reason);
        }
      },
    });
    this.#setState({ phase: 'connecting', attempt, connection });
  }

  /** Connects again immediately with an untried password. An attempt fails only when the node has refused every password. */
  async #tryOtherPassword(reason: DisconnectReason, refusedPasswords: readonly string[]): Promise<void> {
    const state = this.#state;
    const passwords = await this.#options.readPasswords?.();
    // `stop()` may have been called while the passwords were read.
    if (this.#state !== state) return;

    const untriedPassword = passwords?.find((password) => !refusedPasswords.includes(password));
    if (untriedPassword !== undefined && state.phase === 'connecting') {
      this.#connect(state.attempt, untriedPassword, refusedPasswords);
    } else {
      this.#scheduleReconnect(reason);
    }
  }

  #scheduleReconnect(reason: DisconnectReason): void {
    const state = this.#state;
    if (state.phase === 'stopped') return;

    // The count of attempts starts again after a connection that has worked.
    const attempt = state.phase === 'connecting' ? state.attempt + 1 : 1;
    const delayMs = computeReconnectDelayMs(
      attempt,
      this.#options.backoff ?? defaultBackoff,
      this.#options.random,
    );
    this.#setState({
      phase: 'waiting',
      attempt,
      retryAt: this.#options.clock.now() + delayMs,
      reason: this.#createError(reason),
      timer: setTimeout(() => this.#connect(attempt), delayMs),
    });
  }

  #setState(state: ConnectionState): void {
    this.#state = state;
    this.#reportPhase();
  }

  #reportPhase(): void {
    this.#options.onPhase?.(this.phase);
  }

  #createNotConnectedError(state: Exclude<ConnectionState, { phase: 'ready' }>): NodeError {
    const message =
      state.phase === 'waiting' ? `Not connected: ${state.reason.message}` : `Not connected (${state.phase})`;
    return this.#createError({ code: 'NOT_CONNECTED', message });
  }

  #createError({ code, message, cause }: DisconnectReason): NodeError {
    return new NodeError(code, { outcome: 'not-applied', node: this.#options.name, message, cause });
  }
}

interface BackoffLimits {
  readonly minMs: number;
  readonly maxMs: number;
}

/**
 * Returns the delay before the `attempt`-th attempt in a row (from 1): random between `minMs` and a maximum that doubles each time up to
 * `maxMs`, so that many gateways do not reconnect at the same time.
 */
export function computeReconnectDelayMs(
  attempt: number,
  limits: BackoffLimits,
  random: () => number,
): number {
  const ceiling = computeBackoffMs(attempt, { firstMs: limits.minMs, maxMs: limits.maxMs });
  return limits.minMs + random() * (ceiling - limits.minMs);
}
