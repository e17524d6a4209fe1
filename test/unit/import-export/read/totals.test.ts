import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { encoderFactories } from '../../../../src/import-export/export/encoders.js';
import { encodeWorkbook } from '../../../../src/import-export/export/workbook.js';
import { TotalsFinder } from '../../../../src/import-export/read/totals-finder.js';
import { spaceWith } from '../../spaces/declared.js';
import { read, readTable } from './reading.js';
import { textCells, workbookParts, zipOf } from './workbooks.js';

const space = spaceWith(
  { name: 'name', type: 'string' },
  { name: 'price', type: 'decimal' },
  { name: 'size', type: 'integer', is_nullable: true },
  { name: 'note', type: 'string', is_nullable: true },
  { name: 'number', type: 'unsigned', is_nullable: true, unique: true },
  { name: 'parent_id', type: 'unsigned', is_nullable: true, references: 'things' },
);
const question = { option: 'totals', choices: ['skip', 'keep'] };

describe.each<[string, readonly number[]]>([
  ['name,price\nTea,5\nMilk,6\nTotal,11\n\n', [4]],
  ['name,price\nTea,5\nMilk,6\n,11', [4]],
  ['name,price\nTea,5\nMilk,6\nRazem,11', [4]],
  ['name,price\nTea,5\nMilk,6\n合計,１１', [4]],
  ['\uFEFFname,price\r\nTea,"1,000.50"\r\nMilk,6\r\n,"1,006.50"\r\n', [4]],
  ['id,name,price\n1,Tea,5\n2,Milk,-6\nTotal (2 drinks),,(1)', [4]],
  ['name;price\nTea;1.000,50 €\nMilk;6,25 €\nSumme:;1.006,75 €', [4]],
  ['name,price\nTea,5\nMilk,6\nTotal,11\nExported today,0', [4]],
  ['name,price\nTea,33.33\nMilk,33.33\nGrand total,66.67', [4]],
  ['name,price\na,0.33\nb,0.33\nc,0.33\nTotal,1.00', [5]],
  ['name;price\na;0,17\nb;0,17\nc;0,17\nd;0,17\ne;0,17\nf;0,17\nTotal;1', [8]],
  ['name,size,price\n,12,7.25\na,1,2.5\nc,7,1.25\nb,4,3.5', [2]],
  ['name,size,price\nTotal,12,7.25\na,1,2.5\nc,7,1.25\nb,4,3.5', [2]],
  ['name,price\n,1.00\na,0.33\nb,0.33\nc,0.33', [2]],
  ['name,price,size\nTea,5,2\nMilk,6,4\nAll,5.5,6', [4]],
  ['name,price,note\nTea,5,a\nMilk,6,b\nSum,11,\nMean,5.5,', [4]],
  ['name,price\na,1\nb,2\nc,3\nd,4\nSum,10\nMean,2.5', [6]],
  ['name,price\na,1\nb,2\nc,3\nd,90000\nSum,90006', [6]],
  ['name,price\nTea,5\nMilk,6\nDrinks,11\nBread,2\nAll,13', [4, 6]],
  ['name,price\nEast,1\nEast,2\nEast,3\nEast Total,6\nWest,4\nWest Total,4\nGrand Total,10', [5, 7, 8]],
  ['name,note,price\nEast,a,4\nSum,,4\nWest,b,5\nWest,c,7\nSum,,12', [3, 6]],
  [
    'name,price\na,5\nb,6\nA,11\nc,2\nd,7\nB,9\nI,20\ne,3\nf,5\nC,8\ng,9\nh,4\nD,13\nII,21\nAll,41',
    [4, 7, 8, 11, 14, 15, 16],
  ],
])('the totals in %j', (content, totals) => {
  const allLines = content
    .trimEnd()
    .split('\n')
    .map((_, at) => at + 1)
    .slice(1);
  const rowLines = allLines.filter((line) => !totals.includes(line));

  test('are one question', async () => {
    expect((await read(space, content)).problems).toMatchObject([{ line: totals[0], question }]);
    expect((await read(space, content, { chunkSize: 8 })).problems.at(-1)).toMatchObject({ question });
    await expect(readTable(content)).rejects.toMatchObject({ problems: [{ question }] });
  });

  test('are skipped with --totals skip', async () => {
    const options = { totals: 'skip', chunkSize: 16 } as const;
    expect(await read(space, content, options)).toMatchObject({
      lines: rowLines,
      messages: [],
      warnings: [expect.stringMatching(new RegExp(`^The totals in lines? ${totals[0]}.* are skipped`))],
    });
    expect((await readTable(content, options)).records.map(({ line }) => line)).toEqual(rowLines);
  });

  test('are rows with --totals keep', async () => {
    expect((await read(space, content, { totals: 'keep' })).lines).toEqual(allLines);
  });
});

