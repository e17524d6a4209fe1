import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { runChecks } from '../../../src/admin/checks/findings.js';
import { gatherSettingsFacts, settingsChecks } from '../../../src/admin/checks/settings-checks.js';
import { readConfiguration } from '../../../src/config/configuration.js';
import { createSigner, TokenIssuer } from '../../support/fakes/token-issuer.js';
import { jwtSettings, startGatewayWith } from './gateway-with-identities.js';

const server = await TokenIssuer.start();
const directory = await mkdtemp(join(tmpdir(), 'issuers-'));
afterAll(() => Promise.all([server.close(), rm(directory, { recursive: true })]));

const signers = { staff: await createSigner('ES256', 's'), shop: await createSigner('ES256', 'p') };
type Issuer = keyof typeof signers;
const staffKey = { ...signers.staff.publicJwk, iss: 'staff' };
const shopKey = { ...signers.shop.publicJwk, iss: ['shop', 'former-shop'] };
const sources = ['JWT_KEY_FILE', 'JWT_JWKS_URL'] as const;

/** Publishes keys, and resolves to the settings that use them. */
async function publish(keys: object, source: (typeof sources)[number] = 'JWT_KEY_FILE') {
  const path = join(directory, 'keys.json');
  await writeFile(path, JSON.stringify(keys));
  server.answer = (response) => response.end(JSON.stringify(keys));
  return {
    ...jwtSettings,
    JWT_ISSUER: 'staff,shop',
    JWT_ROLE_PERMISSIONS: 'hr=employees:read,employees:write',
    [source]: source === 'JWT_KEY_FILE' ? path : server.url,
  };
}

async function authorize(iss: Issuer, signedBy = iss, header = {}) {
  return {
    authorization: `Bearer ${await server.token({ signer: signers[signedBy], claims: { iss }, header })}`,
  };
}

async function start(keys: object, source?: (typeof sources)[number], environment = {}) {
  const { gateway, logged } = await startGatewayWith({ ...(await publish(keys, source)), ...environment });
  onTestFinished(() => gateway.stop());
  const ask = async (...token: Parameters<typeof authorize>) => {
    const { body } = await gateway.post('{ __typename }', {}, await authorize(...token));
    return body.errors?.[0]?.message ?? 'accepted';
  };
  return { gateway, ask, logged };
}

test.for(sources)('a bound key in %s does not sign for another issuer', async (source) => {
  const { ask } = await start({ keys: [staffKey, shopKey] }, source);
  expect(await ask('staff')).toBe('accepted');
  expect(await ask('shop')).toBe('accepted');
  expect(await ask('staff', 'shop')).toBe('The signing key belongs to another issuer (iss)');
  expect(await ask('staff', 'shop', { kid: undefined })).toBe('The token is not valid');
});

test('two issuers with the same key id do not sign for each other', async () => {
  const { ask } = await start({ keys: [staffKey, { ...shopKey, kid: 's' }] });
  expect(await ask('shop', 'shop', { kid: 's' })).toBe('accepted');
  expect(await ask('staff', 'shop', { kid: 's' })).toBe('The token is not valid');
});

test('a single JWK can be bound', async () => {
  const { ask } = await start(shopKey);
  expect(await ask('shop')).toBe('accepted');
  expect(await ask('staff', 'shop')).toContain('another issuer');
});

const withUnboundKey = { keys: [staffKey, signers.shop.publicJwk] };

test('a gateway does not start with a key file that has a key without iss', async () => {
  await expect(start(withUnboundKey)).rejects.toThrow('1 of 2 keys lack "iss"');
  await expect(start(signers.shop.publicJwk)).rejects.toThrow('1 of 1 keys lack "iss"');
});

test('a fetched key without iss signs for no issuer', async () => {
  const { ask, logged } = await start(withUnboundKey, 'JWT_JWKS_URL');
  expect(await ask('staff')).toBe('accepted');
  expect(await ask('staff', 'shop')).toContain('another issuer');
  expect(await ask('shop')).toContain('another issuer');
  expect(logged.join()).toContain('JWT_SHARED_KEYS=on');
});

test.for(sources)('with JWT_SHARED_KEYS, a key without iss in %s signs for every issuer', async (source) => {
  const { ask } = await start(withUnboundKey, source, { JWT_SHARED_KEYS: 'on' });
  expect(await ask('shop')).toBe('accepted');
  expect(await ask('staff', 'shop')).toBe('accepted');
  expect(await ask('shop', 'staff')).toContain('another issuer');
});

test.for(sources)('check reports an unbound key, and an issuer without a key, in %s', async (source) => {
  const check = async (...keys: readonly object[]) => {
    const facts = await gatherSettingsFacts(await readConfiguration(await publish({ keys }, source)));
    const finding = runChecks(settingsChecks, facts).find(({ item }) => item === 'issuers');
    return `${finding?.level}: ${finding?.text}`;
  };
  expect(await check(staffKey, shopKey)).toBe('ok: staff, shop');
  expect(await check(staffKey, signers.shop.publicJwk)).toMatch(/^error: .*1 of 2 keys lack "iss"/);
  expect(await check(staffKey)).toBe('warning: no key verifies tokens of shop');
});

test('equal subjects of two issuers do not share their rate', async () => {
  const environment = await publish({ keys: [staffKey, shopKey] });
  const { gateway } = await startGatewayWith(environment, { settings: { rateLimit: 1 } });
  onTestFinished(() => gateway.stop());
  const ask = async (iss: Issuer) => (await gateway.post('{ __typename }', {}, await authorize(iss))).status;

  while ((await ask('shop')) === 200);
  expect(await ask('staff')).toBe(200);
});

test('equal subjects of two issuers do not share their connections', async () => {
  const environment = await publish({ keys: [staffKey, shopKey] });
  const { gateway } = await startGatewayWith(environment, { settings: { maxConnectionsPerSubject: 1 } });
  onTestFinished(() => gateway.stop());
  const url = `${gateway.url}/graphql/stream?query=query@live{employee(id:1){id}}`;
  async function openStream(iss: Issuer): Promise<boolean> {
    const response = await fetch(url, {
      headers: { ...(await authorize(iss)), accept: 'text/event-stream' },
    });
    onTestFinished(() => response.body?.cancel());
    return response.ok;
  }

  expect([await openStream('shop'), await openStream('shop')]).toEqual([true, false]);
  expect(await openStream('staff')).toBe(true);
});

test('equal subjects of two issuers do not share a stored result', async () => {
  const { gateway } = await start({ keys: [staffKey, shopKey] });
  const mutation = 'mutation { removeEmployee(input: { id: 1, idempotencyKey: "k" }) { employee { name } } }';
  const remove = async (iss: Issuer) => (await gateway.post(mutation, {}, await authorize(iss))).body;

  const result = { data: { removeEmployee: { employee: { name: 'John Doe' } } } };
  expect(await remove('staff')).toEqual(result);
  expect(await remove('shop')).toMatchObject({
    errors: [{ extensions: { code: 'IDEMPOTENCY_KEY_REUSED' } }],
  });
  expect(await remove('staff')).toEqual(result);
  // This part of the fingerprint must stay as version 0.7.0 has stored it.
  expect(gateway.replicaSet.writes[0]?.request).toMatchObject({ repeatable_by: 'ada' });
});
