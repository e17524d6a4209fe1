import { setMaxListeners } from 'node:events';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { OperationDeadlineError } from '../../../src/extensions/call.js';
import { Contention } from '../../../src/extensions/contention/contention.js';
import { runSerializable } from '../../../src/extensions/contention/serializable.js';
import type { ObservedConflict } from '../../../src/observability/operation-observer.js';
import { findSpace } from '../../../src/records/model/space.js';
import { leaderMode } from '../../../src/records/query/read-mode.js';
import {
  createRowRead,
  ReadsChangedError,
  toReadRowsKey,
  type ReadLog,
} from '../../../src/records/query/read.js';
import { declare } from '../../support/spaces.js';
import { createFailedKeys } from '../../support/fakes/fake-failed-keys.js';
import { grantAtOnce } from '../../support/fakes/fake-shift-keeper.js';

/* Calls that contend for one row of counters, in simulated time. */

const [tax, views] = [0, 1];
const timeoutMs = 10_000;
const spaces = declare({
  employees: {
    fields: [
      { name: 'id', type: 'unsigned' },
      { name: 'tax', type: 'unsigned' },
    ],
  },
});
const read = createRowRead(findSpace('employees', spaces), 1, leaderMode);
const clock = { now: () => Date.now(), date: () => new Date() };
const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

let row: number[];
let contention: Contention;
let conflicts: ObservedConflict[];

beforeEach(() => {
  vi.useFakeTimers();
  row = [0, 0];
  contention = new Contention(createFailedKeys(), grantAtOnce);
  conflicts = [];
});
afterEach(() => {
  vi.useRealTimers();
});

interface Code {
  readonly name: string;
  readonly field: number;
  readonly increments: boolean;
  readonly durationMs: number;
  /** True if the call has already given up on another gateway. */
  readonly isRetry?: boolean;
  readonly signal?: AbortSignal;
}

/** Resolves to the latency of a call that arrives after `delayMs`, or to the code of its error. */
async function call(
  delayMs: number,
  { name, field, increments, durationMs, isRetry = false, signal }: Code,
): Promise<unknown> {
  async function run(log: ReadLog) {
    await log.before(read);
    const seen = Number(row[field]);
    log.reads.push({ read, stepCount: 0, result: seen });
    await sleep(durationMs);
    return {
      toClaim: () => ({
        space: 'employees',
        uses: new Set([field]),
        changes: new Set(increments ? [field] : []),
      }),
      async commit() {
        if (row[field] !== seen) throw new ReadsChangedError(read);
        if (increments) row[field] = seen + 1;
      },
    };
  }
  await sleep(delayMs);
  const calledAt = clock.now();
  const deadlineAt = calledAt + timeoutMs;
  const idempotencyKey = crypto.randomUUID();
  if (isRetry) contention.failedKeys.add(idempotencyKey);
  return runSerializable(run, {
    idempotencyKey,
    name,
    contention,
    clock,
    deadlineAt,
    signal,
    observer: { reportConflict: (conflict) => conflicts.push(conflict), reportTurnWait() {} },
  }).then(
    () => clock.now() - calledAt,
    (error) => error.code ?? error.name,
  );
}

/** Makes 200 calls, which do not wait for each other's results. */
const callEvery = (intervalMs: number, code: Code) =>
  Promise.all(Array.from({ length: 200 }, (_, index) => call(index * intervalMs, code)));

const findSlowest = (latencies: readonly unknown[]) => Math.max(...latencies.map(Number));

const reader = { name: 'sell', field: tax, increments: false, durationMs: 300 };
const writer = { name: 'raise', field: tax, increments: true, durationMs: 10 };

test('after one update, readers run twice at most, and do not wait for each other', async () => {
  const readers = callEvery(100, reader);
  void call(1_000, writer);
  await vi.runAllTimersAsync();
  expect(findSlowest(await readers)).toBe(600);
  expect(contention.turns.isEmpty).toBe(true);
});

test('readers do not form a queue behind writers of their own operation', async () => {
  const readers = callEvery(100, reader);
  const writers = Promise.all(
    [1_001, 1_002].map((delayMs) => call(delayMs, { ...reader, increments: true })),
  );
  await vi.runAllTimersAsync();
  expect(findSlowest([...(await writers), ...(await readers)])).toBeLessThan(1_500);
  expect(findSlowest((await readers).slice(30))).toBe(300);
});

test('slow readers and frequent writers do not starve each other', async () => {
  const calls = Promise.all([callEvery(100, reader), callEvery(100, writer)]);
  await vi.runAllTimersAsync();
  expect(findSlowest((await calls).flat())).toBeLessThan(1_500);
  expect(row[tax]).toBe(200);
});

test('a call does not wait for clients that have left the queue', async () => {
  const leaving = new AbortController();
  setMaxListeners(0, leaving.signal);
  const slowWriter = { ...writer, durationMs: 100 };
  const others = callEvery(0, { ...slowWriter, signal: leaving.signal });
  const last = call(150, slowWriter);
  setTimeout(() => leaving.abort(), 250);
  await vi.runAllTimersAsync();
  expect(await last).toBeLessThan(500);
  expect(await others).toContain('CancelledError');
  expect(contention.turns.isEmpty).toBe(true);
});

