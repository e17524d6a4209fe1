import { describe, expect, test } from 'vitest';
import { ColumnProfile } from '../../../../src/admin/adopt/files/column-profile.js';
import { cellTypes } from '../../../../src/admin/adopt/files/probes.js';
import { spaceWith } from '../../spaces/declared.js';
import { read, readTable, type Options } from './reading.js';
import { textCells, workbookParts, zipOf } from './workbooks.js';

/* The ways in which Excel, LibreOffice, Google Sheets and PostgreSQL write each type. */

const spaces = new Map<string, ReturnType<typeof spaceWith>>();
const getSpace = (type: string) => spaces.getOrInsertComputed(type, () => spaceWith({ name: 'value', type }));

/** Resolves to the stored value of each row, or to the messages if there are any. */
async function readValues(type: string, content: string | Buffer, options?: Options) {
  const { values, problems } = await read(getSpace(type), content, { timezone: 'UTC', ...options });
  return problems.length > 0 ? problems.map(({ message }) => message) : values.map(([, value]) => value);
}

const toCsv = (...cells: readonly string[]) =>
  ['id;value', ...cells.map((cell, at) => `${at + 1};"${cell.replaceAll('"', '""')}"`)].join('\n');

const uuid = '6a8f5a1e-52a4-4f8b-a0a1-d80c9f7b1234';

describe.each<[string, unknown, readonly string[]]>([
  [
    'integer',
    1_234_567,
    ['1234567', '1,234,567', '1.234.567', '1\u00A0234\u00A0567', '1’234’567', '1234567.00', '1,234,567円'],
  ],
  ['integer', -5, ['-5', '(5)', '−5', '5-', '\u200E-5', ' -5 ']],
  [
    'decimal',
    '1234.50',
    [
      '1234.50',
      '1234,50',
      '$1,234.50',
      ' $ 1,234.50 ',
      '1.234,50 €',
      '1 234,50 zł',
      'CHF 1’234.50',
      'R$ 1.234,50',
      '1.234,50 kr.',
      'kr 1 234,50',
      '1 234,50 Kč',
      '1 234,50 руб.',
      'USD 1,234.50',
      '\u200F1,234.50 ₪',
      'Rp1.234,50',
    ],
  ],
  [
    'decimal',
    '-1234.50',
    [
      '-$1,234.50',
      ' $(1,234.50)',
      '($1,234.50)',
      '€ -1.234,50',
      '-  1.234,50 € ',
      '-R$ 1.234,50',
      '-1 234,50 zł',
    ],
  ],
  ['decimal', '0', [' $ -   ', ' -   € ', ' -   zł ']],
  ['double', 1.5e-7, ['1.5e-07', '1.5E-07', '1,50E-07', '0.00000015']],
  ['number', 1.2345678901234568e20, ['1.2345678901234568e+20']],
  [
    'boolean',
    true,
    [
      't',
      'TRUE',
      'WAHR',
      'VRAI',
      'VERDADERO',
      'PRAWDA',
      'ИСТИНА',
      'SANT',
      'SAND',
      'TOSI',
      'IGAZ',
      'PRAVDA',
      'DOĞRU',
    ],
  ],
  [
    'boolean',
    false,
    [
      'f',
      'FALSE',
      'FALSCH',
      'FAUX',
      'FALSO',
      'FAŁSZ',
      'ЛОЖЬ',
      'FALSKT',
      'USANN',
      'EPÄTOSI',
      'HAMIS',
      'NEPRAVDA',
      'YANLIŞ',
    ],
  ],
  [
    'date',
    '2025-03-24',
    [
      '2025-03-24',
      '3/24/2025',
      '24/03/2025',
      '24.03.2025',
      '03-24-2025',
      '24-Mar-2025',
      '2025/3/24',
      '2025. 03. 24.',
      'Monday, March 24, 2025',
      '2025年3月24日',
      '2025년 3월 24일',
      '24.03.2025 г.',
      '3/24/2025 0:00:00',
      '24.3.2025 0.00',
    ],
  ],
  [
    'datetime',
    '2025-03-24T13:05:00Z',
    [
      '2025-03-24 13:05:00',
      '3/24/2025 13:05',
      '3/24/2025 1:05:00\u202FPM',
      '24/3/2025 1:05:00 p.\u00A0m.',
      '24.3.2025 13.05',
      '24.3.2025 klo 13.05.00',
      '2025. 3. 24 오후 1:05:00',
      '2025/3/24 下午 1:05:00',
      '2025年3月24日 13:05',
      '03/24/2025 13:05:00.00 UTC',
      'Mon Mar 24 13:05:00 2025',
      'Mon 24 Mar 13:05:00 2025 UTC',
    ],
  ],
  [
    'datetime',
    '2025-03-24T13:05:00.5+03:00',
    ['2025-03-24 13:05:00.5+03', '24.03.2025 13:05:00.5 +03', 'Mon Mar 24 13:05:00.5 2025 +03'],
  ],
  ['uuid', uuid, [uuid, `{${uuid}}`]],
  ['varbinary', '3q2+7w==', [String.raw`\xdeadbeef`, '3q2+7w==', '3q2+\n7w==']],
  [
    'array',
    '["nut","fig"]',
    ['{nut,fig}', '{"nut", "fig"}', '{ nut , fig }', '[1:2] = {nut,\n fig}', '["nut", "fig"]'],
  ],
  ['array', '[["a b","c,d"],[null,"NULL"]]', [String.raw`{{a b, c\,d}, {NULL , "NULL"}}`]],
  ['array', '[]', ['{}', '{ }', '[]']],
  ['map', '{"a":[1,null]}', ['{"a": [1, null]}']],
  ['any', '[true]', ['[true]', '[ true ]']],
  ['scalar', '"a b"', ['"a b"', 'a b']],
])('the %s %j', (type, value, cells) => {
  test.each(cells)('is read from %j', async (cell) => {
    expect(await readValues(type, toCsv(cell))).toEqual([value]);
  });
});

