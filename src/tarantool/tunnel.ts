import { Duplex } from 'node:stream';
import { z } from 'zod';
import type { Clock } from '../base/clock.js';
import { getErrorMessage } from '../base/errors.js';
import { parseAs } from './node-status.js';
import type { NodePhase, TarantoolNode } from './node.js';
import { sendRequest } from './operations.js';

interface TunnelOptions {
  /** The name of the node at the far end. */
  readonly to: string;
  readonly clock: Clock;
  /** Creates a connection to the relay without starting it. The tunnel owns this connection. */
  readonly connect: (onPhase: (phase: NodePhase) => void) => RelayConnection;
}

type RelayConnection = Pick<TarantoolNode, 'name' | 'start' | 'stop' | 'call'>;

/** The largest number of bytes that the relay accepts in one call. */
export const maxChunkBytes = 256 * 1024;
/** The relay waits for the far end for at most 5 s in each call. */
export const callTimeoutMs = 7_000;

const readReplySchema = z.object({ bytes: z.string() });
const writeReplySchema = z.object({ written: z.number().int().min(0) });

/**
 * A byte stream to a node that the gateway cannot reach directly. Another node, the relay, holds the socket to it, and the gateway
 * reads and writes that socket by calling a function of the relay (records/tunnel.lua). Each direction has one call in flight, which
 * keeps the bytes in order and propagates backpressure. Any failure destroys the stream, as with a socket.
 */
export class Tunnel extends Duplex {
  readonly #options: TunnelOptions;
  readonly #relay: RelayConnection;
  /** Resolves when the relay has connected to the far end. */
  readonly #opened: Promise<unknown>;

  /** Connects. Never emits an event synchronously. */
  static open(options: TunnelOptions): Tunnel {
    const tunnel = new Tunnel(options);
    tunnel.#relay.start();
    return tunnel;
  }

  private constructor(options: TunnelOptions) {
    super();
    this.#options = options;

    let onLogin: (() => void) | undefined;
    const login = new Promise<void>((resolve) => {
      onLogin = resolve;
    });
    this.#relay = options.connect((phase) => {
      if (phase.phase === 'ready') onLogin?.();
      // `waiting` means that the connection to the relay has failed or closed.
      if (phase.phase === 'waiting') this.#fail(phase.reason);
    });

    this.#opened = login.then(() => this.#callRelay({ action: 'open', to: options.to }));
    this.#opened.catch((error: unknown) => this.#fail(error));
  }

  override _read(): void {
    this.#receive().then(
      (bytes) => this.push(bytes),
      (error: unknown) => this.#fail(error),
    );
  }

  override _writev(chunks: readonly { readonly chunk: Buffer }[], onWritten: () => void): void {
    const bytes = Buffer.concat(chunks.map(({ chunk }) => chunk));
    this.#send(bytes).then(onWritten, (error: unknown) => this.#fail(error));
  }

  override _destroy(error: Error | null, onDestroyed: (error: Error | null) => void): void {
    this.#relay.stop();
    onDestroyed(error);
  }

  /** Polls the relay until the far end has sent at least one byte. */
  async #receive(): Promise<Buffer> {
    await this.#opened;
    for (;;) {
      const reply = await this.#callRelay({ action: 'read' });
      const { bytes } = parseAs(readReplySchema, reply, 'a reply of a tunnel');
      if (bytes !== '') return Buffer.from(bytes, 'base64');
    }
  }

  async #send(bytes: Buffer): Promise<void> {
    await this.#opened;
    let offset = 0;
    while (offset < bytes.length) {
      const chunk = bytes.toString('base64', offset, offset + maxChunkBytes);
      const reply = await this.#callRelay({ action: 'write', bytes: chunk });
      const { written } = parseAs(writeReplySchema, reply, 'a reply of a tunnel');
      offset += written;
    }
  }

  async #callRelay(request: object): Promise<unknown> {
    const deadlineAt = this.#options.clock.now() + callTimeoutMs;
    const reply = await sendRequest(this.#relay, { op: 'tunnel', ...request }, deadlineAt);
    if (reply.status === 'rejected') throw new Error(String(reply['message']));
    return reply;
  }

  #fail(cause: unknown): void {
    this.destroy(new Error(`Through ${this.#relay.name}: ${getErrorMessage(cause)}`, { cause }));
  }
}
