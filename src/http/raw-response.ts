import { STATUS_CODES } from 'node:http';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { errorBody, type HttpRequestError } from './operation-request.js';

/** How long the client may go on sending. A reset connection would lose the response. */
const lingerMs = 5_000;

/** Ends a connection with an error in GraphQL's format, where Node has no response object: see `upgrade` and `clientError`. */
export function endWithError(socket: Duplex, { status, code, message }: HttpRequestError): void {
  // Each further chunk of an invalid request is another error.
  if (!socket.writable) return;
  const body = JSON.stringify(errorBody(code, message));
  // The client may reset the connection before it has the response.
  socket.once('error', () => socket.destroy());
  linger(socket).end(
    [
      `HTTP/1.1 ${status} ${STATUS_CODES[status]}`,
      'Connection: close',
      'Content-Type: application/json; charset=utf-8',
      'X-Content-Type-Options: nosniff',
      `Content-Length: ${Buffer.byteLength(body)}`,
      `\r\n${body}`,
    ].join('\r\n'),
  );
}

/** Node resets a connection after its last response. A client that is still sending would see a broken pipe instead (RFC 9112, 9.6). */
export function closeLingering(socket: Socket): void {
  socket.destroySoon = () => linger(socket).end();
}

function linger(socket: Duplex): Duplex {
  const timer = setTimeout(() => socket.destroy(), lingerMs);
  return socket.resume().once('close', () => clearTimeout(timer));
}
