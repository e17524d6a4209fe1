import { randomUUID } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { hashToBucket } from '../../../src/shards/hash.js';
import { writeOperations } from '../../../tools/testkit/private-config.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { run } from '../../support/adopted.js';
import { isFullSize } from '../../support/full-size.js';
import { GraphQLFailure, startGateway, type TestGateway } from '../../support/gateway.js';
import { needs } from '../../support/needs.js';
import { bucketCount, useShardedCluster } from '../../support/sharded-cluster.js';
import { installGate, operations, spaces } from './references-shop.js';

const cluster = useShardedCluster({ spaces });
const patience = { timeoutMs: 30_000 };
const environment = { REQUEST_TIMEOUT_MS: '30000', RATE_LIMIT: '0' };
/** `slow` sends the write that a test delays, and `quick` the write that overtakes it. */
let slow: TestGateway;
let quick: TestGateway;

beforeAll(async () => {
  await writeOperations(cluster().nodes.definition.path, operations);
  slow = await startGateway(cluster().nodes, environment);
  quick = await startGateway(cluster().nodes, environment);
  await onAllShards(installGate);
});
afterAll(() => Promise.all([slow?.stop(), quick?.stop()]));

const onAllShards = (chunk: string) =>
  Promise.all(cluster().shards.map((shard) => cluster().evaluate(shard, chunk)));

interface Ids {
  readonly order: number;
  readonly customer: number;
}

let lastId = 0;
/** Returns unused ids of an order on `shard-a`, and of a customer on `shard-b`. */
function drawIds(): Ids {
  lastId += bucketCount;
  return { order: lastId + 5, customer: lastId + 20 };
}

function drawUuidIn(bucket: number): string {
  const uuid = randomUUID();
  return hashToBucket(uuid, bucketCount) === bucket ? uuid : drawUuidIn(bucket);
}

/** Resolves to `ok`, or to the code of the error. */
async function attempt(gateway: TestGateway, fields: string, directive = ''): Promise<string> {
  try {
    await gateway.ask(`mutation ${directive} { ${fields} }`);
    return 'ok';
  } catch (error) {
    if (!(error instanceof GraphQLFailure)) throw error;
    return error.codes[0] ?? error.message;
  }
}

const field = (name: string, input: string) => `${name}(input: { ${input} }) { bookmark }`;
const custom = (name: string, { order, customer }: Ids) => `${name}(order: ${order}, customer: ${customer})`;
const orderOf = ({ order, customer }: Ids) => `id: ${order} customerId: ${customer}`;
const addOrder = (ids: Ids) => field('addOrder', orderOf(ids));
const removeCustomer = ({ customer }: Ids) => field('removeCustomer', `id: ${customer}`);
const prepare = (fields: string) => quick.ask(`mutation { ${fields} }`);

async function addCustomer(): Promise<Ids> {
  const ids = drawIds();
  await prepare(field('addCustomer', `id: ${ids.customer}`));
  return ids;
}

async function runCommand(...args: readonly string[]): Promise<string> {
  const { output } = await run(args, { CLUSTER_CONFIG: cluster().nodes.definition.path });
  return output;
}

async function undoLastChange(space: 'order' | 'customer', id: number): Promise<string> {
  const query = `{ history: ${space}History(id: ${id}, first: 1) { nodes { transaction } } }`;
  const { transaction } = Object(await quick.ask(query)).history.nodes[0];
  return runCommand('undo', `${space}s`, '--transaction', transaction, '--apply');
}

/** Stores the task in the bucket of the row that it writes, so that its write is not forwarded. */
async function runTask(name: string, ids: Ids, rowId: number): Promise<string> {
  await onAllShards('gate.outcome = nil');
  const key = drawUuidIn((rowId % bucketCount) + 1);
  await prepare(`${name}(order: ${ids.order}, customer: ${ids.customer}, idempotencyKey: "${key}")`);
  const findOutcome = async () =>
    (await onAllShards('return gate.outcome')).find((outcome) => typeof outcome === 'string');
  return waitFor('the task has ended', findOutcome, patience);
}

/** Starts a write, delays it on its node while `overtake` runs, and resolves to its result. */
async function delay(start: () => Promise<string>, overtake: () => Promise<unknown>): Promise<string> {
  await onAllShards('gate.is_armed = true');
  const result = start();
  try {
    const isHeld = async () => (await onAllShards('return gate.is_holding')).includes(true);
    await waitFor('the write has reached its node', isHeld, patience);
    await onAllShards('gate.is_armed = false');
    await overtake();
  } finally {
    await onAllShards('gate.is_armed, gate.is_holding = false, false');
  }
  return result;
}

