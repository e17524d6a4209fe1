import { expect, test } from 'vitest';
import { ColumnUnits } from '../../../../src/import-export/read/column-units.js';

test.each([
  [['$5.00', '6.00', '$7'], null],
  [['$5.00', '5,00 €'], 'has amounts in $ and in €'],
  [['0', '7 %'], null],
  [['7 %', '7'], '52% is read as 0.52, but 52 stays 52'],
])('the last of %j has the warning %j', (cells, warning) => {
  const units = new ColumnUnits('Amount', { percent: 'fraction' });
  const warnings = cells.map((cell) => units.findMismatch(cell));
  expect(warnings.at(-1)).toEqual(warning === null ? null : expect.stringContaining(warning));
});
