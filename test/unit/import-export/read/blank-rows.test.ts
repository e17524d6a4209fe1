import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { encoderFactories } from '../../../../src/import-export/export/encoders.js';
import { encodeWorkbook } from '../../../../src/import-export/export/workbook.js';
import { spaceWith } from '../../spaces/declared.js';
import { read, readTable } from './reading.js';

const space = spaceWith(
  { name: 'note', type: 'string', is_nullable: true },
  { name: 'size', type: 'unsigned', is_nullable: true },
);
const columns = space.fields.slice(1).map((field) => ({ field, title: field.graphqlName }));
const rows = [
  ['a', 1],
  [null, null],
  ['b', 2],
];

function exportCsv(exported: typeof rows): string {
  const encoder = encoderFactories.csv(columns, new Map());
  return encoder.head + encoder.encodeRows(exported);
}

test('a row of nulls between other rows of CSV is not dropped, but refused', async () => {
  const { messages } = await read(space, exportCsv(rows));
  expect(messages).toEqual([expect.stringMatching(/^3 null: .* can be a row of nulls: .* --null ''/)]);
});

const endingWithNulls = [...rows, [null, null]];

test("an export as CSV has its rows of nulls with --null '', also at its end", async () => {
  const { values, messages } = await read(space, exportCsv(endingWithNulls), { null: '' });
  expect(messages).toEqual([]);
  expect(values.map((row) => row.slice(1))).toEqual(endingWithNulls);
});

test('an export as a workbook has its rows of nulls without an option', async () => {
  const content = await buffer(encodeWorkbook(Readable.from([endingWithNulls]), { name: 'things', columns }));
  const { values, messages } = await read(space, content);
  expect(messages).toEqual([]);
  expect(values.map((row) => row.slice(1))).toEqual(endingWithNulls);
});

test.each(['id,note\n1,a\n,\n', 'note,size\na,1\n\n', '\uFEFFNote,Size\r\na,1\r\n"",""\r\n , \r\n'])(
  'the last line of %j is only spacing',
  async (content) => {
    expect(await read(space, content)).toMatchObject({ lines: [2], messages: [], warnings: [] });
  },
);

test.each([
  'note,size\na,1\n,\n,\n',
  'note;size\na;1\n;\n\n ; \n;',
  '\uFEFFNote,Size\r\na,1\r\n,\r\n,\r\n',
  'note\tsize\na\t1\n\t\n\t\n',
  'size\n1\n\n\n',
  '\uFEFFSize\r\n1\r\n\r\n',
])('the empty lines at the end of %j are skipped, whatever stands for null', async (content) => {
  for (const options of [{}, { null: '' }, { null: 'NULL' }, { chunkSize: 3 }]) {
    expect(await read(space, content, options)).toMatchObject({
      lines: [2],
      messages: [],
      warnings: ['The empty lines below line 2 are skipped'],
    });
    expect((await readTable(content, options)).records).toHaveLength(1);
  }
});

test('the empty lines at the end of what looks like an export are skipped, with the option that keeps them', async () => {
  expect(await read(space, exportCsv(rows.slice(0, 2)))).toMatchObject({
    lines: [2],
    messages: [],
    warnings: [expect.stringContaining("are skipped. If they are rows of nulls, add --null ''")],
  });
});

test("--null '' keeps the rows of nulls between other rows, and still skips the end", async () => {
  const { lines } = await read(space, 'note,size\na,1\n,\nb,2\n,\n,\n', { null: '', chunkSize: 4 });
  expect(lines).toEqual([2, 3, 4]);
});