async function readRows({ order, customer }: Ids) {
  const data = Object(
    await quick.ask(`{ order(id: ${order}) { customerId } customer(id: ${customer}) { id } }`),
  );
  return { isReferenced: data.order?.customerId != null, hasCustomer: data.customer !== null };
}

interface Way {
  readonly name: string;
  readonly before?: (ids: Ids) => Promise<unknown>;
  readonly start: (ids: Ids) => Promise<string>;
  /** A part of the result, if that is not the code of the error. */
  readonly refusal?: string;
}

const waysToRefer: readonly Way[] = [
  { name: 'an addition', start: (ids) => attempt(slow, addOrder(ids)) },
  {
    name: 'an addition with a generated id',
    start: ({ customer }) => attempt(slow, field('addOrder', `customerId: ${customer}`)),
  },
  {
    name: 'an update',
    before: ({ order }) => prepare(field('addOrder', `id: ${order}`)),
    start: (ids) => attempt(slow, field('updateOrder', orderOf(ids))),
  },
  { name: 'an upsert', start: (ids) => attempt(slow, field('upsertOrder', orderOf(ids))) },
  { name: 'a batch', start: (ids) => attempt(slow, field('addOrders', `orders: [{ ${orderOf(ids)} }]`)) },
  {
    name: 'a row with children',
    start: (ids) => attempt(slow, field('addOrder', `${orderOf(ids)} items: [{ line: 1 }]`)),
  },
  { name: '@transaction', start: (ids) => attempt(slow, addOrder(ids), '@transaction') },
  { name: 'custom code', start: (ids) => attempt(slow, custom('place', ids)) },
  { name: 'a task', start: (ids) => runTask('placeLater', ids, ids.order) },
  {
    name: 'an import',
    async start({ order, customer }) {
      const path = join(cluster().nodes.directory, 'orders.csv');
      await writeFile(path, `id,customer_id\n${order},${customer}\n`);
      return runCommand('import', 'orders', path);
    },
    refusal: 'does not exist',
  },
  {
    name: 'an undo',
    before: (ids) => prepare(`${addOrder(ids)} ${field('removeOrder', `id: ${ids.order}`)}`),
    start: ({ order }) => undoLastChange('order', order),
    refusal: 'would refer to no row',
  },
];

const waysToRemove: readonly Way[] = [
  { name: 'a removal', start: (ids) => attempt(slow, removeCustomer(ids)) },
  {
    name: 'a batch',
    start: ({ customer }) => attempt(slow, field('removeCustomers', `customers: [{ id: ${customer} }]`)),
  },
  { name: '@transaction', start: (ids) => attempt(slow, removeCustomer(ids), '@transaction') },
  { name: 'custom code', start: (ids) => attempt(slow, custom('dismiss', ids)) },
  { name: 'a task for the rows of a filter', start: (ids) => runTask('dismissLater', ids, ids.customer) },
  {
    name: 'an undo',
    start: ({ customer }) => undoLastChange('customer', customer),
    refusal: 'other rows refer to it',
  },
];

test('of an order and the removal of its customer that start together, exactly one succeeds', async () => {
  const rounds = isFullSize ? 200 : 20;
  const counts: Record<string, number> = {};
  for (let round = 0; round < rounds; round += 1) {
    const ids = await addCustomer();
    const results = await Promise.all([attempt(slow, addOrder(ids)), attempt(quick, removeCustomer(ids))]);
    const key = results.join(' and ');
    counts[key] = (counts[key] ?? 0) + 1;
  }
  const { 'ok and CUSTOMER_IN_USE': _added, 'CUSTOMER_NOT_FOUND and ok': _removed, ...others } = counts;
  expect(others).toEqual({});
});

test.for(waysToRefer)('$name cannot refer to a row that is removed meanwhile', async (way) => {
  const ids = await addCustomer();
  await way.before?.(ids);
  const result = await delay(
    () => way.start(ids),
    () => prepare(removeCustomer(ids)),
  );
  expect(result).toContain(way.refusal ?? 'CUSTOMER_NOT_FOUND');
  expect(await readRows(ids)).toEqual({ isReferenced: false, hasCustomer: false });
});

test.for(waysToRemove)('$name cannot remove a row that is referred to meanwhile', async (way) => {
  const ids = await addCustomer();
  const result = await delay(
    () => way.start(ids),
    () => prepare(addOrder(ids)),
  );
  expect(result).toContain(way.refusal ?? 'CUSTOMER_IN_USE');
  expect(await readRows(ids)).toEqual({ isReferenced: true, hasCustomer: true });
});

