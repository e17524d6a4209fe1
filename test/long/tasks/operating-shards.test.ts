import { afterAll, beforeAll, expect, test } from 'vitest';
import { ClusterConnection } from '../../../src/admin/cluster-connection.js';
import { systemClock } from '../../../src/base/clock.js';
import { readConfiguration } from '../../../src/config/configuration.js';
import { BulkChange, changeTask, setPause } from '../../../src/tasks/admin/actions.js';
import { listTasks, parseTaskCursor } from '../../../src/tasks/admin/listing.js';
import { summarizeTasks } from '../../../src/tasks/admin/summary.js';
import { TaskQueue } from '../../../src/tasks/queue.js';
import { useShardedCluster } from '../../support/sharded-cluster.js';
import { addTasks, spaces } from './project.js';

/* The client of the command and the console, on two shards. shard-a begins with the buckets 1 to 15. */

const cluster = useShardedCluster({ spaces: { accounts: { ...spaces.accounts, sharding_key: ['id'] } } });
const never = new AbortController().signal;
let connection: ClusterConnection;
let queue: TaskQueue;

beforeAll(async () => {
  connection = new ClusterConnection(
    await readConfiguration({ CLUSTER_CONFIG: cluster().nodes.definition.path }),
  );
  connection.shards.start();
  queue = new TaskQueue(connection.shards, systemClock);
  await cluster().evaluate('shard-a', addTasks, { kind: 'mail', count: 700, bucket: 5 });
  await cluster().evaluate('shard-a', addTasks, { kind: 'mail', count: 4, bucket: 5, is_failed: true });
  await cluster().evaluate('shard-a', addTasks, { kind: 'audit', count: 10, bucket: 6 });
  await cluster().evaluate('shard-b', addTasks, { kind: 'mail', count: 20, bucket: 20 });
});
afterAll(() => connection?.shards.stop());

async function listAllIds(): Promise<readonly string[]> {
  let page = await listTasks(queue, {}, { limit: 97 });
  const ids = page.tasks.map(({ id }) => id);
  while (page.next !== null) {
    page = await listTasks(queue, {}, { limit: 97, after: parseTaskCursor(page.next) ?? undefined });
    ids.push(...page.tasks.map(({ id }) => id));
  }
  return ids;
}

test('the tasks of a bucket that has left are counted and listed once', async () => {
  const idsBefore = await listAllIds();
  expect(new Set(idsBefore).size).toBe(734);

  const finishMove = await cluster().pauseMove(5, 'shard-b', 'arrived');
  expect(await cluster().evaluate('shard-a', `return box.space['records.tasks']:len()`)).toBe(714);
  expect((await summarizeTasks(queue)).kinds).toMatchObject([
    { name: 'audit', waiting: 10, failed: 0 },
    { name: 'mail', waiting: 720, failed: 4 },
  ]);
  expect(await listAllIds()).toEqual(idsBefore);
  await finishMove();
});

test('a canceled task leaves no record of its writes on another shard', async () => {
  const [task] = (await listTasks(queue, { kind: 'audit' }, { limit: 1 })).tasks;
  const id = task?.id ?? '';
  const forward = `box.space['records.tasks']:update(..., {{'=', 'forwarded', {attempt = 1, bucket = 21, is_applied = false}}})`;
  await cluster().evaluate('shard-a', forward, id);
  await cluster().evaluate(
    'shard-b',
    `require('records.tasks.forwarding').record_applied({id = ..., attempt = 1}, 21)`,
    id,
  );

  expect(await changeTask(queue, 'cancel', id)).toBeNull();
  const state = await cluster().evaluate(
    'shard-b',
    `return box.space['records.tasks']:get(...).state`,
    `${id}/1`,
  );
  expect(state).toBe('fenced');
});

test('a cancellation waits for a bucket that is moving', async () => {
  const finishMove = await cluster().pauseMove(6, 'shard-b', 'sending');
  const interrupted = await new BulkChange(queue, 'cancel', { kind: 'audit' }).run(AbortSignal.abort());
  expect(interrupted).toMatchObject({ changed: 0, isComplete: false });

  const canceling = new BulkChange(queue, 'cancel', { state: 'waiting' }).run(never);
  await finishMove();
  expect(await canceling).toEqual({ changed: 729, withoutInput: 0, isComplete: true });
  expect(await listAllIds()).toHaveLength(4);
});

test('one paused shard counts as a pause, which a resumption ends', async () => {
  await cluster().evaluate('shard-b', `require('records.tasks.pause').begin()`);
  expect((await summarizeTasks(queue)).isPaused).toBe(true);
  await setPause(queue, 'resumed');
  expect((await summarizeTasks(queue)).isPaused).toBe(false);
});

test('a page offers a next page only if a task is left', async () => {
  const kind = 'invoice';
  await cluster().evaluate('shard-a', addTasks, { kind, count: 2, bucket: 1 });
  await cluster().evaluate('shard-b', addTasks, { kind, count: 1, bucket: 20 });
  const readPage = (limit: number) => listTasks(queue, { kind }, { limit });
  expect(await readPage(2)).toMatchObject({ tasks: { length: 2 }, next: expect.any(String) });
  expect(await readPage(3)).toMatchObject({ tasks: { length: 3 }, next: null });
});

test.each(['shard-a', 'shard-b'])('a kind is full and known if only %s says so', async (shard) => {
  const kind = `report-${shard}`;
  await cluster().evaluate('shard-a', addTasks, { kind, count: 2, bucket: 1 });
  await cluster().evaluate('shard-b', addTasks, { kind, count: 2, bucket: 20 });
  const summarize = async () => (await summarizeTasks(queue)).kinds.find(({ name }) => name === kind);
  expect(await summarize()).toMatchObject({ isFull: false, isKnown: false });

  const kinds = [{ name: kind, max_rows: 2 }];
  await cluster().evaluate(shard, `require('records.tasks.declared_kinds').note(...)`, { kinds });
  expect(await summarize()).toMatchObject({ isFull: true, isKnown: true });
});
