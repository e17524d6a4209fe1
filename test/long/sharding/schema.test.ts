import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Adjust } from '../../../tools/testkit/private-config.js';
import {
  groupByShard,
  startShardNodes,
  withSharding,
  shardOf,
} from '../../../tools/testkit/sharded-nodes.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { run } from '../../support/adopted.js';
import { TestCluster, withSettings } from '../../support/cluster.js';
import { startGateway } from '../../support/gateway.js';
import { bucketCount, ShardedCluster } from '../../support/sharded-cluster.js';

// One story: `shard-b` has the rows, and `shard-a`, the first by name, joins it.
const id = { name: 'id', type: 'unsigned' };
const fields = [id, { name: 'parent_id', type: 'unsigned', is_nullable: true }];
const notes = { fields: [id], rows: [[1]] };
const plain = {
  fields,
  rows: [
    [1, 2],
    [2, 1],
    [3, 33],
  ],
};
const orders = { ...plain, sharding_key: ['id'] };
const state = { name: 'state', type: 'string', values: ['fresh', 'paid'], default: 'fresh', index: true };
const extended = { ...orders, fields: [...fields, state] };

let cluster: ShardedCluster;

const configuration =
  (spaces: object, sharding: object | null = {}): Adjust =>
  (config) => {
    groupByShard(config);
    withSettings({ spaces: { notes, ...spaces } })(config);
    if (sharding) withSharding({ bucket_count: bucketCount, rebalancer_mode: 'off', ...sharding })(config);
  };

async function release(adjust: Adjust, names = cluster.nodes.names): Promise<void> {
  await cluster.nodes.reconfigure(adjust);
  for (const name of names) await cluster.nodes.evaluate(name, "require('config'):reload()");
  await cluster.nodes.storeDeclaration(names.map(shardOf));
}

async function restart(adjust: Adjust, names = ['b1']): Promise<void> {
  await cluster.nodes.reconfigure(adjust);
  for (const name of names) await cluster.nodes.kill(name);
  await cluster.nodes.restart(...names);
  await waitForSchema(cluster.nodes, { replicaSets: names.map(shardOf) });
}

async function ask(query: string): Promise<unknown> {
  const gateway = await startGateway(cluster.nodes);
  try {
    return await gateway.ask(query);
  } finally {
    await gateway.stop();
  }
}

const eventually = (read: () => Promise<unknown>) => expect.poll(read, { timeout: 20_000 });
const stored = (node: string, space = 'orders') =>
  cluster.nodes.evaluate(node, 'return box.space[...]:select()', space);
const bucketsOn = async (node: string) => (await cluster.nodes.status(node)).buckets;
const problemsOn = async (node: string) =>
  (await cluster.nodes.status(node)).declarationProblems?.map(({ message }) => message) ?? [];

beforeAll(async () => {
  cluster = new ShardedCluster(
    await TestCluster.prepare({ names: ['b1'], adjust: configuration({ orders: plain }, null) }),
  );
  await startShardNodes(cluster.nodes, ['b1']);
  await waitForSchema(cluster.nodes, { replicaSets: ['shard-b'] });
});
afterAll(() => cluster.nodes.stop());

test('a replica set with rows takes all buckets, and stores them in its rows without logging a change', async () => {
  const log = await stored('b1', 'records.changes');
  await restart(configuration({ orders }));
  await eventually(() => bucketsOn('b1')).toMatchObject({ readable: '1-30', active: 30, preparing: null });
  expect(await stored('b1')).toEqual([
    [1, 2, 2],
    [2, 1, 3],
    [3, 33, 4],
  ]);
  expect(await stored('b1', 'records.changes')).toEqual(log);
});

test('another program cannot add a row without a bucket', async () => {
  const insert = 'return (pcall(box.space.orders.insert, box.space.orders, {9, 1, box.NULL}))';
  expect(await cluster.nodes.evaluate('b1', insert)).toBe(false);
});

