import { describe, expect, test, vi } from 'vitest';
import { rewriteFlagsAsParameters } from '../../../../src/import-export/import/options.js';
import { parseReadOptions } from '../../../../src/import-export/read/options.js';
import { spaceWith } from '../../spaces/declared.js';
import { read, type Options } from './reading.js';

// Some of these compute for a second, and much longer on a busy machine.
vi.setConfig({ testTimeout: 60_000 });

/** The values of a column with these cells, or the message of each that is invalid. */
async function column(field: string | object, cells: readonly string[], options?: Options) {
  const space = spaceWith({ name: 'value', ...(typeof field === 'string' ? { type: field } : field) });
  const lines = cells.map((cell, at) => `${at + 1};"${cell.replaceAll('"', '""')}"`);
  const { values, problems } = await read(space, ['id;value', ...lines].join('\n'), options);
  return values.map(([, value], at) => problems.find(({ line }) => line === at + 2)?.message ?? value);
}

const status = { type: 'string', values: ['new', 'in-progress'] };
const wide = { type: 'unsigned', max: 2 ** 64 };
const berlin = { timezone: 'Europe/Berlin' };

test.each<[string | object, string, unknown, Options?]>([
  ['decimal', ' 12,50 ', '12.50'],
  ['decimal', '1.234,50 €', '1234.50'],
  ['decimal', '($1,234.50)', '-1234.50'],
  ['decimal', '1\u202F234,567', '1234.567'],
  ['decimal', "1'234.5", '1234.5'],
  ['decimal', '12,34,567.5', '1234567.5'],
  ['decimal', '0,125', '0.125'],
  ['decimal', '5,5-', '-5.5'],
  ['decimal', '1.234', '1234', { decimal: 'comma' }],
  ['decimal', '1.234', '1.234', { decimal: 'point' }],
  ['double', '−1.234E-7', -1.234e-7],
  [{ type: 'double', is_nullable: true }, 'N/A', null],
  ['decimal', '－１２．５', '-12.5'],
  ['date', '２０２５／３／４', '2025-03-04'],
  ['any', '１', '"１"'],
  ['integer', '1.234.567', 1_234_567],
  ['integer', '+12.0', 12],
  [wide, '18446744073709551615', '18446744073709551615'],
  ['boolean', 'WAHR', true],
  ['boolean', 'No', false],
  ['string', 'NULL', 'NULL'],
  ['string', ' ', null],
  ['string', "'=1+1", '=1+1', { apostrophes: 'remove' }],
  ['string', "'-5", "'-5", { apostrophes: 'keep' }],
  ['string', "'-' is a dash", "'-' is a dash"],
  ['integer', "'-5", -5],
  ['string', "'t Hooft", "'t Hooft"],
  [{ type: 'string', min: 0 }, '', ''],
  [status, 'in-progress', 'in-progress'],
  [status, 'in_progress', 'in-progress'],
  [status, ' In Progress', 'in-progress'],
  ['uuid', '{6a8f5a1e-52a4-4f8b-a0a1-d80c9f7b1234}', '6a8f5a1e-52a4-4f8b-a0a1-d80c9f7b1234'],
  ['array', '[1, "a"]', '[1,"a"]'],
  ['any', 'plain', '"plain"'],
  ['date', '24.3.2025', '2025-03-24'],
  ['date', '3/24/2025 12:00 AM', '2025-03-24'],
  ['date', '2025/3/4', '2025-03-04'],
  ['date', '20250304', '2025-03-04'],
  ['date', '04/04/2025', '2025-04-04'],
  ['date', 'Tuesday, March 4th, 2025', '2025-03-04'],
  ['date', '4. März 2025', '2025-03-04'],
  ['date', '29.02.2000', '2000-02-29'],
  ['date', '03/04/2025', '2025-03-04', { dates: 'mdy' }],
  ['date', '04-Mar-85', '1985-03-04', { century: '1930' }],
  ['date', '04.03.29', '2029-03-04', { century: '1930', dates: 'dmy' }],
  ['datetime', '2025-03-04 13:05:00.123456+01', '2025-03-04T13:05:00.123456+01:00'],
  ['datetime', 'Tue, 04 Mar 2025 13:05:00 GMT', '2025-03-04T13:05:00Z'],
  ['datetime', '20250304T130500Z', '2025-03-04T13:05:00.000Z'],
  ['datetime', '7/24/2025 1:05 PM', '2025-07-24T11:05:00Z', berlin],
  ['datetime', '2025-03-30 03:00', '2025-03-30T01:00:00Z', berlin],
  ['datetime', '2025-10-26 01:59', '2025-10-25T23:59:00Z', berlin],
  ['datetime', '2025-01-24 12:00', '2025-01-24T06:30:00Z', { timezone: '+05:30' }],
  ['datetime', '2025-01-24', '2025-01-23T23:00:00Z', berlin],
])('%j reads %j as %j', async (field, cell, value, options) => {
  expect(await column(field, [cell], options)).toEqual([value]);
});

