import { onTestFinished } from 'vitest';
import { startShardNodes } from '../../../../tools/testkit/sharded-nodes.js';
import { waitForSchema } from '../../../../tools/testkit/wait-for-schema.js';
import { TestCluster, withSettings } from '../../../support/cluster.js';
import { startGateway } from '../../../support/gateway.js';
import { ShardedCluster } from '../../../support/sharded-cluster.js';
import { declareSpaces } from './declaration.js';
import type { Space, World } from './model.js';

export const firstNode = 'a1';
const rowsPerMutation = 100;

const createInVinyl = `local name, format, indexes = ...
  local space = box.schema.space.create(name, {engine = 'vinyl', format = format})
  for number, index in ipairs(indexes) do space:create_index('index' .. number, index) end`;

/** Starts nodes that have the rows of a world, until the end of the test. */
export async function startWorld(world: World): Promise<TestCluster> {
  if (world.storage === 'shards') return startShards(world);
  const cluster = await TestCluster.prepare({
    names: [firstNode],
    adjust: withSettings({ spaces: declareSpaces(world) }),
  });
  onTestFinished(() => cluster.stop());
  await cluster.restart(firstNode);
  await waitForSchema(cluster);
  if (world.storage === 'vinyl') for (const space of world.spaces) await createVinylSpace(cluster, space);
  await addRows(cluster, world);
  // Only reads from the disk yield.
  if (world.storage === 'vinyl') await cluster.evaluate(firstNode, 'box.snapshot()');
  return cluster;
}

async function startShards(world: World): Promise<TestCluster> {
  const sharded = await ShardedCluster.prepare({ spaces: declareSpaces(world) });
  const { nodes } = sharded;
  onTestFinished(() => nodes.stop());
  await startShardNodes(nodes, nodes.names);
  await waitForSchema(nodes);
  // While one shard has all buckets, a mutation can add any rows together.
  await addRows(nodes, world);
  await sharded.spreadBuckets();
  return nodes;
}

async function createVinylSpace(cluster: TestCluster, space: Space): Promise<void> {
  const fields = [...space.fields, ...space.secrets];
  const format = fields.map(({ name, type, isNullable }) => ({
    name,
    type: type === 'date' ? 'string' : type,
    is_nullable: isNullable,
  }));
  const singles = fields.filter(({ isIndexed }) => isIndexed).map(({ name }) => [name]);
  const indexes = [
    ...[space.key, ...space.unique].map((parts) => ({ parts, unique: true })),
    ...[...singles, ...space.indexes].map((parts) => ({ parts, unique: false })),
  ];
  await cluster.evaluate(firstNode, createInVinyl, space.name, format, indexes);
}

export const toTypeName = ({ singular }: Space): string =>
  singular.replace(/^./, (letter) => letter.toUpperCase());

/** Uses a gateway without tokens, to which no rule applies. */
async function addRows(cluster: TestCluster, { spaces }: World): Promise<void> {
  const gateway = await startGateway(cluster);
  try {
    for (const space of spaces) {
      const type = toTypeName(space);
      const mutation = `mutation ($input: Add${type}sInput!) { add${type}s(input: $input) { __typename } }`;
      for (let start = 0; start < space.rows.length; start += rowsPerMutation)
        await gateway.ask(mutation, {
          input: { [space.name]: space.rows.slice(start, start + rowsPerMutation) },
        });
    }
  } finally {
    await gateway.stop();
  }
}
