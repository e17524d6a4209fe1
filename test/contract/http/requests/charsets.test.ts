import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { WebSocket } from 'ws';
import { type GatewayUnderTest, startGateway } from '../gateway-under-test.js';

/* A text is decoded in its character set or refused. It is never stored garbled. */

let gateway: GatewayUnderTest;
beforeEach(async () => {
  gateway = await startGateway({ rows: [[1, 'José', 'Manager', 5000]] });
});
afterEach(() => gateway.stop());

const body = JSON.stringify({
  query: 'mutation { updateEmployee(input: {id: 1, name: "Zoë"}) { employee { name } } }',
});
const latin1 = Buffer.from(body, 'latin1');
const utf16 = Buffer.from(body, 'utf16le');
const utf16be = Buffer.from(utf16).swap16();

const post = (bytes: Buffer, type: string) =>
  fetch(`${gateway.url}/graphql`, { method: 'POST', headers: { 'content-type': type }, body: bytes });

describe('a body', () => {
  test.each([
    ['UTF-8', Buffer.from(body), ''],
    ['UTF-8 with a byte order mark', Buffer.from(`\uFEFF${body}`), ''],
    ['UTF-8 that is called ASCII', Buffer.from(body), '; charset=us-ascii'],
    ['Latin-1', latin1, '; charset=iso-8859-1'],
    ['Latin-1, quoted', latin1, '; charset="ISO-8859-1"'],
    ['Windows-1252', latin1, ';charset=windows-1252'],
    ['UTF-16', utf16, '; charset=utf-16le'],
    ['UTF-16 in the other byte order', utf16be, '; charset=utf-16be'],
  ])('in %s is decoded', async (_, bytes, parameter) => {
    const response = await post(bytes, `application/json${parameter}`);
    expect(await response.json()).toEqual({ data: { updateEmployee: { employee: { name: 'Zoë' } } } });
  });

  test.each([
    [
      'that is not UTF-8 and names no charset',
      latin1,
      '',
      400,
      /is not UTF-8: encode it so, or name its charset/,
    ],
    ['that is not what it says', latin1, '; charset=utf-8', 400, /is not UTF-8/],
    ['in an unknown charset', latin1, '; charset=klingon', 415, /unknown charset: use UTF-8/],
  ])('%s is refused', async (_, bytes, parameter, status, message) => {
    const response = await post(bytes, `application/json${parameter}`);
    expect([response.status, await response.json()]).toMatchObject([
      status,
      { errors: [{ message: expect.stringMatching(message) }] },
    ]);
    expect(gateway.replicaSet.writes).toEqual([]);
  });
});

const find = (name: string) =>
  fetch(
    `${gateway.url}/graphql?query=%7Bemployees(filter:%7Bname:%7Beq:%22${name}%22%7D%7D)%7BtotalCount%7D%7D`,
  );

describe('a query in a URL', () => {
  test('can have a question mark', async () => {
    expect(await (await find('Who?')).json()).toEqual({ data: { employees: { totalCount: 0 } } });
  });

  test('is UTF-8, and refused in any other encoding', async () => {
    expect(await (await find('Jos%C3%A9')).json()).toEqual({ data: { employees: { totalCount: 1 } } });
    for (const name of ['Jos%E9', 'M%FCller', 'Jos%C3', 'Jos%C3%A9%A9']) {
      const message = 'The URL is not UTF-8: encode its parameters with encodeURIComponent';
      expect(await (await find(name)).json()).toMatchObject({ errors: [{ message }] });
    }
  });
});

async function sendBinary(bytes: Buffer): Promise<string> {
  const socket = new WebSocket(gateway.socketUrl, 'graphql-transport-ws');
  return new Promise((resolve) => {
    socket.on('open', () => socket.send('{"type":"connection_init"}'));
    socket.on('close', (code) => resolve(String(code)));
    socket.on('message', (data: Buffer) => {
      if (data.toString().includes('connection_ack')) return socket.send(bytes);
      resolve(data.toString());
      socket.close();
    });
  });
}

describe('a binary WebSocket message', () => {
  const subscribe = `{"id":"1","type":"subscribe","payload":${body}}`;

  test('is UTF-8, or the socket closes with 1007', async () => {
    expect(await sendBinary(Buffer.from(subscribe))).toContain('"Zoë"');
    expect(await sendBinary(Buffer.from(subscribe, 'latin1'))).toBe('1007');
    expect(gateway.replicaSet.writes).toHaveLength(1);
  });
});
