import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { ManualClock } from '../../support/fakes/manual-clock.js';
import { createSigner, TokenIssuer, type TokenOptions } from '../../support/fakes/token-issuer.js';
import type { GatewayUnderTest } from '../http/gateway-under-test.js';
import { entryPoints, type Rejection } from './entry-points.js';
import { startGatewayWithIdentities } from './gateway-with-identities.js';

/* Keys at a JWKS URL. The clock is manual. */

const second = 1_000;
const minute = 60 * second;

let clock: ManualClock;
let issuer: TokenIssuer;
let gateway: GatewayUnderTest;
let logged: readonly string[];
beforeEach(async () => {
  clock = new ManualClock();
  issuer = await TokenIssuer.start();
});
afterEach(async () => {
  await gateway.stop();
  await issuer.close();
});

async function start(): Promise<void> {
  ({ gateway, logged } = await startGatewayWithIdentities({ JWT_JWKS_URL: issuer.url }, clock));
}

async function startWithKeys(): Promise<void> {
  await start();
  await waitFor('the keys are fetched', () => logged.includes('Updated the keys for token verification'));
}

/** A token that is valid for a day by the manual clock. */
async function bearer(options: TokenOptions = {}): Promise<string> {
  const exp = Math.floor(clock.date().getTime() / second) + 86_400;
  return `Bearer ${await issuer.token({ ...options, claims: { exp, iat: undefined, ...options.claims } })}`;
}

const [entryPoint] = entryPoints;
async function connect(authorization: string): Promise<Rejection | null> {
  if (entryPoint === undefined) throw new Error('There is no entry point');
  return entryPoint.connect(gateway, authorization);
}

const unavailable = {
  code: 'AUTHENTICATION_UNAVAILABLE',
  message: 'Token verification is temporarily unavailable',
};
const unknownKey = {
  code: 'UNAUTHENTICATED',
  message: 'Unknown signing key (kid)',
};

describe('keys', () => {
  test('are fetched once for concurrent requests', async () => {
    await start();
    const tokens = await Promise.all(Array.from({ length: 20 }, () => bearer()));
    expect(await Promise.all(tokens.map(connect))).toEqual(Array.from({ length: 20 }, () => null));
    expect(issuer.fetches).toBe(1);
  });

  test('are fetched again for a token with a new key', async () => {
    await startWithKeys();
    issuer.signers.push(await createSigner('ES256', 'second'));
    clock.advance(10 * second);
    expect(await connect(await bearer())).toBeNull();
    expect(issuer.fetches).toBe(2);
  });

  test('are fetched at most every 10 s for tokens with an unknown key', async () => {
    await startWithKeys();
    const signer = await createSigner('ES256', 'unknown');
    clock.advance(10 * second);
    for (let count = 0; count < 5; count += 1)
      expect(await connect(await bearer({ signer }))).toEqual(unknownKey);
    expect(issuer.fetches).toBe(2);
  });

  test('that were removed are invalid after 5 minutes, also for cached tokens', async () => {
    await startWithKeys();
    const token = await bearer();
    expect(await connect(token)).toBeNull();
    issuer.signers.splice(0, 1, await createSigner('ES256', 'second'));
    clock.advance(5 * minute + 1);
    // The refresh runs in the background.
    expect(await connect(token)).toBeNull();
    await waitFor(
      'the keys are fetched again',
      () => logged.filter((line) => line.startsWith('Updated')).length === 2,
    );
    expect(await connect(token)).toEqual(unknownKey);
    expect(await connect(await bearer())).toBeNull();
  });

  test('are all tried for a token without kid', async () => {
    issuer.signers.push(await createSigner('ES256', 'second'));
    await start();
    const [first] = issuer.signers;
    const nameless = { header: { kid: undefined } };
    expect(await connect(await bearer(nameless))).toBeNull();
    expect(await connect(await bearer({ ...nameless, ...(first && { signer: first }) }))).toBeNull();
    const signer = await createSigner('ES256', 'unknown');
    expect(await connect(await bearer({ ...nameless, signer }))).toMatchObject({ code: 'UNAUTHENTICATED' });
  });
});

test('a key of an unknown type and a malformed one leave the others valid, with a warning', async () => {
  const keys = [{ kty: 'AKP', kid: 'new', alg: 'ML-DSA-44' }, null, issuer.newest.publicJwk];
  issuer.answer = (response) => response.end(JSON.stringify({ keys }));
  await startWithKeys();
  expect(await connect(await bearer())).toBeNull();
  expect(logged).toContain('Some keys for token verification are not used');
});

describe('while the JWKS URL is unavailable', () => {
  test.each(entryPoints)('$name returns AUTHENTICATION_UNAVAILABLE', async ({ connect: connectTo }) => {
    await issuer.close();
    await start();
    expect(await connectTo(gateway, await bearer())).toEqual(unavailable);
  });

  test('tokens with a known key are valid for an hour', async () => {
    await startWithKeys();
    const [token, another] = [await bearer(), await bearer({ claims: { sub: 'grace' } })];
    expect(await connect(token)).toBeNull();
    await issuer.close();
    clock.advance(60 * minute);
    expect(await connect(token)).toBeNull();
    expect(await connect(another)).toBeNull();
    clock.advance(1);
    expect(await connect(token)).toEqual(unavailable);
    expect(await connect(another)).toEqual(unavailable);
  });

  test('a token with an unknown key is not rejected as invalid', async () => {
    await startWithKeys();
    const signer = await createSigner('ES256', 'second');
    await issuer.close();
    clock.advance(10 * second);
    expect(await connect(await bearer({ signer }))).toEqual(unavailable);
    expect(await connect(await bearer())).toBeNull();
  });

  test('the next fetch is after a second', async () => {
    await issuer.close();
    await start();
    await waitFor('a fetch has failed', () =>
      logged.includes('Cannot fetch the keys for token verification'),
    );
    await issuer.listen();
    expect(await connect(await bearer())).toEqual(unavailable);
    expect(issuer.fetches).toBe(0);
    clock.advance(second);
    expect(await connect(await bearer())).toBeNull();
    expect(logged).toEqual([
      'Cannot fetch the keys for token verification',
      'Fetched the keys for token verification again',
      'Updated the keys for token verification',
    ]);
  });
});

test.each<readonly [string, TokenIssuer['answer']]>([
  ['is an error', (response) => response.writeHead(500).end('{"keys":[]}')],
  ['leads elsewhere', (response) => response.writeHead(302, { location: '/elsewhere' }).end()],
  ['is no JSON', (response) => response.end('<html>')],
  ['is no set of keys', (response) => response.end('{"keys":{}}')],
  ['is endless', (response) => void endless(response)],
  ['breaks off', (response) => response.write('{"keys":', () => response.destroy())],
  ['does not come', () => {}],
])('an answer that %s leaves tokens unchecked, and the gateway as it was', async (_what, answer) => {
  issuer.answer = answer;
  await start();
  expect(await connect(await bearer())).toEqual(unavailable);
  expect((await fetch(`${gateway.url}/livez`)).status).toBe(200);
});

async function endless(response: Parameters<TokenIssuer['answer']>[0]): Promise<void> {
  const spaces: Readable = new Readable({ read: () => spaces.push(' '.repeat(65_536)) });
  // Ends when the gateway disconnects.
  await pipeline(spaces, response).catch(() => {});
}
