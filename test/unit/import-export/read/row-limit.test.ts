import { describe, expect, test, vi } from 'vitest';
import { openFile } from '../../../../src/import-export/read/open-file.js';
import { assertGridWithinLimit } from '../../../../src/import-export/read/row-limit.js';
import { spaceWith } from '../../spaces/declared.js';
import { toSource, type Options } from './reading.js';

const space = spaceWith({ name: 'name', type: 'string', multiline: true, is_nullable: true });
const maxRows = 3;
const refusal = 'A file may have 3 rows at most: split it';

const open = (content: string | Buffer, { chunkSize, ...options }: Options = {}) =>
  openFile(space, toSource(content, chunkSize), { format: 'csv', maxRows, ...options });

const formats: [string, (ids: readonly number[]) => string | Buffer, Options?][] = [
  ['CSV', (ids) => `id,name\n${ids.map((id) => `${id},a`).join('\n')}`],
  ['CRLF', (ids) => `id,name\r\n${ids.map((id) => `${id},a\r\n`).join('')}`],
  ['CR', (ids) => `id,name\r${ids.map((id) => `${id},a\r`).join('')}`],
  ['UTF-16', (ids) => Buffer.from(`\uFEFFid,name\n${ids.map((id) => `${id},a\n`).join('')}`, 'utf16le')],
  ['quoted line breaks', (ids) => `id,name\n${ids.map((id) => `${id},"a\nb\nc"\n`).join('')}`],
  ['a title and blank lines', (ids) => `Title\n\nid,name\n${ids.map((id) => `${id},a\n\n , \n`).join('')}`],
  ['no header', (ids) => ids.map((id) => `${id},a`).join('\n'), { header: 'no', columns: ['id', 'name'] }],
  ['a dump', (ids) => `id\tname\n${ids.map((id) => `${id}\t"a\n`).join('')}\\.\n`, { escapes: 'backslash' }],
  ['JSON Lines', (ids) => ids.map((id) => `{"id":${id},"name":"{{"}\n\n`).join('')],
  ['a JSON array in one line', (ids) => JSON.stringify(ids.map((id) => ({ id, name: '},{' })))],
  [
    'an indented JSON array',
    (ids) =>
      JSON.stringify(
        ids.map((id) => ({ id, name: '{' })),
        null,
        2,
      ),
  ],
];

describe.each([1, 65_536])('in chunks of %i bytes', (chunkSize) => {
  test.for(formats)('%s: opening refuses one row too many, but not the limit', async ([, write, options]) => {
    await expect(open(write([1, 2, 3, 4]), { ...options, chunkSize })).rejects.toThrow(refusal);

    const file = await open(write([1, 2, 3]), { ...options, chunkSize });
    const ids = [];
    for await (const rows of file.rows()) ids.push(...rows.map(({ values }) => values[0]));
    expect(ids).toEqual([1, 2, 3]);
  });
});

test('a syntax error is left to the reading of the rows', async () => {
  const file = await open('id,name\n1,a\n2,"b\n3,c\n4,d\n5,e\n');
  const lines: number[] = [];
  async function readRows(): Promise<void> {
    for await (const rows of file.rows()) lines.push(...rows.map(({ line }) => line));
  }
  await expect(readRows()).rejects.toThrow('A quote does not end');
  expect(lines).toEqual([2]);
});

test('a file with few lines is not split into records', async () => {
  const readRecords = vi.fn();
  const source = toSource('id\r\n1\r\n');
  await assertGridWithinLimit(Object({ isSheet: false, readRecords }), { source, maxRows });
  expect(readRecords).not.toHaveBeenCalled();
});