test('a list without a filter does not contend with a row whose id looks like a filter', () => {
  const notes = findSpace('notes', declare({ notes: { fields: [{ name: 'id', type: 'string' }] } }));
  const count = { kind: 'count', space: notes, filter: {}, mode: leaderMode } as const;
  expect(toReadRowsKey(createRowRead(notes, '{}', leaderMode))).not.toBe(toReadRowsKey(count));
});

test('a queue for one field does not hold up the writers of another', async () => {
  void callEvery(1, writer);
  const others = callEvery(20, { ...writer, name: 'view', field: views });
  await vi.runAllTimersAsync();
  expect(findSlowest(await others)).toBe(10);
  expect(row).toEqual([200, 200]);
});

test('a hot row costs no new conflict each time its queue has run empty', async () => {
  for (const delayMs of [100, 101, 200, 201, 300, 301]) void call(delayMs, writer);
  await vi.runAllTimersAsync();
  expect(row[tax]).toBe(6);
  expect(conflicts).toHaveLength(1);
});

test('calls take no turns for a row that has cooled down', async () => {
  void call(1, writer);
  void callEvery(100, writer);
  await vi.runAllTimersAsync();
  expect(conflicts).toHaveLength(1);
  expect(contention.turns.canGuess(writer.name)).toBe(false);
});

test('calls that cannot finish give up their turns, and end as conflicts', async () => {
  const calls = callEvery(100, { ...writer, durationMs: 300 });
  await vi.runAllTimersAsync();
  const failures = (await calls).filter((result) => typeof result !== 'number');
  expect(new Set(failures)).toEqual(new Set(['CONFLICT']));
  // The 30 s until the last deadline have room for 100 turns.
  expect(row[tax]).toBeGreaterThan(95);
  expect(conflicts).toContainEqual({ name: 'raise', space: 'employees', outcome: 'failed' });
  expect(contention.turns.isEmpty).toBe(true);
});

test('a call that is timed out during its wait for a turn ends as a conflict', async () => {
  void callEvery(1, { ...writer, durationMs: 300 });
  await vi.advanceTimersByTimeAsync(1_000);
  const deadlineAt = clock.now() + timeoutMs;
  async function runUntilLateTimer(log: ReadLog): Promise<never> {
    void log.before(read)?.catch(() => {});
    vi.setSystemTime(deadlineAt);
    throw new OperationDeadlineError(writer.name);
  }
  const options = { name: writer.name, idempotencyKey: 'late', contention, clock, deadlineAt };
  const calling = runSerializable(runUntilLateTimer, {
    ...options,
    observer: { reportConflict() {}, reportTurnWait() {} },
  });
  await expect(calling).rejects.toMatchObject({ code: 'CONFLICT' });
});

test('a repeated run knows that it has a turn, even if it has not waited', async () => {
  const turnsOfRuns: unknown[] = [];
  async function loseOnce(log: ReadLog) {
    await log.before(read);
    turnsOfRuns.push(log.hasTurn?.());
    log.reads.push({ read, stepCount: 0, result: turnsOfRuns.length });
    return {
      toClaim: () => ({ space: 'employees', uses: new Set([tax]), changes: new Set([tax]) }),
      async commit() {
        if (turnsOfRuns.length === 1) throw new ReadsChangedError(read);
      },
    };
  }
  const observer = { reportConflict() {}, reportTurnWait() {} };
  const deadlineAt = clock.now() + timeoutMs;
  await runSerializable(loseOnce, {
    name: 'raise',
    idempotencyKey: 'key',
    contention,
    clock,
    deadlineAt,
    observer,
  });
  expect(turnsOfRuns).toEqual([false, true]);
});

test('ten seconds after a surge on one row, new calls are fast again', async () => {
  const slowWriter = { ...writer, durationMs: 100 };
  void callEvery(50, slowWriter);
  const steady = callEvery(200, slowWriter);
  await vi.runAllTimersAsync();
  expect(findSlowest((await steady).slice(100))).toBeLessThanOrEqual(200);
});

test('after a surge, the retries of calls that another gateway has given up do not overtake', async () => {
  const slowWriter = { ...writer, durationMs: 100 };
  void callEvery(25, slowWriter);
  const calls = Promise.all([call(14_000, { ...slowWriter, isRetry: true }), call(14_001, slowWriter)]);
  await vi.runAllTimersAsync();
  const [retryMs, newCallMs] = await calls;
  expect(newCallMs).toBeLessThanOrEqual(200);
  expect(retryMs).toBeGreaterThan(800);
});

test('a call is refused if 10,000 calls wait for a turn', async () => {
  const waiting = sleep(1_000);
  for (let index = 0; index < 10_000; index++) void contention.limitWaiting(async () => void (await waiting));
  const bursts = [0, 2_000].map((delayMs) => Promise.all([1, 2, 3].map(() => call(delayMs, writer))));
  await vi.runAllTimersAsync();
  expect(await Promise.all(bursts)).toEqual([
    [10, 'OverloadedError', 'OverloadedError'],
    [10, 20, 30],
  ]);
  expect(contention.turns.isEmpty).toBe(true);
});
