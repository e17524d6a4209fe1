import { EventEmitter, once } from 'node:events';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { identityWith } from '../../../support/fakes/identities.js';
import { type GatewayUnderTest, startGateway } from '../gateway-under-test.js';

/*
 * One event stream for several operations: the single connection mode of graphql-sse, which version 0.1.0 had. transports.test.ts
 * uses it with the protocol's own client.
 */

let gateway: GatewayUnderTest;
let url: string;
beforeEach(async () => {
  gateway = await startGateway({ rows: [[1, 'John Doe', 'Manager', 5000]] });
  url = `${gateway.url}/graphql/stream`;
});
afterEach(() => gateway.stop());

const events = { accept: 'text/event-stream' };
const watch = 'subscription { leadershipChanged { kind } }';
const find = '{ employee(id: 1) { name } }';

type Token = Readonly<Record<string, string>>;

async function reserve(): Promise<Token> {
  const response = await fetch(url, { method: 'PUT' });
  expect(response.status).toBe(201);
  return { 'x-graphql-event-stream-token': await response.text() };
}

const run = (operationId: string, query: string, token: Token) =>
  fetch(url, {
    method: 'POST',
    headers: { 'content-type': 'application/json', ...token },
    body: JSON.stringify({ query, extensions: { operationId } }),
  });

/** The stream as a text that grows. */
async function open(token: Token, signal: AbortSignal | null = null) {
  const { status, body } = await fetch(url, { headers: { ...events, ...token }, signal });
  expect(status).toBe(200);
  let text = '';
  const read = async () => {
    for await (const chunk of body ?? []) text += Buffer.from(chunk).toString();
  };
  return { text: () => text, ended: read().catch(() => undefined) };
}

const hasNoListener = () => gateway.replicaSet.listenerCount === 0;

test('a stream has the results of each operation with its id, until it is cancelled', async () => {
  const token = await reserve();
  const { text } = await open(token);
  expect((await run('1', watch, token)).status).toBe(202);
  expect((await run('2', find, token)).status).toBe(202);
  await waitFor('both have results', () => text().includes('CURRENT') && text().includes('complete'));
  expect(text()).toContain(
    'event: next\ndata: {"id":"2","payload":{"data":{"employee":{"name":"John Doe"}}}}\n\nevent: complete\ndata: {"id":"2"}\n\n',
  );
  expect((await fetch(`${url}?operationId=1`, { method: 'DELETE', headers: token })).status).toBe(200);
  await waitFor('the subscription has ended', hasNoListener);
  expect(text()).not.toContain('event: complete\ndata: {"id":"1"}');
});

test('results wait until the stream is open, also with the token in the URL', async () => {
  const token = await reserve();
  await run('1', find, token);
  const response = await fetch(`${url}?token=${token['x-graphql-event-stream-token']}`, { headers: events });
  const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
  let text = '';
  while (!text.includes('complete')) text += (await reader?.read())?.value ?? '';
  expect(text).toContain('John Doe');
  await reader?.cancel();
});

test('a reservation expires after 3 s, with the operations that wait for it', async () => {
  const token = await reserve();
  await run('1', watch, token);
  expect(gateway.replicaSet.listenerCount).toBe(1);
  await waitFor('the subscription has ended', hasNoListener);
  expect((await fetch(url, { headers: { ...events, ...token } })).status).toBe(404);
});

test('a client can have 100 reservations', async () => {
  await Promise.all(Array.from({ length: 100 }, reserve));
  const response = await fetch(url, { method: 'PUT' });
  expect([response.status, await response.text()]).toEqual([503, expect.stringContaining('OVERLOADED')]);
});

test('a stream is opened once, and an id has one operation at a time', async () => {
  const token = await reserve();
  const { text } = await open(token);
  expect((await fetch(url, { headers: { ...events, ...token } })).status).toBe(409);
  await run('1', watch, token);
  await waitFor('the subscription has a result', () => text().includes('CURRENT'));
  expect((await run('1', watch, token)).status).toBe(409);
  expect((await run('', watch, token)).status).toBe(400);
  expect(gateway.replicaSet.listenerCount).toBe(1);
});

test('a stream does not exist for another subject that knows its token', async () => {
  await using withUsers = await startGateway({
    authenticator: { identify: ({ authorization }) => ({ ...identityWith(), subject: authorization ?? '' }) },
  });
  const address = `${withUsers.url}/graphql/stream`;
  const reserved = await fetch(address, { method: 'PUT', headers: { authorization: 'anna' } });
  const stream = `${address}?token=${await reserved.text()}`;
  expect((await fetch(stream, { headers: { ...events, authorization: 'bert' } })).status).toBe(404);
  expect((await fetch(stream, { headers: { ...events, authorization: 'anna' } })).status).toBe(200);
});

test('a stream has 100 operations at most', async () => {
  const token = await reserve();
  const { text } = await open(token);
  for (let id = 1; id <= 101; id += 1) await run(String(id), watch, token);
  await waitFor('all have results', () => text().match(/^event: next$/gm)?.length === 101);
  expect(text().match(/OVERLOADED/g)).toHaveLength(1);
});

test('the result of a cancelled operation is not that of the next one with its id', async () => {
  const gate = new EventEmitter();
  gateway.replicaSet.beforeCall = async () => void (await once(gate, 'open'));
  const token = await reserve();
  const { text } = await open(token);
  await run('1', find, token);
  await waitFor('the call waits', () => gateway.replicaSet.calls.length === 1);
  await fetch(`${url}?operationId=1`, { method: 'DELETE', headers: token });
  await run('1', watch, token);
  gate.emit('open');
  await waitFor('the next one has a result', () => text().includes('CURRENT'));
  expect(text()).not.toContain('employee');
});

test('all operations end when the client disconnects', async () => {
  const token = await reserve();
  const client = new AbortController();
  const { text } = await open(token, client.signal);
  await run('1', watch, token);
  await waitFor('the subscription has a result', () => text().includes('CURRENT'));
  client.abort();
  await waitFor('the subscription has ended', hasNoListener);
  expect((await run('2', watch, token)).status).toBe(404);
});

test('a stop completes queries, and ends subscriptions and reservations', async () => {
  const gate = new EventEmitter();
  gateway.replicaSet.beforeCall = async () => void (await once(gate, 'open'));
  const token = await reserve();
  await reserve();
  const { text, ended } = await open(token);
  await run('1', watch, token);
  await run('2', find, token);
  await waitFor('the call waits', () => gateway.replicaSet.calls.length === 1);
  const stopped = gateway.stop();
  gate.emit('open');
  await ended;
  await stopped;
  expect(text()).toContain('event: complete\ndata: {"id":"2"}');
  expect(text()).not.toContain('event: complete\ndata: {"id":"1"}');
});

test('runs no mutation by GET', async () => {
  const token = await reserve();
  const query = encodeURIComponent('mutation { removeEmployee(input: {id: 1}) { bookmark } }');
  const response = await fetch(`${url}?query=${query}&extensions={"operationId":"1"}`, { headers: token });
  expect(response.status).toBe(405);
  expect(gateway.replicaSet.writes).toEqual([]);
});
