import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { writeOperations } from '../../../tools/testkit/private-config.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { run } from '../../support/adopted.js';
import { savePicture, useBrowser } from '../../support/browser/browser.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { startGateway, type TestGateway } from '../../support/gateway.js';
import { insertRows } from '../../support/insert-rows.js';
import { createGate, probeSource, TaskProbe } from '../../support/task-probe.js';
import { listTasks, storedTasksSchema } from './project.js';

/* Tasks with `each`, and `tasks run`, on one node. tasks.test.ts has a failover, and tasks-of-shards.test.ts has shards. */

const spaces = {
  people: { fields: fieldsOf('id:unsigned pay:integer') },
  slips: { fields: fieldsOf('id:unsigned person:unsigned') },
  totals: { fields: fieldsOf('id:unsigned sum:integer') },
  seats: { key: ['hall', 'number'], fields: fieldsOf('hall:string number:unsigned') },
};
const operations = `
import { mutation, schedule, t, task } from 'employee-gateway';
${probeSource}
const forPeople = (options, visit) => task(
  { args: { minPay: t.int }, each: { space: 'people', filter: ({ minPay }) => ({ pay: { gte: minPay } }) }, writes: ['people', 'slips', 'totals'], ...options },
  ({ row }, db, run) => visit(row, db, run),
);
const payRow = async (row, db, run) => {
  db.slips.add({ person: row.id });
  const verdict = await probe('pay', row, run);
  if (verdict === 'refuse') db.totals.remove(404);
  for (let count = 1; count < verdict?.slips; count += 1) db.slips.add({ person: row.id });
};
export const pay = forPeople({ maxQueued: 5 }, payRow);
export const payFew = forPeople({ each: { space: 'people', filter: () => ({ or: [{ pay: { gt: 0 } }, { pay: { lt: 0 } }] }) } }, payRow);
export const payPatiently = forPeople({ retryForMs: 60000, timeoutMs: 200 }, payRow);

const sumRow = async (row, db) => db.totals.update(1, { sum: (await db.totals.get(1)).sum + row.pay });
export const sumLoosely = forPeople({ isolation: 'none' }, sumRow);
export const sumStrictly = forPeople({ readOwnWrites: true }, sumRow);
export const passOn = forPeople({ isolation: 'none' }, (row, db) => row.id < 20 && db.people.update(row.id + 1, { pay: row.pay + 1 }));
export const writeAhead = forPeople({ isolation: 'none' }, async (row, db, run) => {
  db.slips.add({ person: row.pay });
  const [method, ...args] = (await probe('writeAhead', row, run)) || [];
  if (method !== undefined) db.people[method](...args);
});
export const linkSlips = forPeople({ readOwnWrites: true }, async (row, db) => {
  const id = await db.slips.add({ person: row.id });
  db.people.update(row.id, { pay: row.id % 5 === 0 ? (await db.slips.get(id)).id : id });
});
export const clearSeats = task({ args: { minPay: t.int }, each: { space: 'seats' }, writes: ['seats'] }, ({ row }, db) => db.seats.remove(row.id));
export const flood = schedule({ cron: '0 0 29 2 *', writes: ['slips'] }, (_input, db) => {
  for (;;) db.slips.add({ person: 1 });
});
export const readAll = task({ args: { minPay: t.int }, cost: 12 }, async (_args, db) => {
  for (const { id } of await db.people.find({ first: 5 })) await db.people.get(id);
});
export const writeAll = task({ args: { minPay: t.int }, writes: ['slips'] }, async (_args, db) => {
  for (let count = 400 * (await db.people.count()); count > 0; count -= 1) db.slips.add({ person: 1 });
});
export const start = mutation({ args: { name: t.string }, returns: t.boolean, writes: [] }, ({ name }, db) => {
  ({ pay, payFew, payPatiently, sumLoosely, sumStrictly, passOn, writeAhead, linkSlips, clearSeats, readAll, writeAll })[name].enqueue(db, { minPay: 1 });
  return true;
});`;

const cluster = useCluster({ names: ['a1'], adjust: withSettings({ spaces }) });
let gateway: TestGateway;
let probe = TaskProbe.install();

const lua = (chunk: string, ...args: unknown[]) => cluster().evaluate('a1', chunk, ...args);
const command = (line: string) => run(line.split(' '), { CLUSTER_CONFIG: cluster().definition.path });
const openGateway = () => startGateway(cluster(), { STOP_TIMEOUT_MS: '100' });
const addPeople = (last: number, pay = '1') =>
  insertRows(cluster(), { space: 'people', first: 1, last, row: `{id, ${pay}}` });
