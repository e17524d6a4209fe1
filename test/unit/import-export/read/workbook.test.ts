import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { expect, test, vi } from 'vitest';
import { assertRowsFitSheet, encodeWorkbook } from '../../../../src/import-export/export/workbook.js';
import { listSheetNames } from '../../../../src/import-export/read/table.js';
import { parseSheet } from '../../../../src/import-export/read/workbook/sheet-records.js';
import { spaceWith } from '../../spaces/declared.js';
import { read, readTable, toSource } from './reading.js';
import { textCells, workbookParts, zipOf } from './workbooks.js';

// The first test loads the libraries.
vi.setConfig({ testTimeout: 60_000 });

const space = spaceWith(
  { name: 'name', type: 'string', is_nullable: true },
  { name: 'price', type: 'decimal', is_nullable: true },
);
const header = textCells('name', 'price');

async function readCell(cell: string, options: Parameters<typeof workbookParts>[1]) {
  const { cells } = await readTable(zipOf(workbookParts({ A: [cell] }, options)), { header: 'no' });
  return cells[0]?.[0];
}

test.each([
  ['1.1000000000000001', 'General', '1.1'],
  ['1234', '00000', '01234'],
  ['12.5', '#,##0.00\\ [$€-407];[Red]-#,##0.00', '12.50'],
  ['12345678', '00000-0000', '012345678'],
  ['1234', '[&lt;=99999]00000;00000\\-0000', '01234'],
  ['12345678', '[&lt;=99999]00000;00000\\-0000', '012345678'],
  ['612345678', '0#\\ ##\\ ##\\ ##\\ ##', '0612345678'],
  ['400.5', '[h]:mm', '9612:00:00'],
  ['-0.0625', '[mm]', '-01:30:00'],
  ['0.000966435185185', 'mm:ss.0', '00:01:23.500'],
  ['1234.5', '#,##0.00 USD', '1234.50'],
  ['12', '0 m', '12'],
  ['301234', '"0"#', '0301234'],
  ['49', '\\0\\00', '0049'],
  ['12.345', '0.00', '12.345'],
  ['7', '0" days"', '7'],
  ['0.5288', '0.00%', '52.88%'],
  ['1.23456789012346E+018', '0', '1234567890123460000'],
  ['45740', 'dd/mm/yy', '2025-03-24'],
  ['45740.5451388889', 'yyyy-mm-dd hh:mm', '2025-03-24 13:05:00'],
  ['0.5451388889', 'h:mm', '13:05:00'],
  ['1', 'yyyy-mm-dd', '1900-01-01'],
  ['1e20', 'yyyy-mm-dd', '100000000000000000000'],
])('the number %s with the format %s is read as %s', async (stored, format, text) => {
  expect(await readCell(`<c s="1"><v>${stored}</v></c>`, { formats: [format] })).toBe(text);
});

test('a workbook can count its days from 1904', async () => {
  expect(await readCell('<c s="1"><v>44278</v></c>', { formats: ['d.m.yyyy'], is1904: true })).toBe(
    '2025-03-24',
  );
});

test.each([
  ['Calc', '1', '1899-12-31'],
  ['Calc', '2.5', '1900-01-01 12:00:00'],
  ['Calc', '60', '1900-02-28'],
  ['Calc', '61', '1900-03-01'],
  ['Calc', '-18095', '1850-06-15'],
  ['xl', '59', '1900-02-28'],
  ['xl', '60', '1900-02-29'],
  ['xl', '61', '1900-03-01'],
])('in a workbook of %s, the day %s is %s', async (appName, days, date) => {
  expect(await readCell(`<c s="1"><v>${days}</v></c>`, { formats: ['d.m.yyyy'], appName })).toBe(date);
});

test.each([
  ['other', '1', 1],
  ['other', '61', 0],
  ['xl', '1', 0],
  ['Calc', '1', 0],
])('in a workbook of %s, the day %s gets %i warnings', async (appName, days, count) => {
  const rows = [textCells('name'), `<c s="1"><v>${days}</v></c>`];
  const { warnings } = await read(
    space,
    zipOf(workbookParts({ A: rows }, { formats: ['d.m.yyyy'], appName })),
  );
  expect(warnings.filter((warning) => warning.includes('before March 1900'))).toHaveLength(count);
});