test('a write succeeds if the removal that has crossed it fails, and its retry gets the same result', async () => {
  const ids = await addCustomer();
  const add = field('addOrder', `${orderOf(ids)} idempotencyKey: "crossed"`);
  const removal = field('removeCustomer', `id: ${ids.customer} expected: { name: "Ann" }`);
  const result = await delay(
    () => attempt(slow, add),
    async () => expect(await attempt(quick, removal)).toBe('CUSTOMER_CHANGED'),
  );
  expect(result).toBe('ok');
  await prepare(`${field('removeOrder', `id: ${ids.order}`)} ${removeCustomer(ids)}`);
  expect(await attempt(quick, add)).toBe('ok');
  expect(await readRows(ids)).toEqual({ isReferenced: false, hasCustomer: false });
});

test('one write can refer to a row and then remove it', async () => {
  const { customer } = await addCustomer();
  expect(await attempt(slow, custom('placeAndDismiss', { order: customer + 1, customer }))).toBe('ok');
});

test('a node applies the write of an older gateway, which announces nothing', async () => {
  const ids = await addCustomer();
  await onAllShards('gate.drops_announced = true');
  onTestFinished(async () => void (await onAllShards('gate.drops_announced = false')));
  await prepare(addOrder(ids));
  await prepare(`${field('removeOrder', `id: ${ids.order}`)} ${removeCustomer(ids)}`);
  expect(await readRows(ids)).toEqual({ isReferenced: false, hasCustomer: false });
});

const sumOf = async (counter: string) =>
  (await onAllShards(`return gate.${counter}`)).reduce((sum: number, count) => sum + Number(count), 0);

test('neither each other nor refused removals make the orders of one customer try again', async () => {
  const ids = await addCustomer();
  await slow.ask(`mutation { ${addOrder(ids)} }`);
  const callsBefore = await sumOf('calls');
  const pairs = Array.from({ length: 20 }, () => [
    attempt(slow, addOrder({ ...ids, order: drawIds().order })),
    attempt(quick, removeCustomer(ids)),
  ]);
  expect(new Set(await Promise.all(pairs.flat()))).toEqual(new Set(['ok', 'CUSTOMER_IN_USE']));
  expect((await sumOf('calls')) - callsBefore).toBe(40);
});

test('a reference within one bucket is not announced', async () => {
  const { order } = drawIds();
  const callsBefore = await sumOf('announced_calls');
  await prepare(field('addOrder', `id: ${order}`));
  const added = await prepare(`addItem(input: { orderId: ${order} line: 1 }) { item { id } }`);
  await prepare(field('removeItem', `id: ${JSON.stringify(Object(added).addItem.item.id)}`));
  await prepare(field('removeOrder', `id: ${order}`));
  expect(await sumOf('announced_calls')).toBe(callsBefore);
});

test(
  'a removal waits for an order that is being committed, until its deadline',
  needs('Tarantool 3'),
  async () => {
    const ids = await addCustomer();
    const impatient = await startGateway(cluster().nodes, { REQUEST_TIMEOUT_MS: '1500' });
    onTestFinished(() => impatient.stop());
    const delayNextCommit = `
    local recorder = require('records.changes.recorder')
    local commit = recorder.commit
    function recorder.commit(...)
        recorder.commit, gate.is_holding = commit, true
        while gate.is_holding do require('fiber').sleep(0.001) end
        return commit(...)
    end`;
    await cluster().evaluate('shard-a', delayNextCommit);
    const adding = attempt(slow, addOrder(ids));
    await waitFor(
      'the commit is delayed',
      () => cluster().evaluate('shard-a', 'return gate.is_holding'),
      patience,
    );
    const removal = await attempt(impatient, removeCustomer(ids));
    await onAllShards('gate.is_holding = false');
    expect([await adding, removal]).toEqual(['ok', 'CLUSTER_UNAVAILABLE']);
  },
);

test('a write that follows its bucket cannot refer to a row that was removed before the move', async () => {
  const shop = drawUuidIn(9);
  await prepare(field('addShop', `id: "${shop}"`));
  const result = await delay(
    // An id is the same in upper case.
    () => attempt(slow, field('addShelf', `shopId: "${shop.toUpperCase()}" number: 1`)),
    async () => {
      await prepare(field('removeShop', `id: "${shop}"`));
      await cluster().moveBucket(9, 'shard-b');
    },
  );
  expect(result).toBe('SHOP_NOT_FOUND');
});

test('a new leader, which knows nothing of a removal, refuses the write that it has overtaken', async () => {
  const ids = await addCustomer();
  const result = await delay(
    () => attempt(slow, addOrder(ids)),
    async () => {
      await prepare(removeCustomer(ids));
      await cluster().nodes.kill('a1');
      await cluster().nodes.restart('a1');
      await cluster().evaluate('shard-a', installGate);
    },
  );
  expect(result).toBe('CUSTOMER_NOT_FOUND');
});
