import { constants, gunzipSync } from 'node:zlib';
import { request } from 'undici';
import { expect, test } from 'vitest';
import { startGateway } from '../http/gateway-under-test.js';

const rows = Array.from({ length: 3_000 }, (_, at) => [at + 1, `Employee ${at}`, 'Worker', at]);
const download = (url: string, encoding: string) =>
  request(`${url}/export/employees.csv`, { headers: { 'accept-encoding': encoding } });

test('an export has gzip for a client that accepts it', async () => {
  await using gateway = await startGateway({ rows, settings: { compression: true } });
  const plain = await download(gateway.url, 'identity');
  const expected = Buffer.from(await plain.body.arrayBuffer());
  const { headers, body } = await download(gateway.url, 'gzip');
  expect(headers).toMatchObject({
    'content-encoding': 'gzip',
    vary: expect.stringContaining('accept-encoding'),
  });
  expect(gunzipSync(await body.arrayBuffer()).equals(expected)).toBe(true);
});

test('a compressed export that fails has its marker, and no valid end', async () => {
  await using gateway = await startGateway({ rows, settings: { compression: true } });
  gateway.replicaSet.beforeCall = () => {
    if (gateway.replicaSet.calls.length > 3) throw new Error('Broken');
  };
  const { body } = await download(gateway.url, 'gzip');
  const parts: Buffer[] = [];
  body.on('data', (part: Buffer) => parts.push(part)).on('error', () => {});
  await new Promise((resolve) => body.on('close', resolve));
  const received = Buffer.concat(parts);
  expect(String(gunzipSync(received, { finishFlush: constants.Z_SYNC_FLUSH }))).toContain('#INCOMPLETE');
  expect(() => gunzipSync(received)).toThrow('unexpected end of file');
});