const readTasks = async (kind: string) => storedTasksSchema.parse(await lua(listTasks, kind));
const start = (name: string) => gateway.ask(`mutation { start(name: "${name}") }`);
const range = (last: number) => Array.from({ length: last }, (_, index) => index + 1);
const listPaid = () =>
  lua(
    `local ids = box.space.slips:pairs():map(function(slip) return slip.person end):totable() table.sort(ids) return ids`,
  );
const retryAll = () =>
  lua(
    `require('records.tasks.calls').serve({queue = 'change_batch', arguments = {action = 'retry', states = {'failed'}}})`,
  );

/** Resolves to the codes of the failed tasks. */
async function waitForEnd(kind: string): Promise<readonly string[]> {
  const hasEnded = async () => (await readTasks(kind)).every(({ state }) => state === 'failed');
  await waitFor(`${kind} has ended`, hasEnded, { timeoutMs: 30_000 });
  return (await readTasks(kind)).map(({ code }) => code ?? '').toSorted();
}

async function runToEnd(kind: string): Promise<readonly string[]> {
  await start(kind);
  return waitForEnd(kind);
}

beforeAll(async () => {
  await writeOperations(cluster().definition.path, operations);
  await waitForSchema(cluster());
  gateway = await openGateway();
});
beforeEach(async () => {
  probe = TaskProbe.install();
  await lua(`box.begin()
    for _, space in ipairs({box.space.people, box.space.slips, require('records.tasks.storage').tasks()}) do
      for _, row in space:pairs() do space:delete(row[1]) end
    end
    box.space.totals:replace({1, 0})
    require('replicaset.leadership').commit()`);
});
afterAll(() => gateway?.stop());

test('a task over an empty space ends', async () => {
  expect(await runToEnd('pay')).toEqual([]);
});

test('each matching row up to the last at the start gets one call, in order, with an id of its own', async () => {
  await addPeople(901, 'id % 2');
  probe.behave = ({ input }) => input['id'] === 1 && lua('box.space.people:insert({902, 1})');
  expect(await runToEnd('pay')).toEqual([]);
  const matching = range(901).filter((id) => id % 2 === 1);
  expect(await listPaid()).toEqual(matching);
  expect(probe.calls.map(({ input }) => input['id'])).toEqual(matching);
  expect(new Set(probe.calls.map(({ id }) => id)).size).toBe(matching.length);

  const countCommits = `local times, count = {}, 0
    for _, entry in require('records.changes.log').index():pairs('slips') do
      if not times[tonumber(entry[3])] then times[tonumber(entry[3])], count = true, count + 1 end
    end
    return count`;
  expect(await lua(countCommits)).toBeLessThan(10);
});

test('rows with a composite key can remove themselves', async () => {
  await insertRows(cluster(), { space: 'seats', first: 1, last: 450, row: `{'hall ' .. id % 3, id}` });
  expect(await runToEnd('clearSeats')).toEqual([]);
  expect(await lua('return box.space.seats:len()')).toBe(0);
});

test('a row that throws, is refused or exceeds a limit fails alone, and keeps its id in a retry', async () => {
  await addPeople(20);
  const verdicts: Record<string, unknown> = { 7: 'refuse', 11: { slips: 1_001 } };
  probe.behave = ({ input }) =>
    input['id'] === 3 ? Promise.reject(new Error('No account')) : verdicts[String(input['id'])];
  expect(await runToEnd('pay')).toEqual(['BadInputError', 'Error', 'TOTAL_NOT_FOUND']);
  expect(await listPaid()).toEqual(range(20).filter((id) => ![3, 7, 11].includes(id)));
  expect(probe.calls).toHaveLength(20);

  probe.behave = () => {};
  await lua('box.space.people:replace({11, 0})');
  await retryAll();
  expect(await waitForEnd('pay')).toEqual([]);
  expect(await listPaid()).toEqual(range(20).filter((id) => id !== 11));
  expect(new Set(probe.calls.map(({ id }) => id)).size).toBe(20);
});

test('each row can write 1,000 rows', async () => {
  await addPeople(3);
  probe.behave = () => ({ slips: 1_000 });
  expect(await runToEnd('pay')).toEqual([]);
  expect(await listPaid()).toHaveLength(3_000);
});

test.each(['sumLoosely', 'sumStrictly'])('%s loses no update of a shared row', async (kind) => {
  await addPeople(50, 'id');
  expect(await runToEnd(kind)).toEqual([]);
  expect(await lua('return box.space.totals:get(1).sum')).toBe(1_275);
});

