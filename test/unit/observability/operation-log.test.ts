import { getOperationAST, parse } from 'graphql';
import { pino } from 'pino';
import { describe, expect, test } from 'vitest';
import { logOperations } from '../../../src/observability/operation-log.js';
import { OperationTracker } from '../../../src/graphql/operation-tracker.js';

type Line = Readonly<Record<string, unknown>>;

function observe({ level = 'info', slowMs = 1_000 } = {}) {
  let now = 0;
  const clock = { now: () => now, date: () => new Date(now) };
  const lines: Line[] = [];
  const logger = pino(
    { level, base: null, timestamp: false },
    { write: (text) => lines.push(JSON.parse(text)) },
  );
  const observer = logOperations({ logger, clock, slowMs });

  /** Records an operation with this duration and these errors. */
  function run(
    text: string,
    {
      durationMs = 1,
      queuedMs = 0,
      codes = [] as readonly string[],
      work = (_tracker: OperationTracker) => {},
    } = {},
  ): OperationTracker {
    const tracker = new OperationTracker({
      requestId: 'request-7',
      subject: 'alice',
      transport: 'http',
      receivedAt: now - queuedMs,
      clock,
      observers: [observer],
    });
    tracker.text = text;
    tracker.definition = getOperationAST(parse(text)) ?? null;
    tracker.admit();
    work(tracker);
    now += durationMs;
    tracker.endWith(codes);
    return tracker;
  }
  return { run, lines, observer, pass: (ms: number) => (now += ms) };
}

const rise = 'mutation Rise { updateEmployee(input: {id: 1, salary: 987654}) { employee { salary } } }';

describe('the log of operations', () => {
  test('has no line for a successful operation or a client error', () => {
    const { run, lines } = observe();
    run('{ __typename }');
    run(rise, { codes: ['BAD_USER_INPUT', 'EMPLOYEE_NOT_FOUND'] });
    expect(lines).toEqual([]);
  });

  test('has a fast operation that has waited long for its start', () => {
    const { run, lines } = observe();
    run('{ __typename }', { durationMs: 2, queuedMs: 1_500 });
    expect(lines).toMatchObject([{ msg: 'Slow operation', durationMs: 1_502, beforeStartMs: 1_500 }]);
  });

  test('names the code and the space of a conflict that the client gets', () => {
    const { run, lines } = observe();
    const tracker = run(rise);
    tracker.reportConflict({ name: 'sell', space: 'shops', outcome: 'repeated' });
    tracker.reportConflict({ name: 'sell', space: 'shops', outcome: 'failed' });
    expect(lines.map((line) => JSON.stringify(line))).toEqual([expect.stringMatching(/"sell".*"shops"/)]);
  });

  test('names the custom code that has made a slow operation wait', () => {
    const { run, lines } = observe();
    run(rise, { durationMs: 1_200, work: (tracker) => tracker.reportTurnWait('shops', 1_100, 'sell') });
    expect(lines).toMatchObject([
      { operation: 'Rise', customOperation: 'sell', contendedSpace: 'shops', turnWaitMs: 1_100, runs: 1 },
    ]);
  });

  test('has name and hash of an operation that the service failed, and no personal data', () => {
    const { run, lines } = observe();
    run(rise, { durationMs: 12.34, codes: ['OUTCOME_UNKNOWN'] });
    expect(lines).toEqual([
      {
        level: 40,
        requestId: 'request-7',
        transport: 'http',
        subject: 'alice',
        kind: 'mutation',
        operation: 'Rise',
        documentHash: expect.stringMatching(/^[\da-f]{64}$/),
        durationMs: 12.3,
        codes: ['OUTCOME_UNKNOWN'],
        msg: 'Operation failed',
      },
    ]);
    expect(JSON.stringify(lines)).not.toContain('987654');
  });

  test('has slow and scanning reads, which suppress only each other', () => {
    const { run, lines, pass } = observe();
    const tracker = run(rise);
    const read = (rowsExamined: number, durationMs: number) => {
      const description = {
        space: 'things',
        read: 'count',
        filter: [],
        order: [],
        rowsExamined,
        plan: null,
        missingIndex: null,
      };
      tracker.reportRead({ rowsExamined, describe: () => description }, durationMs);
    };
    read(4_999, 999);
    for (let count = 0; count < 30; count++) read(5_000, 1);
    run(rise, { codes: ['OVERLOADED'] });
    pass(1_000);
    read(1, 1_000);
    expect(lines.slice(4)).toMatchObject([
      { msg: 'Expensive read', rowsExamined: 5_000 },
      { msg: 'Operation failed' },
      { msg: 'Expensive read', durationMs: 1_000, suppressed: 25 },
    ]);
  });

  test('has slow queries and mutations, but no subscriptions', () => {
    const { run, lines } = observe({ slowMs: 500 });
    run('query Quick { __typename }', { durationMs: 499 });
    run('query Slow { __typename }', { durationMs: 500 });
    run('subscription Long { leadershipChanged { term } }', { durationMs: 60_000 });
    expect(lines).toEqual([
      expect.objectContaining({
        level: 30,
        operation: 'Slow',
        durationMs: 500,
        msg: 'Slow operation',
      }),
    ]);
    const { run: runAny, lines: none } = observe({ slowMs: 0 });
    runAny('query Slow { __typename }', { durationMs: 60_000 });
    expect(none).toEqual([]);
  });

  test('has all operations at the level debug, without personal data', () => {
    const { run, lines } = observe({ level: 'debug' });
    run(rise);
    run(rise, { codes: ['FORBIDDEN'] });
    expect(lines.map(({ level, msg, codes }) => [level, msg, codes])).toEqual([
      [20, 'Operation completed', []],
      [20, 'Operation completed', ['FORBIDDEN']],
    ]);
    expect(JSON.stringify(lines)).not.toContain('987654');
  });

  test('has failed events of subscriptions', () => {
    const { run, lines, observer } = observe();
    const tracker = run('subscription Watch { topologyChanged { term } }');
    observer.eventSent?.(tracker, ['INTERNAL_SERVER_ERROR']);
    observer.eventSent?.(tracker, []);
    expect(lines.map(({ msg, operation }) => [msg, operation])).toEqual([
      ['Subscription event failed', 'Watch'],
    ]);
  });

  test('is limited to 20 lines per second, and counts the suppressed ones', () => {
    const { run, lines, pass } = observe();
    for (let count = 0; count < 100; count++) run(rise, { durationMs: 0, codes: ['CLUSTER_UNAVAILABLE'] });
    expect(lines).toHaveLength(20);
    pass(1_000);
    run(rise, { codes: ['CLUSTER_UNAVAILABLE'] });
    expect(lines.at(-1)).toMatchObject({ suppressed: 80 });
  });

  test('truncates long names', () => {
    const { run, lines } = observe();
    run(`query ${'N'.repeat(5_000)} { __typename }`, { codes: ['OVERLOADED'] });
    expect(lines[0]?.['operation']).toBe('N'.repeat(100));
  });
});
