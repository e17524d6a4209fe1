import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { WebSocket } from 'ws';
import { UnauthenticatedError } from '../../../../src/auth/errors.js';
import type { Authenticator } from '../../../../src/auth/identity.js';
import { withPermissions } from '../../../support/fakes/identities.js';
import { type GatewayUnderTest, startGateway } from '../gateway-under-test.js';

/* Pages of other origins: only those of CORS_ORIGINS may use the API. */

const friend = 'https://staff.example';
const stranger = 'https://elsewhere.example';

let gateway: GatewayUnderTest;
beforeAll(async () => {
  gateway = await startGateway({ settings: { corsOrigins: [friend], hostNames: 'any' } });
});
afterAll(() => gateway.stop());

const operation = { method: 'POST', body: JSON.stringify({ query: '{ topology { term } }' }) };
const json = { 'content-type': 'application/json' };

const preflight = (origin: string, path = '/graphql', headers = 'authorization') =>
  fetch(gateway.url + path, {
    method: 'OPTIONS',
    headers: {
      origin,
      'access-control-request-method': 'POST',
      'access-control-request-headers': headers,
    },
  });

/** What clients and their instrumentation add to a request. */
const clientHeaders = [
  'authorization',
  'content-type',
  'idempotency-key',
  'retry-attempt',
  'x-request-id',
  'apollo-require-preflight',
  'x-apollo-operation-name',
  'traceparent',
  'tracestate',
  'baggage',
  'sentry-trace',
];

/** The status of an upgrade; 101 when the socket opened. */
function upgrade(
  url: string,
  origin: string,
  headers: Readonly<Record<string, string>> = {},
): Promise<number> {
  const socket = new WebSocket(url, ['graphql-transport-ws'], { origin, headers });
  return new Promise((resolve) => {
    socket.on('error', () => undefined);
    socket.on('unexpected-response', (_request, { statusCode = 0 }) => resolve(statusCode));
    socket.on('open', () => {
      socket.close();
      resolve(101);
    });
  });
}

describe('a page of an origin in CORS_ORIGINS', () => {
  test.each(['/graphql', '/graphql/stream'])(
    'can send operations with a token to %s and read the responses',
    async (path) => {
      const asked = await preflight(friend, path, clientHeaders.join());
      expect(asked.status).toBe(204);
      expect(asked.headers.get('access-control-allow-origin')).toBe(friend);
      const allowed = asked.headers.get('access-control-allow-headers')?.split(', ');
      expect(allowed).toEqual(expect.arrayContaining(clientHeaders));
      expect(asked.headers.get('access-control-allow-credentials')).toBeNull();
      const headers = {
        ...json,
        accept: 'text/event-stream, application/json',
        origin: friend,
        'sec-fetch-site': 'cross-site',
      };
      const answer = await fetch(gateway.url + path, { ...operation, headers });
      expect([answer.status, answer.headers.get('access-control-allow-origin')]).toEqual([200, friend]);
      expect(answer.headers.get('vary')).toMatch(/origin/i);
    },
  );

  test('can open a WebSocket', async () => {
    expect(await upgrade(gateway.socketUrl, friend)).toBe(101);
  });

  test('can read a 401', async () => {
    const authenticator: Authenticator = {
      identify: () => {
        throw new UnauthenticatedError('Send a token');
      },
    };
    await using closed = await startGateway({ authenticator, settings: { corsOrigins: [friend] } });
    const answer = await fetch(`${closed.url}/graphql`, {
      ...operation,
      headers: { ...json, origin: friend },
    });
    expect([answer.status, answer.headers.get('access-control-allow-origin')]).toEqual([401, friend]);
    expect(answer.headers.get('access-control-expose-headers')).toContain('www-authenticate');
  });
});

