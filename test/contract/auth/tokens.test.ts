import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { createSigner, TokenIssuer, type TokenOptions } from '../../support/fakes/token-issuer.js';
import type { GatewayUnderTest } from '../http/gateway-under-test.js';
import { overHttp, overLegacySocket, overSocket, overStream } from '../http/transports.js';
import { entryPoints } from './entry-points.js';
import { startGatewayWithIdentities } from './gateway-with-identities.js';

let issuer: TokenIssuer;
let gateway: GatewayUnderTest;
beforeAll(async () => {
  issuer = await TokenIssuer.start();
  ({ gateway } = await startGatewayWithIdentities({ JWT_JWKS_URL: issuer.url }));
});
afterAll(async () => {
  await gateway.stop();
  await issuer.close();
});

const now = () => Math.floor(Date.now() / 1_000);
const unsigned = (header: object, claims: object) =>
  [header, claims].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');

const notValid = 'The token is not valid';

/** Name, value of the header `Authorization`, and message. */
const rejected: readonly (readonly [string, () => Promise<string | null>, string])[] = [
  ['nothing', async () => null, 'Send a token: Authorization: Bearer <token>'],
  ['another scheme', async () => 'Basic YWRhOmFkYQ==', 'Authorization must have the form: Bearer <token>'],
  ['no token', async () => 'Bearer ', 'Authorization must have the form: Bearer <token>'],
  [
    'two tokens',
    async () => `Bearer ${await issuer.token()} ${await issuer.token()}`,
    'Authorization must have the form: Bearer <token>',
  ],
  ['garbage', async () => 'Bearer garbage', notValid],
  ['a long token', async () => `Bearer ${'x'.repeat(16_385)}`, 'The token is too long'],
  ['expired', () => bearer({ claims: { exp: now() - 1 } }), 'The token has expired'],
  ['without an expiry', () => bearer({ claims: { exp: undefined } }), 'The token has no valid expiry (exp)'],
  [
    'with a string as expiry',
    () => bearer({ claims: { exp: 'never' } }),
    'The token has no valid expiry (exp)',
  ],
  [
    'with an expiry beyond the range of Date',
    () => bearer({ claims: { exp: 1e300 } }),
    'The token has no valid expiry (exp)',
  ],
  ['not valid yet', () => bearer({ claims: { nbf: now() + 60 } }), 'The token is not valid yet (nbf)'],
  [
    'of another issuer',
    () => bearer({ claims: { iss: 'https://other.example' } }),
    'The token has another issuer (iss)',
  ],
  ['of no issuer', () => bearer({ claims: { iss: undefined } }), 'The token has another issuer (iss)'],
  [
    'for another audience',
    () => bearer({ claims: { aud: ['payroll'] } }),
    'The token has another audience (aud)',
  ],
  ['for no audience', () => bearer({ claims: { aud: undefined } }), 'The token has no audience (aud)'],
  [
    'for another audience, with an accepted client_id',
    () => bearer({ claims: { aud: 'payroll', client_id: 'employee-gateway' } }),
    'The token has another audience (aud)',
  ],
  [
    'of another client',
    () => bearer({ claims: { aud: undefined, client_id: 'payroll' } }),
    'The token has another audience (client_id)',
  ],
  ['without a subject', () => bearer({ claims: { sub: undefined } }), 'The token has no valid subject (sub)'],
  ['with an empty subject', () => bearer({ claims: { sub: '' } }), 'The token has no valid subject (sub)'],
  [
    'with a subject that is not a string',
    () => bearer({ claims: { sub: { admin: true } } }),
    'The token has no valid subject (sub)',
  ],
  [
    'with a long subject',
    () => bearer({ claims: { sub: 'a'.repeat(257) } }),
    'The token has no valid subject (sub)',
  ],
  [
    'with changed claims',
    async () =>
      (await bearer()).replace(/\.[^.]*\./, `.${Buffer.from('{"sub":"root"}').toString('base64url')}.`),
    notValid,
  ],
  [
    'unsigned',
    async () => `Bearer ${unsigned({ alg: 'none' }, { sub: 'ada' })}.`,
    'Signature algorithm not accepted (alg)',
  ],
  [
    'signed with the text of the public key as a secret',
    signedWithPublicKey,
    'Signature algorithm not accepted (alg)',
  ],
  [
    'signed with an unknown key under a known name',
    async () => bearer({ signer: await createSigner('ES256', 'first') }),
    notValid,
  ],
  [
    'signed with an unknown key',
    async () => bearer({ signer: await createSigner('ES256', 'elsewhere') }),
    'Unknown signing key (kid)',
  ],
  [
    'signed with an algorithm that is not configured',
    async () => bearer({ signer: await createSigner('ES384', 'first') }),
    'Signature algorithm not accepted (alg)',
  ],
];

