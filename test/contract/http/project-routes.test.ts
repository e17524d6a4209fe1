import { gzipSync } from 'node:zlib';
import { pino } from 'pino';
import { Registry } from 'prom-client';
import { request as sendRaw } from 'undici';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { combineAuthenticators } from '../../../src/auth/combine-authenticators.js';
import { UnauthenticatedError } from '../../../src/auth/errors.js';
import type { Authenticator } from '../../../src/auth/identity.js';
import { systemClock } from '../../../src/base/clock.js';
import { OperationError, route } from '../../../src/extensions/api.js';
import { logOperations } from '../../../src/observability/operation-log.js';
import { observeOperations } from '../../../src/observability/operation-metrics.js';
import { parseRoutes } from '../../support/routes.js';
import { spaces } from '../../support/spaces.js';
import { startGateway, type GatewayUnderTest } from './gateway-under-test.js';

/* docs/routes.md, without writes. test/long/extensions/routes.test.ts has those. */

const endlessStream = (chunk: Uint8Array) => new ReadableStream({ pull: (stream) => stream.enqueue(chunk) });

const mistakes: Readonly<Record<string, () => Response>> = {
  thrown: () => {
    throw new Error('a secret');
  },
  refused: () => {
    throw new OperationError('COUPON_NOT_FOUND', 'No such coupon', { coupon: 'x' });
  },
  unavailable: () => new Response(null, { status: 503 }),
  noResponse: () => Response.error(),
  header: () => new Response('', { headers: { 'x-a': 'a\u0001' } }),
  large: () => new Response(endlessStream(new Uint8Array(2 ** 20))),
  stalled: () => new Response(new ReadableStream()),
};

const routes = parseRoutes({
  echo: route({ method: ['POST', 'PATCH'], path: '/echo', public: true }, async (request, _db, caller) =>
    Response.json({
      body: Buffer.from(await request.arrayBuffer()).toString('base64'),
      headers: Object.fromEntries(request.headers),
      caller: { ...caller, canRead: caller.has('employees:read') },
    }),
  ),
  item: route({ method: ['GET', 'DELETE'], path: '/items/:id' }, (request, _db, _caller, params) =>
    Response.json({ ...params, color: new URL(request.url).searchParams.get('color') }),
  ),
  latest: route({ method: 'GET', path: '/items/latest' }, () => new Response('latest')),
  withHeaders: route({ method: 'GET', path: '/headers', public: true }, (request) => {
    const headers = [...new URL(request.url).searchParams];
    return new Response(new Uint8Array([0, 255]), { headers });
  }),
  mistake: route({ method: 'GET', path: '/mistakes/:name' }, (_request, _db, _caller, { name }) => {
    return mistakes[name]?.() ?? new Response(null, { status: 404 });
  }),
  form: route(
    { method: 'POST', path: '/form/:how', public: true, forms: true },
    async (request, _db, _caller, { how }) => {
      if (how === 'twice') await request.text();
      if (how === 'clone') await request.clone().json();
      return Response.json(Object.fromEntries(await request.formData()));
    },
  ),
  both: route({ method: ['GET', 'POST'], path: '/both', writes: ['employees'] }, (_request, db) => {
    void db.employees.remove(1);
    return new Response();
  }),
});

/** A token is the list of its permissions. */
const tokens: Authenticator = {
  withoutToken: 'refused',
  identify({ authorization }) {
    if (authorization?.startsWith('Bearer ') !== true) throw new UnauthenticatedError('No token');
    return { subject: 'ann', permissions: new Set(authorization.split(' ')), claims: {}, expiresAt: null };
  },
};
const reader = { authorization: 'Bearer employees:read salaries:read' };

let local: GatewayUnderTest;
let closed: GatewayUnderTest;
beforeAll(async () => {
  local = await startGateway({ routes, settings: { maxRequestBytes: 1000, requestTimeoutMs: 1000 } });
  const corsOrigins = ['https://app.example'];
  closed = await startGateway({ routes, authenticator: tokens, settings: { hostNames: 'any', corsOrigins } });
});
afterAll(() => Promise.all([local.stop(), closed.stop()]));

