import { expect, test } from 'vitest';
import { parseReadOptions } from '../../../../src/import-export/read/options.js';
import { spaceWith } from '../../spaces/declared.js';
import { read } from './reading.js';

const space = spaceWith(
  { name: 'discount', type: 'unsigned', is_nullable: true },
  { name: 'salary', type: 'unsigned', is_nullable: true },
  { name: 'updated_at', type: 'datetime', default: 'now', on_update: 'now' },
);

async function readIgnoring(content: string, list: string) {
  const { ignore } = parseReadOptions((name) => (name === 'ignore' ? list : undefined));
  const format = content.startsWith('{') ? 'jsonl' : 'csv';
  const { values, messages, warnings } = await read(space, content, { ignore, format });
  return { rows: values.map(([, discount, salary]) => [discount, salary]), messages, warnings };
}

test.each([
  ['Discount,Discount %\n5,10', 'Discount %', 5],
  ['Discount,Discount %\n5,10', 'discount %', 5],
  ['Discount,Discount %\n5,10', 'Discount', 10],
  ['Discount,Discount\n5,10', '#1', 10],
  ['Discount;Discount, net\n5;10', 'Discount, net', 5],
  ['Discount,%,#\n5,10,11', '%,#', 5],
  ['{"Discount":5}\n{"Discount":5,"Discount %":10}', 'Discount %', 5],
])(
  'of similar columns in %j, ignoring %j skips only the one that it spells',
  async (content, list, discount) => {
    const { rows, messages } = await readIgnoring(content, list);
    expect(messages).toEqual([]);
    expect(new Set(rows.map(([value]) => value))).toEqual(new Set([discount]));
  },
);

test.each([',', ';', '\t'])('a position matches no cell, in a file with %j', async (delimiter) => {
  const content = ',salary\n0,7\n1,1\n2,9\n3,4'.replaceAll(',', delimiter);
  const { rows, messages, warnings } = await readIgnoring(content, '#1');
  expect(rows.map(([, salary]) => salary)).toEqual([7, 1, 9, 4]);
  expect([...messages, ...warnings]).toEqual([]);
});

test('a row whose values are ignored names is not taken for the header', async () => {
  const { rows } = await readIgnoring('salary,a,b\n1,a,b\n2,x,y', 'a,b');
  expect(rows.map(([, salary]) => salary)).toEqual([1, 2]);
});

test.each([
  ['id,salary\n1,5', 'salarys'],
  ['id,Discount\n1,5', 'Discount %'],
  ['{"salary":5}', 'salery'],
])('in %j, the missing name %j is a warning, although it nearly spells a column', async (content, list) => {
  expect(await readIgnoring(content, list)).toEqual({
    rows: [expect.arrayContaining([5])],
    messages: [],
    warnings: [`The file has no column "${list}" to ignore`],
  });
});

test('another missing name is a warning, and every column that is skipped without its exact name is named', async () => {
  expect(await readIgnoring('Staff\nsalary,My Notes,updatedAt\n5,x,y', 'remarks,#9,my_notes')).toEqual({
    rows: [[undefined, 5]],
    messages: [],
    warnings: [
      'The file has no column "remarks" to ignore',
      'The file has no column "#9" to ignore',
      'The column "My Notes" is skipped for --ignore "my_notes"',
      'The column "updatedAt" is skipped: the database sets its values',
      'Line 1 is skipped as a title: "Staff"',
    ],
  });
});
