import { mkdtemp, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { request } from 'undici';
import { afterEach, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import type { DevelopmentUser, DevelopmentViewer } from '../../../src/auth/viewer.js';
import { StandingWallClock } from '../../support/fakes/manual-clock.js';
import { TokenIssuer } from '../../support/fakes/token-issuer.js';
import { permissions } from '../../support/spaces.js';
import type { GatewayUnderTest } from '../../contract/http/gateway-under-test.js';
import { entryPoints } from '../../contract/auth/entry-points.js';
import {
  developmentTokensOf,
  jwtSettings,
  startGatewayWith,
} from '../../contract/auth/gateway-with-identities.js';

let DATA_DIR: string;
let issuer: TokenIssuer;
beforeEach(async () => {
  DATA_DIR = await mkdtemp(join(tmpdir(), 'development-'));
  issuer = await TokenIssuer.start();
});
afterEach(async () => {
  await issuer.close();
  await rm(DATA_DIR, { recursive: true });
});

const ann: DevelopmentUser = { kind: 'user', sub: 'ann', roles: [], permissions: [], claims: [] };
const operator: DevelopmentUser = { ...ann, permissions: ['cluster:read'] };
const withJwt = () => ({ ...jwtSettings, JWT_JWKS_URL: issuer.url });
const bearer = async (viewer: DevelopmentViewer, environment = {}) =>
  `Bearer ${await developmentTokensOf({ DATA_DIR, ...environment }).sign(viewer)}`;

/** A gateway as under `start`. */
async function start(environment = {}, options: Parameters<typeof startGatewayWith>[1] = {}) {
  const developmentTokens = developmentTokensOf({ DATA_DIR, ...environment }, options.clock);
  const settings = { hostNames: 'any', ...options.settings } as const;
  const { gateway } = await startGatewayWith(environment, { ...options, settings, developmentTokens });
  onTestFinished(() => gateway.stop());
  return gateway;
}

/** Unlike `fetch`, it can set `Host`. */
async function post(
  { url }: GatewayUnderTest,
  path: string,
  sent: { headers: Record<string, string>; body: object },
) {
  const headers = { 'content-type': 'application/json', ...sent.headers };
  const response = await request(url + path, { method: 'POST', headers, body: JSON.stringify(sent.body) });
  return { status: response.statusCode, body: JSON.parse(await response.body.text()) };
}

const remote: readonly Record<string, string>[] = [
  { host: 'staff.example' },
  { 'x-forwarded-for': '127.0.0.1, 192.0.2.1' },
  { 'x-forwarded-host': 'staff.example' },
  { forwarded: 'for=192.0.2.1' },
];

async function identify(viewer: DevelopmentViewer, environment = {}) {
  const tokens = developmentTokensOf({ DATA_DIR, ...environment });
  const identity = await tokens.identify(await bearer(viewer, environment), '127.0.0.1');
  return { ...identity, permissions: permissions.filter((each) => identity.permissions.has(each)) };
}

describe('the identity', () => {
  const ordinary = ['employees:read', 'employees:write'];

  test.each([
    [{}, ordinary],
    [{ roles: ['hr'] }, ordinary],
    [{ permissions: ['employees:read'] }, ['employees:read']],
    [{ permissions: ['default', 'salaries:read'] }, [...ordinary, 'salaries:read']],
  ])('of a user with %j has %j in a project without roles', async (given, expected) => {
    expect((await identify({ ...ann, ...given })).permissions).toEqual(expected);
  });

  test('of a user has its claims, and the permissions of its roles', async () => {
    const settings = { ...withJwt(), JWT_ROLES_CLAIM: 'groups', JWT_ROLE_PERMISSIONS: 'ops=cluster:read' };
    const identity = await identify({ ...ann, roles: ['ops'], claims: ['tenant=acme'] }, settings);
    expect(identity).toMatchObject({ subject: 'ann', permissions: ['cluster:read'] });
    expect(identity.claims).toEqual({ sub: 'ann', tenant: 'acme', groups: ['ops'], exp: expect.any(Number) });
  });

  test('of a visitor has no claims, and no rules apply to an unrestricted one', async () => {
    const visitor = await identify({ kind: 'visitor' });
    expect([visitor.subject, visitor.claims, visitor.permissions]).toEqual(['visitor:127.0.0.1', {}, []]);
    expect(await identify({ kind: 'unrestricted' }, withJwt())).toMatchObject({ claims: null, permissions });
  });
});

describe.each(entryPoints)('$name', ({ connect }) => {
  test('accepts it under start, also beside the tokens of an identity provider', async () => {
    const gateway = await start(withJwt());
    expect(await connect(await start(), await bearer(operator))).toBeNull();
    expect(await connect(gateway, await bearer(operator))).toBeNull();
    expect(await connect(gateway, `Bearer ${await issuer.token()}`)).toBeNull();
    expect(await connect(gateway, null)).toMatchObject({ code: 'UNAUTHENTICATED' });
  });

  test('refuses it under serve, whatever the settings', async () => {
    for (const environment of [{}, withJwt(), { ANONYMOUS_PERMISSIONS: 'cluster:read' }]) {
      await using gateway = (await startGatewayWith({ DATA_DIR, ...environment })).gateway;
      expect((await connect(gateway, await bearer(operator)))?.message).toMatch(
        /only with employee-gateway start/,
      );
    }
  });

  test('refuses that of another project, but still ignores other headers', async () => {
    const gateway = await start();
    const foreign = await bearer(operator, { DATA_DIR: join(DATA_DIR, 'other') });
    expect((await connect(gateway, foreign))?.message).toBe(
      'The token is not valid: run employee-gateway token in this project',
    );
    for (const other of ['Basic YTpi', `Bearer ${await issuer.token()}`, null])
      expect(await connect(gateway, other)).toBeNull();
  });
});

test('it works only for requests of this machine, which can pass a local proxy', async () => {
  const gateway = await start(withJwt());
  const authorization = await bearer(ann);
  const statusOf = async (headers: object) =>
    (
      await post(gateway, '/graphql', {
        headers: { authorization, ...headers },
        body: { query: '{ __typename }' },
      })
    ).status;
  expect(await Promise.all(remote.map(statusOf))).toEqual(remote.map(() => 401));
  expect(await statusOf({ 'x-forwarded-for': '::1', 'x-forwarded-host': 'localhost:5173' })).toBe(200);
});

test('it expires, and ends with its key, which only the owner can read', async () => {
  const clock = new StandingWallClock();
  const gateway = await start({}, { clock });
  const authorization = await bearer(ann);
  const errorOf = async () =>
    (await gateway.post('{ __typename }', {}, { authorization })).body.errors?.[0]?.message;
  const path = join(DATA_DIR, 'development.key');
  expect((await stat(path)).mode & 0o777).toBe(0o600);
  expect(await errorOf()).toBeUndefined();
  clock.skip(31 * 24 * 3_600_000);
  expect(await errorOf()).toMatch(/^The token has expired/);
  await rm(path);
  expect(await errorOf()).toMatch(/^The token is not valid/);
  await writeFile(path, '');
  await expect(bearer(ann)).rejects.toThrow(/it is damaged: delete it/);
});

describe('/local/token', () => {
  const own = { 'x-local-control': '1' };
  const unlocked = async () => ({ ...own, authorization: await bearer({ kind: 'unrestricted' }) });
  const ask = async (gateway: GatewayUnderTest, body: object, headers?: Record<string, string>) =>
    post(gateway, '/local/token', { headers: headers ?? (await unlocked()), body });

  test('lists the choices, and signs a token', async () => {
    const gateway = await start(withJwt());
    expect(await (await fetch(`${gateway.url}/local/token`, { headers: await unlocked() })).json()).toEqual({
      roles: ['hr'],
      permissions: ['default', ...permissions],
      subjects: [],
      hasMoreSubjects: false,
    });
    const authorization = `Bearer ${(await ask(gateway, ann)).body.token}`;
    const { body } = await gateway.post('{ employee(id: 1) { name salary } }', {}, { authorization });
    expect(body.data).toEqual({ employee: { name: 'John Doe', salary: null } });
    expect((await fetch(gateway.url)).headers.has('x-view-as')).toBe(true);
  });

  test.each([
    [{ kind: 'admin' }, /does not describe an identity/],
    [{ ...ann, sub: ' ' }, /the subject needs/],
    [{ ...ann, sub: 'visitor:127.0.0.1' }, /must not begin with visitor:/],
    [{ ...ann, roles: ['rh'] }, /unknown role "rh": use hr$/],
    [
      { ...ann, permissions: ['employee:read'] },
      /unknown permission "employee:read"; did you mean employees:read/,
    ],
    [{ ...ann, claims: [`note=${'a'.repeat(9_000)}`] }, /give fewer claims/],
  ])('explains the mistake of viewer %#', async (viewer, message) => {
    expect(await ask(await start(withJwt()), viewer)).toMatchObject({
      status: 400,
      body: { errors: [{ message: expect.stringMatching(message) }] },
    });
  });

  test('signs only for a client that is unrestricted already', async () => {
    for (const environment of [withJwt(), { ANONYMOUS_PERMISSIONS: 'none' }]) {
      const gateway = await start(environment);
      for (const headers of [own, { ...own, authorization: await bearer(ann) }])
        expect((await ask(gateway, ann, headers)).status).toBe(401);
    }
    expect((await ask(await start(), ann, own)).status).toBe(200);
  });

  test('refuses other machines, host names and pages', async () => {
    const gateway = await start({}, { settings: { corsOrigins: ['http://localhost:5173'] } });
    const others = [...remote, { origin: 'http://localhost:5173' }, { 'sec-fetch-site': 'same-site' }];
    for (const headers of [{}, ...others.map((each) => ({ ...own, ...each }))])
      expect((await ask(gateway, ann, headers)).status).toBe(403);
  });

  test('does not exist under serve, nor without pages', async () => {
    await using served = (await startGatewayWith({})).gateway;
    expect((await ask(served, ann)).status).toBe(404);
    expect((await fetch(served.url)).headers.has('x-view-as')).toBe(false);
    expect((await ask(await start({}, { settings: { pages: [] } }), ann)).status).toBe(404);
  });
});
