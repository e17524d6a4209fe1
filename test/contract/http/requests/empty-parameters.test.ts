import { afterAll, beforeAll, expect, test } from 'vitest';
import { type GatewayUnderTest, startGateway } from '../gateway-under-test.js';
import { openSocket } from '../raw-socket.js';

/* Clients send parameters that they do not use as an empty text or as null: they count as absent, on every transport. */

const query = 'query A { topology { term } }';
const expected = { data: { topology: { term: 1 } } };
const empty = [
  { operationName: '', variables: '', extensions: '' },
  { operationName: null, variables: null, extensions: null },
];

let gateway: GatewayUnderTest;
let withPlugins: GatewayUnderTest;
beforeAll(async () => {
  gateway = await startGateway();
  withPlugins = await startGateway({ plugins: [{}] });
});
afterAll(() => Promise.all([gateway.stop(), withPlugins.stop()]));

const json = { 'content-type': 'application/json' };
const events = { accept: 'text/event-stream' };
const result = /\{"data":.*\}/;

test.each(empty)('by POST, as an event stream, and with plugins: %o', async (parameters) => {
  const body = JSON.stringify({ query, ...parameters });
  for (const { url } of [gateway, withPlugins]) {
    const response = await fetch(`${url}/graphql`, { method: 'POST', headers: json, body });
    expect(await response.json()).toEqual(expected);
  }
  const stream = await fetch(`${gateway.url}/graphql/stream`, {
    method: 'POST',
    headers: { ...json, ...events },
    body,
  });
  expect(JSON.parse(result.exec(await stream.text())?.[0] ?? '')).toEqual(expected);
});

test.each(['', 'null'])('by GET: variables=%s', async (value) => {
  const search = `?query=${encodeURIComponent(query)}&operationName=&variables=${value}&extensions=${value}`;
  for (const { url } of [gateway, withPlugins]) {
    expect(await (await fetch(`${url}/graphql${search}`)).json()).toEqual(expected);
  }
  const stream = await fetch(`${gateway.url}/graphql/stream${search}`, { headers: events });
  expect(JSON.parse(result.exec(await stream.text())?.[0] ?? '')).toEqual(expected);
});

test.each([
  ['graphql-transport-ws', 'subscribe'],
  ['graphql-ws', 'start'],
])('on a WebSocket of the protocol %s', async (protocol, type) => {
  for (const parameters of empty) {
    const socket = await openSocket(gateway.socketUrl, { protocols: [protocol] });
    socket.send({ type: 'connection_init' });
    expect(await socket.next()).toEqual({ type: 'connection_ack' });
    if (protocol === 'graphql-ws') expect(await socket.next()).toEqual({ type: 'ka' });
    socket.send({ id: '1', type, payload: { query, ...parameters } });
    expect(await socket.next()).toMatchObject({ id: '1', payload: expected });
    socket.close();
  }
});

test('an empty text inside the variables stays as it is', async () => {
  const socket = await openSocket(gateway.socketUrl);
  socket.send({ type: 'connection_init' });
  await socket.next();
  const find = 'query ($name: String) { employees(filter: {name: {eq: $name}}) { totalCount } }';
  socket.send({
    id: '1',
    type: 'subscribe',
    payload: { query: find, operationName: '', variables: { name: '' } },
  });
  expect(await socket.next()).toMatchObject({ type: 'next' });
  expect(JSON.stringify(gateway.replicaSet.calls.at(-1))).toContain('""');
  socket.close();
});
