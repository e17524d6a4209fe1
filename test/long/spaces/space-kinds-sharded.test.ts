import { afterAll, beforeAll, expect, test } from 'vitest';
import { findSpace } from '../../../src/records/model/space.js';
import { startShardNodes } from '../../../tools/testkit/sharded-nodes.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { bucketCount, ShardedCluster, useShardedGateway } from '../../support/sharded-cluster.js';
import { findTestTarantool } from '../../support/tarantool.js';
import { expectReadAndWritten } from './space-kinds-client.js';
import { createSpace, declarationOf, insertRow, type Kind, kinds } from './space-kinds.js';

/* The sharded spaces of public applications on two shards. Each is also built with the keys that tarantool/ddl allows. */

function variantsOf(kind: Kind): readonly Kind[] {
  const { name, key, fields, indexes } = kind;
  const longKey = [...fields.filter((field) => field.name === 'bucket_id'), ...key];
  const other = fields.filter((field) => !longKey.includes(field) && field.type === 'string').slice(0, 1);
  return [
    { ...kind, shardingKey: key },
    {
      ...kind,
      name: `with_bucket_${name}`,
      shardingKey: key,
      key: longKey,
      indexes: indexes.with(0, { name: 'pk', type: 'tree', unique: true, parts: longKey }),
    },
    { ...kind, name: `by_other_${name}`, shardingKey: other },
  ];
}

const { engine } = await findTestTarantool();
const built = kinds
  .filter(({ fields }) => fields.some(({ name }) => name === 'bucket_id'))
  .filter(({ fields }) => engine === 'tarantool3' || fields.every(({ type }) => type !== 'datetime'))
  // Synchronous spaces stall on Tarantool 2.6: docs/decisions/0003.
  .filter(({ options }) => engine === 'tarantool3' || !options.is_sync)
  .flatMap(variantsOf);
const foreign = built.slice(0, 1).map((kind) => ({ ...kind, name: 'parcels' }));
const all = [...built, ...foreign];
let cluster: ShardedCluster;

const onEachShard = (chunk: string, ...args: readonly unknown[]) =>
  Promise.all(cluster.shards.map((shard) => cluster.evaluate(shard, chunk, ...args)));

beforeAll(async () => {
  const spaces = Object.fromEntries(all.map((kind) => [kind.name, declarationOf(kind)]));
  cluster = await ShardedCluster.prepare({ spaces });
  await startShardNodes(cluster.nodes, cluster.nodes.names);
  await onEachShard(`for _, kind in ipairs(...) do (function(...) ${createSpace} end)(kind) end`, all);
  await cluster.spreadBuckets();
});
afterAll(() => cluster?.nodes.stop());
const gateway = useShardedGateway(() => cluster);

/** In Lua: the buckets of the rows, each of which must be where vshard's routers look for it. */
const readBuckets = `
  local kind, count = ...
  local found, positions = {}, {}
  for position, field in ipairs(kind.fields) do positions[field.name] = position end
  for i, row in ipairs(box.space[kind.name]:select({}, {limit = 9})) do
    found[i] = require('digest').crc32(tostring(row[positions[kind.shardingKey[1].name]])) % count + 1
    assert(row[positions.bucket_id] == found[i] and box.space._bucket:get(found[i]), tostring(row))
  end
  return found`;

const move = async (bucket: number) =>
  cluster.moveBucket(bucket, (await cluster.ownerOf(bucket)) === 'shard-a' ? 'shard-b' : 'shard-a');

async function moveRowsOf(kind: Kind): Promise<void> {
  const buckets = (await onEachShard(readBuckets, kind, bucketCount)).flat().map(Number);
  expect(buckets).toHaveLength(3);
  await Promise.all([...new Set(buckets)].filter((bucket) => bucket !== 1).map(move));
}

test.each(built)('$name is read and written, and its rows move in between', async (kind) => {
  await onEachShard(insertRow, kind, bucketCount);
  const space = findSpace(kind.name, cluster.nodes.definition.spaces);
  await expectReadAndWritten(space, { gateway: gateway(), whileFilled: () => moveRowsOf(kind) });
});

const readProblems = async () =>
  JSON.stringify(await gateway().ask('{ topologies { declarationProblems { message } } }'));

const refusal = () =>
  gateway()
    .ask('{ parcels { totalCount } }')
    .then(() => null, String);

test('a space whose application computes other buckets is not served', async () => {
  await onEachShard(insertRow, foreign[0], 1);
  expect(await waitFor('the space is refused', refusal)).toContain('ask the operator');
  await expect.poll(readProblems, { timeout: 10_000 }).toContain('not the strcrc32 of the sharding_key');
});
