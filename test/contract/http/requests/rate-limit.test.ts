import { once } from 'node:events';
import { connect } from 'node:net';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ManualClock } from '../../../support/fakes/manual-clock.js';
import { type GatewayUnderTest, startGateway } from '../gateway-under-test.js';
import { overLegacySocket, overSocket } from '../transports.js';

const query = '{ __typename }';

/** The error of a subject over the limit. */
const errors = [
  {
    message: expect.stringMatching(/^Rate limit exceeded; retry in 99900\d ms$/),
    extensions: { code: 'RATE_LIMITED', retryable: true, retryAfterMs: expect.any(Number) },
  },
];

let gateway: GatewayUnderTest;
beforeAll(async () => {
  // 0.001 operations per second: no further one is allowed during a test.
  gateway = await startGateway({ settings: { rateLimit: 0.001 } });
});
afterAll(() => gateway.stop());

async function post(
  path: string,
  { headers = {}, body = {} }: { headers?: Record<string, string>; body?: object } = {},
) {
  const response = await fetch(gateway.url + path, {
    method: 'POST',
    headers: { 'content-type': 'application/json', ...headers },
    body: JSON.stringify({ query, ...body }),
  });
  return {
    status: response.status,
    retryAfter: response.headers.get('retry-after'),
    body: JSON.parse(await response.text()),
  };
}

const refused = { status: 429, retryAfter: expect.stringMatching(/^(?:999|1000)$/), body: { errors } };

test('over HTTP it has a status and a header, before the operation is parsed', async () => {
  expect(await post('/graphql')).toEqual(refused);
  expect(await post('/graphql', { body: { query: '{' } })).toEqual(refused);
});

test.each(['/graphql', '/graphql/stream'])('at %s it is sent before the body is read', async (path) => {
  const { hostname, port } = new URL(gateway.url);
  const socket = connect(Number(port), hostname);
  const head = [
    'host: 127.0.0.1',
    'accept: text/event-stream',
    'content-type: application/json',
    'content-length: 90000',
  ];
  socket.write(`POST ${path} HTTP/1.1\r\n${head.join('\r\n')}\r\n\r\n`);
  const [answer] = await once(socket, 'data');
  expect(String(answer)).toMatch(/^HTTP\/1\.1 429 .*RATE_LIMITED/s);
  socket.destroy();
});

test('it applies to event streams, and none is opened', async () => {
  expect(await post('/graphql/stream', { headers: { accept: 'text/event-stream' } })).toEqual(refused);
});

test.each([overSocket, overLegacySocket])(
  'over a WebSocket it is an error like any other: %o',
  async (open) => {
    const transport = open(gateway);
    expect(await transport.run({ query })).toEqual([{ errors }]);
    transport.dispose();
  },
);

test.each([
  ['a long document that is not cached', `{ __typename } # ${'x'.repeat(60_000)}`],
  [
    'an operation of a high cost',
    '{ employees(first: 200) { nodes { id name } } leadershipHistory(last: 900) { kind term sequence } }',
  ],
])('%s counts as several operations', async (_, much) => {
  await using patient = await startGateway({ settings: { rateLimit: 2 }, clock: new ManualClock() });
  const { body } = await patient.post(much);
  expect(body.errors).toBeUndefined();
  expect((await patient.post(query)).status).toBe(429);
});

test('a long document counts for its length only while it is new', async () => {
  const clock = new ManualClock();
  await using limited = await startGateway({ settings: { rateLimit: 2 }, clock });
  const send = async () => (await limited.post(`${query} # ${'x'.repeat(10_000)}`)).status;
  expect([await send(), await send()]).toEqual([200, 429]);
  clock.advance(60_000);
  expect([await send(), await send()]).toEqual([200, 200]);
});

test('health checks have no rate limit', async () => {
  expect((await fetch(`${gateway.url}/livez`)).status).toBe(200);
});
