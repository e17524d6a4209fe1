import { generateKeyPairSync, randomBytes, type KeyObject } from 'node:crypto';
import { describe, expect, test } from 'vitest';
import { SignJWT } from 'jose';
import { verifyToken } from '../../../src/auth/verify-token.js';
import { parseStaticKeys } from '../../../src/auth/static-keys.js';

const rsa = generateKeyPairSync('rsa', { modulusLength: 2_048 });
const rsaPss = generateKeyPairSync('rsa-pss', { modulusLength: 2_048 });
const ec = generateKeyPairSync('ec', { namedCurve: 'P-384' });
const ed = generateKeyPairSync('ed25519');
const pem = ({ publicKey }: { readonly publicKey: KeyObject }) =>
  publicKey.export({ type: 'spki', format: 'pem' });
const jwk = ({ publicKey }: { readonly publicKey: KeyObject }) => publicKey.export({ format: 'jwk' });
const secret = (bytes: number) => ({ kty: 'oct', k: randomBytes(bytes).toString('base64url') });

const algorithmsIn = (text: string | Buffer | object) => [
  ...parseStaticKeys(
    typeof text === 'string' ? text : Buffer.isBuffer(text) ? String(text) : JSON.stringify(text),
  ).algorithms,
];

describe('a key file', () => {
  test('can have a public key in PEM, a JWK or a JWKS; the key type determines the algorithms', () => {
    const rsaAlgorithms = ['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512'];
    expect(algorithmsIn(pem(rsa))).toEqual(rsaAlgorithms);
    expect(algorithmsIn(jwk(rsa))).toEqual(rsaAlgorithms);
    expect(algorithmsIn(pem(ec))).toEqual(['ES384']);
    expect(algorithmsIn(pem(ed))).toEqual(['EdDSA']);
    expect(algorithmsIn({ keys: [jwk(ec), jwk(ed)] })).toEqual(['ES384', 'EdDSA']);
  });

  test('can have several keys in PEM: a token of each is valid, with or without a key id', async () => {
    const other = generateKeyPairSync('ed25519');
    const text = `Subject: one\n${pem(ed)}\n${pem(ec)}${pem(other)}`;
    const { keys, algorithms } = parseStaticKeys(text);
    expect([...algorithms]).toEqual(['EdDSA', 'ES384']);
    const rules = { issuers: ['i'], audiences: ['a'], algorithms: [...algorithms], clockToleranceMs: 0 };
    for (const { privateKey } of [ed, ec, other]) {
      const alg = privateKey === ec.privateKey ? 'ES384' : 'EdDSA';
      for (const header of [{ alg }, { alg, kid: 'x' }]) {
        const token = new SignJWT({ iss: 'i', aud: 'a', sub: 'ada' }).setProtectedHeader(header);
        const signed = await token.setExpirationTime('1h').sign(privateKey);
        expect(await verifyToken(signed, { keys, rules, now: new Date() })).toMatchObject({ subject: 'ada' });
      }
    }
  });

  test('can have keys in PEM that are not supported beside others', () => {
    const others = [generateKeyPairSync('x25519'), rsaPss];
    const { algorithms, skipped } = parseStaticKeys([ec, ...others].map((pair) => pem(pair)).join(''));
    expect([...algorithms]).toEqual(['ES384']);
    expect(skipped).toEqual([
      'key 2: its curve is not supported',
      'key 3: type "PUBLIC KEY" is not supported',
    ]);
  });

  test('with a key that was cut off has a warning, and the others are used', () => {
    const cut = pem(ed).slice(0, 60);
    for (const text of [pem(ec) + cut, pem(ec) + pem(rsa) + cut]) {
      const { algorithms, skipped } = parseStaticKeys(text);
      expect(algorithms).toContain('ES384');
      expect(skipped).toEqual([
        'a key is incomplete: its END line is missing, or differs from its BEGIN line',
      ]);
    }
  });

  test('can have PEM with other line ends, indented, or in one line', () => {
    const text = pem(ec);
    for (const end of ['\r\n', '\n    ', '\\n', ' '])
      expect(algorithmsIn(text.replaceAll('\n', end))).toEqual(['ES384']);
  });

  test('can have a JWKS with keys that are not supported: they are skipped, with the reason', () => {
    const short = jwk(generateKeyPairSync('rsa', { modulusLength: 1_024 }));
    const keys = [
      jwk(ed),
      { kty: 'AKP', pub: 'x' },
      { kid: 'x' },
      { kty: 'EC', crv: 'P-256' },
      short,
      null,
      { ...jwk(ec), use: 'SIG' },
    ];
    const { algorithms, skipped } = parseStaticKeys(JSON.stringify({ keys }));
    expect([...algorithms]).toEqual(['EdDSA']);
    expect(skipped).toEqual([
      'key 2: type "AKP" is not supported',
      'key 3: it has no type (kty)',
      'key 4: it is not a public key, certificate, JWK or JWKS',
      'key 5: it has 1024 bits; RSA needs 2048',
      'key 6: it has no type (kty)',
      'key 7: its use must be "sig", not "SIG"',
    ]);
  });

  test('supports HS256 only with a JWK of type oct', () => {
    expect(algorithmsIn(secret(32))).toEqual(['HS256', 'HS384', 'HS512']);
  });

  test.each<readonly [string, string | Buffer | object, string]>([
    [
      'a private key in PEM',
      ec.privateKey.export({ type: 'pkcs8', format: 'pem' }),
      'it contains a private key',
    ],
    ['a private JWK', ec.privateKey.export({ format: 'jwk' }), 'it contains a private key'],
    [
      'a private JWK among others',
      { keys: [jwk(rsa), ec.privateKey.export({ format: 'jwk' })] },
      'it contains a private key',
    ],
    ['a damaged key', pem(rsa).replaceAll('A', 'B'), 'it is not a public key, certificate, JWK or JWKS'],
    ['a damaged JWK', { kty: 'EC', crv: 'P-256' }, 'it is not a public key, certificate, JWK or JWKS'],
    [
      'a short RSA key',
      pem(generateKeyPairSync('rsa', { modulusLength: 1_024 })),
      'it has 1024 bits; RSA needs 2048',
    ],
    ['a word', 'correct horse battery staple', 'it is neither PEM nor a JWK or JWKS in JSON'],
    ['nothing', '', 'it is neither PEM nor a JWK or JWKS in JSON'],
    ['a short secret', secret(31), 'a secret needs 32 bytes'],
    ['no secret', { kty: 'oct' }, 'a secret needs 32 bytes'],
    ['a secret among others', { keys: [jwk(ec), secret(32)] }, 'a set must not contain a secret'],
    ['no keys', { keys: [] }, 'the set has no keys'],
    [
      'no usable key',
      { keys: [{ kty: 'AKP' }] },
      'the set has no usable key: key 1: type "AKP" is not supported',
    ],
    [
      'a secret that is not encoded',
      { kty: 'oct', k: 'correct horse battery staple, and some more' },
      '"k" is not base64url: encode the secret',
    ],
  ])('is rejected with %s', (_what, text, reason) => {
    expect(() => algorithmsIn(text)).toThrow(reason);
  });
});
