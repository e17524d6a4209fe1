import { createHash } from 'node:crypto';
import { describe, expect, test } from 'vitest';
import { parseArguments } from '../../../../tools/bench/arguments.js';
import { anyData, createCheck, findErrorCode } from '../../../../tools/bench/harness/check-response.js';
import { generateTables, usualOrgCount } from '../../../../tools/bench/pages/dataset.js';
import { findDifference } from '../../../../tools/bench/pages/peer/compare-data.js';
import { formatCsv } from '../../../../tools/bench/pages/peer/postgres.js';
import { pageNames } from '../../../../tools/bench/pages/queries.js';
import { renderComparison, renderOutcomes } from '../../../../tools/bench/pages/report.js';
import type { PageResults } from '../../../../tools/bench/pages/rounds.js';

describe('the arguments of --pages', () => {
  test.each([
    [[], { parts: ['peer'], pages: pageNames, rounds: 7, measureMs: 1_000 }],
    [['--quick', '--only', 'board,film'], { pages: ['film', 'board'], rounds: 3 }],
    [['--parts=large,overload'], { parts: ['large', 'overload'] }],
  ])('%j', (args, plan) => {
    expect(parseArguments(['--pages', ...args])).toMatchObject({ kind: 'pages', ...plan });
  });

  test.each([
    ['--only=film,flim', 'use some of film,reviewer'],
    ['--parts=peer,serve', 'use it alone'],
    ['--soak', 'Unknown option --soak'],
  ])('reject %s', (arg, problem) => {
    expect(() => parseArguments(['--pages', arg])).toThrow(problem);
  });
});

test('the rows are those of the published figures', () => {
  const hash = createHash('sha256');
  for (const table of generateTables(usualOrgCount)) hash.update(formatCsv(table));
  expect(hash.digest('hex').slice(0, 16)).toBe('655d8441d8249dd3');
});

describe('the data of the gateway and the peer', () => {
  const open = { keys: ['open'], distinctCount: { rowId: '2' } };
  const done = { keys: ['done'], distinctCount: { rowId: '1' } };
  const groups = [
    { by: { status: 'done' }, count: 1 },
    { by: { status: 'open' }, count: 2 },
  ];

  test.each([
    [
      { id: '1', createdAt: '2025-01-01T00:01:00Z' },
      { id: 1, createdAt: '2025-01-01T01:01:00.000000+01:00' },
    ],
    [
      { groups: [{ average: { rating: 2.6666666667 } }] },
      { aggregates: { average: { rating: '2.66666666666667' } } },
    ],
    [{ groups }, { groupedAggregates: [open, done] }],
    [
      { addComment: { comment: { createdAt: '2025-01-01' } } },
      { createComment: { comment: { createdAt: '2025-01-02' } } },
    ],
  ])('can differ in their dialect: %j', (ours, theirs) => {
    expect(findDifference(ours, theirs)).toBeNull();
  });

  test.each([
    [{ nodes: [1, 2] }, { nodes: [2, 1] }, 'data.nodes.0 is 1 in the gateway, and 2 in the peer'],
    [{ nodes: [1] }, { nodes: [1, 2] }, 'data.nodes.1 is missing'],
    [{ nodes: [] }, { nodes: null }, 'data.nodes is []'],
    [{ createdAt: '2025-01-01' }, { createdAt: '2025-01-02' }, 'data.createdAt'],
    [{ groups }, { groupedAggregates: [done] }, 'data.groups.1'],
  ])('cannot differ otherwise: %j', (ours, theirs, difference) => {
    expect(findDifference(ours, theirs)).toContain(difference);
  });
});

test.each([
  [200, '{"data":{"film":{}}}', null],
  [200, '{"data":{"film":null},"errors":[{"extensions":{"code":"OVERLOADED"}}]}', 'OVERLOADED'],
  [200, '{"data":null}', 'status 200'],
  [502, 'Bad Gateway', 'status 502'],
])('the response %d %s has the error code %s', (status, text, code) => {
  const response = { status, chunks: [Buffer.from(text)] };
  expect(findErrorCode(response)).toBe(code);
  expect(createCheck()(response, { body: '', expected: anyData }) === null).toBe(code === null);
});

/** The results of a page on the peer, which takes 2 ms alone, and on the gateway. */
function resultsOf(workload: string, ratio: number, aloneMs: number): readonly PageResults[] {
  const both = {
    workload,
    responses: 1,
    perSecond: 1,
    p50Ms: 1,
    p99Ms: 1,
    cpuMicros: 1,
    leaderCpuMicros: [1],
  };
  return [
    { ...both, target: 'peer', ratio: { low: 1, median: 1, high: 1 }, aloneMs: 2 },
    { ...both, target: 'gateway', ratio: { low: ratio, median: ratio, high: ratio }, aloneMs },
  ];
}

test('the summary is about the reads alone', () => {
  const results = [resultsOf('film', 8, 3), resultsOf('board', 2, 1), resultsOf('comment', 0.1, 9)].flat();
  expect(renderComparison(results, 'peer').split('\n').slice(-2)).toEqual([
    'Throughput of reads relative to peer: geometric mean 4.00, lowest 2.00 (board)',
    'Reads that are slower with one connection: film',
  ]);
});

test('refused requests have latencies of their own', () => {
  const report = {
    elapsedMs: 1,
    latenciesMs: Float64Array.of(100, 3, 200),
    errorCodes: new Map([[1, 'OVERLOADED']]),
    problems: [],
  };
  const text = renderOutcomes(['load'], [{ labels: ['sum'], report }]).replaceAll(/ +/g, ' ');
  expect(text).toContain('sum ok 2 100.0 200.0 200.0\nsum OVERLOADED 1 3.0 3.0 3.0');
});
