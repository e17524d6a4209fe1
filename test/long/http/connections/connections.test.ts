import { once } from 'node:events';
import { type Socket, connect } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import Fastify, { type FastifyInstance } from 'fastify';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { ConnectionLimiter } from '../../../../src/http/connection-limiter.js';
import { limitHttpConnections } from '../../../../src/http/connections.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';

/* Clients that do not read their responses. */

const unreadTimeoutMs = 500;
// More than the socket buffers of the system.
const large = 'x'.repeat(50_000_000);
let app: FastifyInstance;
let limiter: ConnectionLimiter;
let began: string[] = [];
let port = 0;
const sockets: Socket[] = [];

beforeEach(async () => {
  app = Fastify();
  limiter = new ConnectionLimiter(2);
  limitHttpConnections(app, { unreadTimeoutMs, limiter });
  began = [];
  app.get('/large', () => large);
  app.get('/small', (request) => {
    began.push(request.url);
    return 'small';
  });
  app.get('/late', async () => {
    await delay(4 * unreadTimeoutMs);
    return 'late';
  });
  await app.listen({ host: '127.0.0.1', port: 0 });
  port = Number(new URL(app.listeningOrigin).port);
});
afterEach(async () => {
  for (const socket of sockets.splice(0)) socket.destroy();
  await app.close();
});

/** Sends requests on one connection and reads nothing. */
async function send(...paths: readonly string[]): Promise<Socket> {
  const socket = connect(port, '127.0.0.1');
  sockets.push(socket);
  socket.on('error', () => {});
  socket.pause();
  await once(socket, 'connect');
  socket.write(paths.map((path) => `GET ${path} HTTP/1.1\r\nhost: localhost\r\n\r\n`).join(''));
  return socket;
}

const openConnections = (): Promise<number> =>
  new Promise((resolve, reject) => {
    app.server.getConnections((error, count) => (error === null ? resolve(count) : reject(error)));
  });

test('a connection closes when its client reads nothing', async () => {
  await send('/large');
  await waitFor('it is open', async () => (await openConnections()) === 1);
  await waitFor('it is closed', async () => (await openConnections()) === 0);
  await waitFor('its place is free', () => limiter.size === 0);
});

test('a slow client gets the whole response', async () => {
  const socket = await send('/large');
  let length = 0;
  let readAtOnce = 0;
  socket.on('data', (chunk: Buffer) => {
    length += chunk.length;
    readAtOnce += chunk.length;
    // The system reads more only when much of its buffer is free.
    if (readAtOnce < 4_000_000) return;
    readAtOnce = 0;
    socket.pause();
    setTimeout(() => socket.resume(), unreadTimeoutMs / 4);
  });
  socket.resume();
  await waitFor('the response is complete', () => length > large.length);
});

test('a connection is kept while its request waits for a result', async () => {
  const socket = await send('/late');
  const [response] = await once(socket.resume(), 'data');
  expect(String(response)).toMatch(/connection: keep-alive[^]*late$/i);
});

test('a pipelined request starts when the previous response has been read, or never', async () => {
  await send('/large', '/small?unread');
  const reader = await send('/large', '/small?read');
  await delay(unreadTimeoutMs / 2);
  expect(began).toEqual([]);
  reader.resume();
  await waitFor('the second request starts', () => began.length > 0);
  await waitFor('the other connection is closed', async () => (await openConnections()) === 1);
  expect(began).toEqual(['/small?read']);
});

/** Asks on a connection of its own, which stays open if it is kept. */
const ask = async () => {
  const socket = await send('/small');
  const [response] = await once(socket.resume(), 'data');
  return { socket, isKept: /connection: keep-alive/i.test(String(response)) };
};

test('connections beyond the limit are served, then closed, until another one closes', async () => {
  const [first, second, third] = [await ask(), await ask(), await ask()];
  expect([first.isKept, second.isKept, third.isKept]).toEqual([true, true, false]);
  first.socket.destroy();
  await waitFor('another connection is allowed', async () => (await ask()).isKept);
});
