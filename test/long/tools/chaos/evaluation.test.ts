import { describe, expect, test } from 'vitest';
import { paintWithoutColors } from '../../../../src/base/terminal.js';
import { evaluate } from '../../../../tools/chaos/evaluation.js';
import { renderSummary } from '../../../../tools/chaos/report.js';
import { summarize } from '../../../../tools/chaos/results.js';
import type { Run } from '../../../../tools/chaos/run.js';
import { type FixtureOptions, createRun } from './run-fixture.js';

const failuresOf = (run: Run): Readonly<Record<string, readonly string[]>> =>
  Object.fromEntries(
    evaluate(run).flatMap(({ name, problems }) => (problems.length === 0 ? [] : [[name, problems]])),
  );
const summaryOf = (run: Run) => renderSummary(summarize(run, evaluate(run)), paintWithoutColors);

describe('The evaluation of a run', () => {
  test('passes if every acknowledged employee is on every node once', async () => {
    const run = await createRun();
    expect(failuresOf(run)).toEqual({});
    expect(summaryOf(run)).toMatch(
      /^Passed: 1 fault, write gap \d+ ms; .* 0 lost, 0 duplicated, 0 requests failed$/,
    );
  });

  const ok = { kind: 'ok', value: 1 } as const;
  const failed = { kind: 'failed', code: 'CLUSTER_UNAVAILABLE' } as const;
  test.each<[string, FixtureOptions, Partial<Run>, Record<string, string[]>]>([
    ['an employee is lost', { rows: { a: ['one'], b: ['one'] } }, {}, { lost: ['two'] }],
    [
      'an employee is lost on one node',
      { rows: { a: ['one', 'two'], b: ['one'] } },
      {},
      { lost: ['two'], diverged: ['two'] },
    ],
    ['an employee is stored twice', { rows: { a: ['one', 'two', 'two'] } }, {}, { duplicated: ['two'] }],
    [
      'an employee is stored whose addition was rejected',
      { adds: { one: ok, two: failed } },
      {},
      { 'falsely rejected': ['two'] },
    ],
    [
      'an employee refers to a department that is gone',
      { references: new Map([['a', { departments: [], members: [{ employee: 'one', department: 5 }] }]]) },
      {},
      { references: ['a: one refers to department 5, which is missing'] },
    ],
    [
      'the accounts have lost their total',
      {
        shops: new Map([
          ['a', { accounts: [], wallets: [], reviews: [], customers: [], orders: [], items: [] }],
        ]),
      },
      {},
      { transfers: ['a: the total is 0, not 300'], payments: ['a: the total is 0, not 300'] },
    ],
    ['a request fails in a drill', { errors: ['OVERLOADED'] }, {}, { responses: ['1 requests failed'] }],
    ['a request fails in chaos', { errors: ['OVERLOADED'] }, { mode: 'chaos' }, {}],
    ['a request gets an unexpected code', { errors: ['X'] }, { mode: 'chaos' }, { responses: ['X: '] }],
    ['the cluster rejects a request', { errors: ['EMPLOYEE_CHANGED'] }, {}, {}],
    ['a node exits by itself', {}, { deaths: ['a ended with 1'] }, { 'node errors': ['a ended with 1'] }],
    [
      'acknowledged writes have no events',
      {},
      { feed: { prefix: '', lists: [], finalRows: [], problems: [] } },
      { changes: ['"one" (ok) has 0 events', '"two" (ok) has 0 events'] },
    ],
    [
      'a live query fails',
      {},
      {
        liveQueries: [
          {
            name: 'money',
            results: [{ data: {}, isSnapshot: true }],
            failure: 'NO_LEADER',
            reconnects: 0,
            fresh: {},
          },
        ],
      },
      { 'live queries': ['money: got NO_LEADER'] },
    ],
    ['no leader is elected', {}, { problems: ['no new leader'] }, { failover: ['no new leader'] }],
    [
      'the nodes cannot be read',
      {},
      { finalState: { kind: 'unreadable', problem: 'timeout' } },
      { 'final state': ['timeout'] },
    ],
  ])('names the checks that fail if %s', async (_, options, changes, failures) => {
    const run = await createRun(options, changes);
    expect(failuresOf(run)).toEqual(failures);
    const names = Object.keys(failures).join(', ');
    expect(summaryOf(run)).toMatch(names === '' ? /^Passed/ : `Failed (${names}): `);
  });
});
