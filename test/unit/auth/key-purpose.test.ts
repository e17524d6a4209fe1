import { generateKeyPairSync, randomBytes, type KeyObject } from 'node:crypto';
import { SignJWT } from 'jose';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { algorithms } from '../../../src/auth/algorithms.js';
import { RemoteKeys } from '../../../src/auth/remote-keys.js';
import { parseStaticKeys } from '../../../src/auth/static-keys.js';
import { verifyToken, type TokenKeys } from '../../../src/auth/verify-token.js';
import { systemClock } from '../../../src/base/clock.js';
import { silentLog } from '../../../src/observability/log.js';

const pairs = {
  RS256: generateKeyPairSync('rsa', { modulusLength: 2_048 }),
  ES256: generateKeyPairSync('ec', { namedCurve: 'P-256' }),
  EdDSA: generateKeyPairSync('ed25519'),
};
type Name = keyof typeof pairs;
const names: readonly Name[] = ['RS256', 'ES256', 'EdDSA'];

const toJwk = (alg: Name, members: object = {}) => ({
  ...pairs[alg].publicKey.export({ format: 'jwk' }),
  kid: alg,
  ...members,
});

async function verify(keys: TokenKeys, alg: string, key: KeyObject | Uint8Array): Promise<string> {
  const claims = new SignJWT({ iss: 'i', aud: 'a', sub: 'ada' }).setExpirationTime('1h');
  const token = await claims.setProtectedHeader({ alg, kid: alg }).sign(key);
  const rules = { issuers: ['i'], audiences: ['a'], algorithms, clockToleranceMs: 0 };
  const { subject } = await verifyToken(token, { keys, rules, now: new Date() });
  return subject;
}

/** Serves `members` as the key set of a provider. */
function publish(members: readonly object[]) {
  const spy = vi.spyOn(globalThis, 'fetch').mockImplementation(async () => Response.json({ keys: members }));
  onTestFinished(() => spy.mockRestore());
  const log = { ...silentLog, info: vi.fn(), warn: vi.fn() };
  return { keys: new RemoteKeys({ url: new URL('http://127.0.0.1/keys'), clock: systemClock, log }), log };
}

const parseFile = (content: object) => parseStaticKeys(JSON.stringify(content));

const loaders: Record<string, (jwk: object) => TokenKeys> = {
  'alone in a file': (jwk) => parseFile(jwk).keys,
  'in a set in a file': (jwk) => parseFile({ keys: [jwk] }).keys,
  'at a URL': (jwk) => publish([jwk]).keys,
};

describe.each(Object.entries(loaders))('a key %s', (_place, load) => {
  test.each([
    { key_ops: ['sign', 'verify'] },
    { key_ops: ['sign', 'verify'], iss: 'i' },
    { key_ops: ['verify', 'encrypt', 'wrapKey'] },
    { key_ops: ['verify', 'verify'], use: 'sig' },
    { ext: false },
    { ext: 'true' },
    { use: null, key_ops: null, alg: null, d: null },
  ])('with %j verifies tokens', async (members) => {
    for (const alg of names)
      expect(await verify(load(toJwk(alg, members)), alg, pairs[alg].privateKey)).toBe('ada');
  });

  test('that Web Crypto has exported for Ed25519 verifies EdDSA', async () => {
    const keys = load(toJwk('EdDSA', { alg: 'Ed25519', key_ops: ['verify'], ext: true }));
    expect(await verify(keys, 'EdDSA', pairs.EdDSA.privateKey)).toBe('ada');
  });
});

const { p: prime } = pairs.RS256.privateKey.export({ format: 'jwk' });

describe.each([
  [{ use: 'enc' }, 'it is for encryption'],
  [{ key_ops: ['encrypt'] }, 'it is for encryption'],
  [{ use: 1 }, 'its use must be "sig", not 1'],
  [{ key_ops: [] }, 'its key_ops must be a list with "verify"'],
  [{ key_ops: 'verify' }, 'its key_ops must be a list with "verify"'],
  [{ alg: 'RSA-OAEP' }, 'its alg must be RS256 or'],
  [{ alg: 'HS256' }, 'its alg must be RS256 or'],
  [{ p: prime }, 'it contains a private key'],
])('an unusable key %#', (members, reason) => {
  const jwk = toJwk('RS256', members);

  test(`is refused as the only key of a file: ${reason}`, () => {
    expect(() => parseFile(jwk)).toThrow(reason);
    expect(() => parseFile({ keys: [jwk] })).toThrow(reason);
  });

  test('is skipped at a URL, and the log has the reason', async () => {
    const { keys, log } = publish([jwk, toJwk('ES256')]);
    await expect(verify(keys, 'RS256', pairs.RS256.privateKey)).rejects.toThrow('Unknown signing key');
    expect(await verify(keys, 'ES256', pairs.ES256.privateKey)).toBe('ada');
    expect(log[reason === 'it is for encryption' ? 'info' : 'warn']).toHaveBeenCalledWith(
      expect.objectContaining({ keys: [expect.stringContaining(`key 1: ${reason}`)] }),
      'Some keys for token verification are not used',
    );
  });
});

test('a key that lists only sign is used alone in a file, and skipped in a set', async () => {
  const jwk = toJwk('ES256', { key_ops: ['sign'] });
  expect(await verify(parseFile(jwk).keys, 'ES256', pairs.ES256.privateKey)).toBe('ada');
  expect(parseFile({ keys: [jwk, toJwk('EdDSA')] })).toMatchObject({
    algorithms: new Set(['EdDSA']),
    skipped: ['key 1: its key_ops must be a list with "verify"'],
  });
});

test('a secret that lists sign and verify verifies tokens', async () => {
  const secret = randomBytes(32);
  const { keys } = parseFile({ kty: 'oct', k: secret.toString('base64url'), key_ops: ['sign', 'verify'] });
  expect(await verify(keys, 'HS256', secret)).toBe('ada');
});

test('a key of a set supports only the algorithm that it names', () => {
  expect(parseFile({ keys: [toJwk('RS256', { alg: 'PS384' })] }).algorithms).toEqual(new Set(['PS384']));
});

test('an unusable key that the provider adds later is logged', async () => {
  const members = [toJwk('ES256')];
  const { keys, log } = publish(members);
  await keys.fetchAll();
  members.push(toJwk('RS256', { key_ops: [] }));
  await keys.fetchAll();
  expect(log.warn).toHaveBeenCalledOnce();
});
