import { gzipSync } from 'node:zlib';
import { describe, expect, test, vi } from 'vitest';
import { maxRowLength } from '../../../../src/import-export/read/row-file.js';
import { findSpace } from '../../../../src/records/model/space.js';
import { declare } from '../../../support/spaces.js';
import { spaceWith } from '../../spaces/declared.js';
import { read } from './reading.js';

// Some of these compute for a second, and much longer on a busy machine.
vi.setConfig({ testTimeout: 60_000 });

const space = spaceWith(
  { name: 'full_name', type: 'string', multiline: true, is_nullable: true },
  { name: 'price', type: 'decimal', is_nullable: true },
);
const plain = 'id,fullName,price\n1,"Zoë, €",1.5\n2,,2\n';
const utf16 = (text: string) => Buffer.from(text, 'utf16le');

describe.each([1, 65_536])('in chunks of %i bytes', (chunkSize) => {
  test.each<[string, string | Buffer]>([
    ['commas', plain],
    ['a byte order mark and CRLF', `\uFEFF${plain.replaceAll('\n', '\r\n')}`],
    ['CR', plain.replaceAll('\n', '\r')],
    ['UTF-16', utf16(`\uFEFF${plain}`)],
    ['big-endian UTF-16', utf16(`\uFEFF${plain}`).swap16()],
    ['semicolons and sep=', 'sep=;\nid;fullName;price\n1;Zoë, €;1,5\n2;;2'],
    ['tabs', 'id\tfullName\tprice\n1\tZoë, €\t1.5\n2\t\t2'],
    ['a title and empty rows', 'Price, by name;;\n\n;;\nid;fullName;price\n;;\n1;Zoë, €;1,5\n \n2;;2\n\n'],
    ['other headers in another order', 'PRICE , Full Name,Id,\n1.5,"Zoë, €",1,\n2,,2,'],
    ['spaces behind commas', 'id, full_name, price\n1, "Zoë, €", 1.5\n2, , 2'],
    ['quotes around all cells', '\uFEFF"id","fullName","price"\n"1","Zoë, €","1.5"\n"","",""\n"2","","2"'],
  ])('a file with %s has the same rows', async (_, content) => {
    expect(await read(space, content, { chunkSize })).toMatchObject({
      values: [
        [1, 'Zoë, €', '1.5'],
        [2, null, '2'],
      ],
      messages: [],
    });
  });

  test.each([
    ['windows-1252', Buffer.from(plain.replace('€', '\x80'), 'latin1')],
    ['utf-16le', utf16(plain)],
  ] as const)('a file in %s without a mark needs its encoding', async (encoding, content) => {
    const { problems } = await read(space, content, { chunkSize });
    expect(problems).toMatchObject([
      { question: { option: 'encoding', choices: expect.arrayContaining([encoding]) } },
    ]);
    expect((await read(space, content, { chunkSize, encoding })).values[0]).toEqual([1, 'Zoë, €', '1.5']);
  });

  test('lines are counted as in an editor', async () => {
    const { lines, messages } = await read(space, 'Title\r\nid,fullName\r\n1,"a\r\nb\nc"\r\n\r\nx,5" disk', {
      chunkSize,
    });
    expect(lines).toEqual([3, 7]);
    expect(messages).toEqual(['7 id: "x" must be a whole number, without words or units']);
  });

  test('a file that is not UTF-8 is a question that names its first such line', async () => {
    const mixed = Buffer.concat([Buffer.from('fullName\r\nZoë\r\n'), Buffer.from('Zoë', 'latin1')]);
    expect((await read(space, mixed, { chunkSize })).problems).toMatchObject([
      {
        line: 3,
        message: expect.stringContaining('name its encoding with --encoding'),
        question: { option: 'encoding' },
      },
    ]);
  });
});

