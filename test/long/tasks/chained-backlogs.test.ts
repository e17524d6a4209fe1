import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { writeOperations } from '../../../tools/testkit/private-config.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { startGateway, type TestGateway } from '../../support/gateway.js';
import { insertRows } from '../../support/insert-rows.js';
import { createGate, probeSource, TaskProbe } from '../../support/task-probe.js';
import { addTasks, isKindIdle } from './project.js';

/* Several change tasks are behind at the same time. With these large rows, about 20 changes fill a backlog. */

const maxLogBytes = 200_000;
const text = `('x'):rep(10000)`;
const fields = fieldsOf('id:unsigned text:string?', { text: { max: 10_000 } });
const feeds = ['feed_a', 'feed_b', 'feed_c', 'feed_d', 'feed_e', 'feed_f'];
/** The task of each of these spaces writes to the next. */
const ring = ['ring_a', 'ring_b', 'ring_c'];
const spaces = Object.fromEntries(
  ['orders', 'invoices', ...feeds, ...ring].map((name) => [name, { fields }]),
);
const declareRingTask = (name: string, next = 'ring_a') => `
export const ${name} = task({ ...options, on: { space: '${name}', kinds: ['ADDED'] }, writes: ['${next}'] }, async ({ after }, db, run) => {
  await probe('ring', after, run);
  db.${next}.update(after.id, { text: 'seen' });
});`;
const operations = `
import { task } from 'employee-gateway';
${probeSource}
const options = { maxQueued: 5, timeoutMs: 3_600_000, isolation: 'none' };
export const bill = task({ ...options, on: { space: 'orders', kinds: ['ADDED'] }, writes: ['invoices'] }, async ({ after }, db, run) => {
  await probe('bill', after, run);
  db.invoices.add({ id: after.id, text: 'x'.repeat(10000) });
});
export const send = task({ ...options, on: { space: 'invoices' }, writes: ['orders'] }, async ({ after }, db, run) => {
  await probe('send', after, run);
  db.orders.upsert({ id: after.id, text: 'sent' });
});
${feeds.map((name) => `export const ${name} = task({ ...options, on: { space: '${name}' } }, (_change, _db, run) => probe('feed', {}, run));`).join('\n')}
${ring.map((name, index) => declareRingTask(name, ring[index + 1])).join('')}
`;

const cluster = useCluster({
  names: ['a1'],
  adjust: withSettings({ spaces, changes: { max_bytes: maxLogBytes } }),
});
const patience = { timeoutMs: 60_000 };
let gateway: TestGateway;
let probe = TaskProbe.install();

const lua = (chunk: string, ...args: unknown[]) => cluster().evaluate('a1', chunk, ...args);
const readShare = async (kind: string, space: string) =>
  Number(
    await lua(
      `local backlogs = require('records.tasks.backlogs') backlogs.update() return backlogs.get_share(...)`,
      kind,
      space,
    ),
  );
const countFailed = () =>
  lua(`return box.space['records.task_kinds']:pairs():map(function(kind) return kind.failed end):sum()`);
const countSent = () => new Set(probe.listCalls('send').map(({ input }) => input['id'])).size;
const isRefused = (kind: string) =>
  lua(
    `return box.space['records.tasks'].index.queue:pairs((...)):any(function(task)
      return task.failure ~= nil and task.failure.code == 'TASK_QUEUE_FULL'
    end)`,
    kind,
  );

async function waitUntilIdle(...kinds: readonly string[]): Promise<void> {
  for (const kind of kinds) await waitFor(`${kind} is idle`, () => lua(isKindIdle, kind), patience);
}

function hold(name: string) {
  const gate = createGate();
  const { behave } = probe;
  probe.behave = (call) => (call.name === name ? gate.promise : behave(call));
  return gate;
}

beforeAll(async () => {
  await writeOperations(cluster().definition.path, operations);
  await waitForSchema(cluster());
  gateway = await startGateway(cluster(), { STOP_TIMEOUT_MS: '100' });
  await waitUntilIdle('bill', 'send', ...feeds, ...ring);
});
beforeEach(() => {
  probe = TaskProbe.install();
});
afterAll(() => gateway?.stop());