test('a row has the values that earlier rows have written to it', async () => {
  await addPeople(20);
  expect(await runToEnd('passOn')).toEqual([]);
  expect(await lua('return box.space.people:get(20).pay')).toBe(20);
});

test.for([
  { change: 'update', call: (id: number) => ['update', id, { pay: 1_000 }], seenPay: [1_000] },
  { change: 'deselection', call: (id: number) => ['update', id, { pay: 0 }], seenPay: [] },
  { change: 'removal', call: (id: number) => ['remove', id], seenPay: [] },
])(
  'the next page shows the $change of a row by the uncommitted page before it',
  async ({ call, seenPay }) => {
    await addPeople(260, 'id');
    // A page has 200 rows.
    const targets = new Map([
      [1, 260],
      [100, 230],
      [200, 201],
    ]);
    probe.behave = ({ input }) => {
      const target = targets.get(Number(input['id']));
      return target && call(target);
    };
    expect(await runToEnd('writeAhead')).toEqual([]);
    const changedIds = [...targets.values()];
    const unchangedIds = range(260).filter((id) => !changedIds.includes(id));
    expect(await listPaid()).toEqual([...unchangedIds, ...changedIds.flatMap(() => seenPay)]);
  },
);

test('the rows of a batch keep the ids that they have seen', async () => {
  await addPeople(20);
  expect(await runToEnd('linkSlips')).toEqual([]);
  const areLinked =
    'return box.space.people:pairs():all(function(row) return box.space.slips:get(row.pay).person == row.id end)';
  expect(await lua(areLinked)).toBe(true);
});

test('a row that keeps changing is retried after the others, which run once', async () => {
  await addPeople(300);
  probe.behave = ({ input, attempt }) =>
    input['id'] === 5 && attempt === 1 && lua(`box.space.people:update(5, {{'+', 2, 1}})`);
  expect(await runToEnd('pay')).toEqual([]);
  expect(await listPaid()).toEqual(range(300));
  expect(probe.calls.filter(({ input }) => input['id'] !== 5)).toHaveLength(299);
});

test('with retryForMs, a row that hangs is retried', async () => {
  await addPeople(3);
  probe.behave = ({ input, attempt }) => input['id'] === 2 && attempt === 1 && createGate().promise;
  expect(await runToEnd('payPatiently')).toEqual([]);
  expect(await listPaid()).toEqual([1, 2, 3]);
  expect(probe.calls[1]?.signal.aborted).toBe(true);
});

test('the task stops at the limit of failed tasks, drops none, and continues in a retry', async () => {
  await addPeople(1_500);
  probe.behave = () => Promise.reject(new Error('No account'));
  const codes = await runToEnd('pay');
  expect(codes.at(-1)).toBe('TOO_MANY_FAILED_ROWS');
  const failedCount = codes.length - 1;
  expect(probe.calls).toHaveLength(failedCount);

  probe.behave = () => {};
  await lua(`for _, task in box.space['records.tasks']:pairs() do
    if task.payload.each.row == nil then return box.atomic(require('records.tasks.queue').restart, task) end
  end`);
  expect(await waitForEnd('pay')).toHaveLength(failedCount);
  expect(await listPaid()).toEqual(range(1_500).slice(failedCount));
});

test('the next gateway continues with the same ids, unless it declares the task without each', async () => {
  await addPeople(300);
  probe.behave = ({ input }) => input['id'] === 250 && createGate().promise;
  await start('pay');
  await probe.waitForCalls('pay', 250);
  const overview = await fetch(`${gateway.url}/tasks.json`);
  expect(await overview.json()).toMatchObject({ tasks: [{ attempts: 1, progress: { total: 300 } }] });
  await gateway.stop();

  const claimWithoutEach = `local kind = {name = 'pay', concurrency = 1, retry_for_ms = 0, max_rows = 5}
    return require('records.tasks.calls').serve({queue = 'claim', arguments = {kinds = {kind}, claim_id = 'older'}}).tasks`;
  await waitFor('the task is withheld', async () => {
    expect(await lua(claimWithoutEach)).toEqual([]);
    return (await readTasks('pay'))[0]?.code === 'EACH_MISSING';
  });
  expect((await command('tasks list')).output).toMatch(/\d+ of 300 rows done/);

  probe.behave = () => {};
  gateway = await openGateway();
  expect(await waitForEnd('pay')).toEqual([]);
  expect(await listPaid()).toEqual(range(300));
  expect(new Set(probe.calls.map(({ id }) => id)).size).toBe(300);
});