test.each<[string | Buffer, string]>([
  ['PK\x03\x04\x14\0', 'null null: The workbook is damaged'],
  [gzipSync(plain), 'null null: The file is compressed with gzip'],
  [Buffer.alloc(100, 1), 'null null: The file is not a text file'],
  ['\n', 'null null: The file is empty'],
  ['1,Ada,2', '1 null: The file has no header: name the field of each column in --columns'],
  ['1,Ada,2\nid,fullName,price', '1 null: This row is above the header in line 2'],
  [
    'id,nme\n1,a',
    '1 nme: "nme" is not a field of things: map it to one of id, fullName, price with --columns "nme=FIELD", or skip it with --ignore "nme"',
  ],
  ['full name,fullName', '1 fullName: "fullName" is the same field as "full name"'],
  ['id,price\n1,2,50', '2 #3: "50" is beyond the 2 columns of the header'],
  [',id\n0,1', '2 #1: "0" is in a column without a header'],
  ['id,price\n1,2\nid,price', '3 null: This line repeats the header'],
  ['id,fullName\n1,a\n2,"b\n3,c\n', '3 null: A quote does not end with its cell'],
  ['id,fullName\n1,"a\n2,"b"\n3,c\n4,d', '2 null: A quote does not end with its cell'],
  ['id,fullName\n1,"a\n2,"b"', '2 null: A quote does not end with its cell'],
  ['id\n1\n#INCOMPLETE NO_LEADER: x\n', '3 null: The export that wrote this file has failed here'],
  [Buffer.from('\xEF\xBB\xBFfullName\nZo\xEB\n', 'latin1'), '2 null: The text is not valid UTF-8'],
  [Buffer.from('fullName\n\xCC\xEE\xF1\xEA\xE2\xE0', 'latin1'), '2 null: The text is not UTF-8'],
])('%j is refused with its line and the fix', async (content, message) => {
  expect((await read(space, content)).messages).toEqual([expect.stringContaining(message)]);
});

test('options name an encoding, and columns to skip', async () => {
  const content = Buffer.from(',fullName,My notes\n0,\xCC\xE8\xF0,x', 'latin1');
  const { values, messages } = await read(space, content, {
    encoding: 'windows-1251',
    ignore: ['#1', 'my notes'],
  });
  expect({ values, messages }).toEqual({ values: [[undefined, 'Мир', undefined]], messages: [] });
});

test('a hidden value and a missing cell are not given, unlike an empty one', async () => {
  expect((await read(space, 'id,fullName,price\n1,#HIDDEN,\n2,a')).values).toEqual([
    [1, undefined, null],
    [2, 'a', undefined],
  ]);
});

test('the titles of the console name a reference, a time in UTC and a composite id', async () => {
  const spaces = declare({
    shops: { fields: [{ name: 'id', type: 'unsigned' }] },
    visits: {
      key: ['code', 'day'],
      fields: [
        { name: 'code', type: 'string' },
        { name: 'day', type: 'date' },
        { name: 'shop_id', type: 'unsigned', references: 'shops' },
        { name: 'seen_at', type: 'datetime' },
      ],
    },
  });
  const content = 'Id\tShop\tSeen at (UTC)\na%3Ab:2025-03-04\t7\t2025-03-04 13:05\nc\t7\t';
  const { values, messages } = await read(findSpace('visits', spaces), content);
  expect(values[0]).toEqual(['a:b', '2025-03-04', 7, '2025-03-04T13:05:00Z']);
  expect(messages).toEqual([expect.stringContaining('3 Id: "c" must have the form code:day')]);
});

describe('JSON Lines', () => {
  const format = 'jsonl';

  test('numbers keep all digits, and their point under --decimal comma', async () => {
    const content =
      '\uFEFF{"ID":1,"price":1.234}\r\n\r\n{"full_name":7,"price":0.12345678901234567891}\n{"price":"1.234"}';
    expect(await read(space, content, { format, decimal: 'comma', chunkSize: 1 })).toMatchObject({
      lines: [1, 3, 4],
      values: [
        [1, undefined, '1.234'],
        [undefined, '7', '0.12345678901234567891'],
        [undefined, undefined, '1234'],
      ],
    });
  });

  test.each([
    ['{\n"id":1}', '1 null: "{" is neither an array of objects nor JSON Lines'],
    ['{"id":1},\n{"id":2}', 'must be one object in valid JSON'],
    ['{"nme":1}', '1 nme: "nme" is not a field of things'],
    ['{"fullName":"a","full_name":"b"}', '1 full_name: "full_name" is the same field as "fullName"'],
    ['{"fullName":[1]}', '1 fullName: "[1]" must be a single value'],
    ['{"id":1}\n{"#INCOMPLETE":"x"}', '2 null: The export that wrote this file has failed here'],
  ])('%j is refused with its line and the fix', async (content, message) => {
    expect((await read(space, content, { format })).messages).toEqual([expect.stringContaining(message)]);
  });

  test('a line without an end is not collected beyond the limit', async () => {
    const { messages } = await read(space, 'x'.repeat(maxRowLength + 1), { format });
    expect(messages).toEqual([
      expect.stringContaining(`1 null: The line has more than ${maxRowLength} characters`),
    ]);
  });
});
