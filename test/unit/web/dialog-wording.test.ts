import { expect, test } from 'vitest';
import { rewriteFlagsAsParameters } from '../../../src/import-export/import/options.js';
import { rewordAdvice } from '../../../web/console/view/import-export/dialog-wording.js';

test.each([
  [
    '"Tea" is no id of categories: to find the row by a unique field, use --columns "A: b=category.name"',
    '"Tea" is no id of categories: to find the row by a unique field, choose that field for this column above',
  ],
  [
    '"5%" is a percentage: use --percent fraction for 0.05, or --percent number for 5',
    '"5%" is a percentage: choose above',
  ],
  [
    '"a" has a control character. Use --controls remove to drop such characters, or --controls space to replace them',
    '"a" has a control character: choose above',
  ],
  [
    'Line 1 is skipped as the header: "a,b". If it is a row, use --header no',
    'Line 1 is skipped as the header: "a,b". If it is a row, choose above',
  ],
  [
    'The workbook has several sheets: choose one of "Q1: old", "Q2" with --sheet',
    'The workbook has several sheets: choose above',
  ],
  [
    `"-" can stand for no value: use --null - if it does, or --null '' to store it`,
    '"-" can stand for no value: choose above',
  ],
  [
    'The file has no column "a" for "b": correct --columns',
    'The file has no column "a" for "b": choose above',
  ],
  [
    'Your token does not allow writing this column: skip it with --ignore "cost"',
    'Your token does not allow writing this column: skip it above',
  ],
  [
    'The formulas in line 4 sum other rows, so these totals are skipped. To import them, use --totals keep',
    'The formulas in line 4 sum other rows, so these totals are skipped. To import them, choose above',
  ],
  [
    '"1E+11" can have lost digits in a spreadsheet: save it again, or accept such numbers with --reformatted write',
    '"1E+11" can have lost digits in a spreadsheet: save it again, or accept such numbers with the choice above',
  ],
  ['"note: the parameter x" is too long', '"note: the parameter x" is too long'],
])('the dialog rewords %s', (message, reworded) => {
  expect(rewordAdvice(rewriteFlagsAsParameters(message))).toBe(reworded);
});