const readNumber = (type: string, stored: string, ignore: readonly string[] = []) =>
  read(
    spaceWith(
      { name: 'name', type: 'string' },
      { name: 'value', type, ...(type === 'integer' && { max: 2 ** 63, min: -(2 ** 63) }) },
    ),
    zipOf(workbookParts({ A: [textCells('name', 'value'), `${textCells('a')}<c><v>${stored}</v></c>`] })),
    { ignore },
  );

test.each(['9007199254740990', '-4111111111111110', '12345678901234600', '4E+015', '1.23456789012346E+018'])(
  'the number %s can have been rounded, so only a float takes it',
  async (stored) => {
    for (const type of ['integer', 'decimal', 'string', 'any'])
      expect((await readNumber(type, stored)).messages).toEqual([
        expect.stringContaining('can have lost digits'),
      ]);
    expect((await readNumber('double', stored)).values).toEqual([[undefined, 'a', Number(stored)]]);
    expect((await readNumber('integer', stored, ['value'])).messages).toEqual([]);
  },
);

test('a number of 15 digits is exact', async () => {
  expect((await readNumber('integer', '999999999999999')).values).toEqual([
    [undefined, 'a', 999_999_999_999_999],
  ]);
});

test('a string has all its runs and escapes, but not its pronunciation', async () => {
  const strings = ['<r><t>a&amp;&#x1F600;</t></r> <r><t>_x000D__x005F_x0041_</t></r><rPh><t>no</t></rPh>'];
  expect(await readCell('<c t="s"><v>0</v></c>', { strings })).toBe('a&😀\r_x0041_');
});

test('formulas give their saved results, numbers ignore --decimal, and missing cells are empty', async () => {
  const rows = [
    header,
    '<c t="str"><f>A1</f><v>Lamp</v></c><c><f>1+1</f><v>1.234</v></c>',
    '',
    textCells("'=1"),
  ];
  expect(await read(space, zipOf(workbookParts({ A: rows })), { decimal: 'comma' })).toMatchObject({
    lines: [2, 4],
    values: [
      [undefined, 'Lamp', '1.234'],
      [undefined, "'=1", null],
    ],
    messages: [],
  });
});

test('several sheets with cells are a question', async () => {
  const sheets = { Empty: [], Old: [header], New: [header, textCells('Lamp')], Lists: [header] };
  const content = zipOf(workbookParts(sheets, { hidden: 'Lists' }));
  expect(await listSheetNames(toSource(content))).toEqual(['Old', 'New']);
  expect((await read(space, content)).problems).toMatchObject([
    { question: { option: 'sheet', choices: ['Old', 'New'] } },
  ]);
  expect((await read(space, content, { sheet: 'new' })).lines).toEqual([2]);
});

const parts = workbookParts({ A: [header] });
const withRow = (row: string) => zipOf(workbookParts({ A: [header, row] }));

test.each([
  ['OpenDocument file (.ods)', zipOf({ 'content.xml': '' })],
  ['an old Excel workbook (.xls)', Buffer.from('\xD0\xCF\x11\xE0', 'latin1')],
  ['a ZIP archive, and no workbook', zipOf({ 'a.csv': 'id' })],
  ['damaged or incomplete', zipOf(parts).subarray(0, -30)],
  ['more than 256 MiB when it is unpacked', zipOf(parts, 2 ** 30)],
  ['too many bytes', zipOf(parts, 10)],
  ['The formula in B2 has no saved result', withRow('<c r="B2"><f>1+1</f></c>')],
  ['beyond the first 1024 columns', withRow('<c r="XFD2"><v>1</v></c>')],
  ["use --null '#DIV/0!'", withRow('<c r="B2" t="e"><f>1/0</f><v>#DIV/0!</v></c>')],
])('a file is refused with "%s"', async (message, content) => {
  expect((await read(space, content)).messages).toEqual([expect.stringContaining(message)]);
});

test('an export with more rows than a sheet holds is refused', () => {
  expect(() => assertRowsFitSheet(2 ** 20 - 1)).not.toThrow();
  expect(() => assertRowsFitSheet(2 ** 20)).toThrow('A sheet has room for 1048575 rows');
});

test('a marker for null matches a number whatever zeros its format adds', async () => {
  const rows = [header, `${textCells('a')}<c s="1"><v>-999</v></c>`];
  const content = zipOf(workbookParts({ A: rows }, { formats: ['0.00'] }));
  expect((await read(space, content, { null: '-999' })).values).toEqual([[undefined, 'a', null]]);
});