/** Unlike `fetch`, it sends any header as it is given. */
async function send(gateway: GatewayUnderTest, line: string, options: Parameters<typeof sendRaw>[1] = {}) {
  const [method = '', path = ''] = line.split(' ');
  const { statusCode, headers, body } = await sendRaw(`${gateway.url}/routes${path}`, { ...options, method });
  const text = await body.text();
  const isJson = text.startsWith('{');
  return { status: statusCode, headers, body: isJson ? JSON.parse(text) : text };
}
const sendAs = (how: string, type: string) =>
  send(local, `POST /form/${how}`, { body: 'a=b', headers: { 'content-type': type } });
const withCode = (status: number, code: string) => ({ status, body: { errors: [{ extensions: { code } }] } });

describe('a request', () => {
  test('has decoded parameters and its query, and a literal segment wins', async () => {
    expect((await send(local, 'GET /items/a%2Fb%20%25/?color=red')).body).toEqual({
      id: 'a/b %',
      color: 'red',
    });
    expect(await send(local, 'GET /items/latest')).toMatchObject({
      body: 'latest',
      headers: { connection: 'keep-alive' },
    });
    expect((await send(local, 'DELETE /items/latest')).body).toMatchObject({ id: 'latest' });
    expect((await send(local, 'GET /items/%ff')).status).toBe(400);
  });

  test('gets 404, 405, or the headers of the GET', async () => {
    expect(await send(local, 'GET /items')).toMatchObject(withCode(404, 'NOT_FOUND'));
    expect(await send(local, 'POST /items/1', { body: 'x' })).toMatchObject({
      ...withCode(405, 'METHOD_NOT_ALLOWED'),
      headers: { allow: 'GET, DELETE, HEAD' },
    });
    const headers = { 'content-length': '6', 'cache-control': 'no-store' };
    expect(await send(local, 'HEAD /items/latest')).toMatchObject({ status: 200, headers, body: '' });
  });

  test.each([undefined, 'application/json', 'multipart/form-data', 'no type;;'])(
    'with the content type %s keeps its bytes',
    async (contentType) => {
      const body = gzipSync('{');
      const headers = { 'content-type': contentType, 'content-encoding': 'gzip' };
      const echoed = await send(local, 'POST /echo', { body, headers });
      expect(echoed.body.body).toBe(body.toString('base64'));
      expect(echoed.body.headers['content-type']).toBe(contentType);
      expect(echoed.headers['connection']).toBe('keep-alive');
    },
  );

  test('is limited in size, also without a length', async () => {
    const body = 'x'.repeat(1001);
    expect(await send(local, 'POST /echo', { body })).toMatchObject(withCode(413, 'PAYLOAD_TOO_LARGE'));
    const chunked = { method: 'POST', body: new Blob([body]).stream(), duplex: 'half' } as const;
    expect((await fetch(`${local.url}/routes/echo`, chunked)).status).toBe(413);
  });

  test('of exactly the largest size arrives whole, also without a length', async () => {
    const text = 'x'.repeat(1000);
    for (const body of [text, new Blob([text]).stream()]) {
      const response = await fetch(`${local.url}/routes/echo`, { method: 'POST', body, duplex: 'half' });
      expect(await response.json()).toMatchObject({ body: btoa(text) });
    }
  });

  test('with a body that the handler cannot parse is a bad request', async () => {
    const formType = 'application/x-www-form-urlencoded';
    expect((await sendAs('once', formType)).body).toEqual({ a: 'b' });
    for (const type of ['application/json', 'multipart/form-data', 'multipart/form-data; boundary=x'])
      expect(await sendAs('once', type)).toMatchObject(withCode(400, 'BAD_REQUEST'));
    expect(await sendAs('clone', formType)).toMatchObject(withCode(400, 'BAD_REQUEST'));
    expect(await sendAs('twice', formType)).toMatchObject(withCode(500, 'INTERNAL_SERVER_ERROR'));
  });

  test.each([
    [400, '/routes/100%'],
    [400, '/graphql%ff'],
    [414, `/export/${'a'.repeat(200)}.csv`],
  ])('with a path that the router refuses gets %i in the format of other errors', async (status, path) => {
    const response = await fetch(local.url + path);
    expect({ status: response.status, body: await response.json() }).toMatchObject(
      withCode(status, 'BAD_REQUEST'),
    );
    expect(response.headers.has('x-request-id')).toBe(true);
  });

  test('needs a valid idempotency key', async () => {
    const headers = { 'idempotency-key': 'a b' };
    expect(await send(local, 'POST /echo', { headers })).toMatchObject(withCode(400, 'BAD_USER_INPUT'));
  });

  test.each([
    { trustedProxies: [], reported: 'https', scheme: 'http' },
    { trustedProxies: ['127.0.0.1'], reported: 'https', scheme: 'https' },
    { trustedProxies: ['127.0.0.1'], reported: 'https, http', scheme: 'http' },
    { trustedProxies: ['127.0.0.1', '192.0.2.9'], reported: 'https, http', scheme: 'https' },
  ])(
    'has the scheme $scheme for $reported behind $trustedProxies',
    async ({ trustedProxies, reported, scheme }) => {
      const show = route({ method: 'GET', path: '/url', public: true }, ({ url }) => new Response(url));
      await using gateway = await startGateway({
        routes: parseRoutes({ show }),
        settings: { trustedProxies },
      });
      const headers = { 'x-forwarded-for': '192.0.2.1, 192.0.2.9', 'x-forwarded-proto': reported };
      const response = await fetch(new URL('/routes/url', gateway.url), { headers });
      expect(await response.text()).toContain(`${scheme}://`);
    },
  );

  test('counts towards the rate limit of its address behind a trusted proxy', async () => {
    const clock = { now: () => 0, date: () => new Date() };
    const settings = { rateLimit: 1, trustedProxies: ['127.0.0.1'] };
    await using gateway = await startGateway({ routes, clock, settings });
    const sendFrom = (address: string) =>
      send(gateway, 'POST /echo', { headers: { 'x-forwarded-for': address } });
    expect((await sendFrom('192.0.2.1')).status).toBe(200);
    expect(await sendFrom('192.0.2.1')).toMatchObject(withCode(429, 'RATE_LIMITED'));
    expect((await sendFrom('192.0.2.2')).status).toBe(200);
  });
});