test('a task waits for the backlog of another task, also if that one writes back', async () => {
  const receiver = hold('send');
  await insertRows(cluster(), { space: 'orders', first: 1, last: 60, row: '{id}' });
  await waitFor('a write of bill is refused', () => isRefused('bill'), patience);
  expect(await lua('return box.space.invoices:len()')).toBeLessThan(60);

  receiver.resolve();
  await waitUntilIdle('bill', 'send', 'bill');
  expect([countSent(), await countFailed()]).toEqual([60, 0]);
});

test('two tasks whose backlogs hold up each other catch up', async () => {
  const gates = [hold('bill'), hold('send')];
  await insertRows(cluster(), { space: 'orders', first: 101, last: 125, row: `{id, ${text}}` });
  await lua(`for id = 1, 25 do box.space.invoices:replace({id, ('y'):rep(5000)}) end`);
  expect(Math.min(await readShare('bill', 'orders'), await readShare('send', 'invoices'))).toBeGreaterThan(1);

  for (const gate of gates) gate.resolve();
  await waitUntilIdle('bill', 'send', 'bill');
  expect([countSent(), await countFailed()]).toEqual([50, 0]);
});

test('three tasks whose backlogs hold up each other catch up', async () => {
  const gate = hold('ring');
  for (const space of ring) await insertRows(cluster(), { space, first: 1, last: 20, row: `{id, ${text}}` });
  for (const name of ring) expect(await readShare(name, name)).toBeGreaterThan(1);

  gate.resolve();
  await waitUntilIdle(...ring, ...ring);
  const countSeen = `return box.space[...]:pairs():grep(function(row) return row.text == 'seen' end):length()`;
  expect(await Promise.all(ring.map((name) => lua(countSeen, name)))).toEqual([20, 20, 20]);
});

test('the backlogs of all spaces share one limit, and leave room for a task that keeps up', async () => {
  const receiver = hold('feed');
  let addedCount = 0;
  for (const type of feeds.map((name) => `Feed${name.slice(-1).toUpperCase()}`)) {
    const add = () =>
      gateway.ask(
        `mutation { add${type}(input: { id: ${++addedCount}, text: "${'x'.repeat(10_000)}" }) { bookmark } }`,
      );
    const fill = async () => {
      for (let count = 0; count < 100; count += 1) await add();
    };
    await expect(fill()).rejects.toMatchObject({ codes: ['TASK_QUEUE_FULL'] });
    addedCount -= 1;
  }
  // Six backlogs with limits of their own would take 150 rows. Each passes its limit by the rows that were added since it was counted.
  expect(addedCount).toBeLessThan(110);
  await gateway.ask('mutation { addOrder(input: { id: 200 }) { bookmark } }');
  await probe.waitForCalls('send', 1);

  receiver.resolve();
  await waitUntilIdle(...feeds);
  expect([probe.listCalls('feed').length, await countFailed()]).toEqual([addedCount, 0]);
});

/** Lua: fills six queues, one after another, with tasks that count as a thousandth of the memory. Returns their lengths. */
const fillQueues = `local queue = require('records.tasks.queue')
  local tasks = require('records.tasks.storage').tasks()
  local size = math.ceil(box.cfg.memtx_memory / 1000)
  local counts = {}
  box.begin()
  for index = 1, 6 do
    counts[index] = 0
    while not queue.is_full('queue' .. index, {max_rows = 1e6}) do
      tasks:update(queue.add({kind = 'queue' .. index, payload = {}, bucket = 1}).id, {{'=', 'size', size}})
      counts[index] = counts[index] + 1
    end
  end
  local has_room = not queue.is_full('bill', {max_rows = 1e6})
  box.rollback()
  return {counts = counts, has_room = has_room}`;

test('the queues of all kinds share a quarter of the memory, and leave room for another kind', async () => {
  expect(await lua(fillQueues)).toEqual({ counts: [125, 63, 31, 16, 8, 4], has_room: true });
});

test('the failed tasks of all kinds share an eighth of the memory', async () => {
  for (const kind of feeds) await lua(addTasks, { kind, count: 100, is_failed: true });
  await lua(`local tasks = require('records.tasks.storage').tasks()
    box.atomic(function()
      for _, task in ipairs(tasks:select()) do tasks:update(task.id, {{'=', 'size', math.ceil(box.cfg.memtx_memory / 1000)}}) end
    end)`);
  await gateway.ask('mutation { addOrder(input: { id: 201 }) { bookmark } }');
  // Each kind also gets a report.
  await waitFor(
    'the oldest failures are removed',
    async () => Number(await countFailed()) <= 125 + feeds.length,
  );
});
