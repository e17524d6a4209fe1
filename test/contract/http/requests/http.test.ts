import { connect, Server } from 'node:net';
import { EventEmitter, once } from 'node:events';
import { auditServer } from 'graphql-http';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { pino } from 'pino';
import { systemClock } from '../../../../src/base/clock.js';
import { createHttpServer } from '../../../../src/http/server.js';
import { unsharded } from '../../../support/fakes/fake-replica-set.js';
import { spaces } from '../../../support/spaces.js';
import { type GatewayUnderTest, startGateway } from '../gateway-under-test.js';

let gateway: GatewayUnderTest;
beforeAll(async () => {
  gateway = await startGateway({ rows: [[1, 'John Doe', 'Manager', 5000]] });
});
afterAll(() => gateway.stop());

const json = { 'content-type': 'application/json' };
const codesOf = (body: unknown) => JSON.stringify(body).match(/(?<="code":")\w+/g);

async function requestIdFor(headers: Record<string, string>): Promise<string | null> {
  const response = await gateway.post('{ __typename }', {}, headers);
  return response.headers.get('x-request-id');
}

/** Holds up the next calls: `reached` resolves when there is one, `release` lets them go. */
function holdUp({ replicaSet }: GatewayUnderTest): { reached: Promise<unknown>; release: () => void } {
  const gate = new EventEmitter();
  replicaSet.beforeCall = async () => {
    gate.emit('reached');
    await once(gate, 'release');
  };
  return { reached: once(gate, 'reached'), release: () => gate.emit('release') };
}

describe('GraphQL over HTTP', () => {
  test('passes the audit of graphql-http without an error, a warning or a notice', async () => {
    const results = await auditServer({ url: `${gateway.url}/graphql` });
    const failed = results.filter(({ status }) => status !== 'ok').map(({ id, status }) => `${status} ${id}`);
    expect(failed).toEqual([]);
    expect(results.length).toBeGreaterThan(60);
  });

  test('a query by GET is served, and no cache keeps the response', async () => {
    const query = encodeURIComponent('{ employee(id: 1) { name } }');
    const response = await fetch(`${gateway.url}/graphql?query=${query}`);
    expect(await response.json()).toEqual({ data: { employee: { name: 'John Doe' } } });
    expect(response.headers.get('cache-control')).toBe('no-store');
  });

  test.each([
    'subscription { leadershipChanged { term } }',
    'query A { topology { term } } subscription B { topologyChanged { term } }',
  ])('rejects a subscription with 405: %s', async (query) => {
    const response = await fetch(`${gateway.url}/graphql`, {
      method: 'POST',
      headers: json,
      body: JSON.stringify({ query, operationName: query.includes('B') ? 'B' : undefined }),
    });
    expect(response.status).toBe(405);
    expect(response.headers.get('allow')).toBe('GET, POST');
    const body = await response.json();
    expect(body).not.toHaveProperty('data');
    expect(codesOf(body)).toEqual(['METHOD_NOT_ALLOWED']);
  });

  test.each([
    ['query @live { employees { totalCount } }', /^Write subscription \{ live \{/],
    ['subscription { live { employees { totalCount } } }', /^Send the header accept: text\/event-stream/],
  ])('the refusal of %s begins with what to type', async (query, advice) => {
    const { body } = await gateway.post(query);
    expect(body).toMatchObject({ errors: [{ message: expect.stringMatching(advice) }] });
  });

  test.each(['/', '/v1/graphql', '/api/graphql', '/playground'])(
    'a POST to %s is told the path of the API',
    async (path) => {
      const response = await fetch(gateway.url + path, { method: 'POST', headers: json, body: '{}' });
      expect(response.status).toBe(404);
      expect(await response.text()).toContain('POST to /graphql');
    },
  );

  test('rejects a mutation by GET with 405, and applies nothing', async () => {
    const query = encodeURIComponent('mutation { removeEmployee(input: {id: 1}) { employee { id } } }');
    const response = await fetch(`${gateway.url}/graphql?query=${query}`);
    expect(response.status).toBe(405);
    expect(gateway.replicaSet.writes).toEqual([]);
  });

  test.each<[string, string, RequestInit, number, string]>([
    ['a body that is not JSON', '/graphql', { method: 'POST', headers: json, body: '{' }, 400, 'BAD_REQUEST'],
    ['an empty body', '/graphql', { method: 'POST', headers: json, body: '' }, 400, 'BAD_REQUEST'],
    [
      'a body without a query',
      '/graphql',
      { method: 'POST', headers: json, body: '{"a":1}' },
      400,
      'BAD_REQUEST',
    ],
    [
      'a text',
      '/graphql',
      { method: 'POST', headers: { 'content-type': 'text/plain' }, body: '{}' },
      415,
      'UNSUPPORTED_MEDIA_TYPE',
    ],
    [
      'a form',
      '/graphql',
      { method: 'POST', body: new URLSearchParams({ query: '{__typename}' }) },
      415,
      'UNSUPPORTED_MEDIA_TYPE',
    ],
    ['another method', '/graphql', { method: 'PUT', headers: json, body: '{}' }, 405, 'METHOD_NOT_ALLOWED'],
    ['another URL', '/other', {}, 404, 'NOT_FOUND'],
  ])('answers %s in the shape of GraphQL', async (_name, path, init, status, code) => {
    const response = await fetch(gateway.url + path, init);
    const body = await response.json();
    expect([response.status, codesOf(body)]).toEqual([status, [code]]);
    expect(body).toEqual({ errors: [{ message: expect.any(String), extensions: { code } }] });
  });

  test('rejects a document of more than 10,000 tokens', async () => {
    const { body } = await gateway.post(`{ ${'topology { term } '.repeat(2600)} }`);
    expect(codesOf(body)).toEqual(['LIMIT_EXCEEDED']);
  });

  test.each([
    ['query A { topology { term } } query B { topology { term } }', 'OPERATION_RESOLUTION_FAILURE'],
    ['{ topology { salary } }', 'GRAPHQL_VALIDATION_FAILED'],
    ['{', 'GRAPHQL_PARSE_FAILED'],
  ])('names what is wrong with %s', async (query, code) => {
    expect(codesOf((await gateway.post(query)).body)).toEqual([code]);
  });

  test.each([
    ['*/*', 1, 200],
    ['application/json;q=0.9', 1, 200],
    ['application/graphql-response+json', 1, 400],
    // More than are checked: the last error says so.
    ['*/*', 60, 400],
    ['application/json;q=0.9', 60, 400],
    ['application/graphql-response+json', 60, 400],
  ])('accept %s with %i invalid variables: status %i', async (accept, count, status) => {
    const names = Array.from({ length: count }, (_, index) => `v${index}`);
    const declared = names.map((name) => `$${name}: Int!`).join(' ');
    const pages = names.map((name) => `${name}: employees(first: $${name}) { totalCount }`).join(' ');
    const response = await gateway.post(`query (${declared}) { ${pages} }`, {}, { accept });
    expect(response.status).toBe(status);
    expect(Object.keys(response.body)).toEqual(['errors']);
  });

  test('has a request id in every response, that of the client if it is safe in logs', async () => {
    expect(await requestIdFor({})).toMatch(/^[\da-f-]{36}$/);
    expect(await requestIdFor({ 'x-request-id': 'trace:1.a_b-c' })).toBe('trace:1.a_b-c');
    expect(await requestIdFor({ 'x-request-id': 'a b' })).not.toBe('a b');
  });

  test('shows its schema unless introspection is off', async () => {
    const query = '{ __schema { queryType { name } } }';
    expect((await gateway.post(query)).body).toEqual({
      data: { __schema: { queryType: { name: 'Query' } } },
    });
    await using secretive = await startGateway({ settings: { introspection: false } });
    expect(codesOf((await secretive.post(query)).body)).toContain('GRAPHQL_VALIDATION_FAILED');
  });
});

describe('the server', () => {
  test('lets the kernel queue the connections of a mass reconnect', async () => {
    using listen = vi.spyOn(Server.prototype, 'listen');
    await (await startGateway({})).stop();
    expect(listen.mock.calls.flat()).toContainEqual(expect.objectContaining({ backlog: 4_096 }));
  });

  test('rejects with ListenError if the port is in use', async () => {
    const port = Number(new URL(gateway.url).port);
    await expect(startGateway({ settings: { port } })).rejects.toMatchObject({
      name: 'ListenError',
      message: `Cannot listen on 127.0.0.1:${port}: the port is in use: stop the process that uses it, or set PORT to another`,
      cause: { code: 'EADDRINUSE' },
    });
  });

  test('can be stopped before it was started, and several times', async () => {
    const server = createHttpServer({
      spaces,
      shards: unsharded(gateway.replicaSet),
      clock: systemClock,
      logger: pino({ level: 'silent' }),
      settings: { host: '127.0.0.1', port: 0, requestTimeoutMs: 1_000 },
    });
    await Promise.all([server.stop(), server.stop()]);
    await server.stop();
  });

  test('completes requests in flight when it stops, and accepts no new ones', async () => {
    const stopping = await startGateway({ rows: [[1, 'John Doe', 'Manager', 5000]] });
    const { reached, release } = holdUp(stopping);
    const answer = stopping.post('{ employee(id: 1) { name } }');
    await reached;
    const stopped = stopping.stop();
    await expect(fetch(`${stopping.url}/livez`)).rejects.toThrow('fetch failed');
    release();
    expect((await answer).body).toEqual({ data: { employee: { name: 'John Doe' } } });
    await stopped;
  });

  test('stops after stopTimeoutMs although a request has not ended', async () => {
    const stopping = await startGateway({ settings: { stopTimeoutMs: 50 } });
    const { reached } = holdUp(stopping);
    const answer = stopping.post('{ employee(id: 1) { name } }');
    const failed = expect(answer).rejects.toThrow('fetch failed');
    await reached;
    await stopping.stop();
    await failed;
  });

  test('serves others after a client disconnected in the middle of a request', async () => {
    const { hostname, port } = new URL(gateway.url);
    const socket = connect(Number(port), hostname);
    await once(socket, 'connect');
    socket.write(
      'POST /graphql HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: 50\r\n\r\n{"q',
    );
    socket.destroy();
    expect((await gateway.post('{ topology { term } }')).body).toEqual({ data: { topology: { term: 1 } } });
  });
});
