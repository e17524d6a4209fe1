import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { Contention } from '../../../src/extensions/contention/contention.js';
import { runSerializable } from '../../../src/extensions/contention/serializable.js';
import { parseRows, Row } from '../../../src/records/model/row.js';
import { findField, findSpace } from '../../../src/records/model/space.js';
import { FieldUse } from '../../../src/records/query/field-use.js';
import { leaderMode } from '../../../src/records/query/read-mode.js';
import { createRowRead, ReadsChangedError, toRowKey, type ReadLog } from '../../../src/records/query/read.js';
import type { LeaderTurn } from '../../../src/records/query/write.js';
import { SeededRandom } from '../../../tools/testkit/random.js';
import { createFailedKeys } from '../../support/fakes/fake-failed-keys.js';
import { grantAtOnce } from '../../support/fakes/fake-shift-keeper.js';
import { declare } from '../../support/spaces.js';

/* Calls that add 1 to the balance of one account, in simulated time. */

const fields = [
  { name: 'id', type: 'unsigned' },
  { name: 'balance', type: 'unsigned' },
];
const space = findSpace('accounts', declare({ accounts: { fields } }));
const field = findField('balance', space);
const read = createRowRead(space, 1, leaderMode);
const clock = { now: () => Date.now(), date: () => new Date() };
const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));
const oneWayMs = 5;
/** A read and a commit. */
const turnMs = 4 * oneWayMs;

let balance: number;
let runCount: number;
let lastLeaderTurn: LeaderTurn | undefined;
let contention: Contention;

beforeEach(() => {
  vi.useFakeTimers();
  const random = new SeededRandom(1);
  vi.spyOn(Math, 'random').mockImplementation(() => random.next());
  balance = 0;
  runCount = 0;
  contention = new Contention(createFailedKeys(), grantAtOnce);
});
afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

async function askLeader<T>(answer: () => T): Promise<T> {
  await sleep(oneWayMs);
  const reply = answer();
  await sleep(oneWayMs);
  return reply;
}

async function readRow(log: ReadLog): Promise<Row> {
  await log.before(read);
  const stored = await askLeader(() => parseRows(space, [[1, balance]]));
  const [row] = (await log.afterRows?.(space, stored)) ?? stored;
  if (row === undefined) throw new Error('No row');
  return row;
}

/** Resolves to the number of its runs. `pauseMs` stands for a call to another service. A call with the amount 0 is refused, and changes nothing. */
async function deposit(name: string, pauseMs = 0, amount = 1): Promise<number> {
  let runs = 0;
  async function run(log: ReadLog) {
    const row = await readRow(log);
    const use = new FieldUse(space, [row]);
    use.add(field.index);
    const seen = Number(Row.raw(row, field));
    log.reads.push({ read, stepCount: 0, result: Row.digestOf(row) || seen, use });
    runs += 1;
    runCount += 1;
    if (pauseMs > 0) await sleep(pauseMs);
    function applyIfUnchanged(): boolean {
      if (balance !== seen) return false;
      balance += amount;
      return true;
    }
    const predict = () => [{ key: toRowKey(space, 1), values: new Map([[field, seen + amount]]) }];
    return {
      toClaim: () => ({
        space: space.name,
        uses: use.fields,
        changes: new Set(amount === 0 ? [] : [field.index]),
      }),
      predict: amount === 0 ? undefined : predict,
      async commit(turn?: LeaderTurn) {
        lastLeaderTurn = turn;
        if (!(await askLeader(applyIfUnchanged))) throw new ReadsChangedError(read);
      },
    };
  }
  const options = {
    name,
    idempotencyKey: crypto.randomUUID(),
    contention,
    clock,
    observer: { reportConflict() {}, reportTurnWait() {} },
  };
  await runSerializable(run, { ...options, deadlineAt: clock.now() + 10_000 });
  return runs;
}

/** Lets 20 clients deposit 50 times each. Resolves to the time that they need. */
async function depositOften(pauseMs = 0): Promise<number> {
  const startedAt = clock.now();
  async function runClient(): Promise<void> {
    for (let count = 0; count < 50; count++) await deposit('deposit', pauseMs);
  }
  await Promise.all(Array.from({ length: 20 }, runClient));
  return clock.now() - startedAt;
}

