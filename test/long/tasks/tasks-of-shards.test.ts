import { afterAll, beforeAll, beforeEach, expect, test, vi } from 'vitest';
import { asObject } from '../../../src/base/json.js';
import { hashToBucket } from '../../../src/shards/hash.js';
import { writeOperations } from '../../../tools/testkit/private-config.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { startGateway, type TestGateway } from '../../support/gateway.js';
import { bucketCount, useShardedCluster } from '../../support/sharded-cluster.js';
import { createGate, TaskProbe } from '../../support/task-probe.js';
import { countPaidAccounts, eachOperations, operations, setClockOffset, spaces } from './project.js';

/* docs/tasks.md, "Shards". The bucket of an id is `id % 30 + 1`, and shard-a begins with the buckets 1 to 15. */

const sharded = { sharding_key: ['id'] };
const cluster = useShardedCluster({
  spaces: {
    ...spaces,
    accounts: { ...spaces.accounts, ...sharded },
    notes: { ...spaces.notes, ...sharded },
    carts: {
      ...sharded,
      fields: fieldsOf('id:unsigned account_id:unsigned', { account_id: { references: 'accounts' } }),
    },
    items: {
      fields: fieldsOf('cart_id:unsigned line:unsigned', {
        cart_id: { references: 'carts', on_remove: 'cascade' },
      }),
      key: ['cart_id', 'line'],
      sharding_key: ['cart_id'],
    },
    pages: {
      fields: fieldsOf('tenant:string slug:string views:integer'),
      key: ['tenant', 'slug'],
      sharding_key: ['tenant'],
    },
  },
});
const pageOperations = `
export const viewAll = task({ each: { space: 'pages' }, writes: ['pages'] }, ({ row }, db) => db.pages.update(row.id, { views: row.views + 1 }));
export const askToViewAll = mutation({ returns: t.boolean, writes: [] }, (args, db) => viewAll.enqueue(db, args), () => true);`;
const cartOperations = `
const filter = () => ({ not: { items: {} }, account: { balance: { gte: 0 } } });
export const clear = task({ each: { space: 'carts', filter }, writes: ['carts'] }, async ({ row }, db, run) => {
  await probe('clear', row, run);
  db.carts.remove(row.id);
});
export const askToClear = mutation({ returns: t.boolean, writes: [] }, (args, db) => clear.enqueue(db, args), () => true);`;
let gateway: TestGateway;
let probe = TaskProbe.install();

const openGateway = () => startGateway(cluster().nodes, { RATE_LIMIT: '0', STOP_TIMEOUT_MS: '100' });
beforeAll(async () => {
  await writeOperations(
    cluster().nodes.definition.path,
    operations + eachOperations + pageOperations + cartOperations,
  );
  gateway = await openGateway();
});
beforeEach(() => {
  probe = TaskProbe.install();
});
afterAll(() => gateway?.stop());

const countOpenRows = `local tasks = box.space['records.tasks']
  return tasks and tasks:pairs():filter(function(row) return row.state ~= 'fenced' end):length() or 0`;

/** Also waits for the records of forwarded writes. */
async function waitUntilDone(): Promise<void> {
  for (const shard of cluster().shards)
    await waitFor(
      `${shard} has no tasks`,
      async () => (await cluster().evaluate(shard, countOpenRows)) === 0,
      { timeoutMs: 60_000 },
    );
}

async function expectBalance(account: number, balance: number): Promise<void> {
  expect(await gateway.ask(`{ account(id: ${account}) { balance } }`)).toEqual({ account: { balance } });
}

test('tasks write once, on their own shard and on another', async () => {
  // The note decides the shard of the tasks.
  await gateway.ask(
    'mutation { a: askForDeposits(account: 2, count: 5, note: 3) b: askForDeposits(account: 20, count: 5, note: 4) }',
  );
  await waitUntilDone();
  await expectBalance(2, 5);
  await expectBalance(20, 5);
});

test('a task whose gateway has died after its write to another shard does not run again', async () => {
  const refuseConfirmation = `rawset(_G, 'refuse', function(_, task)
      if task ~= nil and task.forwarded ~= nil and task.forwarded.is_applied then error('refused by the test') end
    end)
    box.space['records.tasks']:on_replace(refuse)`;
  await cluster().evaluate('shard-a', refuseConfirmation);
  await gateway.ask('mutation { askForDeposits(account: 21, count: 1, note: 5) }');
  const isApplied = async () =>
    (await cluster().evaluate('shard-b', 'return box.space.accounts:get(21).balance')) === 1;
  await waitFor('the write is applied', isApplied);
  await gateway.stop();

  await cluster().evaluate('shard-a', `box.space['records.tasks']:on_replace(nil, refuse)`);
  await cluster().moveBucket(22, 'shard-a');
  await cluster().evaluate('shard-a', setClockOffset, 20_000);
  gateway = await openGateway();
  await waitUntilDone();
  await cluster().evaluate('shard-a', setClockOffset, 0);
  await expectBalance(21, 1);
  expect(probe.listCalls('deposit')).toHaveLength(1);
});

