import { STATUS_CODES } from 'node:http';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { buildErrorBody, type HttpRequestError } from './operation-request.js';

/** How long a client may go on sending after its response, before the connection is destroyed. */
const lingerMs = 5_000;

/**
 * Writes an HTTP response with a GraphQL error directly to a socket, and ends the connection. It serves the events
 * `upgrade` and `clientError`, for which Node provides no response object.
 */
export function endWithError(socket: Duplex, error: HttpRequestError): void {
  // Node reports another error for each further chunk of an invalid request. Only the first error gets a response.
  if (!socket.writable) return;

  // The client may reset the connection before it has the response.
  socket.once('error', () => socket.destroy());
  startLingering(socket);
  socket.end(formatErrorResponse(error));
}

function formatErrorResponse({ status, code, message }: HttpRequestError): string {
  const body = JSON.stringify(buildErrorBody(code, message));
  const head = [
    `HTTP/1.1 ${status} ${STATUS_CODES[status]}`,
    'Connection: close',
    'Content-Type: application/json; charset=utf-8',
    'X-Content-Type-Options: nosniff',
    `Content-Length: ${Buffer.byteLength(body)}`,
  ].join('\r\n');
  return `${head}\r\n\r\n${body}`;
}

/**
 * Makes a connection close gently after its last response (RFC 9112, 9.6). Node calls `destroySoon` at that point, which
 * resets the connection: a client that is still sending would see a broken pipe instead of the response.
 */
export function enableLingeringClose(socket: Socket): void {
  socket.destroySoon = () => {
    startLingering(socket);
    socket.end();
  };
}

/** Discards whatever the client still sends, and destroys the socket unless it closes within `lingerMs`. */
function startLingering(socket: Duplex): void {
  const timer = setTimeout(() => socket.destroy(), lingerMs);
  socket.resume();
  socket.once('close', () => clearTimeout(timer));
}