/** Has one timer at a time, because fake timers get slow with many. */
async function depositInBursts(plan: { bursts: number; size: number; intervalMs: number }): Promise<void> {
  for (let burst = 0; burst < plan.bursts; burst++) {
    for (let index = 0; index < plan.size; index++) void deposit('deposit');
    await sleep(plan.intervalMs);
  }
}

test('calls on a hot row do not wait for the round trips of each other', async () => {
  const depositing = depositOften();
  await vi.runAllTimersAsync();
  expect(await depositing).toBeLessThan((1_000 * turnMs) / 5);
  expect(balance).toBe(1_000);
  expect(runCount).toBeLessThan(1_050);
  expect(contention.turns.isEmpty).toBe(true);
});

test('code that waits for anything else is not pipelined', async () => {
  void depositOften(1);
  await vi.runAllTimersAsync();
  expect(contention.pipeline.admits('deposit')).toBe(false);
  expect(runCount).toBeLessThan(1_050);
});

test.each(['deposit', 'another'])('pipelined calls do not starve a slow call of %s', async (name) => {
  void depositOften();
  await vi.advanceTimersByTimeAsync(1_500);
  expect(contention.pipeline.admits('deposit')).toBe(true);
  const slow = deposit(name, 300).then((runs) => ({ runs, balance }));
  await vi.runAllTimersAsync();
  expect((await slow).runs).toBe(2);
  expect((await slow).balance).toBeLessThan(900);
  expect(balance).toBe(1_001);
});

test('calls that have not waited for long still let the leader order the gateways', async () => {
  void depositInBursts({ bursts: 200, size: 5, intervalMs: 10 * turnMs });
  await vi.runAllTimersAsync();
  expect(contention.pipeline.admits('deposit')).toBe(true);
  expect(lastLeaderTurn?.claims.size).toBe(1);
});

test('after a refused call, the next call still lets the leader order the gateways', async () => {
  void depositOften()
    .then(() => Promise.all([deposit('deposit'), deposit('deposit', 0, 0)]))
    .then(() => deposit('deposit'));
  await vi.runAllTimersAsync();
  expect(balance).toBe(1_002);
  expect(lastLeaderTurn?.claims.size).toBe(1);
});

/** Every fourth of 40 calls is refused. */
async function depositWithRefusals(first: number): Promise<void> {
  for (let count = first; count < first + 40; count++) await deposit('deposit', 1, count % 4 === 0 ? 0 : 1);
}

test('single refused calls do not dissolve the queue of a hot row', async () => {
  for (let client = 0; client < 20; client++) void depositWithRefusals(client);
  await vi.runAllTimersAsync();
  expect(balance).toBe(600);
  expect(runCount).toBeLessThan(850);
});

test('after a sell-out, calls soon stop waiting for each other', async () => {
  void depositOften(1);
  await vi.runAllTimersAsync();

  const startedAt = clock.now();
  const refusing = Promise.all(Array.from({ length: 100 }, () => deposit('deposit', 1, 0)));
  const ending = refusing.then(() => clock.now());
  await vi.runAllTimersAsync();
  expect((await ending) - startedAt).toBeLessThan(12 * turnMs);
});

test('beside another writer, pipelining ends before it wastes many runs', async () => {
  let foreignCount = 0;
  const writer = setInterval(() => {
    balance += 1;
    foreignCount += 1;
  }, 25 * turnMs);
  void depositOften().finally(() => clearInterval(writer));
  await vi.runAllTimersAsync();
  expect(balance).toBe(1_000 + foreignCount);
  expect(runCount).toBeLessThan(1_300);
});

test('pipelining ends when the row has cooled down', async () => {
  void depositOften();
  await vi.runAllTimersAsync();
  expect(contention.pipeline.admits('deposit')).toBe(true);
  void depositInBursts({ bursts: 1_000, size: 1, intervalMs: 2 * turnMs });
  await vi.runAllTimersAsync();
  expect(contention.pipeline.admits('deposit')).toBe(false);
});