async function bearer(options: TokenOptions = {}): Promise<string> {
  return `Bearer ${await issuer.token(options)}`;
}

/** A known attack (algorithm confusion): the public key is used as the secret of HS256. */
async function signedWithPublicKey(): Promise<string> {
  const { createHmac } = await import('node:crypto');
  const text = unsigned({ alg: 'HS256', kid: 'first' }, { sub: 'root', exp: now() + 60 });
  const secret = JSON.stringify(issuer.newest.publicJwk);
  return `Bearer ${text}.${createHmac('sha256', secret).update(text).digest('base64url')}`;
}

describe.each(entryPoints)('$name', ({ connect }) => {
  test.each(rejected)('rejects a token: %s', async (_what, show, message) => {
    expect(await connect(gateway, await show())).toEqual({ code: 'UNAUTHENTICATED', message });
  });

  test('accepts a valid token', async () => {
    expect(await connect(gateway, await bearer())).toBeNull();
    expect(await connect(gateway, (await bearer()).replace('Bearer', 'bearer'))).toBeNull();
    expect(
      await connect(gateway, await bearer({ claims: { aud: ['payroll', 'employee-gateway'] } })),
    ).toBeNull();
  });

  test('accepts client_id in a token without aud', async () => {
    const claims = { aud: undefined, client_id: 'employee-gateway' };
    expect(await connect(gateway, await bearer({ claims }))).toBeNull();
  });

  test('accepts a token of 12 KiB', async () => {
    const groups = Array.from({ length: 240 }, () => crypto.randomUUID());
    const authorization = await bearer({ claims: { groups } });
    expect(authorization.length).toBeGreaterThan(12 * 1024);
    expect(await connect(gateway, authorization)).toBeNull();
  });
});

test.each([
  ['http', overHttp],
  ['socket', overSocket],
  ['legacy', overLegacySocket],
  ['streams', overStream],
] as const)('client libraries can send a token over %s', async (_name, open) => {
  const transport = open(gateway, { authorization: await bearer() });
  expect(await transport.run({ query: '{ employee(id: 1) { name } }' })).toEqual([
    { data: { employee: { name: 'John Doe' } } },
  ]);
  transport.dispose();
});

test('WWW-Authenticate has the scheme, and the error of an invalid token', async () => {
  const authorization = await bearer({ claims: { exp: 1 } });
  const [without, wrong] = await Promise.all([
    gateway.post('{ topology { term } }'),
    gateway.post('{ topology { term } }', {}, { authorization }),
  ]);
  expect(without.headers.get('www-authenticate')).toBe('Bearer');
  expect(wrong.headers.get('www-authenticate')).toBe(
    'Bearer error="invalid_token", error_description="The token has expired"',
  );
});

test('health checks need no token', async () => {
  expect((await fetch(`${gateway.url}/livez`)).status).toBe(200);
  expect((await fetch(`${gateway.url}/readyz`)).status).toBe(200);
});

test('the log has neither tokens nor claims', async () => {
  const token = await bearer({ claims: { exp: 1, sub: 'hunter2' } });
  for (const { connect } of entryPoints) await connect(gateway, token);
  expect(gateway.logged()).not.toMatch(/hunter2|eyJ/);
});
