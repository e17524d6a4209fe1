import { request, type IncomingMessage } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { gunzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { startGateway } from '../gateway-under-test.js';

const rows = Array.from({ length: 200 }, (_, at) => [at + 1, `Zoë ${at}`, 'Developer', at] as const);

async function get(url: string, first: number, headers: Record<string, string>) {
  const query = encodeURIComponent(`{ employees(first: ${first}) { nodes { id name position salary } } }`);
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    request(`${url}/graphql?query=${query}`, { headers, agent: false }, resolve).on('error', reject).end();
  });
  return { headers: response.headers, body: await buffer(response) };
}

test('a large response is compressed for a client that asks, and varies by that and by the origin', async () => {
  await using gateway = await startGateway({ rows, settings: { compression: true } });
  const origin = 'http://localhost:5173';
  const plain = await get(gateway.url, 200, {});
  const { headers, body } = await get(gateway.url, 200, { 'accept-encoding': 'br, gzip', origin });
  expect(headers).toMatchObject({ 'content-encoding': 'gzip', vary: 'origin, accept-encoding' });
  expect(plain.headers.vary).toBe('accept-encoding');
  expect(gunzipSync(body)).toEqual(plain.body);
  expect(body.length).toBeLessThan(plain.body.length / 4);
});

test.each([
  ['a small response', true, 20, { 'accept-encoding': 'gzip' }],
  ['for a client that refuses gzip', true, 200, { 'accept-encoding': 'gzip;q=0, br' }],
  ['an event stream', true, 200, { 'accept-encoding': 'gzip', accept: 'text/event-stream' }],
  ['if it is off', false, 200, { 'accept-encoding': 'gzip' }],
])('nothing is compressed: %s', async (_, compression, first, sent) => {
  await using gateway = await startGateway({ rows, settings: { compression } });
  const { headers, body } = await get(gateway.url, first, sent);
  expect(headers['content-encoding']).toBeUndefined();
  expect(String(body)).toContain('Zoë 19');
});
