import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createClient } from 'graphql-ws';
import { CompactSign } from 'jose';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { WebSocket } from 'ws';
import { writeOperations, writePrivateConfig } from '../../../tools/testkit/private-config.js';
import { FakeTarantool } from '../../support/fakes/fake-tarantool.js';
import { audience, createSigner, issuer } from '../../support/fakes/token-issuer.js';
import { GatewayProcess } from '../../support/processes/gateway-process.js';

/*
 * The built program reads keys with escapes correctly, as Python and PHP write them. Node.js before 26.15 does not.
 */

const operations = `
import { query, route, t } from 'employee-gateway';

// V8 forgets the keys of an object that it has collected.
const kept = [];
function listKeys(object) {
  kept.push(object);
  return Object.keys(object);
}

const returns = t.list(t.string);
export const keys = query({ args: { value: t.json }, returns }, ({ value }) => listKeys(value));
export const claimKeys = query({ returns }, (_args, _db, { claims }) => listKeys(claims.value));
export const bodyKeys = route({ method: 'POST', path: '/keys', public: true, isolation: 'none' }, async (request) =>
  Response.json({ data: { keys: listKeys(await request.json()) } }));
`;

const signer = await createSigner('ES256', 'first');
let folder: string;
let node: FakeTarantool;
let gateway: GatewayProcess;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'escaped-keys-'));
  node = await FakeTarantool.start();
  const configPath = join(folder, 'config.yaml');
  const addresses = { ports: new Map([['a1', node.port]]) };
  await writePrivateConfig(configPath, { reader: null, addresses, adjust: undefined });
  await writeOperations(configPath, operations);
  await writeFile(join(folder, 'key.json'), JSON.stringify(signer.publicJwk));
  gateway = await GatewayProcess.start(configPath, {
    JWT_ISSUER: issuer,
    JWT_AUDIENCE: audience,
    JWT_KEY_FILE: join(folder, 'key.json'),
    JWT_ROLE_PERMISSIONS: 'hr=employees:read,salaries:read',
  });
});
afterAll(async () => {
  await gateway?.end('SIGKILL');
  await node?.stop();
  await rm(folder, { recursive: true });
});

/** Returns the header `Authorization` for a token whose claim `value` is this JSON text. */
async function authorize(json = 'null'): Promise<string> {
  const claims = `{"iss":"${issuer}","aud":"${audience}","sub":"ada","exp":4000000000,"roles":["hr"],"value":${json}}`;
  const token = new CompactSign(Buffer.from(claims)).setProtectedHeader({ alg: 'ES256', kid: signer.kid });
  return `Bearer ${await token.sign(signer.privateKey)}`;
}

const query = 'query ($value: JSON!) { keys(value: $value) }';
const toBody = (json: string): string => `{"query":"${query}","variables":{"value":${json}}}`;

async function post(path: string, body: string, claimJson?: string): Promise<unknown> {
  const headers = { 'content-type': 'application/json', authorization: await authorize(claimJson) };
  const response = await fetch(gateway.url + path, { method: 'POST', headers, body });
  return response.json();
}

async function get(json: string): Promise<unknown> {
  const parameters = new URLSearchParams({ query, variables: `{"value":${json}}` });
  const headers = { 'content-type': 'application/json', authorization: await authorize() };
  const response = await fetch(`${gateway.url}/graphql?${parameters.toString()}`, { headers });
  return response.json();
}

async function sendOverSocket(json: string): Promise<unknown> {
  // The client would write the variables in its own way.
  class RawSocket extends WebSocket {
    override send(message: string): void {
      super.send(message.replace('"PLACEHOLDER"', json));
    }
  }
  const client = createClient({
    url: `${gateway.url.replace('http', 'ws')}/graphql`,
    webSocketImpl: RawSocket,
    connectionParams: { authorization: await authorize() },
  });
  onTestFinished(() => client.dispose());
  const { value } = await client.iterate({ query, variables: { value: 'PLACEHOLDER' } }).next();
  return value;
}

test.each<[string, (json: string) => Promise<unknown>]>([
  ['a body', (json) => post('/graphql', toBody(json))],
  ['a parameter of GET', get],
  ['a WebSocket', sendOverSocket],
  ['a token', (json) => post('/graphql', '{"query":"{ keys: claimKeys }"}', json)],
  ['the request of a route', (json) => post('/routes/keys', json)],
])('a key with escapes in %s does not become a key that another client has sent', async (name, send) => {
  expect(await send(String.raw`{"${name}":1,"gr\\u0":1}`)).toEqual({ data: { keys: [name, 'gr\\u0'] } });
  expect(await send(String.raw`{"${name}":1,"gr\u00f6\u00dfe":1}`)).toEqual({
    data: { keys: [name, 'größe'] },
  });
});
