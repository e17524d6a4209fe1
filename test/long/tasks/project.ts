import { z } from 'zod';
import { probeSource } from '../../support/task-probe.js';

/* The project of the tests of tasks. */

const id = { name: 'id', type: 'unsigned' };
const accountRows = Array.from({ length: 30 }, (_, index) => [index + 1, 0]);

export const spaces = {
  accounts: { fields: [id, { name: 'balance', type: 'integer' }], rows: accountRows },
  notes: { fields: [id, { name: 'text', type: 'string' }] },
  tags: { fields: [{ name: 'id', type: 'string' }] },
  counters: { fields: [id, { name: 'count', type: 'integer' }] },
};

export const operations = `
import { mutation, OperationError, query, schedule, t, task } from 'employee-gateway';
${probeSource}

export const deposit = task({ args: { account: t.id, amount: t.int }, writes: ['accounts'], concurrency: 3 }, async (args, db, run) => {
  const verdict = await probe('deposit', args, run);
  if (verdict === 'refuse') throw new OperationError('REFUSED', 'No deposits today');
  db.accounts.update(args.account, {}, { increment: { balance: args.amount } });
});

export const askForDeposits = mutation(
  { args: { account: t.id, count: t.int, at: t.optional(t.dateTime), note: t.optional(t.id) }, returns: t.boolean, writes: ['notes'] },
  ({ account, count, at, note }, db) => {
    if (note != null) db.notes.add({ id: note, text: 'asked' });
    for (let index = 0; index < count; index += 1) deposit.enqueue(db, { account, amount: 1 }, { at: at ?? undefined });
  },
  () => true,
);

export const double = task({ writes: ['accounts'], isolation: 'serializable' }, async (args, db, run) => {
  const { balance } = await db.accounts.get(9);
  await probe('double', args, run);
  db.accounts.update(9, { balance: 2 * balance });
});
export const slow = task({ timeoutMs: 50, retryForMs: 0, maxQueued: 2 }, (args, _db, run) => probe('slow', args, run));
export const ask = mutation(
  { args: { name: t.string }, returns: t.boolean, writes: [] },
  ({ name }, db) => ({ double, slow })[name].enqueue(db),
  () => true,
);
export const askInQuery = query({ returns: t.boolean }, (_args, db) => slow.enqueue(db));

export const onNote = task({ on: { space: 'notes' }, maxQueued: 20 }, (change, _db, run) => probe('onNote', change, run));
export const onTag = task({ on: { space: 'tags' } }, (_change, _db, run) => probe('onTag', {}, run));
export const countUp = task({ on: { space: 'counters', kinds: ['UPDATED'] }, writes: ['counters'] }, ({ after }, db) =>
  db.counters.update(after.id, { count: after.count + 1 }),
);
export const nightly = schedule({ cron: '0 3 * * *', timeZone: 'Europe/Berlin' }, (input, _db, run) => probe('nightly', input, run));
`;

/** Follows `operations`. With `reads`, each row depends on the row before it, and so has a commit of its own. */
export const eachOperations = `
export const payAll = task({ args: { reads: t.boolean }, each: { space: 'accounts' }, writes: ['accounts'], isolation: 'none' }, async ({ row, args }, db, run) => {
  if (args.reads) await db.accounts.find({ first: 1 });
  await probe('payAll', row, run);
  db.accounts.update(row.id, {}, { increment: { balance: 1000 } });
});
export const askToPayAll = mutation({ args: { reads: t.boolean, note: t.optional(t.id) }, returns: t.boolean, writes: ['notes'] }, ({ reads, note }, db) => {
  if (note != null) db.notes.add({ id: note, text: 'asked' });
  payAll.enqueue(db, { reads });
}, () => true);
`;

/** A query for the number of accounts that `payAll` has paid this often. */
export const countPaidAccounts = (times: number) =>
  `{ accounts(filter: { balance: { gte: ${times * 1000}, lt: ${(times + 1) * 1000} } }) { totalCount } }`;

/** Lua that lists the stored tasks of a kind. */
export const listTasks = `local tasks = {}
  for _, task in box.space['records.tasks'].index.queue:pairs((...)) do
    table.insert(tasks, {state = task.state, attempt = task.attempt, code = task.failure ~= nil and task.failure.code or nil})
  end
  return tasks`;
export const storedTasksSchema = z.array(
  z.object({ state: z.string(), attempt: z.number(), code: z.string().optional() }),
);

/** Lua that sets the clock of tasks ahead of the real time. */
export const setClockOffset = `require('records.tasks.clock').set_offset(...)`;

/** Lua that stores due tasks without a gateway. Its argument is `{ kind, count, bucket?, lane?, is_failed? }`. */
export const addTasks = `local wanted = ...
  local queue = require('records.tasks.queue')
  local storage = require('records.tasks.storage')
  local failure = wanted.is_failed and {code = 'ADDED', message = 'Added as failed'} or nil
  local task = {kind = wanted.kind, payload = {args = '{}'}, bucket = wanted.bucket or 1, lane = wanted.lane, failure = failure}
  storage.open()
  for first = 1, wanted.count, 1000 do
    box.begin()
    for _ = first, math.min(first + 999, wanted.count) do queue.add(task) end
    require('replicaset.leadership').commit()
  end`;

/** Lua that is true if a kind with `on` has read the whole change log, and has only failed tasks. */
export const isKindIdle = `local kinds = box.space['records.task_kinds']
  local kind = kinds and kinds.index[0] and kinds:get(...)
  local space, cursor = next(kind and kind.cursors or {})
  return space ~= nil and cursor == require('records.changes.log').last(space).number and kind.rows == kind.failed`;
