import { once } from 'node:events';
import { type Server, type Socket, createConnection, createServer } from 'node:net';
import type { Address } from '../../../src/base/address.js';
import { ProxyStream } from './proxy-stream.js';
import { type ReplyDrop, ReplyDropper } from './reply-dropper.js';
import { resetSocket } from './reset-socket.js';

/** As the client sees it: `to` carries requests, `from` carries replies. */
type Direction = 'to' | 'from';

export interface LinkProxyOptions {
  /** The client and the server. */
  readonly from: string;
  readonly to: string;
  readonly target: Address;
  /** On 127.0.0.1; 0 takes any free one. */
  readonly port: number;
  /** Replies can be dropped only if the protocol is known. */
  readonly carries: 'iproto' | 'bytes';
  /** The target refuses connections, and so does this link until `accept` is called. */
  readonly onRefused?: () => void;
}

/** One connection through the proxy. */
interface Pipe {
  readonly client: Socket;
  /** Null until the target is connected; a partitioned link does not connect. */
  server: Socket | null;
  streams: Readonly<Record<Direction, ProxyStream>> | null;
}

/**
 * The link from one process to another as a TCP proxy, for network faults between healthy processes.
 *
 * | fault | as on a real network | here |
 * | --- | --- | --- |
 * | `partition` | packets are lost, in one direction or both | bytes and closes are held; connections are accepted without a response |
 * | `delay` | high latency | every byte and every close arrives later |
 * | `holdRepliesAfter` | a long transfer stalls | a connection is held once the server has sent that many bytes on it |
 * | `refuse` | the process has exited: its port refuses | the port is closed, and connections are reset |
 * | `dropNextReply` | the connection breaks between the server's commit and its reply | the reply is dropped, the connection is reset |
 *
 * `heal` ends the first three and delivers the held bytes. `accept` ends the fourth. A partitioned link hides the exit of the
 * server from the client until it is healed.
 */
export class LinkProxy {
  readonly from: string;
  readonly to: string;
  readonly #options: LinkProxyOptions;
  readonly #pipes = new Set<Pipe>();
  #port: number;
  #server: Server | null = null;
  #isAccepting = false;
  #held: ReadonlySet<Direction> = new Set();
  #delayMs = 0;
  #maxReplyBytes = Infinity;
  #drop: ReplyDrop | null = null;
  #droppedReplies = 0;

  /** Refuses connections until `accept`. */
  constructor(options: LinkProxyOptions) {
    this.from = options.from;
    this.to = options.to;
    this.#options = options;
    this.#port = options.port;
  }

  /** 0 before the first `accept` if any port was requested. */
  get port(): number {
    return this.#port;
  }

  get connections(): number {
    return this.#pipes.size;
  }

  get droppedReplies(): number {
    return this.#droppedReplies;
  }

  /** To be called when the target accepts connections. Resolves when this link does. */
  async accept(): Promise<void> {
    this.#isAccepting = true;
    await this.#listen();
  }