describe('a page of any other origin', () => {
  test.each([stranger, 'null', `${friend}.elsewhere.example`, 'http://staff.example'])(
    '%s cannot use the API',
    async (origin) => {
      expect((await preflight(origin)).headers.get('access-control-allow-origin')).toBeNull();
      const answer = await fetch(`${gateway.url}/graphql`, { ...operation, headers: { ...json, origin } });
      expect(answer.headers.get('access-control-allow-origin')).toBeNull();
      const headers = { ...json, accept: 'text/event-stream', origin };
      expect((await fetch(`${gateway.url}/graphql/stream`, { ...operation, headers })).status).toBe(403);
      expect(await upgrade(gateway.socketUrl, origin)).toBe(403);
    },
  );

  test.each(['text/plain', 'application/x-www-form-urlencoded', 'multipart/form-data; boundary=x'])(
    'cannot send an operation from a form as %s',
    async (type) => {
      const headers = { 'content-type': type, accept: 'text/event-stream' };
      for (const path of ['/graphql', '/graphql/stream']) {
        expect((await fetch(gateway.url + path, { ...operation, headers })).status).toBe(415);
      }
    },
  );
});

/* Front ends in development have servers of their own, such as Vite on port 5173. */
describe('a page of this machine', () => {
  const pages = ['http://localhost:5173', 'http://127.0.0.1:3000', 'http://[::1]:8080', 'https://localhost'];

  test.each(pages)('%s can use a gateway that serves only this machine', async (origin) => {
    await using local = await startGateway();
    const headers = { origin, 'access-control-request-method': 'POST' };
    for (const path of ['/graphql', '/graphql/stream']) {
      const asked = await fetch(local.url + path, { method: 'OPTIONS', headers });
      expect([asked.status, asked.headers.get('access-control-allow-origin')]).toEqual([204, origin]);
      const accept = path === '/graphql' ? 'application/json' : 'text/event-stream';
      const sent = { ...json, accept, origin, 'sec-fetch-site': 'same-site' };
      const answer = await fetch(local.url + path, { ...operation, headers: sent });
      expect([answer.status, answer.headers.get('access-control-allow-origin')]).toEqual([200, origin]);
    }
    expect(await upgrade(local.socketUrl, origin)).toBe(101);
  });

  test.each([stranger, 'null', 'file://', 'http://localhost.elsewhere.example', 'http://192.168.0.7:5173'])(
    'is not one of %s',
    async (origin) => {
      await using local = await startGateway();
      const headers = { origin, 'access-control-request-method': 'POST' };
      const asked = await fetch(`${local.url}/graphql`, { method: 'OPTIONS', headers });
      expect([asked.status, asked.headers.get('access-control-allow-origin')]).toEqual([403, null]);
      expect(await upgrade(local.socketUrl, origin)).toBe(403);
    },
  );

  test('cannot stop nodes', async () => {
    const localNodes = { list: async () => [], act: async () => 'done' as const };
    await using local = await startGateway({ localNodes });
    const url = `${local.url}/local/nodes/instance001/kill`;
    const origin = 'http://localhost:5173';
    const asked = await fetch(url, {
      method: 'OPTIONS',
      headers: {
        origin,
        'access-control-request-method': 'POST',
        'access-control-request-headers': 'X-Local-Control,x-request-id',
      },
    });
    expect(asked.headers.get('access-control-allow-headers')).toBe('x-request-id');
    const headers = { origin, 'x-local-control': '1' };
    expect((await fetch(url, { method: 'POST', headers })).status).toBe(403);
  });

  test('needs CORS_ORIGINS where tokens are required: the response and the log say so, once', async () => {
    await using open = await startGateway({ settings: { hostNames: 'any' } });
    const message =
      'Pages of http://localhost:5173 cannot use this gateway: add their origin to CORS_ORIGINS';
    const headers = { origin: 'http://localhost:5173', 'access-control-request-method': 'POST' };
    const asked = await fetch(`${open.url}/graphql`, { method: 'OPTIONS', headers });
    const error = { errors: [{ message, extensions: { code: 'FORBIDDEN' } }] };
    expect([asked.status, await asked.json()]).toEqual([403, error]);
    expect(await upgrade(open.socketUrl, 'http://localhost:5173')).toBe(403);
    expect(open.logged().split(message)).toHaveLength(2);
  });

  // Their servers forward requests with the host name of the gateway, or with their own.
  test.each([
    { host: 'localhost:5173' },
    { 'x-forwarded-host': 'localhost:5173' },
    { 'sec-fetch-site': 'same-origin' },
  ])('can open a WebSocket through its own server: %o', async (headers) => {
    expect(await upgrade(gateway.socketUrl, 'http://localhost:5173', headers)).toBe(101);
  });
});

