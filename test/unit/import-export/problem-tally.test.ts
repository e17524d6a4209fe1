import { expect, test } from 'vitest';
import { ProblemTally } from '../../../src/import-export/import/problem-tally.js';
import type { ImportProblem } from '../../../src/import-export/import/report.js';

function tally(problems: readonly ImportProblem[]) {
  const counter = new ProblemTally();
  const listedLines = problems.filter((problem) => counter.add(problem)).map(({ line }) => line);
  return { listedLines, sums: counter.listSums().map(({ column, message }) => `${column}: ${message}`) };
}

const range = (count: number, step = 1) => Array.from({ length: count }, (_, index) => 2 + index * step);

test('children before their parents give three examples, and the advice to import the parents', () => {
  const problems = range(2155).map((line) => ({
    line,
    column: 'orderID',
    message: `${10_000 + line} does not exist in orders`,
    missingIn: 'orders',
  }));
  expect(tally(problems)).toEqual({
    listedLines: [2, 3, 4],
    sums: [
      'orderID: 2,155 lines have the problem of line 2, including lines 5-2156. If they refer to another file, import orders first',
    ],
  });
});

test('problems are equal whatever they quote, but not across columns or reasons', () => {
  const problems = range(4).flatMap((line) => [
    { line, column: 'a', message: `"x\\"${line}" is also in line ${line - 1}, and must be unique` },
    { line, column: line === 5 ? 'c' : 'b', message: 'A value is required' },
  ]);
  expect(tally(problems)).toEqual({
    listedLines: [2, 2, 3, 3, 4, 4, 5],
    sums: ['a: 4 lines have the problem of line 2, including line 5'],
  });
});

test('a sum names a limited number of lines', () => {
  const { sums } = tally(
    range(1000, 2).map((line) => ({ line, column: 'a', message: 'A value is required' })),
  );
  expect(sums).toEqual([expect.stringMatching(/^a: 1,000 lines .* including lines 8, 10, (\d+, ){18}…$/)]);
});