describe('access', () => {
  test('needs a token with the permissions', async () => {
    expect(await send(closed, 'GET /items/1')).toMatchObject(withCode(401, 'UNAUTHENTICATED'));
    const headers = { authorization: 'Bearer other:read' };
    expect(await send(closed, 'GET /items/1', { headers })).toMatchObject(withCode(403, 'FORBIDDEN'));
    expect((await send(closed, 'GET /items/1', { headers: reader })).status).toBe(200);
  });

  test('is refused to a visitor that has the permissions', async () => {
    const settings = { anonymousPermissions: ['employees:read', 'salaries:read'], trustedProxies: [] };
    const authenticator = combineAuthenticators({ tokens, development: null }, settings);
    await using gateway = await startGateway({ routes, authenticator });
    expect(await send(gateway, 'GET /items/1')).toMatchObject(withCode(401, 'UNAUTHENTICATED'));
  });

  test.each(['Basic YTpi', reader.authorization])('to a public route ignores %s', async (authorization) => {
    for (const gateway of [local, closed]) {
      expect((await send(gateway, 'POST /echo', { headers: { authorization } })).body).toMatchObject({
        headers: { authorization },
        caller: { subject: 'visitor:127.0.0.1', claims: {}, canRead: false },
      });
    }
  });

  test.each([{ origin: 'https://other.example' }, { origin: 'null' }, { 'sec-fetch-site': 'cross-site' }])(
    'with %o is refused, except to a public GET',
    async (headers) => {
      for (const line of ['POST /echo', 'POST /both', 'GET /items/1'])
        expect(await send(local, line, { headers })).toMatchObject(withCode(403, 'FORBIDDEN'));
      const link = await send(local, 'GET /headers?access-control-allow-origin=*', { headers });
      expect([link.status, link.headers['access-control-allow-origin']]).toEqual([200, undefined]);
    },
  );

  test('from a page of CORS_ORIGINS includes PATCH, and the headers of the handler', async () => {
    const origin = 'https://app.example';
    const preflight = await send(closed, 'OPTIONS /echo', {
      headers: { origin, 'access-control-request-method': 'PATCH' },
    });
    expect(preflight.headers['access-control-allow-methods']).toContain('PATCH');
    const { headers } = await send(closed, 'GET /headers?x-total=3&vary=accept', { headers: { origin } });
    expect(headers).toMatchObject({ 'access-control-allow-origin': origin, vary: 'origin, accept' });
    expect(headers['access-control-expose-headers']).toContain('x-total');
  });

  test('from a page of CORS_ORIGINS includes the headers of the gateway', async () => {
    const origin = 'https://app.example';
    const { headers } = await send(closed, 'GET /headers?x-total=3', { headers: { origin } });
    expect(String(headers['access-control-expose-headers']).split(', ')).toEqual(
      expect.arrayContaining(['www-authenticate', 'retry-after', 'x-request-id']),
    );
  });

  test('to a local gateway under another host name is only for webhooks', async () => {
    const host = 'tunnel.example';
    expect((await send(local, 'POST /echo', { headers: { host } })).status).toBe(200);
    expect((await send(local, 'POST /echo', { headers: { host, origin: `http://${host}` } })).status).toBe(
      403,
    );
    expect((await send(local, 'POST /both', { headers: { host } })).status).toBe(403);
    expect((await send(local, 'GET /headers', { headers: { host } })).status).toBe(403);
  });
});

