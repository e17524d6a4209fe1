import { readFileSync } from 'node:fs';
import { parse } from 'yaml';
import { type ConfigMap, mergeScopes } from '../../../src/config/scopes.js';
import { packageRoot } from '../../../src/base/package-root.js';
import type { Adjust } from '../../../tools/testkit/private-config.js';
import { waitForShardLeader } from '../../../tools/testkit/sharded-nodes.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import type { TestCluster } from '../../support/cluster.js';

export const isFullSize = process.env['FULL_SIZE'] !== undefined;
export const [rowCount, bucketCount] = isFullSize ? [100_000, 3_000] : [3_000, 120];
export const patience = { timeoutMs: isFullSize ? 280_000 : 90_000 };

const page = readFileSync(`${packageRoot}docs/sharding.md`, 'utf8').replace(
  'bucket_count: 3000',
  `bucket_count: ${bucketCount}`,
);
const blocks = [...page.matchAll(/```yaml\n([^]*?)```/g)].map(([, text = '']): ConfigMap => parse(text));
export const [sharding = {}, secondShard = {}, noWeight = {}] = blocks;

/** Adds blocks of the page to config.yaml. The nodes keep their free ports. */
export const withBlocks =
  (...added: readonly ConfigMap[]): Adjust =>
  (config) => {
    Object.assign(config, mergeScopes(config, ...added));
    const { replicaset001, replicaset002 } = Object(config['groups']).group001.replicasets;
    for (const name of Object.keys(replicaset002?.instances ?? {})) {
      replicaset002.instances[name] = replicaset001.instances[name];
      delete replicaset001.instances[name];
    }
  };

export async function fill(cluster: TestCluster): Promise<void> {
  const leader = await cluster.waitForLeader();
  await waitForSchema(cluster);
  const insert = `box.atomic(function(last)
    for id = last - 999, last do box.space.employees:replace({id, 'Employee ' .. id, 'First', id}) end
  end, ...)`;
  for (let last = 1_000; last <= rowCount; last += 1_000) await cluster.evaluate(leader, insert, last);
  await cluster.evaluate(leader, 'box.sequence.employee_ids:set(...)', rowCount);
}

export async function reload(cluster: TestCluster, names: readonly string[]): Promise<void> {
  for (const name of names) await cluster.evaluate(name, "require('config'):reload()");
}

/** The node sends the signal itself: a signal from here could come after the last move. */
const killAfterMoves = `
  local moves, fiber, ffi = ..., require('fiber'), require('ffi')
  ffi.cdef('int raise(int)')
  local function active()
      local index = box.space._bucket and box.space._bucket.index.status
      return index and index:count('active') or 0
  end
  local before = active()
  fiber.new(function()
      while math.abs(active() - before) < moves do fiber.sleep(0.02) end
      ffi.C.raise(9)
  end)
`;

/** Has the leader of a shard killed when it has sent or received `moves` buckets. Resolves to its name at once. */
export async function planKill(cluster: TestCluster, shard: string, moves: number): Promise<string> {
  const leader = await waitForShardLeader(cluster, shard);
  await cluster.evaluate(leader, killAfterMoves, moves);
  return leader;
}
