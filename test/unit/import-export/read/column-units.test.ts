import { expect, test } from 'vitest';
import { ColumnUnits } from '../../../../src/import-export/read/column-units.js';
import { spaceWith } from '../../spaces/declared.js';
import { read } from './reading.js';

const space = spaceWith({ name: 'price', type: 'decimal' });

test('an amount in a second currency is refused', async () => {
  const { messages } = await read(space, 'id,price\n1,$5.00\n2,6.00\n3,¥100\n4,$7');
  expect(messages).toEqual([expect.stringMatching(/^4 price: "¥100" is not in \$/)]);
});

test.each([
  [['0', '7 %'], null],
  [['7 %', '7'], '52% is read as 0.52, but 52 stays 52'],
])('the last of %j has the warning %j', (cells, warning) => {
  const units = new ColumnUnits('Amount', { percent: 'fraction' });
  const warnings = cells.map((cell) => units.findOtherScale(cell));
  expect(warnings.at(-1)).toEqual(warning === null ? null : expect.stringContaining(warning));
});
