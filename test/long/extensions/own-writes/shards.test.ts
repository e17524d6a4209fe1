import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { writeOperations } from '../../../../tools/testkit/private-config.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { startWithTokens, type Caller, type GatewayWithTokens } from '../../../support/callers.js';
import { useShardedCluster } from '../../../support/sharded-cluster.js';
import { appendRows, roundsToOpen } from './loops.js';
import { buildOperations, runQuery, runScript, type Script, type ScriptOptions } from './scripts.js';

/* The bucket of an id is `id % 30 + 1`, and shard-a begins with the buckets 1 to 15. */

const spaces = {
  notes: {
    sharding_key: ['id'],
    fields: [
      { name: 'id', type: 'unsigned' },
      { name: 'order_id', type: 'unsigned', references: 'orders' },
    ],
  },
  orders: {
    sharding_key: ['id'],
    fields: [
      { name: 'id', type: 'unsigned' },
      { name: 'total', type: 'integer', default: 0 },
    ],
    derived: { item_total: { sum: 'items.price' } },
    rows: [
      [1, 0],
      [21, 0],
    ],
  },
  items: {
    key: ['order_id', 'number'],
    sharding_key: ['order_id'],
    fields: [
      { name: 'number', type: 'unsigned' },
      { name: 'order_id', type: 'unsigned', references: 'orders' },
      { name: 'price', type: 'integer' },
    ],
  },
};

const cluster = useShardedCluster({ spaces });
let gateway: GatewayWithTokens;
let caller: Caller;
const run = (script: Script<keyof typeof spaces>, options?: ScriptOptions) =>
  runScript(caller, script, options);

beforeAll(async () => {
  await writeOperations(cluster().nodes.definition.path, buildOperations(spaces));
  gateway = await startWithTokens(cluster().nodes);
  caller = await gateway.as({ sub: 'ann' });
});
afterAll(() => gateway?.stop());

test('code sees its new rows on either shard, and a retry gets them again', async () => {
  const orderIds: number[] = [];
  const placeOrder: Script<keyof typeof spaces> = async ({ orders, items }) => {
    const orderId = await orders.add({});
    orderIds.push(Number(orderId), Number(await orders.add({})));
    const itemId = await items.add({ orderId, number: 1, price: 3 });
    await items.update(itemId, {}, { increment: { price: 4 } });
    await orders.update(orderId, { total: (await items.get(itemId))?.['price'] });
    return { order: await orders.get(orderId), count: await items.count({ orderId: { eq: orderId } }) };
  };
  const keys = Array.from({ length: 12 }, (_, index) => `order${index}`);
  const placeAll = () => Promise.all(keys.map((key) => run(placeOrder, { key })));

  const results = await placeAll();
  expect(results).toMatchObject(keys.map(() => ({ order: { total: 7 }, count: 1 })));
  expect(new Set(orderIds.map((id) => id % 30 < 15)).size).toBe(2);
  expect(await placeAll()).toEqual(results);
  expect(await run((db) => db.items.count(), { mutation: 'unisolated' })).toBe(keys.length);
});

test('a read of all shards that depends on a write is refused with the reason', async () => {
  const result = await run(({ orders }) => orders.add({}).then(() => orders.count()), {
    mutation: 'unisolated',
  });
  expect(result).toMatch(
    /^NOT_AVAILABLE: This code reads after it has written, but its read of orders needs a different shard/,
  );
});

test.each([1, 21])(
  'a derived value of the order %i has the own writes, and is verified by the commit',
  async (orderId) => {
    const totals: unknown[] = [];
    await run(async ({ orders, items }) => {
      const readTotal = async () => (await orders.get(orderId, { derived: ['itemTotal'] }))?.['itemTotal'];
      totals.push(await readTotal());
      await items.add({ orderId, number: 1, price: 3 });
      totals.push(await readTotal());
      if (totals.length === 2) await run((db) => db.items.add({ orderId, number: 2, price: 4 }));
    });
    expect(totals).toEqual(['0', '3', '4', '7']);
  },
);

test('a loop reads its writes on one shard, and then on the shard to which its bucket has moved', async () => {
  const values = { orderId: 25, price: 1 };
  const result = await run(async ({ orders, items }) => {
    await orders.add({ id: values.orderId });
    await appendRows(items, values, roundsToOpen);
    await cluster().moveBucket(26, 'shard-a');
    return appendRows(items, values, roundsToOpen);
  });
  expect(result).toBe(2 * roundsToOpen);
});

test('a bucket can move while the code runs', async () => {
  const result = await run(async ({ orders }) => {
    await orders.update(1, { total: 5 });
    const id = await orders.add({ total: 6 });
    await cluster().moveBucket(2, 'shard-b');
    return Promise.all([orders.get(1), orders.get(id)]);
  });
  expect(result).toMatchObject([{ total: 5 }, { total: 6 }]);
});

test('a query sees one moment on each shard, also of a bucket that leaves', async () => {
  const counts = await runQuery<'orders' | 'items'>(caller, async ({ orders, items }) => {
    const count = () => Promise.all([items.count(), items.count({ orderId: { eq: 1 } }), orders.count()]);
    const before = await count();
    for (const orderId of [1, 21])
      expect(await run((db) => db.items.add({ orderId, number: 900, price: 1 }))).toBe(`${orderId}:900`);
    const afterWrites = await count();
    await cluster().moveBucket(22, 'shard-a');
    return [before, afterWrites, await count()];
  });
  const [before, ...later] = Object(counts);
  expect(later).toEqual([before, before]);
});

test('serializable code scans the many rows of one bucket, before and after a write', async () => {
  await run(({ orders }) => orders.add({ id: 302 }));
  const addItems = `
    for number = 100, 12099 do
        if number % 250 == 100 then box.begin() end
        box.space.items:insert(box.space.items:frommap({number = number, order_id = 302, price = 2, bucket_id = 3}))
        if number % 250 == 99 then require('replicaset.leadership').commit() end
    end`;
  await cluster().nodes.evaluate(await cluster().leaderOf('shard-a'), addItems);
  const counts = await run(async ({ items }) => {
    const filter = { orderId: { eq: 302 }, price: { eq: 2 } };
    const before = await items.count(filter);
    await items.add({ orderId: 302, number: 99, price: 2 });
    return [before, await items.count(filter)];
  });
  expect(counts).toEqual([12_000, 12_001]);
});

test('a retry gets its result while the shard of a referenced row is down', async () => {
  const addNote =
    'mutation { addNote(input: { id: 9, orderId: 21, idempotencyKey: "note" }) { note { id } } }';
  const hurried = await startWithTokens(cluster().nodes, { REQUEST_TIMEOUT_MS: '1000' });
  onTestFinished(() => hurried.stop());
  const added = { data: { addNote: { note: { id: '9' } } } };
  expect(await caller.post(addNote)).toEqual(added);
  const hurriedCaller = await hurried.as({ sub: 'ann' });
  await waitFor(
    'the new gateway knows both shards',
    async () => (await hurriedCaller.codesOf('{ orders { totalCount } }')).length === 0,
  );
  await cluster().nodes.kill('b1');
  expect(await hurriedCaller.post(addNote)).toEqual(added);
});
