import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import { getLimitKey } from '../auth/identity.js';
import { getClientNetwork } from '../auth/client-network.js';
import type { ConnectionLimiter } from './connection-limiter.js';

interface HttpConnectionsOptions {
  /** A connection is closed if its client reads no byte of a pending response for this long. */
  readonly unreadTimeoutMs: number;
  readonly limiter: ConnectionLimiter;
}

interface CountedConnection {
  readonly subject: string;
  /** Removes the connection from the subject's count. Null if it was not counted, because the subject had too many. */
  readonly release: (() => void) | null;
}

/** Replaces `unreadTimeoutMs` if the subject has too many connections. It is still long enough for TCP to resend a lost packet. */
const overLimitTimeoutMs = 2_000;

/** Longer responses are converted to a Buffer before they are sent. */
const maxStringPayloadLength = 256 * 1024;

/**
 * Limits the memory that clients can hold by not reading their responses. Each connection has one response at a time,
 * and is closed when its client reads nothing for `unreadTimeoutMs`. Slow readers and slow requests are not affected.
 *
 * The number of connections of each subject (a user, or the network of a client) is limited too. A connection counts
 * for the subject of its last request. A request over that limit is still served, because ordinary requests pile up while
 * the database elects a leader. But its connection is closed after the response.
 */
export function limitHttpConnections(app: FastifyInstance, options: HttpConnectionsOptions): void {
  const { unreadTimeoutMs, limiter } = options;
  const lastResponses = new WeakMap<Socket, ServerResponse>();
  const connections = new WeakMap<Socket, CountedConnection>();

  function releaseConnection(socket: Socket): void {
    connections.get(socket)?.release?.();
  }

  /** Counts a connection for this subject instead of its previous subject. Returns false if it is over the limit. */
  function tryCountConnection(socket: Socket, subject: string): boolean {
    const previous = connections.get(socket);
    if (previous?.subject === subject) return previous.release !== null;

    releaseConnection(socket);
    const release = limiter.open(subject);
    connections.set(socket, { subject, release });
    if (previous === undefined) socket.once('close', () => releaseConnection(socket));
    return release !== null;
  }

  app.addHook('onRequest', ({ socket }, { raw: response }, done) => {
    const previousResponse = lastResponses.get(socket);
    lastResponses.set(socket, response);

    // Node restarts the timer whenever the client has read something.
    socket.setTimeout(unreadTimeoutMs);
    response.on('timeout', closeIfUnread);

    // Node gives a response no socket while an earlier response on the connection is unfinished.
    const isPipelined = previousResponse !== undefined && response.socket === null;
    if (!isPipelined) return done();

    // A pipelined request starts when the previous response has been read, and never if the connection breaks.
    previousResponse.once('close', () => {
      if (!socket.destroyed) done();
    });
  });

  app.addHook('onSend', (request, reply, payload, done) => {
    const { socket } = request;
    if (!socket.destroyed) {
      const isWithinLimit = tryCountConnection(socket, getSubject(request));
      if (!isWithinLimit) {
        void reply.header('connection', 'close');
        socket.setTimeout(Math.min(overLimitTimeoutMs, unreadTimeoutMs));
      }
    }

    // A string would stay in the V8 heap, beside its copy in the socket buffer, until it is sent.
    const isLargeString = typeof payload === 'string' && payload.length > maxStringPayloadLength;
    if (isLargeString) done(null, Buffer.from(payload));
    else done();
  });
}

/** Handles a socket timeout. Without unsent bytes, the client is not behind in reading, so the connection stays open. */
function closeIfUnread(socket: Socket): void {
  if (socket.writableLength > 0) socket.destroy();
}

/** Returns the authenticated subject. If a request has no identity or an empty subject, returns the client's network. */
function getSubject({ identity, socket }: Partial<FastifyRequest> & Pick<FastifyRequest, 'socket'>): string {
  const key = identity === undefined ? '' : getLimitKey(identity);
  return key || getClientNetwork(socket.remoteAddress ?? '');
}
