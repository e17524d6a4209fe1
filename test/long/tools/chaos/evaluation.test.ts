import { describe, expect, test } from 'vitest';
import { paintWithoutColors } from '../../../../src/base/terminal.js';
import { checkNodeErrors } from '../../../../tools/chaos/checks/check-node-errors.js';
import { judge } from '../../../../tools/chaos/checks/check.js';
import { haveAllClientsWorked } from '../../../../tools/chaos/client-counts.js';
import { checkTimes } from '../../../../tools/chaos/clocks/holds.js';
import { listNeededFaults } from '../../../../tools/chaos/faults/needed-faults.js';
import type { PlannedFault } from '../../../../tools/chaos/faults/schedule.js';
import { checkPayments } from '../../../../tools/chaos/tasks/payments.js';
import { evaluate } from '../../../../tools/chaos/evaluation.js';
import { renderSummary } from '../../../../tools/chaos/report.js';
import { summarize } from '../../../../tools/chaos/results.js';
import type { Run } from '../../../../tools/chaos/run.js';
import { type FixtureOptions, createRun, injected, received } from './run-fixture.js';

const failuresOf = (run: Run): Readonly<Record<string, readonly string[]>> =>
  Object.fromEntries(
    evaluate(run).flatMap(({ name, problems }) => (problems.length === 0 ? [] : [[name, problems]])),
  );
const nothing = ['nothing was examined'];
const namesOf = (run: Run) => evaluate(run).map(({ name }) => name);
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
    [
      'an employee is stored twice',
      { rows: { a: ['one', 'two', 'two'], b: ['one', 'two', 'two'] } },
      {},
      { duplicated: ['two'] },
    ],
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
    [
      'a node exits by itself',
      {},
      { nodeErrors: { name: 'node errors', examined: 3, basis: '', problems: ['a ended with 1'] } },
      { 'node errors': ['a ended with 1'] },
    ],
    [
      'acknowledged writes have no events',
      {},
      { feed: { prefix: '', lists: [], finalRows: [], problems: [] } },
      {
        changes: ['one', 'two', 'register = 1', 'counter = 1', 'batch, 1 of 1'].map(
          (effect) => `"${effect}" (ok) has 0 events`,
        ),
      },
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
    ['only one node is read', { rows: { a: ['one', 'two'] } }, {}, { diverged: nothing }],
    ['no subscriber has seen the killed leader', {}, { leadershipEvents: [] }, { leadership: nothing }],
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

const plan = (changes: Partial<PlannedFault>) => injected(0, changes).planned;

describe('No check passes on nothing', () => {
  test.each(['drill', 'chaos'] as const)('an empty run of the mode %s passes no check', async (mode) => {
    const idle = await createRun({ isIdle: true, rows: {} });
    const run: Run = {
      ...idle,
      mode,
      isPrivate: true,
      plannedFaults: [plan({}), plan({ kind: 'burst-backup' })],
      faults: [],
      leadershipEvents: [],
      writer: { ...idle.writer, writes: [] },
      counts: { ...idle.counts, requests: { ...idle.counts.requests, accepted: 0, completed: 0 } },
      finalRequests: [],
      feed: { prefix: '', lists: [], finalRows: [], problems: [] },
      nodeErrors: await checkNodeErrors({ directory: import.meta.dirname, names: ['a'], deaths: [] }),
      comparison: { ...idle.comparison, examined: 0 },
      taskChecks: [
        ...checkPayments(
          { orderCount: 0, calls: new Map(), disturbances: '' },
          { balances: [0, 0, 0], numbers: [], tasks: 0 },
        ),
        checkTimes({ holdTimesMs: [], events: [], stepCount: 0, beganMs: 0, endedMs: 0 }),
      ],
    };
    const names = namesOf(run);
    expect(names).toHaveLength(mode === 'chaos' ? 31 : 30);
    expect(failuresOf(run)).toEqual(Object.fromEntries(names.map((name) => [name, nothing])));
    expect(summaryOf(run)).toMatch(/^Failed/);
  });

  test('a count that is no number is nothing', () => {
    expect(judge({ name: '', examined: NaN, basis: '', problems: [] }).hasPassed).toBe(false);
  });

  test('only private nodes have the checks of other spaces, of live queries and of logs', async () => {
    const run = await createRun();
    const names = [
      'references',
      'transfers',
      'upserts',
      'cascades',
      'payments',
      'limits',
      'live queries',
      'node errors',
    ];
    expect(namesOf(run).filter((name) => names.includes(name))).toEqual([]);
    expect(Object.keys(failuresOf({ ...run, isPrivate: true }))).toEqual(names);
  });

  test('the faults begin when each client of the cluster has worked', async () => {
    const run = await createRun();
    expect(haveAllClientsWorked(run, { isPrivate: false })).toBe(true);
    expect(haveAllClientsWorked(run, { isPrivate: true })).toBe(false);
    expect(haveAllClientsWorked(await createRun({ isIdle: true }), { isPrivate: false })).toBe(false);
  });

  test.each<[Partial<PlannedFault>, string[]]>([
    [{ kind: 'kill' }, ['progress', 'leadership']],
    [{ kind: 'kill', victim: 'follower 1' }, ['progress']],
    [{ kind: 'reset', victim: null }, ['progress']],
    [{ kind: 'killall', victim: null }, []],
    [{ kind: 'burst-backup' }, ['backups']],
  ])('a schedule with %j demands %j, whatever has happened', async (fault, names) => {
    const backupChecks = [{ name: 'backups', examined: 0, basis: '', problems: [] }];
    const run = await createRun(
      {},
      { mode: 'chaos', plannedFaults: [plan(fault)], faults: [], backupChecks },
    );
    expect(Object.keys(failuresOf(run)).toSorted()).toEqual([...names, 'failover'].toSorted());
    expect(listNeededFaults(run.plannedFaults)).toHaveLength(names.length);
  });

  test('an interruption cancels the checks of faults, unless a fault has run to its end', async () => {
    const run = await createRun({}, { isInterrupted: true, leadershipEvents: [] });
    expect(failuresOf(run)).toEqual({});
    expect(namesOf(run)).not.toContain('leadership');
    expect(failuresOf({ ...run, faults: [...run.faults, injected(12_000)] })).toEqual({
      leadership: nothing,
    });
  });

  test('the drill examines the loss of the leader under each load', async () => {
    const run = await createRun();
    const light = {
      ...run,
      load: 'light' as const,
      faults: [injected(1_000, {}, { reelectedAt: 1_010, recoveredAt: 2_000 })],
      leadershipEvents: [
        received(0, { sequence: 1, kind: 'CURRENT', term: 4, leader: 'a' }),
        received(1_010, {
          sequence: 3,
          kind: 'ELECTED',
          term: 5,
          leader: 'c',
          cause: 'DIED',
          leaderlessMs: 9,
        }),
      ],
    };
    const checks = evaluate({ ...run, lighter: { ...run.lighter, series: [light] } });
    expect(checks.find(({ name }) => name === 'leadership')).toMatchObject({ examined: 2, hasPassed: true });
  });
});
