import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { writeOperations } from '../../../tools/testkit/private-config.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { run } from '../../support/adopted.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { startGateway, type TestGateway } from '../../support/gateway.js';
import { insertRows } from '../../support/insert-rows.js';
import { createGate, probeSource, TaskProbe } from '../../support/task-probe.js';
import { isKindIdle } from './project.js';

/* A change task is slower than the writes to its space, and a second one keeps up. Each test continues the one before. */

const maxLogRows = 1_000;
/** The limit of a backlog is not lower than this, so that a batch of bulk work cannot use up the room of other writes. */
const maxBacklogRows = 10_000;
const spaces = {
  teams: { fields: fieldsOf('id:unsigned name:string?') },
  users: {
    fields: fieldsOf('id:unsigned score:unsigned? team_id:unsigned?', {
      team_id: { references: 'teams', on_remove: 'set_null' },
    }),
  },
};
const rescore = `
import { task } from 'employee-gateway';
${probeSource}
export const rescore = task({ each: { space: 'users' }, writes: ['users'] }, ({ row }, db) => {
  db.users.update(row.id, { score: 2 });
});`;
/** A test holds these tasks for as long as it needs. After a timeout, they would run a second time. */
const onUser = `
export const onUser = task({ on: { space: 'users' }, maxQueued: 50, concurrency: 50, timeoutMs: 3_600_000, writes: ['users'] }, async ({ after }, db, run) => {
  await probe('onUser', after, run);
  if (after.score === 7) db.users.update(after.id, { score: 8 });
});
export const alsoOnUser = task({ on: { space: 'users', kinds: ['REMOVED'] } }, () => {});`;

const cluster = useCluster({
  names: ['a1'],
  adjust: withSettings({ spaces, changes: { max_rows: maxLogRows } }),
});
const patience = { timeoutMs: 60_000 };
let gateway: TestGateway;
let probe = TaskProbe.install();
let lastId = 0;

const lua = (chunk: string, ...args: unknown[]) => cluster().evaluate('a1', chunk, ...args);
const command = (line: string) => run(line.split(' '), { CLUSTER_CONFIG: cluster().definition.path });
const isIdle = () => lua(isKindIdle, 'onUser');
const readProgress = () =>
  lua(
    `return tostring(box.space['records.task_kinds'] and box.space['records.task_kinds']:get('onUser')) .. ...`,
    ` ${probe.calls.length}`,
  );
const readShare = async () =>
  Number(await lua(`return require('records.tasks.backlogs').get_share('onUser', 'users')`));
const countFailed = () => lua(`return box.space['records.task_kinds']:get('onUser').failed`);
const isTrimmed = () => lua(`return box.space['records.changes']:len() <= ${maxLogRows}`);
const countUsers = async () => Number(await lua('return box.space.users:len()'));
const addUser = (fields = '') =>
  gateway.ask(`mutation { addUser(input: { id: ${++lastId} ${fields} }) { bookmark } }`);

/** Resolves when a command has filled its part of the backlog. Rejects if the command ends first; its speed does not matter. */
async function waitUntilHeldUp(running: ReturnType<typeof command>): Promise<void> {
  while ((await readShare()) < 0.75) expect(await Promise.race([running, delay(20)])).toBeUndefined();
}

/** Resolves when all changes have had their tasks. Only a standstill is a failure, not their speed. */
async function waitUntilIdle(): Promise<void> {
  while (!(await isIdle())) {
    const before = await readProgress();
    await waitFor(
      `the task gets beyond ${String(before)}`,
      async () => (await readProgress()) !== before || (await isIdle()),
    );
  }
  // The leader measures backlogs only at intervals.
  await waitFor('the backlog is seen to be short', async () => (await readShare()) < 0.1);
}

function holdTasks() {
  const gate = createGate();
  probe.behave = () => gate.promise;
  return gate;
}