test.each([
  ['decimal', '#####'],
  ['decimal', '1 1/2'],
  ['decimal', '12 kg'],
  ['decimal', '12 EUR 50'],
  ['decimal', 'NaN'],
  ['double', 'Infinity'],
  ['integer', '1.23457E+11'],
  ['date', 'Mar-25'],
  ['date', 'infinity'],
  ['date', '0044-03-15 BC'],
  ['datetime', '05:00.0'],
  ['datetime', '03/24/2025 13:05:00 IST'],
])('the %s %j is a display without its value, or no value of ours, and is refused', async (type, cell) => {
  expect(await readValues(type, toCsv(cell))).toEqual([expect.stringContaining(`"${cell}" `)]);
});

test.each(['decimal', 'double'])(
  'a %s that a spreadsheet has shortened to six digits is a question',
  async (type) => {
    const options = { format: 'csv', asksAboutRounding: true } as const;
    const { problems } = await read(
      getSpace(type),
      toCsv('1.23457E+11', '1E+12', '1.5e+12', '1.25E+01'),
      options,
    );
    const question = { option: 'reformatted', choices: ['write'] };
    expect(problems).toMatchObject([
      { line: 2, question },
      { line: 3, question },
    ]);
    expect((await read(getSpace(type), '{"value":1.5E+12}', options)).problems).toEqual([]);
  },
);

test('amounts in two currencies are not merged', async () => {
  expect(await readValues('decimal', toCsv('5 zł', '6 EUR'))).toEqual([
    expect.stringContaining('is not in zł'),
  ]);
});

test('a code that begins like a currency is no number in a key, nor for a proposed field', async () => {
  expect((await read(getSpace('string'), 'id,value\nRM12,a')).problems).toHaveLength(1);

  const ambiguities = { cellCount: 0, unsettledColumns: new Set() };
  const profile = new ColumnProfile(
    'value',
    { zone: null, prefersDecimalPoint: true, ambiguities },
    cellTypes,
  );
  profile.add({ line: 2, text: 'TOP 10' }, undefined);
  profile.finish();
  expect([profile.findCandidate('decimal'), profile.findCandidate('number')]).toEqual([undefined, undefined]);
});

test.each([
  'id,value\n1,"Nails, long" \n2,Nut',
  'id,value\n1, "Nails, long"\n2,Nut',
  'id ,value         \n1  ,"Nails, long" \n2  ,Nut           ',
  'id,value         ,\n1 ,"Nails, long" ,\n2 ,Nut           ,',
  '"id" ;"value"\n1    ;"Nails, long"\t\n2    ;Nut  ',
  'id | value\n 1 | "Nails, long"\n 2 | Nut',
])('the layout of %j is no part of its values', async (content) => {
  expect(await readValues('string', content)).toEqual(['Nails, long', 'Nut']);
  expect((await readTable(content)).cells.map((cells) => cells[1])).toEqual(['Nails, long', 'Nut']);
});

test('spaces and quotes stay in values that are not aligned', async () => {
  const content = 'id,value \n1,a \n2,"Big" Joe\n3, "Big" Joe\n4,b\n5,c\n6,d';
  expect((await readValues('string', content)).slice(0, 3)).toEqual(['a ', '"Big" Joe', ' "Big" Joe']);
});

test.each<[string, string, string, unknown]>([
  ['double', '3.1415926535897931', '0.00', Math.PI],
  ['double', '0.30000000000000004', 'General', 0.1 + 0.2],
  ['decimal', '0.30000000000000004', 'General', '0.3'],
  ['decimal', '1234567890.1234561', 'General', '1234567890.123456'],
  ['decimal', '1.0049999999999999', '0.00', '1.005'],
  ['decimal', '1234567', '#,##0,', '1234567'],
  ['decimal', '12345.678', '0.00E+00', '12345.678'],
  ['decimal', '1.5', '# ?/?', '1.5'],
  ['decimal', '0', '_-* #,##0.00 "€"_-;-* #,##0.00 "€"_-;_-* "-"?? "€"_-', '0.00'],
  ['decimal', '0.33333333333333331', '0%', '0.3333333333333333'],
  ['decimal', '7.0000000000000007E-2', '0%', '0.07'],
  ['integer', '5.0', 'General', 5],
  ['string', '1581', '00000', '01581'],
  ['boolean', '1', '"TRUE";"TRUE";"FALSE"', true],
  ['date', '45740', 'mmm-yy', '2025-03-24'],
  ['date', '45740', '[$-F800]dddd, mmmm dd, yyyy', '2025-03-24'],
  ['date', '45740', 'yyyy"年"m"月"d"日"', '2025-03-24'],
  ['datetime', '45740.545138888891', 'dd/mm/yyyy', '2025-03-24T13:05:00Z'],
  ['datetime', '45740.545138888891', 'mm:ss.0', '2025-03-24T13:05:00Z'],
])('in a workbook, the %s %s with the format %s is %j', async (type, stored, format, value) => {
  const rows = [textCells('id', 'value'), `<c><v>1</v></c><c s="1"><v>${stored}</v></c>`];
  const content = zipOf(workbookParts({ A: rows }, { formats: [format] }));
  expect(await readValues(type, content, { percent: 'fraction' })).toEqual([value]);
});