describe('a response', () => {
  test('lets its form lead only to the gateway and to CORS_ORIGINS', async () => {
    const { headers } = await fetch(`${closed.url}/routes/form/once`, {
      method: 'POST',
      body: new URLSearchParams('a=b'),
    });
    expect(headers.get('content-security-policy')).toContain("form-action 'self' https://app.example;");
  });

  test('keeps its bytes and its headers, except those that are reserved', async () => {
    const query = 'cache-control=max-age=1&content-length=9&set-cookie=a=b&content-security-policy=x';
    const response = await fetch(`${closed.url}/routes/headers?${query}`);
    expect(new Uint8Array(await response.arrayBuffer())).toEqual(new Uint8Array([0, 255]));
    expect(response.headers.get('cache-control')).toBe('max-age=1');
    expect(response.headers.get('set-cookie')).toBeNull();
    expect(response.headers.get('content-security-policy')).toMatch(/^sandbox /);
    expect(closed.logged()).toContain('dropped: content-security-policy, set-cookie');
  });

  test.each([
    ['/mistakes/thrown', 500, 'INTERNAL_SERVER_ERROR', 'a secret'],
    ['/mistakes/noResponse', 500, 'INTERNAL_SERVER_ERROR', 'mistake must return a Response'],
    ['/mistakes/header', 500, 'INTERNAL_SERVER_ERROR', 'must not have a control character'],
    ['/both', 500, 'INTERNAL_SERVER_ERROR', 'both cannot write in a GET or HEAD request'],
    ['/mistakes/stalled', 504, 'DEADLINE_EXCEEDED', ''],
    ['/mistakes/large', 400, 'LIMIT_EXCEEDED', ''],
    ['/mistakes/refused', 404, 'COUPON_NOT_FOUND', ''],
  ])('for %s is the error %i %s', async (path, status, code, logged) => {
    const response = await send(local, `GET ${path}`);
    expect(response).toMatchObject(withCode(status, code));
    expect(JSON.stringify(response.body)).not.toContain('secret');
    expect(local.logged()).toContain(logged);
  });
});

test('metrics have the name of a route, and nothing that a client chooses', async () => {
  const registry = new Registry();
  await using gateway = await startGateway({ routes, observer: observeOperations(registry, []) });
  for (const line of ['GET /items/chosen', 'GET /chosen', 'GET /mistakes/chosen']) await send(gateway, line);
  const metrics = await registry.metrics();
  expect(metrics).toContain('route_responses_total{route="item",status="2xx"} 1');
  expect(metrics).toContain('route_responses_total{route="mistake",status="4xx"} 1');
  expect(metrics).toContain('operation_duration_seconds_count{transport="http",kind="route"} 2');
  expect(metrics).not.toContain('chosen');
});

test('a status of 500 or more is logged without the path', async () => {
  const lines: string[] = [];
  const logger = pino({}, { write: (line) => lines.push(line) });
  await using gateway = await startGateway({
    routes,
    observer: logOperations({ logger, clock: systemClock, slowMs: 0 }),
  });
  await send(gateway, 'GET /mistakes/unavailable');
  const logged = { level: 40, kind: 'route', operation: 'mistake', method: 'GET', status: 503 };
  expect(lines.map((line) => JSON.parse(line))).toMatchObject([logged]);
  expect(lines.join()).not.toContain('unavailable');
});

test('a reload replaces the routes', async () => {
  await using gateway = await startGateway({ routes });
  await gateway.server.api.replace({ spaces, routes: routes.slice(1) }, async () => {});
  expect((await send(gateway, 'POST /echo')).status).toBe(404);
  expect((await send(gateway, 'GET /items/1')).status).toBe(200);
});