async function importUsers(count: number) {
  const path = join(cluster().directory, `${lastId}.csv`);
  const ids = Array.from({ length: count }, () => ++lastId);
  await writeFile(path, `id,score\n${ids.join(',1\n')},1\n`);
  return command(`import users ${path}`);
}

/** Lua: makes 500 changes as with `--skip-tasks`. They count in a backlog, but take no time when the task catches up. */
const makeSkippedChanges = `local recorder = require('records.changes.recorder')
  local transaction = recorder.begin({'test', 'fill', require('records.tasks.queue').SKIPPED_DEPTH})
  for id = 1000001, 1000250 do
    box.space.users:insert({id})
    box.space.users:delete(id)
  end
  recorder.commit(transaction)`;

/** Writes in Lua, which no backlog holds up. */
async function addSkippedChanges(count: number): Promise<void> {
  for (let done = 0; done < count; done += 500) await lua(makeSkippedChanges);
  await lua(`require('records.tasks.backlogs').update()`);
}

/** Fills the queue of the held task, and puts about `count` changes into its backlog. */
async function fillBacklog(count: number): Promise<void> {
  const first = lastId + 1;
  lastId += 150;
  await insertRows(cluster(), { space: 'users', first, last: lastId, row: '{id, 1}' });
  await addSkippedChanges(count);
}

const overfill = () => fillBacklog(maxBacklogRows + 500);

beforeAll(async () => {
  await writeOperations(cluster().definition.path, rescore + onUser);
  await waitForSchema(cluster());
  gateway = await startGateway(cluster(), { STOP_TIMEOUT_MS: '100' });
  await waitUntilIdle();
});
beforeEach(() => {
  probe = TaskProbe.install();
});
afterAll(() => gateway?.stop());

test('an import waits for the task, while other writes go on, and no change is lost', async () => {
  const gate = holdTasks();
  // One batch of 500 takes the backlog beyond 75 %, and half of the log with it.
  await fillBacklog(7_000);
  const importing = importUsers(600);
  await waitUntilHeldUp(importing);

  await gateway.ask('mutation { addTeam(input: { id: 1 }) { bookmark } }');
  await addUser('teamId: 1');
  expect(await countUsers()).toBeLessThan(lastId);
  gate.resolve();

  expect(await importing).toMatchObject({ code: 0 });
  await waitUntilIdle();
  expect(new Set(probe.listCalls('onUser').map(({ input }) => input['id'])).size).toBe(lastId);
  expect(await countFailed()).toBe(0);
});

test('a task with each waits too, and calls its function once for each row', async () => {
  const gate = holdTasks();
  await fillBacklog(7_000);
  const running = command('tasks run rescore');
  await waitUntilHeldUp(running);
  await expect(addUser()).resolves.toBeDefined();
  gate.resolve();

  expect(await running).toMatchObject({ code: 0 });
  await waitUntilIdle();
  expect(probe.listCalls('onUser').filter(({ input }) => input['score'] === 2)).toHaveLength(lastId - 1);
  expect(await countFailed()).toBe(0);
});

test('a full backlog refuses writes to its space, also by a cascade, but not those of the task', async () => {
  const gate = holdTasks();
  await addUser('score: 7');
  const rewrittenId = lastId;
  await overfill();

  const refusal = { extensions: { code: 'TASK_QUEUE_FULL', task: 'onUser', retryable: true } };
  await expect(addUser()).rejects.toThrow(/Try again later$/);
  const removal = gateway.ask('mutation { removeTeam(input: { id: 1 }) { bookmark } }');
  await expect(removal).rejects.toMatchObject(refusal);
  await gateway.ask('mutation { updateTeam(input: { id: 1, name: "Blue" }) { bookmark } }');
  // These writes change no user.
  await gateway.ask(
    'mutation { addTeam(input: { id: 2 }) { bookmark } removeTeam(input: { id: 2 }) { bookmark } }',
  );
  const missing = gateway.ask('mutation { removeUser(input: { id: 999999 }) { bookmark } }');
  await expect(missing).rejects.toMatchObject({ codes: ['USER_NOT_FOUND'] });

  const later = holdTasks();
  gate.resolve();
  await waitFor('the task has written', () => lua('return box.space.users:get(...).score == 8', rewrittenId));
  expect(await readShare()).toBeGreaterThanOrEqual(1);
  later.resolve();
  await waitUntilIdle();
  expect(await countFailed()).toBe(0);
});

