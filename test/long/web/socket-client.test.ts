import { type Server, createServer } from 'node:http';
import type { Socket } from 'node:net';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { GRAPHQL_TRANSPORT_WS_PROTOCOL } from 'graphql-ws';
import { WebSocket, WebSocketServer } from 'ws';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { type SocketState, createReconnectingClient } from '../../../web/socket-client.js';

/* The WebSocket client of the browser UIs, with a faulty gateway. */

/** Like in browsers, an error without a listener is not thrown. */
class BrowserSocket extends WebSocket {
  constructor(address: string, protocol: string) {
    super(address, protocol);
    this.on('error', () => {});
  }
}

let http: Server;
let taken: readonly Socket[];
let sockets: WebSocketServer;
/** Called after the first event of each connection; connections count from 1. */
let onSubscribed: (socket: WebSocket, connection: number) => void;
let connections: number;
/** Accepts connections without a response, like the kernel of a frozen gateway. */
let isFrozen: boolean;
let states: readonly SocketState[];
let url: string;
let rejections: string[];
/** Payloads of `connection_init`. */
let initPayloads: unknown[];
let client: ReturnType<typeof createReconnectingClient>;

beforeEach(async () => {
  vi.stubGlobal('WebSocket', BrowserSocket);
  connections = 0;
  rejections = [];
  initPayloads = [];
  isFrozen = false;
  http = createServer();
  const all: Socket[] = [];
  taken = all;
  http.on('connection', (connection) => all.push(connection));
  sockets = new WebSocketServer({ noServer: true, handleProtocols: () => GRAPHQL_TRANSPORT_WS_PROTOCOL });
  http.on('upgrade', (request, socket, head) => {
    connections += 1;
    if (isFrozen) return;
    const connection = connections;
    sockets.handleUpgrade(request, socket, head, (opened) => {
      opened.on('message', (data: Buffer) => {
        const message: { type: string; id?: string; payload?: unknown } = JSON.parse(data.toString());
        if (message.type === 'connection_init') {
          initPayloads.push(message.payload);
          opened.send('{"type":"connection_ack"}');
        }
        if (message.type !== 'subscribe') return;
        const payload = { data: { connection } };
        opened.send(JSON.stringify({ id: message.id, type: 'next', payload }));
        onSubscribed(opened, connection);
      });
    });
  });
  await new Promise<void>((resolve) => void http.listen(0, '127.0.0.1', resolve));
  const address = http.address();
  if (address === null || typeof address === 'string') throw new Error('No port');
  url = `http://127.0.0.1:${address.port}/graphql`;
});
afterEach(async () => {
  await client.dispose();
  for (const connection of taken) connection.destroy();
  await new Promise((resolve) => http.close(resolve));
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

function open(): AsyncIterableIterator<unknown> {
  const received: SocketState[] = [];
  states = received;
  client = createReconnectingClient({
    url,
    getToken: async () => 'some.token',
    onStateChange: (state) => received.push(state),
    onTokenRejected(_token, reason) {
      rejections.push(reason);
      return false;
    },
  });
  return client.iterate({ query: 'subscription { connection }' });
}

test.each([1000, 1001, 1002, 1011, 1012, 4400, 4401, 4429, 4500])(
  'reconnects and subscribes again after close code %s',
  async (code) => {
    onSubscribed = (socket, connection) => {
      if (connection === 1) socket.close(code, 'reason');
    };
    const events = open();
    expect(await events.next()).toMatchObject({ value: { data: { connection: 1 } } });
    expect(await events.next()).toMatchObject({ value: { data: { connection: 2 } } });
    expect(states).toEqual(['connected', 'disconnected', 'connected']);
  },
);

test('sends its token, and does not reconnect after close code 4403', async () => {
  onSubscribed = (socket) => socket.close(4403, 'The token has expired');
  const events = open();
  await events.next();
  await expect(events.next()).rejects.toMatchObject({ code: 4403 });
  expect(states).toEqual(['connected']);
  expect(rejections).toEqual(['The token has expired']);
  expect(initPayloads).toEqual([{ Authorization: 'Bearer some.token' }]);
});

test('reconnects after a connection reset', async () => {
  onSubscribed = (socket, connection) => {
    if (connection === 1) socket.terminate();
  };
  const events = open();
  await events.next();
  expect(await events.next()).toMatchObject({ value: { data: { connection: 2 } } });
  expect(states).toEqual(['connected', 'disconnected', 'connected']);
});

test('closes a connection without a response and retries until the gateway responds', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  isFrozen = true;
  onSubscribed = () => {};
  const events = open();
  for (const attempt of [1, 2, 3]) {
    await waitFor(`connection ${attempt} is opened`, async () => {
      await vi.advanceTimersByTimeAsync(100);
      return connections === attempt;
    });
  }
  isFrozen = false;
  const event = events.next();
  await waitFor('the client is connected', async () => {
    await vi.advanceTimersByTimeAsync(100);
    return states.at(-1) === 'connected';
  });
  expect(await event).toMatchObject({ value: { data: { connection: connections } } });
  expect(states).toEqual(['disconnected', 'connected']);
});

test('reconnects if the gateway stops sending pongs', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onSubscribed = () => {};
  const events = open();
  await events.next();
  // Without this listener, the server sends no pong.
  for (const socket of sockets.clients) socket.removeAllListeners('message');
  const next = events.next();
  await waitFor('the client is reconnected', async () => {
    await vi.advanceTimersByTimeAsync(100);
    return connections === 2 && states.at(-1) === 'connected';
  });
  expect(await next).toMatchObject({ value: { data: { connection: 2 } } });
  expect(states).toEqual(['connected', 'disconnected', 'connected']);
});
