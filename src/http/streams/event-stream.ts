import type { ServerResponse } from 'node:http';
import { finished } from 'node:stream';
import type { FastifyReply } from 'fastify';
import { SocketWriteBatcher } from '../sockets/socket-write-batcher.js';

// As for WebSockets: proxies close silent connections after 30 s or more.
const pingIntervalMs = 12_000;

/** A response of server-sent events (https://html.spec.whatwg.org/multipage/server-sent-events.html). */
export class EventStream {
  /** Aborted when either side closes the stream. */
  readonly closed: AbortSignal;
  readonly #response: ServerResponse;
  readonly #batcher = new SocketWriteBatcher();

  private constructor(response: ServerResponse, closed: AbortSignal) {
    this.closed = closed;
    this.#response = response;
  }

  /** Takes the response over from Fastify, with the headers that are set so far, and sends its head. */
  static open(reply: FastifyReply): EventStream {
    reply.hijack();
    const response = reply.raw;
    for (const [name, value] of Object.entries(reply.getHeaders())) {
      if (value !== undefined) response.setHeader(name, value);
    }
    const closed = new AbortController();
    const stream = new EventStream(response, closed.signal);
    const heartbeat = setInterval(() => stream.#ping(), pingIntervalMs);
    // Also if the client has disconnected already, during its authentication.
    finished(response, () => {
      clearInterval(heartbeat);
      closed.abort();
    });
    // Followed by `close`.
    response.on('error', () => {});
    response.writeHead(200, {
      'content-type': 'text/event-stream; charset=utf-8',
      'cache-control': 'no-store, no-transform',
      // Disables buffering in nginx.
      'x-accel-buffering': 'no',
      // A kept connection would delay the stop of the gateway.
      connection: 'close',
    });
    stream.#ping();
    return stream;
  }

  /** Resolves when the next event may be sent: at once, unless the client reads slowly. */
  send(event: 'next' | 'complete', data: string | null): Promise<void> {
    return this.#write(`event: ${event}\ndata:${data === null ? '' : ` ${data}`}\n\n`);
  }

  end(): void {
    this.#response.end();
  }

  /** Sends a comment. Some browsers report a stream as open only after its first bytes. */
  #ping(): void {
    if (!this.#response.writableNeedDrain) void this.#write(':\n\n');
  }

  #write(text: string): Promise<void> {
    const response = this.#response;
    if (!response.writable || response.socket === null) return Promise.resolve();
    return this.#batcher.send(response.socket, (onSent) => response.write(text, onSent));
  }
}