test('a row of empty strings does not widen the table', async () => {
  const xml = Readable.from(['<sheetData><row><c r="AMJ1" t="inlineStr"/></row></sheetData>']);
  const chunks = parseSheet(xml, {
    strings: [],
    formats: [],
    keepsBlankRows: false,
    keepsTotals: false,
    dateSystem: 1900,
    isDateSystemKnown: true,
    needsCalculation: false,
    warnings: new Set(),
  });
  expect(await Readable.from(chunks).toArray()).toEqual([]);
});

test('an export keeps the string NULL, and the format of each cell in a column', async () => {
  const columns = space.fields.slice(1).map((field) => ({ field, title: field.graphqlName }));
  const rows = [
    ['NULL', '12.50'],
    ['b', '0.125'],
    ['c', '7'],
    ['d', '1.0'],
  ];
  const content = await buffer(encodeWorkbook(Readable.from([rows]), { name: 'things', columns }));
  expect(await read(space, content)).toMatchObject({
    values: rows.map((row) => [undefined, ...row]),
    warnings: [],
  });
});

test.each([
  '123456789012345',
  '9007199254740993',
  '1234567890123.45',
  '99999999999999.99',
  '-1234567890.123456789',
  '0.12345678901234567891',
  '0.00000010',
  '1.000000000000000000000',
])('an export keeps all digits of the decimal %s', async (price) => {
  const columns = space.fields.slice(1).map((field) => ({ field, title: field.graphqlName }));
  const content = await buffer(encodeWorkbook(Readable.from([[['a', price]]]), { name: 'things', columns }));
  expect((await read(space, content)).values).toEqual([[undefined, 'a', price]]);
});

test.each([
  ['"$"#,##0', '[$¥-411]#,##0', '¥'],
  ['0" USD"', '[$EUR] 0', 'EUR'],
  ['"US$"0', '"CA$"0', 'CA$'],
  ['0" kg"', 'General" g"', 'g'],
])('below the format %s, a number with the format %s is refused', async (first, second, unit) => {
  const rows = [textCells('price'), '<c s="1"><v>10</v></c>', '<c s="2"><v>1000</v></c>'];
  const { messages } = await read(space, zipOf(workbookParts({ A: rows }, { formats: [first, second] })));
  expect(messages).toEqual([expect.stringContaining(`3 price: "1000 (${unit})" must be a number`)]);
});

test.each([
  [['0" kg"', 'General" kg"'], ['"kg"']],
  [['"$"#,##0', '_($* #,##0.00_);[Red]0'], []],
])('the formats %j in one column give warnings of %j', async (formats, units) => {
  const rows = [textCells('price'), '<c s="1"><v>10</v></c>', '<c s="2"><v>1000</v></c>'];
  const { warnings } = await read(space, zipOf(workbookParts({ A: rows }, { formats })));
  expect(warnings).toEqual(units.map((unit) => expect.stringContaining(unit)));
});

test.each([
  ['1', 0, 1],
  ['1', 6, 0],
  ['0', 0, 0],
])('with fullCalcOnLoad=%s, the result %i of a formula gives %i problems', async (flag, result, count) => {
  const saved = workbookParts({ A: [header, `<c r="B2"><f>C2*D2</f><v>${result}</v></c>`] });
  const index = String(saved['xl/workbook.xml']).replace(
    '</sheets>',
    `</sheets><calcPr fullCalcOnLoad="${flag}"/>`,
  );
  expect((await read(space, zipOf({ ...saved, 'xl/workbook.xml': index }))).problems).toHaveLength(count);
});

test('parts in UTF-16 are read, and a hidden sheet is named', async () => {
  const texts = workbookParts({ A: [header, textCells('Öl')], Old: [header] }, { hidden: 'Old' });
  const entries = Object.entries(texts).map(([path, text], at) => {
    const bytes = Buffer.from(`\uFEFF${text}`, 'utf16le');
    return [path, at % 2 === 0 ? bytes : bytes.swap16()];
  });
  expect(await read(space, zipOf(Object.fromEntries(entries)))).toMatchObject({
    values: [[undefined, 'Öl', null]],
    warnings: ['The hidden sheet "Old" is left out'],
  });
});