test('an undo waits like an import', async () => {
  const gate = holdTasks();
  await fillBacklog(7_500);
  // These changes are the newest, so they stay in the log while the backlog shrinks.
  await gateway.ask('mutation { updateUser(input: { id: 3, score: 30 }) { bookmark } }');
  const since = await lua(`return require('records.changes.log').last('users').at / 1000`);
  await gateway.ask('mutation { updateUser(input: { id: 3, score: 31 }) { bookmark } }');
  await lua(`local undo = require('records.operator.undo')
    local apply = undo.apply
    function undo.apply(...)
      undo.apply = apply
      rawset(_G, 'first_result', apply(...))
      return first_result
    end`);

  const undoing = command(
    `undo users --since ${new Date(Number(since)).toISOString()} --operation updateUser --apply`,
  );
  await waitFor(
    'the undo is refused',
    () => lua(`return first_result[1].code == 'TASK_QUEUE_FULL'`),
    patience,
  );
  gate.resolve();
  const { code, output } = await undoing;
  expect(code === 0 ? '' : output).toBe('');
  await waitUntilIdle();
});

test('a backlog does not shorten the history of another space', async () => {
  expect((await command('history teams 1')).output).toContain('Blue');
});

/** Lua: each of the next ten removals of a task takes a slice and more, and notes its transaction. */
const slowDownRemovals = `
  local clock, queue, transactions = require('clock'), require('records.tasks.queue'), {}
  local remove = queue.remove
  queue.remove = function(task)
    local ends_at = clock.thread() + 0.011
    repeat until clock.thread() > ends_at
    table.insert(transactions, require('records.catalog.triggers').transaction_id())
    if #transactions == 10 then queue.remove = remove end
    return remove(task)
  end
  rawset(_G, 'removing_transactions', transactions)`;

test('the backlog of one row refuses no write, and is shortened in short transactions', async () => {
  const gate = holdTasks();
  await lua(slowDownRemovals);
  const update100Times = `for _ = 1, 100 do box.space.users:update(1, {{'+', 'score', 10}}) end`;
  await lua(`box.atomic(function() ${update100Times} end)`);
  await addSkippedChanges(maxBacklogRows + 500);
  await expect(addUser()).resolves.toBeDefined();
  const transactions = await waitFor('ten tasks are removed', () =>
    lua('return #removing_transactions == 10 and removing_transactions'),
  );
  expect(new Set(Object.values(transactions)).size).toBe(10);
  gate.resolve();
  await waitUntilIdle();
});

test('erase works with a full backlog, and tasks skip releases the writes', async () => {
  const gate = holdTasks();
  await overfill();
  await lua('box.space.users:delete(2)');
  expect(await command('erase users 2')).toMatchObject({ code: 0 });

  expect(await command('tasks skip --kind onUser')).toMatchObject({ code: 0 });
  await expect(addUser()).resolves.toBeDefined();
  gate.resolve();
  await waitUntilIdle();
});

test('an import waits for a gateway, and not for a task that was removed', async () => {
  await gateway.stop();
  await fillBacklog(7_000);
  const importing = importUsers(1_500);
  await waitUntilHeldUp(importing);
  expect(await countUsers()).toBeLessThan(lastId - 500);

  await writeOperations(cluster().definition.path, rescore);
  gateway = await startGateway(cluster());
  await expect(addUser()).resolves.toBeDefined();
  expect(await importing).toMatchObject({ code: 0 });
  await waitFor('the log has given up the backlog', isTrimmed, patience);
});
