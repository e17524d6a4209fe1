import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import { clientNetworkOf } from '../auth/client-network.js';
import type { ConnectionLimiter } from './connection-limiter.js';

interface HttpConnectionsOptions {
  /** How long a client may read nothing of a response. */
  readonly unreadTimeoutMs: number;
  readonly limiter: ConnectionLimiter;
}

/** For a subject with too many connections: TCP repeats a lost packet within this time. */
const crowdedTimeoutMs = 2_000;

const largeLength = 256 * 1024;

/**
 * Limits the memory that clients hold by not reading: one response for each connection, and a connection is closed when its
 * client reads nothing for `unreadTimeoutMs`. Slow clients, and requests that wait for a leader, are not affected.
 *
 * A connection counts for the subject of its last request. Beyond the limit requests are still served, because a client can
 * have many in flight while there is no leader; but the connection closes after the response.
 */
export function limitHttpConnections(app: FastifyInstance, options: HttpConnectionsOptions): void {
  const { unreadTimeoutMs, limiter } = options;
  const lastResponses = new WeakMap<Socket, ServerResponse>();
  const counted = new WeakMap<Socket, CountedConnection>();

  function isWithinLimit(socket: Socket, subject: string): boolean {
    const last = counted.get(socket);
    if (last?.subject === subject) return last.close !== null;
    last?.close?.();
    const close = limiter.open(subject);
    counted.set(socket, { subject, close });
    if (last === undefined) socket.once('close', () => counted.get(socket)?.close?.());
    return close !== null;
  }

  app.addHook('onRequest', ({ socket }, { raw: response }, done) => {
    const previous = lastResponses.get(socket);
    lastResponses.set(socket, response);
    // Node restarts the timer whenever the client has read something.
    socket.setTimeout(unreadTimeoutMs);
    response.on('timeout', closeIfUnread);
    if (previous === undefined || response.socket !== null) return done();
    // Pipelined: it starts when the previous response has been read, and never if the connection breaks.
    previous.once('close', () => {
      if (!socket.destroyed) done();
    });
  });

  app.addHook('onSend', (request, reply, payload, done) => {
    const { socket } = request;
    if (!socket.destroyed && !isWithinLimit(socket, subjectOf(request))) {
      void reply.header('connection', 'close');
      socket.setTimeout(Math.min(crowdedTimeoutMs, unreadTimeoutMs));
    }
    // A string would stay in the V8 heap, beside its copy in the socket buffer, until it is sent.
    if (typeof payload === 'string' && payload.length > largeLength) done(null, Buffer.from(payload));
    else done();
  });
}

interface CountedConnection {
  readonly subject: string;
  /** Null if the subject had too many connections. */
  readonly close: (() => void) | null;
}

function closeIfUnread(socket: Socket): void {
  if (socket.writableLength > 0) socket.destroy();
}

/** Unauthenticated requests, and paths without authentication, count by client network. */
const subjectOf = ({ identity, socket }: Partial<FastifyRequest> & Pick<FastifyRequest, 'socket'>): string =>
  identity?.subject || clientNetworkOf(socket.remoteAddress ?? '');
