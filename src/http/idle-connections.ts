import type { Server } from 'node:http';
import type { Socket } from 'node:net';

/** A connection that becomes idle delays the stop by this time at most. */
const checkIntervalMs = 20;

/**
 * Makes `server.close()` end each connection once it is idle, and no earlier. On its own, Node.js closes idle connections only once,
 * and goes wrong in both directions:
 * - It takes a connection for idle as soon as `end()` was called on its response, and drops the bytes that a slow client has not read.
 * - It waits for a connection that has never sent a request, which browsers open in advance.
 */
export function closeConnectionsWhenIdle(server: Server): void {
  const connections = new Set<Socket>();
  server.on('connection', (connection: Socket) => {
    connections.add(connection);
    connection.once('close', () => connections.delete(connection));
  });

  const closeAllIdle = server.closeIdleConnections.bind(server);
  function closeUnlessSending(): void {
    // Only Node.js knows whether a request has begun to arrive, and it cannot spare single connections.
    const isSending = [...connections].some(({ writableLength }) => writableLength > 0);
    if (!isSending) closeAllIdle();
  }

  // `close` calls this method.
  server.closeIdleConnections = () => {
    for (const connection of connections) {
      if (connection.bytesRead === 0) connection.destroy();
    }
    closeUnlessSending();
    const timer = setInterval(closeUnlessSending, checkIntervalMs).unref();
    server.once('close', () => clearInterval(timer));
  };
}
