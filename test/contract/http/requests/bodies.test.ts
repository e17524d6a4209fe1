import { once } from 'node:events';
import { request } from 'node:http';
import { connect } from 'node:net';
import { json as readJson, text as readText } from 'node:stream/consumers';
import { brotliCompressSync, deflateSync, gzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { type GatewayUnderTest, startGateway } from '../gateway-under-test.js';

/* Bodies as clients send them: without a content type, compressed, large. */

let gateway: GatewayUnderTest;
beforeAll(async () => {
  gateway = await startGateway({
    rows: [[1, 'John Doe', 'Manager', 5000]],
    settings: { maxRequestBytes: 150_000 },
  });
});
afterAll(() => gateway.stop());

interface Answer {
  readonly status: number;
  readonly body: unknown;
}

/** By node:http, which adds no headers of its own. */
function post(body: Buffer | string, headers: Readonly<Record<string, string>>): Promise<Answer> {
  return new Promise((resolve, reject) => {
    const sent = request(`${gateway.url}/graphql`, { method: 'POST', headers, agent: false }, (response) => {
      readJson(response).then((read) => resolve({ status: response.statusCode ?? 0, body: read }), reject);
    });
    sent.on('error', reject);
    sent.end(body);
  });
}

const json = { 'content-type': 'application/json' };
const operation = '{"query":"{ topology { term } }"}';
const served = { status: 200, body: { data: { topology: { term: 1 } } } };
const errorOf = (status: number, message: string) => ({ status, body: { errors: [{ message }] } });

describe('a body without a content type', () => {
  test('is read as JSON if a program sends it', async () => {
    expect(await post(operation, {})).toEqual(served);
    expect(await post(operation, { 'transfer-encoding': 'chunked', 'user-agent': 'curl/8.9.1' })).toEqual(
      served,
    );
  });

  const removal = '{"query":"mutation { removeEmployee(input: {id: 1}) { bookmark } }"}';
  const message = 'The body must be JSON: send the header content-type: application/json';

  // `fetch(url, {method: 'POST', mode: 'no-cors', body: new Blob([removal])})` needs no preflight.
  test.each<Readonly<Record<string, string>>>([
    { origin: 'https://elsewhere.example', 'sec-fetch-site': 'cross-site' },
    { origin: 'null' },
    { origin: 'http://localhost:3000' },
    { 'sec-fetch-site': 'same-site' },
    { referer: 'https://elsewhere.example/' },
    { 'user-agent': 'Mozilla/5.0 (X11; Linux x86_64; rv:60.0) Gecko/20100101 Firefox/60.0' },
  ])('is refused if a browser sends it: %o', async (headers) => {
    expect(await post(removal, headers)).toMatchObject(errorOf(415, message));
    expect(gateway.replicaSet.writes).toEqual([]);
  });
});

describe('a compressed body', () => {
  test.each([
    ['gzip', gzipSync],
    ['x-gzip', gzipSync],
    ['deflate', deflateSync],
    ['br', brotliCompressSync],
    ['identity', (text: string) => Buffer.from(text)],
  ])('is read: %s', async (encoding, compress) => {
    expect(await post(compress(operation), { ...json, 'content-encoding': encoding })).toEqual(served);
  });

  test.each([
    [
      'gzip',
      gzipSync(Buffer.alloc(10_000_000, ' ')),
      413,
      'The body may have 150000 bytes at most (MAX_REQUEST_BYTES)',
    ],
    [
      'br',
      brotliCompressSync(Buffer.alloc(10_000_000, ' ')),
      413,
      'The body may have 150000 bytes at most (MAX_REQUEST_BYTES)',
    ],
    ['gzip', Buffer.from(operation), 400, 'The body cannot be decompressed as gzip'],
    ['gzip', gzipSync(operation).subarray(0, 20), 400, 'The body cannot be decompressed as gzip'],
    [
      'zstd',
      Buffer.from(operation),
      415,
      'The body has an unknown content-encoding: use gzip, deflate, br or none',
    ],
  ])('is refused if it is too large or damaged: %s', async (encoding, body, status, message) => {
    expect(await post(body, { ...json, 'content-encoding': encoding })).toMatchObject(
      errorOf(status, message),
    );
  });
});

test('a body up to MAX_REQUEST_BYTES is read, and the error for a larger one names the limit', async () => {
  expect(await post(operation.padEnd(150_000), json)).toEqual(served);
  const message = 'The body may have 150000 bytes at most (MAX_REQUEST_BYTES)';
  expect(await post(operation.padEnd(150_001), json)).toMatchObject(errorOf(413, message));
});

test.each([
  ['application/json', 413],
  ['text/plain', 415],
])(
  'a client that sends all of a refused body before it reads gets the response: %s',
  async (type, status) => {
    const socket = connect({
      port: Number(new URL(gateway.url).port),
      host: '127.0.0.1',
      allowHalfOpen: true,
    });
    const body = operation.padEnd(20_000_000);
    const head = `host: localhost\r\nconnection: close\r\ncontent-type: ${type}\r\ncontent-length: ${body.length}`;
    await once(socket.end(`POST /graphql HTTP/1.1\r\n${head}\r\n\r\n${body}`), 'finish');
    expect(await readText(socket)).toContain(`HTTP/1.1 ${status} `);
  },
);

const withDocument = (length: number): string =>
  JSON.stringify({ query: '{ topology { term } }'.padEnd(length) });

test('a document up to 100 KiB is read, and the error for a longer one says where long values belong', async () => {
  expect(await post(withDocument(102_400), json)).toEqual(served);
  const message = 'A document may have 102400 characters at most: send long values as variables';
  expect(await post(withDocument(102_401), json)).toMatchObject(errorOf(413, message));
});
