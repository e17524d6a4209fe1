import { once } from 'node:events';
import { Agent, type IncomingMessage, request, type RequestOptions } from 'node:http';
import { text } from 'node:stream/consumers';
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { route } from '../../../../src/extensions/api.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { parseRoutes } from '../../../support/routes.js';
import { type GatewayUnderTest, startGateway } from '../gateway-under-test.js';
import { openAcknowledged } from '../raw-socket.js';

/* A gateway stops while a client has not read a response that is larger than the buffers of the sockets. */

const position = 'x'.repeat(80_000);
const rows = Array.from({ length: 100 }, (_, at) => [at + 1, 'Name', position, 1]);
const query = '{ employees(first: 100) { nodes { position } } }';
const search = (document: string) => new URLSearchParams({ query: document }).toString();
const countRows = (body: string) => body.split(position).length - 1;
const routes = parseRoutes({
  large: route({ method: 'GET', path: '/large', public: true }, () => new Response(position.repeat(100))),
});
const eventStream = { accept: 'text/event-stream' };

let gateway: GatewayUnderTest;
let agent: Agent;
/** A stop that waits for one of these limits fails its test. */
const neverMs = 600_000;

async function start(stopTimeoutMs: number): Promise<GatewayUnderTest> {
  const settings = {
    stopTimeoutMs,
    requestTimeoutMs: neverMs,
    unreadTimeoutMs: neverMs,
    keepAliveTimeoutMs: neverMs,
  };
  return startGateway({ rows, routes, settings });
}

beforeEach(async () => {
  gateway = await start(neverMs);
  agent = new Agent({ keepAlive: true });
});
afterEach(async () => {
  agent.destroy();
  await gateway.stop();
});

function send(path: string, options: RequestOptions = {}): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    request(gateway.url + path, { agent, ...options }, resolve)
      .on('error', reject)
      .end();
  });
}

/** Resolves when the first row has arrived. The client reads no further. */
const waitForFirstRow = (response: IncomingMessage) =>
  waitFor('the first row arrives', () => {
    const pingLength = 100;
    return response.readableLength > pingLength;
  });

/** Resolves when the gateway has closed its port. `stopped` is the end of its stop. */
async function beginStop(): Promise<{ readonly stopped: Promise<void> }> {
  const stopped = gateway.stop();
  await waitFor('the port is closed', () =>
    send('/livez', { agent: false }).then(
      (response) => void response.resume(),
      () => true,
    ),
  );
  return { stopped };
}

test.each([
  ['a query', `/graphql?${search(query)}`, {}],
  ['a route', '/routes/large', {}],
  ['an export', '/export/employees.jsonl', {}],
  ['a query on an event stream', `/graphql/stream?${search(query)}`, eventStream],
  ['a live query on an event stream', `/graphql/stream?${search(`query @live ${query}`)}`, eventStream],
])(
  'the response to %s is not cut off, and its idle connection does not delay the stop',
  async (_, path, headers) => {
    const response = await send(path, { headers });
    await waitForFirstRow(response);
    const { stopped } = await beginStop();
    expect(countRows(await text(response))).toBe(100);
    await stopped;
  },
);

test('a result on a WebSocket is not cut off by the time limit of the closing handshake', async () => {
  const socket = await openAcknowledged(gateway.socketUrl);
  socket.pause();
  socket.send({ id: 'a', type: 'subscribe', payload: { query: `query @live ${query}` } });
  // Equal live queries get their result together.
  const witness = await openAcknowledged(gateway.socketUrl);
  witness.send({ id: 'a', type: 'subscribe', payload: { query: `query @live ${query}` } });
  await witness.next();

  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const stopped = gateway.stop();
  await witness.closed;
  vi.advanceTimersByTime(31_000);
  socket.resume();
  expect(countRows(JSON.stringify(await socket.next()))).toBe(100);
  expect(await socket.closed).toMatchObject({ code: 1001 });
  await stopped;
});

test('a client that never reads delays the stop only until stopTimeoutMs', async () => {
  await gateway.stop();
  gateway = await start(100);
  const response = await send('/routes/large');
  await gateway.stop();
  await expect(once(response.resume(), 'end')).rejects.toThrow('aborted');
});
