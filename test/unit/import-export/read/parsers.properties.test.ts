import { parse } from 'csv-parse/sync';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { parseDigits } from '../../../../src/base/digits.js';
import {
  parseRecords,
  type CsvDialect,
  type CsvRecord,
} from '../../../../src/import-export/read/csv-records.js';

const plain: CsvDialect = { delimiter: ',', isPadded: false };
const runs = { numRuns: 1000 };
const textOf = (...units: readonly string[]) =>
  fc.string({ unit: fc.constantFrom(...units), maxLength: 20, size: 'max' });

async function readRecords(chunks: readonly string[], dialect = plain): Promise<readonly CsvRecord[]> {
  const records = [];
  for await (const chunkRecords of parseRecords(chunks, dialect)) records.push(...chunkRecords);
  return records;
}

test('CSV records come back with their cells and line numbers, wherever the chunks end', async () => {
  const cells = fc.array(fc.option(textOf('a', 'я', ' ', ',', '"', '\r', '\n')), {
    minLength: 1,
    maxLength: 4,
  });
  const layout = fc.record({
    lineBreak: fc.constantFrom('\n', '\r\n', '\r'),
    isPadded: fc.boolean(),
    spaces: fc.tuple(textOf(' '), textOf(' ')),
    chunkLength: fc.integer({ min: 1, max: 30 }),
  });
  const property = fc.property(
    fc.array(cells, { maxLength: 4 }),
    layout,
    async (rows, { lineBreak, isPadded, spaces, chunkLength }) => {
      let text = '';
      const expected = [];
      for (const row of rows) {
        expected.push({ line: text.split(/\r\n?|\n/).length, cells: row });
        const quotedCells = row.map((cell) =>
          cell === null ? '' : spaces.join(`"${cell.replaceAll('"', '""')}"`),
        );
        text += quotedCells.join(isPadded ? ' , ' : ',') + lineBreak;
      }
      const chunks = text.match(new RegExp(`[^]{1,${chunkLength}}`, 'g')) ?? [];
      expect(await readRecords(chunks, { ...plain, isPadded })).toMatchObject(expected);
    },
  );
  await fc.assert(property, runs);
});

function parseWithLibrary(line: string): readonly (readonly string[])[] | 'refused' {
  try {
    return parse(line, { relax_quotes: true });
  } catch {
    return 'refused';
  }
}

test('a line with stray quotes is read or refused as by csv-parse', async () => {
  const property = fc.property(textOf('a', ',', '"'), async (line) => {
    const result = await readRecords([line]).then(
      (records) => records.map(({ cells }) => cells.map((cell) => cell ?? '')),
      () => 'refused',
    );
    expect(result).toEqual(parseWithLibrary(line));
  });
  await fc.assert(property, runs);
});

test('parseDigits reads up to 15 digits, and nothing else', async () => {
  const property = fc.property(textOf('0', '9', '1234', '/', ':'), (text) => {
    expect(parseDigits(text)).toBe(/^\d{1,15}$/.test(text) ? Number(text) : null);
  });
  await fc.assert(property, runs);
});