test('a leader with the old config.yaml stores the bucket of a new row', async () => {
  await restart(configuration({ orders: plain }, null));
  await ask('mutation { addOrder(input: {id: 4, parentId: 1}) { order { id } } }');
  expect(await stored('b1')).toContainEqual([4, 1, 5]);
  await restart(configuration({ orders }));
});

test('a new shard creates neither buckets nor first rows, and stores later fields behind the bucket', async () => {
  const { nodes } = cluster;
  const setPassword = (text: string) => nodes.evaluate('b1', "box.schema.user.passwd('storage', ...)", text);
  await setPassword('another');
  await nodes.addNodes(['a1']);
  await startShardNodes(nodes, ['a1']);
  await eventually(async () => (await bucketsOn('a1').catch(() => undefined))?.preparing).toMatch(
    /^cannot log in to shard-b .*(password|credentials)/,
  );
  await setPassword('storage');
  await nodes.evaluate('b1', "require('config'):reload()");
  await eventually(() => bucketsOn('a1')).toMatchObject({ preparing: null });
  expect(await bucketsOn('a1')).toMatchObject({ readable: '', target: 15 });
  expect([await stored('a1'), await stored('a1', 'notes')]).toEqual([[], []]);
  await release(configuration({ orders: extended }), ['b1']);
  await nodes.kill('a1');
  await nodes.wipe('a1');
  await nodes.restart('a1');
  await waitForSchema(cluster.nodes, { replicaSets: ['shard-a'] });
  await cluster.moveBucket(3, 'shard-a');
  await eventually(() => stored('a1')).toEqual([[2, 1, 3, 'fresh']]);
});

test('a later field is written, read and sorted on all shards', async () => {
  await ask(`mutation {
    addOrder(input: {id: 32, state: paid}) { order { id } }
    updateOrder(input: {id: 1, state: paid}) { order { id } }
  }`);
  const nodes = [
    ['2', 'fresh'],
    ['3', 'fresh'],
    ['4', 'fresh'],
    ['1', 'paid'],
    ['32', 'paid'],
  ];
  expect(await ask('{ orders(orderBy: {field: STATE}) { nodes { id state } } }')).toEqual({
    orders: { nodes: nodes.map((row) => ({ id: row[0], state: row[1] })) },
  });
});

test('a later reference is not reported for a row on another shard', async () => {
  const parent = { ...fields[1], references: 'orders' };
  await release(configuration({ orders: { ...orders, fields: [id, parent, state] } }));
  await waitForSchema(cluster.nodes);
  expect(await problemsOn('a1')).toEqual([]);
  expect(await problemsOn('b1')).toEqual(['parent_id of row 3 refers to no row of orders']);
  await cluster.nodes.evaluate('b1', 'box.space.orders:delete(3)');
  await eventually(() => problemsOn('b1')).toEqual([]);
});

test.each([
  ['removed', { orders: { fields: extended.fields } }, 'its rows are spread over the shards'],
  [
    'added to a space with rows',
    { orders: extended, notes: { ...notes, sharding_key: ['id'] } },
    'needs all buckets',
  ],
])('a sharding key that is %s is a problem, and no bucket leaves', async (_, spaces, problem) => {
  await release(configuration(spaces), ['b1']);
  await waitForSchema(cluster.nodes, { replicaSets: ['shard-b'] });
  expect(await problemsOn('b1')).toEqual([expect.stringContaining(problem)]);
  expect(await cluster.trySending(2, 'shard-a')).toContain('Bucket 2 cannot move now');
});

test('the first rows of a later space are inserted on their shards', async () => {
  const items = { fields: [id], sharding_key: ['id'], rows: [[null], [null]] };
  await release(configuration({ orders: extended, items }), ['a1']);
  // It waits for the home shard.
  expect(await problemsOn('a1')).toEqual([]);
  await release(configuration({ orders: extended, items }), ['b1']);
  await eventually(async () => [await stored('b1', 'items'), await stored('a1', 'items')]).toEqual([
    [[1, 2]],
    [[2, 3]],
  ]);
});

