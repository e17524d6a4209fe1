import { expect, test } from 'vitest';
import { startGateway } from '../http/gateway-under-test.js';

const file = (name: string) => `name,position,salary\n${name},Clerk,1\n`;
const western = Buffer.from(file('Zoë'), 'latin1');

async function check(contentType: string, body: Buffer, query = '') {
  await using gateway = await startGateway();
  const response = await fetch(`${gateway.url}/import/employees.csv?dry-run${query}`, {
    method: 'POST',
    headers: { 'content-type': contentType },
    body: new Uint8Array(body),
  });
  return { status: response.status, text: await response.text() };
}

test.each<[string, Buffer, string?]>([
  ['text/csv; charset=windows-1252', western],
  ['text/csv;header=present;Charset="ISO-8859-1"', western],
  ['text/csv; charset=us-ascii', Buffer.from(file('Zoë'))],
  ['text/csv; charset=windows-1252', Buffer.from(`\uFEFF${file('Zoë')}`)],
  ['text/csv; charset=shift_jis', western, '&encoding=latin1'],
  ['application/json; charset=latin1', Buffer.from('{"name":"Zoë","position":"a","salary":1}', 'latin1')],
  ['application/octet-stream; charset=binary', Buffer.from(file('Zoë'))],
])('a file with the content type %s is decoded', async (contentType, body, query) => {
  expect(await check(contentType, body, query)).toEqual({
    status: 200,
    text: expect.stringContaining('Zoë'),
  });
});

test('an unknown charset is refused', async () => {
  expect(await check('text/csv; charset=ansi', western)).toEqual({
    status: 415,
    text: expect.stringContaining('unknown charset'),
  });
});
