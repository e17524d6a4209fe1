import { expect, test } from 'vitest';
import { parseArguments } from '../../../../tools/bench/arguments.js';
import { findDifference, parseAnswer } from '../../../../tools/bench/scans/answers.js';
import { renderImport, renderSlowdowns, renderSpeeds } from '../../../../tools/bench/scans/report.js';
import { runRounds } from '../../../../tools/bench/scans/rounds.js';
import { generateVariedQueries, generateVariedSpaces } from '../../../../tools/bench/scans/varied-queries.js';

test('--scans has defaults, runs its parts in a fixed order, and refuses unknown parts', () => {
  expect(parseArguments(['--scans'])).toEqual({ kind: 'scans', parts: ['peer'], rows: 500_000, rounds: 7 });
  expect(parseArguments(['--scans', '--parts', 'wide,rule'])).toMatchObject({ parts: ['rule', 'wide'] });
  expect(() => parseArguments(['--scans', '--parts', 'alone'])).toThrow('use some of peer,');
});

test('counts, pages and groups become rows', () => {
  expect(parseAnswer({ totalCount: 3 })).toEqual([[3]]);
  expect(parseAnswer({ nodes: [] })).toEqual([]);
  expect(parseAnswer({ groups: [{ by: { state: null }, count: 2, sum: { fee: '1.5' } }] })).toEqual([
    [null, 2, '1.5'],
  ]);
});

test.each([
  ['100.00', '100', true],
  ['100', '1', false],
  ['12345678901234567.000000000001', '12345678901234567.000000000002', false],
  [0.1 + 0.2, '0.3', true],
  [1_000_000, '1000001', false],
  [null, 'null', true],
  [0, 'null', false],
])("%j equals PostgreSQL's %j: %j", (actual, expected, isEqual) => {
  expect(findDifference({ sql: '' }, { actual: [[actual]], expected: [[expected]] }) === null).toBe(isEqual);
});

test('the number of rows always matters, and their order only if the question has an order', () => {
  const answers = { actual: [['1'], ['2']], expected: [['2'], ['1']] };
  expect(findDifference({ sql: 'group by 1' }, answers)).toBeNull();
  expect(findDifference({ sql: 'order by 1' }, answers)).toBe('row 1 is ["1"] instead of ["2"]');
  expect(findDifference({ sql: '' }, { ...answers, actual: [] })).toBe('0 rows instead of 2');
});

test('a wrong answer in the last round fails the comparison', async () => {
  const counts = [5, 5, 6];
  const baseline = { name: 'peer', ask: async () => [['5']] };
  const subject = { name: 'gateway', ask: async () => [[counts.shift()]], reference: baseline.ask };
  const questions = [{ name: 'count', list: 'orders', selection: 'totalCount', sql: '' }];
  await expect(runRounds({ questions, subject, baseline, rounds: 2 })).rejects.toThrow(
    'the answer to "count" is wrong (gateway)',
  );
});

test('the reports judge the ratios by their targets', () => {
  const medians = [
    { question: 'count', subjectMs: 10, baselineMs: 80, ratio: 0.125 },
    { question: 'sum', subjectMs: 20, baselineMs: 10, ratio: 2 },
  ];
  const timings = { subject: 'gateway', baseline: 'peer', medians };
  expect(renderSpeeds(timings)).toContain('Geometric mean: 2.00 (target: at least 1.5, met)');
  expect(renderSpeeds(timings)).toContain('Lowest: 0.50 (target: at least 0.7, MISSED)');
  expect(renderSlowdowns(timings, 1.3)).toContain('Highest: 2.00 (target: at most 1.3, MISSED)');
});

test('the report of the import relates the limit to the CPU time of COPY, if there is a limit', () => {
  const cost = {
    elapsedMs: 9_000,
    commandCpuMs: 3_000,
    leaderCpuMs: 6_000,
    nodesCpuMs: 12_000,
    peakBytes: 0,
  };
  const copy = { elapsedMs: 2_500, cpuMs: 2_000 };
  expect(renderImport(cost, { copy, limitCpuMs: 7_000 })).toMatch(/three bare nodes +7\.0 s +3\.5/);
  expect(renderImport(cost, { copy, limitCpuMs: null })).not.toContain('bare nodes');
});

test('the varied queries are 1,000 different queries on 20 spaces', () => {
  const queries = generateVariedQueries(generateVariedSpaces(0));
  expect(new Set(queries.map((query) => JSON.stringify(query))).size).toBe(1_000);
  expect(new Set(queries.map(({ list }) => list)).size).toBe(20);
});
