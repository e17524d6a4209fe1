import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest';
import { writeOperations } from '../../../tools/testkit/private-config.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { startGateway, type TestGateway } from '../../support/gateway.js';
import { probeSource, TaskProbe } from '../../support/task-probe.js';
import { listTasks, storedTasksSchema } from './project.js';

/* A task reads something that clients keep changing, sends a slow mail, and writes. */

const spaces = {
  wallets: { fields: fieldsOf('id:unsigned balance:integer'), rows: [[1, 0]] },
  visits: { fields: fieldsOf('id:unsigned') },
  mails: { fields: fieldsOf('id:unsigned seen:integer') },
};
const operations = `
import { mutation, t, task } from 'employee-gateway';
${probeSource}
const reads = {
  row: async (db) => (await db.wallets.get(1)).balance,
  count: async (db) => (await db.wallets.count()) + (await db.visits.count()),
  list: async (db) => (await db.visits.find({ first: 1000 })).length,
};
export const report = task({ args: { read: t.string }, writes: ['mails'] }, async ({ read }, db, run) => {
  const seen = await reads[read](db);
  await probe('report', {}, run);
  db.mails.add({ seen });
});
export const debit = task({ args: { read: t.string }, writes: ['wallets'] }, async (_args, db, run) => {
  const { balance } = await db.wallets.get(1);
  await probe('debit', {}, run);
  db.wallets.update(1, { balance: balance - 1000 });
});
export const debitEach = task({ args: { read: t.string }, each: { space: 'wallets' }, writes: ['wallets'] }, async ({ row }, db, run) => {
  await probe('debitEach', {}, run);
  db.wallets.update(row.id, { balance: row.balance - 1000 });
});
export const start = mutation({ args: { kind: t.string, read: t.string, count: t.int }, returns: t.boolean, writes: [] }, ({ kind, read, count }, db) => {
  for (let index = 0; index < count; index += 1) ({ report, debit, debitEach })[kind].enqueue(db, { read });
  return true;
});
export const deposit = mutation({ returns: t.boolean, writes: ['wallets'] }, async (_args, db) => {
  db.wallets.update(1, { balance: (await db.wallets.get(1)).balance + 1 });
  return true;
});
`;

const cluster = useCluster({ names: ['a1'], adjust: withSettings({ spaces }) });
const mailMs = 1_100;
let gateway: TestGateway;
let probe = TaskProbe.install();

const lua = (chunk: string, ...args: unknown[]) => cluster().evaluate('a1', chunk, ...args);
const readTasks = async (kind: string) => storedTasksSchema.parse(await lua(listTasks, kind));
const readBalance = async () => Number(await lua('return box.space.wallets:get(1).balance'));
const start = (kind: string, { read = 'row', count = 1 } = {}) =>
  gateway.ask(`mutation { start(kind: "${kind}", read: "${read}", count: ${count}) }`);
const waitUntilEnded = (kind: string) =>
  waitFor(`${kind} has ended`, async () => (await readTasks(kind)).every(({ state }) => state === 'failed'), {
    timeoutMs: 60_000,
  });
const countRunsOfEachTask = () =>
  Array.from(Map.groupBy(probe.calls, ({ id }) => id).values(), ({ length }) => length);

/** Sends a mutation ten times a second. Returns a function that stops that, and resolves to their number. It rejects if one has failed. */
function keepSending(mutation: string): () => Promise<number> {
  const responses: Promise<unknown>[] = [];
  const timer = setInterval(
    () => responses.push(gateway.ask(`mutation { ${mutation} }`).catch((error: unknown) => error)),
    100,
  );
  onTestFinished(() => clearInterval(timer));
  return async () => {
    clearInterval(timer);
    expect((await Promise.all(responses)).filter((response) => response instanceof Error)).toEqual([]);
    return responses.length;
  };
}

const increment = 'updateWallet(input: { id: 1, increment: { balance: 1 } }) { bookmark }';
const addVisit = 'addVisit(input: {}) { bookmark }';

beforeAll(async () => {
  await writeOperations(cluster().definition.path, operations);
  await waitForSchema(cluster());
  gateway = await startGateway(cluster(), { RATE_LIMIT: '0', REQUEST_TIMEOUT_MS: '30000' });
});
beforeEach(() => {
  probe = TaskProbe.install();
  probe.behave = () => delay(mailMs);
});
afterAll(() => gateway?.stop());

test.for([
  { read: 'row', mutation: increment },
  { read: 'count', mutation: addVisit },
  { read: 'list', mutation: addVisit },
])('tasks that read a busy $read run twice at most', async ({ read, mutation }) => {
  const stop = keepSending(mutation);
  await start('report', { read, count: 3 });
  await waitUntilEnded('report');
  await stop();
  expect([await readTasks('report'), Math.max(...countRunsOfEachTask())]).toEqual([[], 2]);
});

test.for([
  { kind: 'debit', count: 2, mutation: 'deposit' },
  { kind: 'debitEach', count: 1, mutation: increment },
])(
  '$kind changes the busy field after two runs at most, and no write is lost',
  async ({ kind, count, mutation }) => {
    const before = await readBalance();
    const stop = keepSending(mutation);
    await start(kind, { count });
    await waitUntilEnded(kind);
    const depositCount = await stop();
    expect([await readTasks(kind), Math.max(...countRunsOfEachTask())]).toEqual([[], 2]);
    expect(await readBalance()).toBe(before + depositCount - 1000 * count);
  },
);

const depositInLua = () => lua(`box.space.wallets:update(1, {{'+', 'balance', 1}})`);

test('a slow task that loses to a write in Lua fails after its second run', async () => {
  probe.behave = () => Promise.all([depositInLua(), delay(mailMs)]);
  await start('debit');
  await waitUntilEnded('debit');
  expect(await readTasks('debit')).toEqual([{ state: 'failed', attempt: 1, code: 'CONFLICT' }]);
  expect(probe.calls).toHaveLength(2);
});

test('a second run that fails frees its rows', async () => {
  await lua(`local task_turns = require('records.write.task_turns')
    local respect = task_turns.respect
    rawset(_G, 'wait_count', 0)
    function task_turns.respect(...)
      local is_done, reply = pcall(respect, ...)
      if is_done then return reply end
      wait_count = wait_count + (reply.pending_turn and 1 or 0)
      error(reply, 0)
    end`);
  probe.behave = ({ attempt }) =>
    attempt === 1 && (probe.calls.length === 1 ? depositInLua() : Promise.reject(new Error('Down')));
  await start('report');
  await waitFor('the attempt has failed', async () =>
    (await readTasks('report')).every(({ code }) => code !== undefined),
  );
  await gateway.ask(`mutation { ${increment} }`);
  expect(await lua('return wait_count')).toBe(0);
});
