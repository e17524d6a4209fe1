import { execFile } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { createClient } from 'graphql-sse';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { packageRoot } from '../../../src/base/package-root.js';
import { createFetch, type GetToken } from '../../../src/client/client.js';
import { createSocketClient, toPost } from '../../support/clients.js';
import { StandingWallClock } from '../../support/fakes/manual-clock.js';
import { TokenIssuer } from '../../support/fakes/token-issuer.js';
import { startGatewayWithIdentities } from '../auth/gateway-with-identities.js';
import type { GatewayUnderTest } from '../http/gateway-under-test.js';

let issuer: TokenIssuer;
let gateway: GatewayUnderTest;
/** The calls of `tokenOf`. */
let calls: ('known' | 'fresh')[];
let clock: StandingWallClock;
/** The lifetime of the first token, in milliseconds. */
let lifetimeMs: number;
/** The first token; null before the first call. */
let firstToken: Promise<string> | null;
let url: string;
beforeEach(async () => {
  issuer = await TokenIssuer.start();
  clock = new StandingWallClock();
  ({ gateway } = await startGatewayWithIdentities({ JWT_JWKS_URL: issuer.url }, clock));
  url = `${gateway.url}/graphql`;
  calls = [];
  [firstToken, lifetimeMs] = [null, 100];
});
afterEach(async () => {
  await gateway.stop();
  await issuer.close();
});

const tokenOf: GetToken = async ({ fresh }) => {
  calls.push(fresh ? 'fresh' : 'known');
  if (fresh) return issuer.token();
  firstToken ??= issuer.token({ claims: { exp: (clock.date().getTime() + lifetimeMs) / 1_000 } });
  return firstToken;
};

const countRenewals = () => calls.filter((call) => call === 'fresh').length;

const ask = async (operation: object): Promise<unknown> =>
  (await createFetch({ getToken: tokenOf })(url, toPost(operation))).json();

const createStreamClient = () =>
  createClient({ url: `${url}/stream`, fetchFn: createFetch({ getToken: tokenOf }), retry: async () => {} });

const john = { data: { employee: { name: 'John Doe' } } };
const employee = { query: '{ employee(id: "1") { name } }' };
const watch = { query: 'subscription { leadershipChanged { kind } }' };
const current = { data: { leadershipChanged: { kind: 'CURRENT' } } };

test('over HTTP an expired token is renewed once, and a valid one is not', async () => {
  lifetimeMs = 60_000;
  expect(await ask(employee)).toEqual(john);
  expect(calls).toEqual(['known', 'known']);
  [firstToken, lifetimeMs] = [null, -60_000];
  expect(await ask(employee)).toEqual(john);
  expect(countRenewals()).toBe(1);
});

test('an event stream is opened again with a fresh token after its token expires', async () => {
  const results: unknown[] = [];
  for await (const result of createStreamClient().iterate(watch)) {
    results.push(result);
    // The expiry of a token is verified in whole seconds.
    if (results.length === 1) clock.skip(lifetimeMs + 1_000);
    if (results.length === 2) break;
  }
  expect(results).toEqual([current, current]);
  expect(countRenewals()).toBe(1);
});

test('a complete event stream is not opened again', async () => {
  const results: unknown[] = [];
  for await (const result of createStreamClient().iterate(employee)) results.push(result);
  expect(results).toEqual([john]);
});

test('a socket reconnects with a fresh token after its token expires', async () => {
  const client = createSocketClient(url, tokenOf);
  const results: unknown[] = [];
  for await (const result of client.iterate(watch)) {
    results.push(result);
    clock.skip(lifetimeMs);
    if (results.length === 2) break;
  }
  await client.dispose();
  expect(results).toEqual([current, current]);
  expect(countRenewals()).toBe(1);
});

test('a socket asks again for a token that could not be fetched', async () => {
  let failures = 2;
  const client = createSocketClient(url, () =>
    failures-- > 0 ? Promise.reject(new Error('Offline')) : issuer.token(),
  );
  const closes: unknown[] = [];
  client.on('closed', (event) => closes.push(event));
  expect((await client.iterate(employee).next()).value).toEqual(john);
  expect(closes[0]).toMatchObject({ reason: 'No token: Error: Offline' });
  await client.dispose();
});

test('curl reads the token from a file', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'with-token-'));
  try {
    const file = join(directory, 'token');
    await writeFile(file, await issuer.token(), { mode: 0o600 });
    const script = join(packageRoot, 'examples/clients/with-token.sh');
    const { stdout } = await promisify(execFile)('sh', [script, file, url]);
    expect(JSON.parse(stdout)).toEqual(john);
  } finally {
    await rm(directory, { recursive: true });
  }
});
