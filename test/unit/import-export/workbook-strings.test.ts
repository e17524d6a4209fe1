import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import * as fc from 'fast-check';
import { readXlsx } from 'hucre/xlsx';
import { expect, test, vi } from 'vitest';
import { encodeWorkbook } from '../../../src/import-export/export/workbook.js';
import { spaceWith } from '../spaces/declared.js';
import { read, readTable } from './read/reading.js';

// The first test loads the libraries.
vi.setConfig({ testTimeout: 60_000 });

const space = spaceWith(
  { name: 'note', type: 'string', multiline: true },
  { name: 'size', type: 'unsigned' },
);

function exportNotes(notes: readonly string[], noteTitle = 'note'): Promise<Buffer> {
  const columns = space.fields
    .slice(1)
    .map((field) => ({ field, title: field.name === 'note' ? noteTitle : field.name }));
  const rows = notes.map((note) => [note, 1]);
  return buffer(encodeWorkbook(Readable.from([rows]), { name: 'things', columns }));
}

const lookalikes = [
  ...'#N/A #DIV/0! #VALUE! #REF! #NAME? #NUM! #NULL! #GETTING_DATA #SPILL! #CALC!'.split(' '),
  ...'#FIELD! #BLOCKED! #CONNECT! #BUSY! #UNKNOWN! #PYTHON! #NV #n/a #FF0000 #HIDDEN'.split(' '),
  ...'=1+1 +1 -1 @A1 {=A1} TRUE 007 1e3 50% 2027-01-01 https://example.com'.split(' '),
  ...'_x000D_ _x0023_N/A _x005F_x000D_ &amp; <t>'.split(' '),
];

test('a string that looks like an error, a formula or another type is a text cell', async () => {
  const { sheets } = await readXlsx(await exportNotes(lookalikes, '#N/A'));
  const cells = [...(sheets[0]?.cells ?? [])];
  expect(sheets[0]?.rows.map(([note]) => typeof note)).toEqual(['#N/A', ...lookalikes].map(() => 'string'));
  expect(cells.filter(([, { type }]) => type === 'error' || type === 'formula')).toEqual([]);
});

test('each exported string is imported unchanged', async () => {
  const part = fc.constantFrom(...lookalikes, '_', 'x000D', '\r', '\n', '\t', '\v', ' ', "'", '\uFFFF', '😀');
  // The field refuses a blank string.
  const text = fc.string({ unit: part, maxLength: 3 }).filter((drawn) => drawn.trim() !== '');
  const notes = fc.array(text, { minLength: 20 });
  const property = fc.asyncProperty(notes, async (drawn) => {
    const { values } = await read(space, await exportNotes(drawn), { null: '' });
    expect(values.map(([, note]) => note)).toEqual(drawn);
  });
  await fc.assert(property, { numRuns: 20, examples: [[lookalikes]] });
});

test.each(['size_x0041_', '#N/A'])('the header %s is kept', async (title) => {
  const { cells } = await readTable(await exportNotes(['a'], title), { header: 'no' });
  expect(cells[0]?.[0]).toBe(title);
});
