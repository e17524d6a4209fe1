import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { expect, test } from 'vitest';
import { startGateway } from '../gateway-under-test.js';

/* Load balancers keep idle connections for minutes. If the gateway closes one first, a request that is on its way gets 502. */

const operation = '{"query":"{ __typename }"}';
const json = `Content-Type: application/json\r\nContent-Length: ${operation.length}\r\n\r\n${operation}`;

const requests = [
  `POST /graphql HTTP/1.1\r\nHost: localhost\r\n${json}`,
  'GET /graphql?query={__typename} HTTP/1.1\r\nHost: localhost\r\n\r\n',
  'GET /readyz/accepting HTTP/1.1\r\nHost: localhost\r\n\r\n',
  'GET /schema.graphql HTTP/1.1\r\nHost: localhost\r\n\r\n',
  'GET /nothing HTTP/1.1\r\nHost: localhost\r\n\r\n',
  'OPTIONS /graphql HTTP/1.1\r\nHost: localhost\r\nOrigin: http://localhost:5173\r\nAccess-Control-Request-Method: POST\r\n\r\n',
];

/** Sends a request, and resolves when the response begins. */
async function send(socket: Socket, request: string): Promise<Socket> {
  socket.write(request);
  const closed = once(socket, 'close').then(() =>
    Promise.reject(new Error('The gateway closed the connection')),
  );
  const [data] = await Promise.race([once(socket, 'data'), closed]);
  expect(String(data)).toMatch(/^HTTP\/1\.1 (?:200|204|404) /);
  return socket;
}

/** One connection for each of the requests. */
const openIdle = ({ url }: { readonly url: string }) =>
  Promise.all(requests.map((request) => send(connect(Number(new URL(url).port), '127.0.0.1'), request)));

test('an idle connection stays open for keepAliveTimeoutMs, after any route, and does not delay a stop', async () => {
  // With this time a connection that blocks the stop would fail the test.
  const stopTimeoutMs = 600_000;
  // The other limits of a connection are shorter.
  await using patient = await startGateway({
    settings: { keepAliveTimeoutMs: 600_000, unreadTimeoutMs: 20, stopTimeoutMs },
  });
  await using hasty = await startGateway({ settings: { keepAliveTimeoutMs: 200, stopTimeoutMs } });
  const kept = await openIdle(patient);
  const closed = await openIdle(hasty);
  await Promise.all(closed.map((socket) => once(socket, 'close')));
  await Promise.all(kept.map((socket) => send(socket, requests[0] ?? '')));
});
