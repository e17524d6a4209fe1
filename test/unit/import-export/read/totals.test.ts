import { expect, test } from 'vitest';
import { spaceWith } from '../../spaces/declared.js';
import { read } from './reading.js';
import { textCells, workbookParts, zipOf } from './workbooks.js';

const space = spaceWith({ name: 'name', type: 'string' }, { name: 'price', type: 'decimal' });
const refusal = [expect.stringMatching(/^4 null: This line has the totals of the rows above it/)];

test.each([
  'name,price\nTea,5\nMilk,6\nTotal,11\n\n',
  'name;price\nTea;1.000,50 €\nMilk;6,25 €\nSumme:;1.006,75 €',
  'name,price\nTea,5\nMilk,6\nTotal (2 drinks),11',
  'name,price\nTea,5\nMilk,6\nTotal,11\nExported today,0',
  'name,price\nTea,5\nMilk,6\nSubtotal drinks,11\nBread,2\nGrand total,13',
  'name,price\nTea,33.33\nMilk,33.33\nGrand total,66.67',
])('the row of totals in %j is refused', async (content) => {
  expect((await read(space, content, { chunkSize: 16 })).messages).toEqual(refusal);
});

const row = (name: string, price: string) => `${textCells(name)}<c>${price}</c>`;

test('the row of totals in a sheet is refused', async () => {
  const rows = [row('Tea', '<v>5</v>'), row('Milk', '<v>6</v>'), row('Total', '<f>SUM(B2:B3)</f><v>11</v>')];
  const content = zipOf(workbookParts({ A: [textCells('name', 'price'), ...rows] }));
  expect((await read(space, content)).messages).toEqual(refusal);
});

test.each([
  'name,price\nShell,5\nEni,6\nTotal,7',
  'name,price\nShell,5\nTotal,11\nEni,6',
  'name,price\nShell,5\nEni,0\nTotal,5',
  'name,price\nShell,5\nEni,6\nOrlen,11',
  'name,price\nShell,5\nEni,6\nTotalEnergies,11',
])('each line of %j is a row', async (content) => {
  expect(await read(space, content)).toMatchObject({ lines: [2, 3, 4], messages: [] });
});