const sharded = { orders: extended, items: { fields: [id], sharding_key: ['id'] } };
const files = {
  fields: [id, { name: 'bucket_id', type: 'unsigned', references: 'notes' }],
  rows: [[7, 1]],
};
const preparingOn = async (node: string) => (await bucketsOn(node))?.preparing;
const onHome = (chunk: string) => cluster.nodes.evaluate('b1', chunk);
const createSpace = (name: string, type: string) => `
  local space = box.schema.space.create('${name}', {is_sync = box.space.orders.is_sync})
  space:create_index('pk')
  space:create_index('bucket_id', {unique = false, parts = {2, '${type}'}})`;

test('no bucket leaves while a space of another program has the index of vshard, unless that is of texts', async () => {
  const blobs = { existing: true, fields: [id, { name: 'bucket_id', type: 'string', index: true }] };
  await onHome(createSpace('blobs', 'string') + createSpace('tiles', 'unsigned'));
  const conflict = 'the rows of tiles by the index bucket_id, but the space has no sharding_key';
  expect(await cluster.trySending(2, 'shard-a')).toContain(conflict);
  const tiles = { existing: true, fields: [id, { name: 'bucket_id', type: 'unsigned' }] };
  await release(configuration({ ...sharded, blobs, tiles }));
  expect(await cluster.trySending(2, 'shard-a')).toContain(conflict);
  await onHome("box.space.tiles.index.bucket_id:rename('by_bucket')");
  await eventually(() => preparingOn('b1')).toBeNull();
  expect(await problemsOn('b1')).toEqual([]);
  await onHome('box.space.blobs:drop() box.space.tiles:drop()');
});

test('the rows of a space with a field bucket_id stay, also those of a bucket that has just left', async () => {
  const finish = await cluster.pauseMove(5, 'shard-a', 'arrived');
  await release(configuration({ ...sharded, files }));
  await waitForSchema(cluster.nodes);
  await onHome('box.space.files:insert({8, 5}) box.space.files:insert({9, 2})');
  await onHome('vshard.storage.internal.errinj.ERRINJ_BUCKET_GC_PAUSE = false');
  await eventually(() => cluster.nodes.readLogs()).toMatch(/(garbage|not moved).*the rows of files/);
  expect(await cluster.trySending(2, 'shard-a')).toContain(
    'cannot move now: vshard would move the rows of files',
  );
  const { output } = await run(['check'], { CLUSTER_CONFIG: cluster.nodes.definition.path });
  expect(output).toMatch(/^error +buckets +shard-b moves no buckets: .* files .*\n.*shard_index/m);

  await restart(configuration({ ...sharded, files }, { shard_index: 'shard' }), ['a1', 'b1']);
  await finish();
  await cluster.moveBucket(2, 'shard-a');
  expect(await ask('{ files { totalCount } orders { totalCount } }')).toEqual({
    files: { totalCount: 3 },
    orders: { totalCount: 4 },
  });
});

test('the weight 0 drains a shard', async () => {
  await release((config) => {
    configuration(sharded, { rebalancer_mode: 'auto', shard_index: 'shard' })(config);
    Object(config['groups']).group001.replicasets['shard-a'].sharding = { weight: 0 };
  });
  await eventually(() => bucketsOn('b1')).toMatchObject({ readable: '1-30', target: 30 });
  await eventually(() => stored('a1')).toEqual([]);
  expect(await stored('b1')).toHaveLength(4);
});

test.each([
  ['bucket_id', 'files by the index bucket_id, but the space has no sharding_key'],
  ['state', 'orders by the index state, but it is not on the field bucket_id'],
  ['applied_at', 'records.bucket_requests by the index applied_at, but it is not on the field bucket_id'],
])('no bucket leaves with shard_index: %s, although files is no longer declared', async (name, conflict) => {
  await restart(configuration(sharded, { shard_index: name }));
  expect(await cluster.trySending(4, 'shard-a')).toContain(conflict);
});
