import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { combineAuthenticators } from '../../../src/auth/combine-authenticators.js';
import type { DevelopmentTokens } from '../../../src/auth/development-tokens.js';
import { limitRepeats } from '../../../src/auth/ignored-authorization.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { ManualClock } from '../../support/fakes/manual-clock.js';
import { type GatewayUnderTest, startGateway } from '../http/gateway-under-test.js';
import { overLegacySocket, overSocket, overStream } from '../http/transports.js';
import { developmentTokensOf } from './gateway-with-identities.js';

const selection = '{ employee(id: 1) { salary } }';
const data = { employee: { salary: 5000 } };
const warned = {
  warnings: [
    { code: 'AUTHORIZATION_IGNORED', message: expect.stringContaining('Authorization was ignored') },
  ],
};

let dataDir: string;
let token: string;
let gateway: GatewayUnderTest;
let reported: string[];

function start(development: DevelopmentTokens | null, plugins = [{}]): Promise<GatewayUnderTest> {
  const authenticator = combineAuthenticators(
    { tokens: null, development, warn: (text) => void reported.push(text) },
    { anonymousPermissions: null, trustedProxies: [] },
  );
  return startGateway({ authenticator, plugins, rows: [[1, 'John Doe', 'Manager', 5000]] });
}

beforeAll(async () => {
  dataDir = await mkdtemp(join(tmpdir(), 'ignored-authorization-'));
  const development = developmentTokensOf({ DATA_DIR: dataDir });
  token = await development.sign({ kind: 'visitor' });
  gateway = await start(development, []);
});
beforeEach(() => void (reported = []));
afterAll(async () => {
  await gateway.stop();
  await rm(dataDir, { recursive: true });
});

test.each([
  'TOKEN',
  '<TOKEN>',
  'Bearer <TOKEN>',
  'Bearer "TOKEN"',
  'Bearer Bearer TOKEN',
  'Bearer undefined',
])('the header %s is not ignored in silence', async (form) => {
  const { body } = await gateway.post(selection, {}, { authorization: form.replace('TOKEN', token) });
  expect(body).toEqual({ data, extensions: warned });
  expect(reported).toEqual([warned.warnings[0]?.message]);
  expect(JSON.stringify([body, reported])).not.toContain(token);
});

test('a request without the header, or with a token that is read, gets no warning', async () => {
  expect((await gateway.post(selection)).body).toEqual({ data });
  const { body } = await gateway.post(selection, {}, { authorization: `Bearer ${token}` });
  expect(body).not.toHaveProperty('extensions');
  expect(reported).toEqual([]);
});

test('outside development, only a development token gets the warning', async () => {
  await using served = await start(null);
  expect((await served.post(selection, {}, { authorization: 'Basic YTpi' })).body).toEqual({ data });
  const { body } = await served.post(selection, {}, { authorization: token });
  expect(body).toEqual({ data, extensions: warned });
});

describe.each([
  ['a WebSocket', overSocket],
  ['a legacy WebSocket', overLegacySocket],
  ['an event stream', overStream],
])('on %s', (_, connect) => {
  test.each([selection, `query @live ${selection}`])('the result of %s has the warning', async (query) => {
    const transport = connect(gateway, { authorization: token });
    onTestFinished(() => transport.dispose());
    const { results } = transport.listen({ query });
    await waitFor('a result arrives', () => results.length > 0);
    expect(results[0]).toEqual({ data, extensions: warned });
  });
});

test('the terminal gets each warning once a minute', () => {
  const clock = new ManualClock();
  const warn = limitRepeats((text) => void reported.push(text), clock);
  for (const text of ['a', 'a', 'b']) warn(text);
  clock.advance(60_000);
  warn('a');
  expect(reported).toEqual(['a', 'b', 'a']);
});