test.each([
  'name,price\nShell,5\nEni,6\nTotal,7',
  'name,price\nShell,5\nTotal,11\nEni,6',
  'name,price\nShell,5\nEni,0\nTotal,5',
  'name,price\na,1\nb,2\nc,3\nd,4',
  'name,price\na,1\nb,1\nc,1\nd,1',
  'name,price\na,50\nb,30\nc,20',
  'name,price,note\na,3,\nb,2,\nc,1,x',
  'id,name,price,size\n1,a,3,3\n2,b,2,2\n3,c,1,1',
  'name,price\na,33\nb,33\nc,33\nd,100',
  'name,price\na,0.33\nb,0.33\nc,0.33\nd,1.02',
  'name,price\na,0.50\nb,0.49\nc,1.00',
  'id,name,price\n1,a,1\n2,b,2\n3,c,3',
  'number,name,price\n1,a,1\n2,b,2\n3,c,3',
  'name,parent_id\nAlien,1\nBrazil,1\nTotal Recall,2',
])('each line of %j is a row', async (content) => {
  const rowCount = content.split('\n').length - 1;
  const { lines, messages } = await read(space, content, { chunkSize: 8 });
  expect([lines.length, messages]).toEqual([rowCount, []]);
  expect((await readTable(content)).records).toHaveLength(rowCount);
});

test('an ignored column counts, unless it has ids', async () => {
  const withIds = await read(space, 'name,id\na,1\nb,2\nc,3', { ignore: ['id'] });
  expect(withIds.problems).toEqual([]);
  const withAmounts = await read(space, 'name,cost\na,1\nb,2\nSum,3', { ignore: ['cost'] });
  expect(withAmounts.problems).toMatchObject([{ question }]);
});

const sum = (numbers: readonly number[]) => numbers.reduce((a, b) => a + b);

test('the subtotals of any groups are found, and no row', async () => {
  const group = fc.array(fc.integer({ min: 1, max: 100_000 }), { minLength: 1, maxLength: 8 });
  const property = fc.property(fc.array(group, { minLength: 2, maxLength: 12 }), (groups) => {
    const records = [
      ...groups.flatMap((prices) => [
        ...prices.map((price) => ['a', String(price)]),
        [null, String(sum(prices))],
      ]),
      [null, String(sum(groups.flat()))],
    ].map((cells, line) => ({ line, cells }));
    const finder = new TotalsFinder({ amounts: [1], keys: [], decimal: 'point' });
    for (const record of records) finder.add(record);
    expect(finder.listLines()).toEqual(records.filter(({ cells }) => !cells[0]).map(({ line }) => line));
  });
  await fc.assert(property, { numRuns: 500 });
});

const sheetRow = (name: string, price: string) => `${textCells(name)}<c>${price}</c>`;

const sheetEndingWith = (...rows: readonly string[]) =>
  zipOf(
    workbookParts({
      A: [textCells('name', 'price'), sheetRow('Tea', '<v>5</v>'), sheetRow('Milk', '<v>6</v>'), ...rows],
    }),
  );

