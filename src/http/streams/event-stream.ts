import type { ServerResponse } from 'node:http';
import { finished } from 'node:stream';
import type { FastifyReply } from 'fastify';
import { pingIntervalMs } from '../settings.js';
import { SocketWriteBatcher } from '../sockets/socket-write-batcher.js';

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
    // `finished` also calls back if the client has already disconnected during its authentication.
    finished(response, () => {
      clearInterval(heartbeat);
      closed.abort();
    });
    // An error needs no handling, because the event `close` follows it.
    response.on('error', () => {});

    response.writeHead(200, {
      'content-type': 'text/event-stream; charset=utf-8',
      'cache-control': 'no-store, no-transform',
      // Disables buffering in nginx.
      'x-accel-buffering': 'no',
      // A keep-alive connection would delay the shutdown of the gateway.
      connection: 'close',
    });
    stream.#ping();
    return stream;
  }

  /**
   * Sends an event, whose data field is empty if `data` is null. Resolves when the next event may be sent: immediately,
   * unless the client reads slowly.
   */
  send(event: 'next' | 'complete', data: string | null): Promise<void> {
    // A browser's EventSource drops an event that has no data field.
    const dataLine = data === null ? 'data:' : `data: ${data}`;
    return this.#write(`event: ${event}\n${dataLine}\n\n`);
  }

  end(): void {
    this.#response.end();
  }

  /** Sends an empty comment, which clients ignore. Some browsers report a stream as open only after its first bytes. */
  #ping(): void {
    if (!this.#response.writableNeedDrain) void this.#write(':\n\n');
  }

  #write(text: string): Promise<void> {
    const response = this.#response;
    if (response.writableEnded || response.destroyed || response.socket === null) return Promise.resolve();
    return this.#batcher.send(response.socket, (onSent) => response.write(text, onSent));
  }
}