test.for([
  { page: 'the first', id: 5 },
  { page: 'the last', id: 250 },
])(
  'the next gateway does a row of $page page that a conflict has left behind the position',
  async ({ id }) => {
    await addPeople(260);
    const countCalls = () => probe.calls.filter(({ input }) => input['id'] === id).length;
    probe.behave = ({ input }) => {
      if (input['id'] !== id) return undefined;
      return countCalls() === 1
        ? lua(`box.space.people:update(..., {{'+', 2, 1}})`, id)
        : createGate().promise;
    };
    await start('pay');
    await waitFor('the row is called again', () => countCalls() === 2, { timeoutMs: 30_000 });
    await gateway.stop();

    probe.behave = () => {};
    gateway = await openGateway();
    expect(await waitForEnd('pay')).toEqual([]);
    expect(await listPaid()).toEqual(range(260));
  },
);

test.each(['readAll', 'writeAll'])(
  '%s exceeds a limit during a peak, and succeeds after it',
  async (kind) => {
    await addPeople(3);
    await start(kind);
    await waitFor('an attempt has failed', async () => (await readTasks(kind))[0]?.code);
    await lua('box.space.people:delete(3)');
    expect(await waitForEnd(kind)).toEqual([]);
  },
);

test.each([
  ['a task with each', { each: { args: '{}', earlier_attempts: 39 } }, 1_000],
  ['a retried task', { args: '{}' }, 10_000],
])('%s that ran before a downtime does not wait as long again', async (_name, payload, maxWaitMs) => {
  const measureWait = `local queue, tasks = require('records.tasks.queue'), require('records.tasks.storage').tasks()
    local clock = require('records.tasks.clock')
    local began_at = clock.now() - 3600000
    box.begin()
    queue.add({id = 'restored', kind = 'restored', payload = ..., bucket = 1, due_at = began_at + 10000})
    local task = tasks:update('restored', {{'=', 'state', 'running'}, {'=', 'attempt', 40}, {'=', 'first_run_at', began_at}})
    queue.fail(task, {code = 'LEASE_LOST', message = ''}, math.huge)
    local wait = tasks:get('restored').due_at - clock.now()
    box.rollback()
    return wait`;
  expect(await lua(measureWait, payload)).toBeLessThanOrEqual(maxWaitMs);
});

const visit = useBrowser();

test('the console follows the progress, and marks the task of a failed row', async () => {
  await addPeople(700);
  const [firstGate, secondGate] = [createGate(), createGate()];
  const behaviors: Record<string, unknown> = { 2: 'refuse', 250: firstGate.promise, 650: secondGate.promise };
  probe.behave = ({ input }) => behaviors[String(input['id'])];
  await start('pay');
  await probe.waitForCalls('pay', 250);

  const { page } = await visit(gateway.url, { width: 1280, height: 900 });
  await page.getByRole('link', { name: 'Tasks' }).click();
  await page.getByText('of 700 rows done').waitFor();
  firstGate.resolve();
  await page.getByText(/[3-6]\d\d of 700 rows done, 1 failed/).waitFor();
  await savePicture(page, 'tasks-progress');
  secondGate.resolve();
  await page.getByRole('progressbar').waitFor({ state: 'detached' });
  expect(await page.getByText('pay, one row').count()).toBe(1);
});

test('tasks run reports its rows, and fails if one has failed', async () => {
  await addPeople(10, 'id');
  probe.behave = ({ input }) => input['id'] === 2 && 'refuse';
  expect(await command('tasks run pay --args {"minPay":3}')).toMatchObject({
    code: 0,
    output: expect.stringContaining('Finished pay: 8 rows done\n'),
  });
  expect(await command('tasks run pay --args {"minPay":1}')).toMatchObject({
    code: 1,
    output: expect.stringContaining('Finished pay: 9 rows done, 1 failed\n'),
  });
  expect((await command('tasks list')).output).toContain('  Row 2\n  TOTAL_NOT_FOUND');
});

test.each([
  ['pay', 'minPay is missing'],
  ['flood', 'would change more than 1000 rows'],
  ['pay --args {"minPay":1}', 'pay was canceled'],
])('tasks run %s fails with "%s"', async (words, message) => {
  await addPeople(1);
  probe.behave = () =>
    lua(
      `require('records.tasks.calls').serve({queue = 'change_batch', arguments = {action = 'cancel', states = {'running'}}})`,
    );
  expect(await command(`tasks run ${words}`)).toMatchObject({
    code: 1,
    output: expect.stringContaining(message),
  });
  expect(await listPaid()).toEqual([]);
});

test('a filter can examine more rows than one read may', async () => {
  await addPeople(26_001, 'id % 13000 == 0 and 1 or 0');
  expect(await runToEnd('payFew')).toEqual([]);
  expect(await listPaid()).toEqual([13_000, 26_000]);
});