const from = (site: string, origin?: string) => ({ 'sec-fetch-site': site, ...(origin && { origin }) });

/* urql sends queries by GET, which browsers do for any page without a preflight. */
describe('a query by GET', () => {
  const accept = 'application/graphql-response+json, application/graphql+json, application/json';

  test.each<[string, Record<string, string>, number]>([
    ['of a program', {}, 200],
    ['of a page of this gateway', from('same-origin'), 200],
    ['of a URL that the user entered', from('none'), 200],
    ['of a page in CORS_ORIGINS', from('cross-site', friend), 200],
    ['of another page', from('cross-site', stranger), 403],
    ['of another page on this host', from('same-site', 'http://127.0.0.1:3000'), 403],
    ['of another page, in a browser without Fetch metadata', { origin: stranger }, 403],
    ['of a sandboxed frame', from('cross-site', 'null'), 403],
    ['of a link, an image or a no-cors request', from('cross-site'), 403],
    ['of an image on another port of this host', from('same-site'), 403],
  ])('%s: %o has status %i', async (_, headers, status) => {
    const search = `?query=${encodeURIComponent('{ topology { term } }')}`;
    const query = await fetch(`${gateway.url}/graphql${search}`, { headers: { accept, ...headers } });
    const events = { accept: 'text/event-stream', ...headers };
    const stream = await fetch(`${gateway.url}/graphql/stream${search}`, { headers: events });
    expect([query.status, stream.status]).toEqual([status, status]);
    if (status === 200) expect(await query.json()).toEqual({ data: { topology: { term: 1 } } });
  });
});

test.each(['/graphql', '/graphql/stream', '/livez', '/readyz', '/schema.graphql', '/nothing', '/'])(
  'the response of %s cannot be framed, sniffed or embedded',
  async (path) => {
    const { headers } = await fetch(gateway.url + path);
    expect(headers.get('content-security-policy')).toMatch(/default-src 'none'.*frame-ancestors 'none'/);
    expect(headers.get('x-content-type-options')).toBe('nosniff');
    expect(headers.get('cross-origin-resource-policy')).toBe('same-origin');
  },
);

test('only the pages of the settings are served', async () => {
  await using quiet = await startGateway({ settings: { pages: ['graphiql'], introspection: false } });
  const statusOf = async (path: string) => (await fetch(quiet.url + path)).status;
  expect(
    await Promise.all(['/', '/playground', '/schema.graphql', '/pages/console/assets/x.js'].map(statusOf)),
  ).toEqual([404, 404, 404, 404]);
  expect(await statusOf('/graphiql')).not.toBe(404);
});

test('the processes of the nodes need the permission cluster:manage', async () => {
  const localNodes = { list: async () => [], act: async () => 'done' as const };
  const authenticator = withPermissions('employees:read', 'cluster:read');
  await using limited = await startGateway({ localNodes, authenticator });
  const headers = { 'x-local-control': '1' };
  expect((await fetch(`${limited.url}/local/nodes`)).status).toBe(403);
  const killed = await fetch(`${limited.url}/local/nodes/instance001/kill`, { method: 'POST', headers });
  expect([killed.status, await killed.json()]).toEqual([
    403,
    { problem: 'Controlling local nodes needs the permission cluster:manage' },
  ]);
});
