import { connect } from 'node:net';
import { EventEmitter, once } from 'node:events';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { type GatewayUnderTest, startGateway } from '../gateway-under-test.js';

/* The bytes of server-sent events. transports.test.ts uses a client library. */

let gateway: GatewayUnderTest;
let url: string;
beforeEach(async () => {
  gateway = await startGateway({ rows: [[1, 'John Doe', 'Manager', 5000]] });
  url = `${gateway.url}/graphql/stream`;
});
afterEach(() => gateway.stop());

const json = { 'content-type': 'application/json' };
const events = { accept: 'text/event-stream' };
const watch = 'subscription { leadershipChanged { kind } }';
const removal = 'mutation { removeEmployee(input: {id: 1}) { employee { id } } }';

const get = (query: string, headers: Record<string, string> = events) =>
  fetch(`${url}?query=${encodeURIComponent(query)}`, { headers });
const post = (body: unknown, headers: Record<string, string> = {}) =>
  fetch(url, { method: 'POST', headers: { ...json, ...headers }, body: JSON.stringify(body) });

/** The stream as a text that grows. */
function read(response: Response): { readonly text: () => string; readonly ended: Promise<void> } {
  let text = '';
  const follow = async () => {
    for await (const chunk of response.body ?? []) text += Buffer.from(chunk).toString();
  };
  return { text: () => text, ended: follow().catch(() => undefined) };
}

const codesOf = async (response: Response) => (await response.text()).match(/(?<="code":")\w+/g);

describe('a stream for each operation', () => {
  test('has the results, then `complete`', async () => {
    const response = await post({ query: '{ employee(id: 1) { name } }' }, events);
    expect(response.headers.get('content-type')).toBe('text/event-stream; charset=utf-8');
    expect(response.headers.get('cache-control')).toBe('no-store, no-transform');
    expect(response.headers.get('x-request-id')).toMatch(/^[\da-f-]{36}$/);
    expect(await response.text()).toBe(
      ':\n\nevent: next\ndata: {"data":{"employee":{"name":"John Doe"}}}\n\nevent: complete\ndata:\n\n',
    );
  });

  test('can be opened by GET, as EventSource does, except for mutations', async () => {
    const { text } = read(await get(watch));
    await waitFor('the first event arrives', () => text().includes('"CURRENT"'));
    gateway.replicaSet.loseLeader();
    await waitFor('the second event arrives', () => text().includes('"LOST"'));
    const refused = await get(removal);
    expect([refused.status, await codesOf(refused)]).toEqual([405, ['METHOD_NOT_ALLOWED']]);
    expect(gateway.replicaSet.writes).toEqual([]);
  });

  test('takes the idempotency key from the header', async () => {
    await (await post({ query: removal }, { ...events, 'idempotency-key': 'mine' })).text();
    expect(JSON.stringify(gateway.replicaSet.writes)).toContain('"mine"');
  });

  test('ends without `complete` when the gateway stops', async () => {
    const { text, ended } = read(await get(watch));
    await waitFor('the first event arrives', () => text().includes('"CURRENT"'));
    await gateway.stop();
    await ended;
    expect(text()).not.toContain('complete');
  });

  test('of a query gets its result while the gateway stops', async () => {
    const gate = new EventEmitter();
    gateway.replicaSet.beforeCall = async () => {
      await once(gate, 'release');
    };
    const { text, ended } = read(await post({ query: '{ employee(id: 1) { name } }' }, events));
    await waitFor('the call waits', () => gateway.replicaSet.calls.length === 1);
    const stopped = gateway.stop();
    gate.emit('release');
    await ended;
    await stopped;
    expect(text()).toContain('John Doe');
    expect(text()).toContain('event: complete');
  });

  test('with a slow client holds only the newest event', async () => {
    const { hostname, port } = new URL(url);
    const copies = Array.from({ length: 300 }, (_, index) => `c${index}: leader { name uri version }`);
    const query = encodeURIComponent(`subscription { leadershipChanged { sequence ${copies.join(' ')} } }`);
    const socket = connect(Number(port), hostname);
    await once(socket, 'connect');
    let text = '';
    socket.on('data', (chunk: Buffer) => {
      text += chunk.toString();
    });
    socket.write(
      `GET /graphql/stream?query=${query} HTTP/1.1\r\nHost: localhost\r\nAccept: text/event-stream\r\n\r\n`,
    );
    await waitFor('the first event arrives', () => text.includes('"sequence":0'));
    socket.pause();
    const changes = 2_000;
    for (let change = 1; change <= changes; change += 1) {
      gateway.replicaSet.elect(change % 2 === 0 ? 'instance001' : 'instance002');
      // One event-loop iteration: a fast client would get each event.
      await new Promise((resolve) => setImmediate(resolve));
    }
    socket.resume();
    await waitFor('the newest event arrives', () => text.includes(`"sequence":${changes},`));
    expect(text.match(/"sequence"/g)?.length).toBeLessThan(changes / 2);
    socket.destroy();
    await waitFor('all subscriptions have ended', () => gateway.replicaSet.listenerCount === 0);
  });
});

describe('a request is rejected', () => {
  test.each<[string, RequestInit & { query?: string }, number, string]>([
    ['that accepts no event stream', {}, 406, 'BAD_REQUEST'],
    ['without a query', { headers: events }, 400, 'BAD_REQUEST'],
    [
      'with variables that are not JSON',
      { headers: events, query: '?query={a}&variables=x' },
      400,
      'BAD_REQUEST',
    ],
    [
      'with a form for a body',
      { method: 'POST', headers: events, body: new URLSearchParams('query={a}') },
      415,
      'UNSUPPORTED_MEDIA_TYPE',
    ],
    ['for a stream of several operations', { method: 'PUT' }, 405, 'METHOD_NOT_ALLOWED'],
    [
      'of a page of another site',
      { headers: { ...events, origin: 'https://example.com' }, query: '?query={__typename}' },
      403,
      'FORBIDDEN',
    ],
    [
      'of a link from elsewhere',
      { headers: { ...events, 'sec-fetch-site': 'cross-site' }, query: '?query={__typename}' },
      403,
      'FORBIDDEN',
    ],
  ])('%s', async (_name, { query = '', ...init }, status, code) => {
    const response = await fetch(url + query, init);
    expect([response.status, await codesOf(response)]).toEqual([status, [code]]);
  });
});
