import { expect, test } from 'vitest';
import { parseReadOptions } from '../../../../src/import-export/read/options.js';
import { spaceWith } from '../../spaces/declared.js';
import { read, readTable } from './reading.js';

const space = spaceWith({ name: 'name', type: 'string' });
const parseEncoding = (name: string) => parseReadOptions((option) => (option === 'encoding' ? name : null));
const withName = (hex: string, [before, after] = ['id,name\n1,', '\n']) =>
  Buffer.concat([Buffer.from(before), Buffer.from(hex, 'hex'), Buffer.from(after)]);

// The second byte of 表 and of 功 is a backslash, and that of ポ is a pipe.
test.each([
  ['shift_jis', '955c837c', '表ポ'],
  ['Shift-JIS', '955c837c', '表ポ'],
  ['euc-jp', 'c9bd', '表'],
  ['iso-2022-jp', '1b2442493d1b2842', '表'],
  ['gbk', 'd6d0cec4', '中文'],
  ['gb18030', 'd6d0cec4', '中文'],
  ['big5', 'a55c', '功'],
  ['euc-kr', 'c7d1b1db', '한글'],
  ['iso-8859-1', '5a6feb', 'Zoë'],
  ['latin1', '5a6feb', 'Zoë'],
  ['iso-8859-15', 'a4', '€'],
  ['koi8-r', 'edc9d2', 'Мир'],
  ['utf8', '5a6fc3ab', 'Zoë'],
])('a file in %s is read, wherever its chunks end', async (name, hex, text) => {
  const options = { ...parseEncoding(name), chunkSize: 1 };
  expect(await read(space, withName(hex), options)).toMatchObject({ values: [[1, text]], messages: [] });
  expect((await read(space, withName(hex, ['{"id":1,"name":"', '"}']), options)).values).toEqual([[1, text]]);
  expect((await readTable(withName(hex), options)).cells).toEqual([['1', text]]);
});

test('all names of an encoding continue the same import', () => {
  expect(parseEncoding('Latin1')).toEqual(parseEncoding('windows-1252'));
});

test('an unknown name is refused', () => {
  expect(() => parseEncoding('ansi')).toThrow('encoding must be the name of an encoding, such as');
});

test('bytes that the named encoding lacks ask for another encoding', async () => {
  expect((await read(space, withName('5a6feb'), parseEncoding('sjis'))).problems).toMatchObject([
    { line: 2, message: expect.stringContaining('is not SHIFT_JIS'), question: { option: 'encoding' } },
  ]);
});

test('each encoding that a question offers is accepted', async () => {
  const { problems } = await read(space, withName('eb'));
  const choices = problems[0]?.question?.choices ?? [];
  expect(choices).toContain('shift_jis');
  expect(choices.map((choice) => parseEncoding(choice).encoding)).toEqual(choices);
});
