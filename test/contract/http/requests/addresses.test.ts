import { Agent, request } from 'node:http';
import { text as readText } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { type GatewayUnderTest, startGateway } from '../gateway-under-test.js';
import { openSocket } from '../raw-socket.js';

/* Addresses as people and clients write them. */

let gateway: GatewayUnderTest;
beforeAll(async () => {
  gateway = await startGateway({ rows: [[1, 'John Doe', 'Manager', 5000]] });
});
afterAll(() => gateway.stop());

const served = { data: { topology: { term: 1 } } };
const operation = { query: '{ topology { term } }' };
const post = (path: string, headers: Readonly<Record<string, string>> = {}, body: object = operation) =>
  fetch(gateway.url + path, {
    method: 'POST',
    headers: { 'content-type': 'application/json', ...headers },
    body: JSON.stringify(body),
  });

describe.each(['/graphql/', '//graphql', '/graphql//'])('%s is /graphql', (path) => {
  test('for POST, GET and WebSockets', async () => {
    expect(await (await post(path)).json()).toEqual(served);
    const search = `?query=${encodeURIComponent(operation.query)}`;
    expect(await (await fetch(gateway.url + path + search)).json()).toEqual(served);
    const socket = await openSocket(gateway.socketUrl.replace('/graphql', path));
    socket.send({ type: 'connection_init' });
    expect(await socket.next()).toEqual({ type: 'connection_ack' });
    socket.close();
  });

  test('for methods that are not allowed', async () => {
    expect((await fetch(gateway.url + path, { method: 'PATCH' })).status).toBe(405);
  });
});

const getLong = (length: number) =>
  fetch(`${gateway.url}/graphql?query=${encodeURIComponent(operation.query)}${'%23'.repeat(length / 3)}`);

describe('a long query by GET', () => {
  test('is served up to 64 KiB, with the headers', async () => {
    expect(await (await getLong(17_000)).json()).toEqual(served);
    expect(await (await getLong(60_000)).json()).toEqual(served);
  });

  test('beyond that, the error says what to do', async () => {
    const response = await getLong(300_000);
    const message = 'The URL and the headers may have 65536 bytes together: send the query by POST';
    expect([response.status, await response.json()]).toEqual([
      431,
      { errors: [{ message, extensions: { code: 'PAYLOAD_TOO_LARGE' } }] },
    ]);
  });
});

describe('an event stream at /graphql', () => {
  const watch = { query: 'subscription { leadershipChanged { kind } }' };
  // urql with fetchSubscriptions.
  const accept = 'text/event-stream, multipart/mixed';

  test('is served if the client prefers it', async () => {
    const response = await post('/graphql', { accept });
    expect(response.headers.get('content-type')).toBe('text/event-stream; charset=utf-8');
    expect(await response.text()).toContain(`event: next\ndata: ${JSON.stringify(served)}`);
    const subscription = await post('/graphql', { accept }, watch);
    const reader = subscription.body?.pipeThrough(new TextDecoderStream()).getReader();
    let text = '';
    while (!text.includes('"CURRENT"')) text += (await reader?.read())?.value ?? '';
    await reader?.cancel();
  });

  test('is not served to clients that also accept it', async () => {
    const both = 'application/graphql-response+json, application/json, text/event-stream, multipart/mixed';
    expect(await (await post('/graphql', { accept: both })).json()).toEqual(served);
    const response = await post('/graphql', { accept: both }, watch);
    expect([response.status, await response.text()]).toEqual([
      405,
      expect.stringContaining('Send the header accept: text/event-stream'),
    ]);
  });

  test('an unknown media type is refused with the known ones', async () => {
    const response = await post('/graphql', { accept: 'image/png' });
    expect([response.status, await response.text()]).toEqual([
      406,
      expect.stringContaining('accept: application/json or text/event-stream'),
    ]);
  });
});

describe('/graphql in a browser', () => {
  const accept = 'text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8';
  const visit = async ({ url }: GatewayUnderTest, path: string) => {
    const response = await fetch(url + path, { headers: { accept, 'sec-fetch-site': 'cross-site' } });
    expect([response.status, response.headers.get('content-type')]).toEqual([
      200,
      'text/html; charset=utf-8',
    ]);
    return response.text();
  };

  test.each([
    ['/graphql', './graphiql'],
    ['/graphql?query=', './graphiql'],
    ['/graphql/', '../graphiql'],
  ])('%s links to GraphiQL at %s', async (path, link) => {
    expect(await visit(gateway, path)).toContain(`<a href="${link}">GraphiQL</a>`);
  });

  test('has a link only if the page is served', async () => {
    await using playground = await startGateway({ settings: { pages: ['playground'] } });
    expect(await visit(playground, '/graphql')).toContain('<a href="./playground">');
    await using quiet = await startGateway({ settings: { pages: ['console'] } });
    expect(await visit(quiet, '/graphql')).not.toContain('<a');
  });

  test('a query in the address is executed', async () => {
    const response = await fetch(`${gateway.url}/graphql?query={__typename}`, { headers: { accept } });
    expect(await response.json()).toEqual({ data: { __typename: 'Query' } });
  });
});

test.each([
  [100, {}],
  [200_000, {}],
  [200_000, { 'transfer-encoding': 'chunked' }],
  [200_000, { expect: '100-continue' }],
])(
  'requests of %i bytes with %j that offer HTTP/2, as of Java, are served with HTTP/1.1',
  async (bytes, moreHeaders) => {
    const agent = new Agent({ keepAlive: true, maxSockets: 1 });
    onTestFinished(() => agent.destroy());
    const headers = {
      connection: 'Upgrade, HTTP2-Settings',
      upgrade: 'h2c',
      'http2-settings': 'AAEAAEAAAAIAAAABAAMAAABkAAQBAAAAAAUAAEAA',
      'content-type': 'application/json',
      ...moreHeaders,
    };
    const send = () =>
      new Promise<string>((resolve, reject) => {
        const sent = request(`${gateway.url}/graphql`, { method: 'POST', headers, agent }, (received) =>
          resolve(readText(received)),
        );
        sent.on('error', reject);
        sent.end(JSON.stringify(operation).padEnd(bytes));
      });
    expect([JSON.parse(await send()), JSON.parse(await send())]).toEqual([served, served]);
  },
);