  /** To be called when the target has exited: closes the port and resets all connections, unless the link is partitioned. */
  refuse(): void {
    this.#isAccepting = false;
    if (this.#held.size === 0) this.#closeAll();
  }

  /** Carries nothing in these directions until `heal`. */
  async partition(...directions: readonly Direction[]): Promise<void> {
    this.#held = new Set([...this.#held, ...directions]);
    for (const { streams } of this.#pipes) {
      for (const direction of directions) streams?.[direction].hold();
    }
    // Without a network, no refusal arrives even if the process has exited.
    await this.#listen();
  }

  delay(delayMs: number): void {
    this.#delayMs = delayMs;
    for (const { streams } of this.#pipes) {
      if (streams === null) continue;
      streams.to.delayMs = delayMs;
      streams.from.delayMs = delayMs;
    }
  }

  /** Holds the replies of each connection until `heal`, from the chunk with which they exceed `bytes`. */
  holdRepliesAfter(bytes: number): void {
    this.#maxReplyBytes = bytes;
  }

  /** Passes the next matching request on, and drops its reply. Requires a link that carries `iproto`. */
  dropNextReply(drop: ReplyDrop): void {
    this.#drop = drop;
  }

  /** Ends `partition`, `delay`, `holdRepliesAfter`, and a `dropNextReply` that has matched no request. */
  heal(): void {
    this.#held = new Set();
    this.#drop = null;
    this.#maxReplyBytes = Infinity;
    this.delay(0);
    if (!this.#isAccepting) {
      this.#closeAll();
      return;
    }
    for (const pipe of this.#pipes) {
      if (pipe.streams === null) this.#connect(pipe);
      pipe.streams?.to.release();
      pipe.streams?.from.release();
    }
  }

  /** Ends the listener and every connection. */
  stop(): void {
    this.#isAccepting = false;
    this.#held = new Set();
    this.#closeAll();
  }

  async #listen(): Promise<void> {
    if (this.#server !== null) return;
    const server = createServer({ allowHalfOpen: true, pauseOnConnect: true }, (client) =>
      this.#acceptClient(client),
    );
    this.#server = server;
    server.listen({ host: '127.0.0.1', port: this.#port });
    await once(server, 'listening');
    const address = server.address();
    if (address !== null && typeof address === 'object') this.#port = address.port;
  }

  #closeAll(): void {
    this.#server?.close();
    this.#server = null;
    for (const pipe of this.#pipes) this.#reset(pipe);
  }

  #acceptClient(client: Socket): void {
    const pipe: Pipe = { client, server: null, streams: null };
    this.#pipes.add(pipe);
    client.on('error', () => {});
    client.on('close', () => this.#forgetIfClosed(pipe));
    if (this.#held.size === 0) this.#connect(pipe);
  }

  #connect(pipe: Pipe): void {
    const server = createConnection({ ...this.#options.target, allowHalfOpen: true, noDelay: true });
    pipe.server = server;
    pipe.client.setNoDelay(true);
    server.on('error', (error) => {
      if (!('code' in error) || error.code !== 'ECONNREFUSED') return;
      // Its process has exited, or restarts itself, as Tarantool 2.6 does to resync from the leader.
      this.refuse();
      this.#options.onRefused?.();
    });
    server.on('close', () => this.#forgetIfClosed(pipe));
    const dropper =
      this.#options.carries === 'iproto' ? new ReplyDropper((request) => this.#claim(request)) : null;
    const delayMs = this.#delayMs;
    const streams = {
      to: new ProxyStream(pipe.client, server, {
        delayMs,
        inspect: (bytes) => {
          dropper?.watchRequests(bytes);
          return bytes;
        },
      }),
      from: new ProxyStream(server, pipe.client, {
        delayMs,
        inspect: (bytes) => {
          if (server.bytesRead > this.#maxReplyBytes) pipe.streams?.from.hold();
          if (dropper === null) return bytes;
          const { passing, isDropped } = dropper.filterReplies(bytes);
          if (isDropped) this.#finishDrop(pipe);
          return passing;
        },
      }),
    };
    pipe.streams = streams;
    for (const direction of this.#held) streams[direction].hold();
    if (this.#held.size === 0) pipe.client.resume();
  }

  #claim(request: Buffer): ReplyDrop | null {
    const drop = this.#drop;
    if (drop === null || !request.includes(drop.containing)) return null;
    this.#drop = null;
    return drop;
  }

  /** After the bytes that may pass have been written. */
  #finishDrop(pipe: Pipe): void {
    this.#droppedReplies += 1;
    setImmediate(() => this.#reset(pipe));
  }

  #reset(pipe: Pipe): void {
    resetSocket(pipe.client);
    pipe.server?.destroy();
    this.#forget(pipe);
  }

  #forgetIfClosed(pipe: Pipe): void {
    if (pipe.client.destroyed && pipe.server?.destroyed !== false) this.#forget(pipe);
  }

  #forget(pipe: Pipe): void {
    pipe.streams?.to.stop();
    pipe.streams?.from.stop();
    this.#pipes.delete(pipe);
  }
}