test('tasks move with their bucket, and the changes of a row stay in order', async () => {
  const gate = createGate();
  probe.behave = () => gate.promise;
  // A write belongs to the bucket of its key, unless that is on another shard than its rows.
  const key = ['a', 'b', 'c', 'd', 'e', 'f'].find((candidate) => hashToBucket(candidate, bucketCount) > 22);
  await gateway.ask(`mutation { askForDeposits(account: 6, count: 8, note: 36, idempotencyKey: "${key}") }`);
  await probe.waitForCalls('deposit', 3);
  for (const [index, shard] of ['shard-b', 'shard-a', 'shard-b'].entries()) {
    await gateway.ask(`mutation { updateNote(input: { id: 36, text: "${index}" }) { bookmark } }`);
    await cluster().moveBucket(7, shard);
  }
  const countDeposits = `return box.space['records.task_kinds']:get('deposit').rows`;
  expect(await cluster().evaluate('shard-b', countDeposits)).toBe(8);
  gate.resolve();
  await waitUntilDone();

  await expectBalance(6, 8);
  expect(probe.listCalls('onNote').map(({ input }) => asObject(input['after'])['text'])).toEqual([
    'asked',
    '0',
    '1',
    '2',
  ]);
  for (const shard of cluster().shards)
    expect(
      await cluster().evaluate(shard, `return box.space['records.task_kinds']:get('deposit').bytes`),
    ).toBe(0);
});

test('each writes every row once while the buckets of its rows and of its task move', async () => {
  const readBucket = `local task = box.space['records.tasks'].index.queue:min('payAll') return task and task.bucket_id`;
  probe.behave = async ({ input }) => {
    if (input['id'] === 12) await cluster().moveBucket(11, 'shard-b');
    if (input['id'] !== 25) return;
    const bucket = Number(await cluster().evaluate('shard-a', readBucket));
    await cluster().moveBucket(bucket, 'shard-b');
  };
  // The note puts the task on shard-a, outside the home bucket.
  const key = 'ghijklmnopqrstuvwxyz'.split('').find((candidate) => hashToBucket(candidate, bucketCount) > 22);
  await gateway.ask(`mutation { askToPayAll(reads: false, note: 42, idempotencyKey: "${key}") }`);
  await probe.waitForCalls('payAll', 30);
  await waitUntilDone();
  expect(await gateway.ask(countPaidAccounts(1))).toEqual({ accounts: { totalCount: 30 } });
  expect(probe.listCalls('payAll')).toHaveLength(30);
});

test('each does not repeat a batch on another shard whose progress was not stored', async () => {
  const refuseProgress = `rawset(_G, 'refuse', function(_, task)
      local forwarded = task ~= nil and task.kind == 'payAll' and task.attempt == 1 and task.forwarded or nil
      if forwarded ~= nil and forwarded.progress.version == task.payload.each.progress.version then
        error('refused by the test')
      end
    end)
    box.space['records.tasks']:on_replace(refuse)`;
  for (const shard of cluster().shards) await cluster().evaluate(shard, refuseProgress);
  await gateway.ask('mutation { askToPayAll(reads: false) }');
  await waitUntilDone();
  for (const shard of cluster().shards)
    await cluster().evaluate(shard, `box.space['records.tasks']:on_replace(nil, refuse)`);
  expect(await gateway.ask(countPaidAccounts(2))).toEqual({ accounts: { totalCount: 30 } });
});

test('a serializable each verifies each row on its own shard', async () => {
  for (const tenant of 'abcdefgh')
    await gateway.ask(
      `mutation { addPage(input: { tenant: "${tenant}", slug: "home", views: 0 }) { bookmark } }`,
    );
  await gateway.ask('mutation { askToViewAll }');
  await waitUntilDone();
  expect(await gateway.ask('{ pages(filter: { views: { eq: 1 } }) { totalCount } }')).toEqual({
    pages: { totalCount: 8 },
  });
});

test('each keeps a cart that is filled meanwhile, and warns of a condition on another shard', async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  for (const id of [1, 2, 20, 21])
    await gateway.ask(`mutation { addCart(input: { id: ${id}, accountId: 1 }) { bookmark } }`);
  probe.behave = ({ input }) => {
    const id = Number(input['id']);
    return (
      id % 2 === 0 && gateway.ask(`mutation { addItem(input: { cartId: ${id}, line: 1 }) { bookmark } }`)
    );
  };
  await gateway.ask('mutation { askToClear }');
  await waitUntilDone();
  expect(await gateway.ask('{ carts { totalCount } items { totalCount } }')).toEqual({
    carts: { totalCount: 2 },
    items: { totalCount: 2 },
  });
  expect(warn).toHaveBeenCalledWith(expect.stringContaining('a commit cannot read another shard'));
});

test('a new shard receives buckets while no gateway runs, and its changes get their tasks later', async () => {
  await gateway.stop();
  await cluster().addShard('shard-c');
  await cluster().moveBucket(8, 'shard-c');
  await cluster().evaluate('shard-c', `box.space.notes:insert({7, 'early', 8})`);
  gateway = await openGateway();
  const [call] = await probe.waitForCalls('onNote', 1);
  expect(call?.input['after']).toEqual({ id: 7, text: 'early' });
  await waitUntilDone();
});
