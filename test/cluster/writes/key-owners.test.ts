import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { writeOperations } from '../../../tools/testkit/private-config.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { type Caller, callerOf } from '../../support/callers.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { audience, issuer, TokenIssuer } from '../../support/fakes/token-issuer.js';
import { startGateway, type TestGateway } from '../../support/gateway.js';
import { callRoute, countOrders, operations, sendWithKey, spaces, writes } from './key-owners.js';

/* An idempotency key belongs to the caller that has used it first, also in a project without rules. */

const cluster = useCluster({ names: ['a1'], adjust: withSettings({ spaces }) });
const reused = 'IDEMPOTENCY_KEY_REUSED';
const permissions = 'orders:read,orders:write';
let tokens: TokenIssuer;
let gateway: TestGateway;
let partnerGateway: TestGateway;

beforeAll(async () => {
  await writeOperations(cluster().definition.path, operations);
  await waitForSchema(cluster());
  tokens = await TokenIssuer.start();
  const keyFile = join(cluster().directory, 'key.json');
  await writeFile(keyFile, JSON.stringify(tokens.newest.publicJwk));
  const settings = {
    JWT_KEY_FILE: keyFile,
    JWT_AUDIENCE: audience,
    JWT_ROLE_PERMISSIONS: `buyer=${permissions}`,
    ANONYMOUS_PERMISSIONS: permissions,
    TRUSTED_PROXIES: '127.0.0.1',
    RATE_LIMIT: '0',
    STOP_TIMEOUT_MS: '100',
  };
  gateway = await startGateway(cluster(), { ...settings, JWT_ISSUER: issuer });
  partnerGateway = await startGateway(cluster(), { ...settings, JWT_ISSUER: 'https://partner.test' });
});
afterAll(() => Promise.all([gateway?.stop(), partnerGateway?.stop(), tokens?.[Symbol.asyncDispose]()]));

const signIn = async (claims: object, { url } = gateway) =>
  callerOf(url, await tokens.token({ claims: { jti: crypto.randomUUID(), roles: ['buyer'], ...claims } }));

function visitFrom(address: string, { url } = gateway): Caller {
  const visitor = callerOf(url);
  return { ...visitor, headers: { ...visitor.headers, 'x-forwarded-for': address } };
}

test.each(writes)('only its sender gets the result of $kind, also with a new token', async (write) => {
  const ann = await signIn({ sub: 'ann' });
  const first = await sendWithKey(ann, write);
  expect(first).toContain(write.result);
  const count = await countOrders(ann);

  const otherAnn = await signIn({ sub: 'ann', iss: 'https://partner.test' }, partnerGateway);
  for (const other of [await signIn({ sub: 'bob' }), otherAnn])
    expect(await sendWithKey(other, write)).toContain(reused);
  expect(await sendWithKey(await signIn({ sub: 'ann' }), write)).toBe(first);
  expect(await countOrders(ann)).toBe(count);
});

test('visitors are one caller, and no user', async () => {
  const [write] = writes;
  const first = await sendWithKey(visitFrom('192.0.2.1'), write, 'of-visitor');
  expect(first).toContain(write.result);
  expect(await sendWithKey(visitFrom('192.0.2.2', partnerGateway), write, 'of-visitor')).toBe(first);

  const ann = await signIn({ sub: 'ann' });
  expect(await sendWithKey(ann, write, 'of-visitor')).toContain(reused);
  await sendWithKey(ann, write, 'of-ann');
  expect(await sendWithKey(visitFrom('192.0.2.1'), write, 'of-ann')).toContain(reused);
});

test.each(['authorization', 'x-api-key', 'x-auth-token', 'cookie'])(
  'a public route gives its response only to the same %s',
  async (name) => {
    const first = await callRoute(gateway, name, { [name]: 'ann' });
    expect(first).toMatchObject({ status: 200 });
    const count = await countOrders(callerOf(gateway.url));

    for (const headers of [{ [name]: 'bob' }, {}])
      expect(await callRoute(gateway, name, headers)).toMatchObject({ status: 422, code: reused });
    const retry = await callRoute(partnerGateway, name, { [name]: 'ann', 'x-forwarded-for': '192.0.2.3' });
    expect(retry).toEqual({ ...first, isReplayed: true });
    expect(await countOrders(callerOf(gateway.url))).toBe(count);
  },
);

const deliver = (signature: string, headers = {}) =>
  callRoute(gateway, 'signed', { 'x-signature': signature, ...headers });

test('a signature that the handler refuses gets no stored response, whatever the status', async () => {
  const replayed = { ...(await deliver('first')), isReplayed: true };

  for (const status of [400, 404, 500])
    expect(await deliver('wrong', { 'x-fail': status })).toMatchObject({ status, isReplayed: false });
  expect(await deliver('second')).toEqual(replayed);
  // These failures can result from the writes of the first request.
  expect(await deliver('second', { 'x-fail': 409 })).toEqual(replayed);
  expect(await deliver('first', { 'x-fail': 404 })).toEqual(replayed);
});
