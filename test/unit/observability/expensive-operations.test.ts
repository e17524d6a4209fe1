import { getOperationAST, parse } from 'graphql';
import { expect, test } from 'vitest';
import { OperationTracker } from '../../../src/graphql/operation-tracker.js';
import { ExpensiveOperations } from '../../../src/observability/expensive-operations.js';
import type { ObservedRead } from '../../../src/observability/operation-observer.js';

function observe() {
  let now = 0;
  const clock = { now: () => now, date: () => new Date(now) };
  const operations = new ExpensiveOperations(clock);
  function run(text: string, durationMs: number, read?: ObservedRead): void {
    const tracker = new OperationTracker({
      requestId: '',
      subject: '',
      transport: 'http',
      clock,
      observers: [operations],
    });
    tracker.definition = getOperationAST(parse(text)) ?? null;
    tracker.admit();
    now += durationMs;
    if (read !== undefined) tracker.reportRead(read, durationMs);
    tracker.end();
  }
  return {
    run,
    operations,
    list: () => operations.list(),
    passMinutes: (minutes: number) => (now += minutes * 60_000),
  };
}

test('documents that differ in literals and aliases are one entry, for a quarter of an hour', () => {
  const { run, list, passMinutes } = observe();
  run('query Q($a: Int = 7) { ann: rows(filter: { ann: ANN }) { ... { id } ...F } }', 30);
  passMinutes(10);
  run('query Q { rows(filter: "bob") { ... { id } ...F } }', 10);
  expect(list()).toMatchObject([
    { signature: 'query Q { rows(filter) { ... { id } ...F } }', count: 2, totalMs: 40, maxMs: 30 },
  ]);
  passMinutes(5);
  expect(list()).toMatchObject([{ count: 1, totalMs: 10 }]);
});

test('many different operations displace only the cheapest', () => {
  const { run, list } = observe();
  run('{ costly }', 50);
  run('{ cheap }', 1);
  for (let number = 0; number < 500; number++) run(`{ f${number} ${'long '.repeat(100)} }`, 2);
  run('{ cheap }', 40);
  expect(list()).toHaveLength(20);
  expect(list().slice(0, 3)).toMatchObject([
    { totalMs: 50 },
    { totalMs: 40 },
    { signature: expect.stringMatching(/^.{400}…$/) },
  ]);
});

const readWithPlan = (plan: string, rowsExamined: number): ObservedRead => ({
  rowsExamined,
  describe: () => ({
    space: 'rows',
    read: 'page',
    filter: [],
    order: [],
    rowsExamined,
    plan,
    missingIndex: null,
  }),
});

test('after a release, an operation no longer shows the plan that it had without the new index', () => {
  const { run, list, operations } = observe();
  run('{ rows }', 30, readWithPlan('scan', 9_000));
  operations.apiReplaced();
  run('{ rows }', 1, readWithPlan('seek', 16));
  expect(list()).toMatchObject([{ count: 2, largestRead: { plan: 'seek' } }]);
});
