import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { describe, expect, test } from 'vitest';
import { encoderFactories } from '../../../../src/import-export/export/encoders.js';
import { encodeWorkbook } from '../../../../src/import-export/export/workbook.js';
import { spaceWith } from '../../spaces/declared.js';
import { read } from './reading.js';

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

function exportCsv(): Promise<string> {
  const encoder = encoderFactories.csv(columns, new Map());
  return Promise.resolve(encoder.head + encoder.encodeRows(rows));
}
const exportWorkbook = () => buffer(encodeWorkbook(Readable.from([rows]), { name: 'things', columns }));

describe.each([
  ['CSV', exportCsv],
  ['a workbook', exportWorkbook],
])('a row of nulls that was exported as %s', (_format, exportRows) => {
  test('is not dropped, but refused', async () => {
    const { messages } = await read(space, await exportRows());
    expect(messages).toEqual([expect.stringMatching(/^3 null: .* can be a row of nulls: .* --null ''/)]);
  });

  test("is read with --null ''", async () => {
    const { values, messages } = await read(space, await exportRows(), { null: '' });
    expect(messages).toEqual([]);
    expect(values.map((row) => row.slice(1))).toEqual(rows);
  });
});

test.each(['id,note\n1,a\n,\n', 'note,size\na,1\n\n'])(
  'the last line of %j is only spacing',
  async (content) => {
    expect(await read(space, content)).toMatchObject({ lines: [2], messages: [] });
  },
);