test.each<[string | object, string, string, Options?]>([
  ['decimal', '1.234', 'is ambiguous: use --decimal point for 1.234, or --decimal comma for 1234'],
  ['integer', '1,000', 'is ambiguous: use --decimal point for 1000, or --decimal comma for 1.000'],
  ['decimal', '12 kg', 'must be a number, without words or units'],
  ['decimal', '1,23,4', 'must be a number'],
  ['decimal', '1.5', 'must be a number with a decimal comma', { decimal: 'comma' }],
  ['double', 'NA', 'stands for no value, but the field requires one'],
  ['double', '1e999', 'must be a number up to'],
  ['integer', '1,5', 'must be a whole number'],
  [wide, '1.23457E+15', 'can have lost digits in a spreadsheet'],
  [{ type: 'integer', min: 0, max: 5 }, '6', 'must be a whole number from 0 to 5'],
  ['boolean', 'maybe', 'must be true or false'],
  [status, 'done', 'must be one of new, in-progress'],
  ['uuid', '123', 'must be a UUID'],
  ['varbinary', 'a b', 'must be Base64'],
  ['map', '{a: 1}', 'must be JSON'],
  ['map', '[]', 'must be an object'],
  ['datetime', '24.03.2025 13:05:06.123456 CET', 'has the abbreviation of a time zone'],
  ['datetime', 'Tue Jul 01 13:05:06 2025 CEST', 'has the abbreviation of a time zone'],
  ['date', '03/04/2025', 'is ambiguous: use --dates dmy for 2025-04-03, or --dates mdy for 2025-03-04'],
  ['date', '24/03/85', 'has no century: use --century'],
  ['date', '29.02.1900', 'must be an existing date'],
  ['date', '4 Foo 2025', 'must be an existing date'],
  ['date', '45720', 'is a number: format the column as a date'],
  ['date', '2025-03-04 13:00', 'must be a date without a time of day'],
  ['datetime', '2025-03-04 13:00', 'has no time zone'],
  ['datetime', '2025-03-04 25:00Z', 'must be an existing time'],
  ['datetime', '2025-03-30 02:30', 'does not exist in Europe/Berlin', berlin],
  ['datetime', '2025-10-26 02:30', 'occurs twice in Europe/Berlin', berlin],
])('%j refuses %j: it %s', async (field, cell, reason, options) => {
  expect(await column(field, [cell], options)).toEqual([expect.stringContaining(`"${cell}" ${reason}`)]);
});

describe.each([8, 65_536])('in chunks of %i bytes', (chunkSize) => {
  test('a later cell settles the ambiguous ones of its column', async () => {
    expect(await column('decimal', ['1.234', '7', '2,5'], { chunkSize })).toEqual(['1234', '7', '2.5']);
    expect(await column('date', ['03/04/2025', '2025-01-02', '03/24/2025'], { chunkSize })).toEqual([
      '2025-03-04',
      '2025-01-02',
      '2025-03-24',
    ]);
  });

  test('a cell that contradicts its column is a problem', async () => {
    expect(
      (await column('date', ['03/04/2025', '24/03/2025', '03/24/2025'], { chunkSize })).at(-1),
    ).toContain('"03/24/2025" has another order of day and month than the cells above it');
  });
});

test('a question has its option and the answers that fit', async () => {
  const { problems } = await read(spaceWith({ name: 'born', type: 'date' }), 'Born\n03/04/2025');
  expect(problems).toMatchObject([
    { line: 2, column: 'Born', question: { option: 'dates', choices: ['dmy', 'mdy'] } },
  ]);
});

test('a message shortens a value, and has none of its control characters', async () => {
  expect(await column('boolean', [`\u001B\u009B${'x'.repeat(99)}`])).toEqual([
    expect.stringMatching(/^"\\u001b\uFFFDx{48}…" must/),
  ]);
});

test.each([
  ['dates', 'dym', 'dates must be one of dmy, mdy, ymd'],
  ['timezone', 'Berlin', 'timezone must be UTC, a name such as Europe/Berlin'],
])('the option %s refuses %s', (option, value, message) => {
  expect(() => parseReadOptions((name) => (name === option ? value : null))).toThrow(message);
});

test('a label in a reference is told to be an id', async () => {
  const space = spaceWith({ name: 'parent_id', type: 'unsigned', references: 'things' });
  expect((await read(space, 'Parent\nRock')).messages).toEqual([
    '2 Parent: "Rock" is no id of things: a reference takes the id of a row, not its label',
  ]);
});

test('over HTTP, a message names parameters, and keeps the texts of the file', () => {
  expect(rewriteFlagsAsParameters('"a --by b": use --dates dmy, or --upsert')).toBe(
    '"a --by b": use the parameter dates=dmy, or the parameter upsert',
  );
});

test('an id that the nodes would not generate names generated: false, also in a reference', async () => {
  const space = spaceWith({ name: 'parent_id', type: 'unsigned', references: 'things', is_nullable: true });
  const rule =
    'is outside the range of generated ids, which is from 1 to 9007199254740991: to keep such ids, declare the key';
  expect((await read(space, 'id,Parent\n0,\n1,0\n2,-1')).messages).toEqual([
    `2 id: "0" ${rule} with generated: false`,
    `3 Parent: "0" ${rule} of things with generated: false`,
    '4 Parent: "-1" must be a whole number from 1 to 9007199254740991',
  ]);
});
