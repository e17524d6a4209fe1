import { z } from 'zod';
import type { Adjust } from '../../../tools/testkit/private-config.js';
import { groupByShard, startShardNodes, withSharding } from '../../../tools/testkit/sharded-nodes.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { TestCluster, withSettings } from '../../support/cluster.js';
import { RealTarantool } from '../../support/node/real-tarantool.js';
import { ShardedCluster } from '../../support/sharded-cluster.js';
import type { Field, Space, Spaces, Trait } from './table.js';

/** Takes what must be stopped after the tests, also if the start fails halfway. */
export type Keep = <Running extends { stop(): Promise<void> }>(running: Running) => Running;

export interface Kind {
  readonly name: string;
  readonly traits: readonly Trait[];
  /** Resolves when the nodes have these spaces, with their rows. */
  readonly start: (spaces: Spaces, keep: Keep) => Promise<TestCluster>;
}

/** The bucket of a generated id is `id % 4 + 1`, so even ids are on `shard-a`, and odd ones on `shard-b`. */
const bucketsOf = { a1: [1, 3], b1: [2, 4] };
const sharding = withSharding({ bucket_count: 4, rebalancer_mode: 'off' });

const mapSpaces = (spaces: Spaces, change: (space: Space) => Space): Spaces =>
  Object.fromEntries(Object.entries(spaces).map(([name, space]) => [name, change(space)]));

const unsharded = (space: Space): Space => ({ ...space, sharding_key: undefined });

/** An existing space has no default limits, and its integers would be `BigInt`. */
function withLimitsOfInt(field: Field): Field {
  if (!['unsigned', 'integer'].includes(field.type) || 'references' in field) return field;
  return { min: field.type === 'integer' ? -(2 ** 31) : 0, max: 2 ** 31 - 1, ...field };
}

/** An existing space refuses this key. */
const withoutLowercase = (field: Field): Field => ({ ...field, lowercase: undefined });

const existing = (space: Space): Space => ({
  ...space,
  existing: true,
  is_sync: false,
  rows: undefined,
  fields: space.fields.map(withLimitsOfInt).map(withoutLowercase),
});

const withBucketField = (space: Space): Space =>
  space.sharding_key === undefined
    ? space
    : { ...space, fields: [...space.fields, { name: 'bucket_id', type: 'unsigned' }] };

/** Lua that creates the spaces as another program would. */
function creationOf(spaces: Spaces, options: { engine?: 'vinyl'; buckets?: readonly number[] }): string {
  const json = JSON.stringify({ spaces, ...options }, (_key, value: unknown) =>
    typeof value === 'bigint' ? String(value) : value,
  );
  return `loadfile('${import.meta.dirname}/create-spaces.lua')(require('json').decode([==[${json}]==]))`;
}

const startNode = async (spaces: Spaces, keep: Keep): Promise<TestCluster> =>
  keep(await TestCluster.start({ names: ['a1'], adjust: withSettings({ spaces }) }));

const schemaState = z.object({ version: z.number(), stored: z.unknown(), problems: z.array(z.string()) });

const waitForDiagnosis = (cluster: TestCluster, isReady: (state: z.infer<typeof schemaState>) => boolean) =>
  waitFor('the node has updated its schema', async () => {
    const state = schemaState.parse(
      (await cluster.call('a1', 'records.diagnosis', { op: 'diagnose' }))['schema'],
    );
    if (!isReady(state)) throw new Error(JSON.stringify(state));
    return true;
  });

async function startExisting(given: Spaces, keep: Keep, options: { engine?: 'vinyl' }): Promise<TestCluster> {
  const spaces = mapSpaces(given, unsharded);
  const cluster = await startNode(mapSpaces(spaces, existing), keep);
  await waitForDiagnosis(cluster, ({ stored, version }) => stored === version);
  await cluster.evaluate('a1', creationOf(spaces, options));
  await waitForDiagnosis(cluster, ({ problems }) => problems.length === 0);
  return cluster;
}

async function startSharded(spaces: Spaces, keep: Keep): Promise<TestCluster> {
  const cluster = await ShardedCluster.prepare({ spaces, adjust: sharding });
  const nodes = keep(cluster.nodes);
  await startShardNodes(nodes, nodes.names);
  for (const name of nodes.names) {
    const isPrepared = async () => (await nodes.status(name)).buckets?.preparing === null;
    await waitFor(`${name} is ready for buckets`, isPrepared, { timeoutMs: 30_000 });
  }
  await Promise.all(bucketsOf.b1.map((bucket) => cluster.moveBucket(bucket, 'shard-b')));
  return nodes;
}

const withoutRoles: Adjust = (config) => void delete config['roles'];

const moreMemory = 'box.cfg{memtx_memory = 256 * 2 ^ 20}';

const createReader = `
  box.schema.user.create('gateway', {password = 'gateway'})
  box.schema.user.grant('gateway', 'read', 'universe')`;

/** Only the config.yaml of the cluster is used: its ports belong to nodes that `box.cfg` configures. */
async function startPlain(
  spaces: Spaces,
  keep: Keep,
  shards: Readonly<Record<string, readonly number[]>> | null,
): Promise<TestCluster> {
  const steps = [withSettings({ spaces: mapSpaces(spaces, existing) }), withoutRoles];
  if (shards !== null) steps.push(groupByShard, sharding);
  const adjust: Adjust = (config) => steps.forEach((step) => step(config));
  const cluster = keep(await TestCluster.prepare({ names: Object.keys(shards ?? { a1: [] }), adjust }));
  for (const { name, port } of cluster.definition.nodes) {
    const buckets = shards?.[name];
    keep(
      await RealTarantool.start(
        `${moreMemory} ${creationOf(spaces, { ...(buckets && { buckets }) })} ${createReader}`,
        {
          port,
        },
      ),
    );
  }
  return cluster;
}

export const kinds: readonly Kind[] = [
  { name: 'declared', traits: [], start: (spaces, keep) => startNode(mapSpaces(spaces, unsharded), keep) },
  { name: 'existing', traits: ['existing'], start: (spaces, keep) => startExisting(spaces, keep, {}) },
  {
    name: 'vinyl',
    traits: ['existing', 'vinyl'],
    start: (spaces, keep) => startExisting(spaces, keep, { engine: 'vinyl' }),
  },
  { name: 'sharded', traits: ['sharded'], start: startSharded },
  {
    name: 'plain-unsharded',
    traits: ['existing', 'plain', 'plain-unsharded'],
    start: (spaces, keep) => startPlain(mapSpaces(spaces, unsharded), keep, null),
  },
  {
    name: 'plain-sharded',
    traits: ['existing', 'sharded', 'plain', 'plain-sharded'],
    start: (spaces, keep) => startPlain(mapSpaces(spaces, withBucketField), keep, bucketsOf),
  },
];

/** The kinds that `npm test` runs. */
export const mainKinds = kinds.filter(({ name }) => name === 'declared');

/** The kinds that the long tests run. */
export const furtherKinds = kinds.filter((kind) => !mainKinds.includes(kind));
