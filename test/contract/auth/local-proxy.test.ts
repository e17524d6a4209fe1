import { afterAll, expect, onTestFinished, test } from 'vitest';
import { combineAuthenticators } from '../../../src/auth/combine-authenticators.js';
import { route } from '../../../src/extensions/api.js';
import type { LocalNodeControl } from '../../../src/http/local-nodes.js';
import { parseRoutes } from '../../support/routes.js';
import { startGateway } from '../http/gateway-under-test.js';
import { openSocket } from '../http/raw-socket.js';
import { developmentTokensOf } from './gateway-with-identities.js';

/* The requests are those of a proxy on this machine that has rewritten `Host`. */

type HeaderValues = Readonly<Record<string, string>>;

const localNodes: LocalNodeControl = { list: async () => [], act: async () => 'done' };
const routes = parseRoutes({
  report: route({ method: 'GET', path: '/report', permission: 'employees:read' }, () => new Response('ok')),
  hook: route({ method: 'POST', path: '/hook', public: true }, () => new Response('ok')),
});

function start({ trustedProxies = [] as string[], dangerouslyAllowUnauthenticated = false } = {}) {
  const settings = { anonymousPermissions: null, trustedProxies, dangerouslyAllowUnauthenticated };
  return startGateway({
    authenticator: combineAuthenticators({ tokens: null, development: null }, settings),
    developmentTokens: developmentTokensOf({}),
    settings: { trustedProxies },
    localNodes,
    routes,
  });
}

const gateway = await start();
afterAll(() => gateway.stop());

const query = '{ employees { totalCount } }';
const remoteClient = { 'x-forwarded-for': '192.0.2.1' };

async function getStatus(url: string, headers: HeaderValues, request: RequestInit = {}): Promise<number> {
  const response = await fetch(url, { ...request, headers });
  await response.body?.cancel();
  return response.status;
}

test.for<HeaderValues>([
  remoteClient,
  { 'x-forwarded-for': '127.0.0.1, 192.0.2.1' },
  { 'x-forwarded-for': '192.0.2.1, 127.0.0.1' },
  { 'x-forwarded-for': 'unknown' },
  { 'x-forwarded-for': '127.0.0.1', 'x-real-ip': '192.0.2.1' },
  { forwarded: 'for=192.0.2.1;proto=https' },
  { forwarded: 'for=127.0.0.1, For="[2001:db8::1]:4711"' },
  { forwarded: 'for=_hidden' },
  { forwarded: 'for=127.0.0.1;host=api.example' },
  { forwarded: 'proto=https' },
  { 'x-real-ip': '192.0.2.1' },
  { 'x-client-ip': '192.0.2.1' },
  { 'true-client-ip': '192.0.2.1' },
  { 'cf-connecting-ip': '192.0.2.1' },
  { 'x-envoy-external-address': '192.0.2.1' },
  { 'x-forwarded-host': 'api.example' },
  { 'x-forwarded-proto': 'https' },
  { via: '1.1 proxy' },
])('a request with %o does not get the permissions of the developer', async (headers) => {
  const { status, body } = await gateway.post(query, {}, headers);
  expect(status).toBe(401);
  expect(body.errors?.[0]?.message).toContain('proxy');
});

test.for<HeaderValues>([
  // A forwarded port of a dev container, of WSL or of SSH.
  {},
  // The development server of a front end.
  { 'x-forwarded-for': '::1', 'x-forwarded-host': 'localhost:5173', 'x-forwarded-proto': 'http' },
  { 'x-forwarded-host': 'localhost:3000', 'x-forwarded-proto': 'http' },
  { 'x-forwarded-for': '127.0.0.1:50000', 'x-real-ip': '::ffff:127.0.0.1', via: '1.1 Caddy' },
  { forwarded: 'for="[::1]:50000";host="localhost:5173";proto=http' },
])('a request with %o is local', async (headers) => {
  expect((await gateway.post(query, {}, headers)).body).toEqual({ data: { employees: { totalCount: 0 } } });
});

test.for([
  `/graphql?query=${encodeURIComponent(query)}`,
  `/graphql/stream?query=${encodeURIComponent(query)}`,
  '/export/employees.csv',
  '/routes/report',
  '/schema.graphql',
  '/operations.json',
  '/local/nodes',
])('a remote client cannot GET %s', async (path) => {
  const accept = path.includes('/stream') ? 'text/event-stream' : '*/*';
  expect(await getStatus(gateway.url + path, { accept })).toBe(200);
  expect(await getStatus(gateway.url + path, { accept, ...remoteClient })).toBe(401);
});

test.for([
  ['/import/employees.csv', 401],
  ['/local/nodes/instance001/kill', 401],
  ['/local/token', 403],
  ['/routes/hook', 200],
] as const)('a remote client that posts to %s gets %i', async ([path, status]) => {
  const headers = { ...remoteClient, 'x-local-control': '1', 'content-type': 'application/json' };
  expect(await getStatus(gateway.url + path, headers, { method: 'POST', body: '{}' })).toBe(status);
});

test.for(['graphql-transport-ws', 'graphql-ws'])('a remote client cannot use %s', async (protocol) => {
  const socket = await openSocket(gateway.socketUrl, { protocols: [protocol], headers: remoteClient });
  socket.send({ type: 'connection_init' });
  expect(await socket.next().catch(() => null)).not.toMatchObject({ type: 'connection_ack' });
  expect(await socket.closed).toMatchObject({ code: 4403, reason: expect.stringContaining('proxy') });
});

test('a remote client does not see the leader in /readyz', async () => {
  const response = await fetch(`${gateway.url}/readyz`, { headers: remoteClient });
  expect(await response.json()).toEqual({ status: 'ready' });
});

test('with TRUSTED_PROXIES, no request is local', async () => {
  const behindProxy = await start({ trustedProxies: ['10.0.0.0/8'] });
  onTestFinished(() => behindProxy.stop());
  expect((await behindProxy.post(query)).status).toBe(401);
  expect((await behindProxy.post(query, {}, { 'x-forwarded-for': '127.0.0.1' })).status).toBe(401);
});

test.for([
  { trustedProxies: [], headers: remoteClient },
  { trustedProxies: ['127.0.0.1'], headers: {} },
])('DANGEROUSLY_ALLOW_UNAUTHENTICATED opens the API to %o, but not the processes', async (setup) => {
  const open = await start({ ...setup, dangerouslyAllowUnauthenticated: true });
  onTestFinished(() => open.stop());
  expect((await open.post(query, {}, setup.headers)).status).toBe(200);
  expect(await getStatus(`${open.url}/local/nodes`, setup.headers)).toBe(403);
});