describe('in a sheet', () => {
  test.each([
    '<f>SUM(B2:B3)</f><v>11</v>',
    '<f>SUM(B2:B3)</f><v></v>',
    '<f t="shared" ref="B4:C4" si="0">SUM(B$2:B3)</f><v>11</v>',
    '<f>SUBTOTAL(9,B2:B3)</f><v>5</v>',
    '<f>SUBTOTAL(109,Table1[price])</f><v>11</v>',
    '<f>B2+B3</f><v>11</v>',
  ])('a row with %s is skipped, and the import says so', async (cell) => {
    const content = sheetEndingWith(sheetRow('TOTAL:', cell));
    expect(await read(space, content)).toMatchObject({
      lines: [2, 3],
      messages: [],
      warnings: [
        'The formulas in line 4 sum other rows, so these totals are skipped. To import them, use --totals keep',
      ],
    });
    expect((await readTable(content)).records).toHaveLength(2);
  });

  test.each([
    'SUM(C4:D4)',
    'SUM(C$2:C4)',
    'B3+C4',
    'B3+$B$2',
    'B3+1',
    'SUM(B3)',
    'SUM(Other!B2:B3)',
    'SUM(Table1[price])',
  ])('a row with the formula %s is a row', async (formula) => {
    expect((await read(space, sheetEndingWith(sheetRow('Beer', `<f>${formula}</f><v>7</v>`)))).lines).toEqual(
      [2, 3, 4],
    );
  });

  test('--totals keep imports a row of formulas', async () => {
    const content = sheetEndingWith(sheetRow('Set', '<f>SUM(B2:B3)</f><v>11</v>'));
    expect(await read(space, content, { totals: 'keep' })).toMatchObject({ lines: [2, 3, 4], warnings: [] });
  });

  test('totals without a formula are a question', async () => {
    expect((await read(space, sheetEndingWith(sheetRow('Razem', '<v>11</v>')))).problems).toMatchObject([
      { line: 4, question },
    ]);
  });
});

describe('an export is never doubted', () => {
  const columns = space.fields.slice(1, 4).map((field) => ({ field, title: field.graphqlName }));
  const small = fc.integer({ min: -1, max: 3 });
  const row = fc.tuple(
    fc.constantFrom('Alien', 'Alien 3', 'Total Recall'),
    small.map((n) => String(n / 2)),
    fc.option(small),
  );
  const tables = fc.array(row, { minLength: 3, maxLength: 7 });

  test.each([{}, { delimiter: 'semicolon', decimal: 'comma' }, { delimiter: 'tab' }])(
    'as CSV with %j',
    async (parameters) => {
      const property = fc.asyncProperty(tables, async (rows) => {
        const encoder = encoderFactories.csv(columns, new Map(Object.entries(parameters)));
        const content =
          encoder.head + encoder.encodeRows(rows.slice(0, 2)) + encoder.encodeRows(rows.slice(2));
        const { lines, messages } = await read(space, content);
        expect([lines.length, messages]).toEqual([rows.length, []]);
      });
      await fc.assert(property, { numRuns: 40 });
    },
  );

  test('as CSV whose first row adds up', async () => {
    const encoder = encoderFactories.csv(columns, new Map());
    const rows = [3, 2, 1].map((amount) => ['a', String(amount), amount]);
    expect(await read(space, encoder.head + encoder.encodeRows(rows))).toMatchObject({
      lines: [2, 3, 4],
      messages: [],
    });
  });

  test.each(['#N/A', '#DIV/0!', 'NULL'])('with the string %s', async (note) => {
    const withNote = space.fields.slice(1, 5).map((field) => ({ field, title: field.graphqlName }));
    const rows = [['a', '1', null, note]];
    const files = (['csv', 'jsonl'] as const).map((format) => {
      const encoder = encoderFactories[format](withNote, new Map());
      return read(space, encoder.head + encoder.encodeRows(rows), { format });
    });
    const workbook = await buffer(
      encodeWorkbook(Readable.from([rows]), { name: 'things', columns: withNote }),
    );
    for (const { values, warnings } of await Promise.all([...files, read(space, workbook)]))
      expect([values[0]?.[4], warnings]).toEqual([note, []]);
  });

  test('as a workbook that begins with numbers', async () => {
    const rows = [
      ['1', 'a'],
      ['1', 'b'],
      ['2', 'c'],
    ];
    const swapped = columns.slice(0, 2).toReversed();
    const content = await buffer(encodeWorkbook(Readable.from([rows]), { name: 'things', columns: swapped }));
    expect(await read(space, content)).toMatchObject({ lines: [2, 3, 4], messages: [] });
  });

  test('as a workbook', async () => {
    const rows = [
      ['Alien', '1', null],
      ['Brazil', '1', null],
      ['Total Recall', '2', null],
    ];
    const content = await buffer(encodeWorkbook(Readable.from([rows]), { name: 'things', columns }));
    expect(await read(space, content)).toMatchObject({ lines: [2, 3, 4], messages: [] });
  });
});
