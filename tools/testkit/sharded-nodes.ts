import { spawnSync } from 'node:child_process';
import { realpathSync } from 'node:fs';
import { join } from 'node:path';
import type { TarantoolBinary } from '../../src/node-setup/tarantool-binary.js';
import { packageRoot } from '../../src/base/package-root.js';
import { findLeader } from './direct-connections.js';
import type { PrivateCluster } from './private-cluster.js';
import { sectionOf, type Adjust } from './private-config.js';
import { waitFor } from './wait-for.js';

/** The nodes of `shard-a` are `a1`, `a2` and so on. */
export const shardOf = (node: string): string => `shard-${node.charAt(0)}`;

export const nodeNames = (shard: string, count: number): readonly string[] =>
  Array.from({ length: count }, (_, index) => `${shard.slice(-1)}${index + 1}`);

/** Puts each node into the replica set of its name. */
export const groupByShard: Adjust = (config) => {
  const group = sectionOf(config, 'groups', 'group001');
  const shards: Record<string, { instances: Record<string, unknown> }> = {};
  for (const [name, instance] of Object.entries(
    sectionOf(group, 'replicasets', 'replicaset001', 'instances'),
  ))
    (shards[shardOf(name)] ??= { instances: {} }).instances[name] = instance;
  group['replicasets'] = shards;
};

/** Makes each replica set a storage, with these options of `sharding`. */
export const withSharding =
  (sharding: object): Adjust =>
  (config) => {
    config['sharding'] = sharding;
    sectionOf(config, 'groups', 'group001')['sharding'] = { roles: ['storage'] };
    sectionOf(config, 'iproto', 'advertise')['sharding'] = { login: 'storage' };
    sectionOf(config, 'credentials', 'users')['storage'] = { password: 'storage', roles: ['sharding'] };
  };

/** False if the nodes get the stand-in, which `VSHARD=stand-in` enforces. */
export const usesVshard = ({ engine, path }: TarantoolBinary): boolean =>
  engine !== 'tarantool2' &&
  process.env['VSHARD'] !== 'stand-in' &&
  spawnSync(path, ['-e', "os.exit(package.search('vshard') and 0 or 1)"], { timeout: 30_000 }).status === 0;

const standIn = join(packageRoot, 'tools/testkit/stand-in');

const withModulesOf = (folder: string) => ({
  LUA_PATH: `${folder}/?.lua;${folder}/?/init.lua;${process.env['LUA_PATH'] ?? ';'}`,
});

export const vshardEnvironment = (tarantool: TarantoolBinary): Record<string, string> =>
  usesVshard(tarantool) ? {} : withModulesOf(standIn);

/** For one release: its sources in `$VSHARD_RELEASES/vshard-<version>`, or the stand-in with its number. */
export function releaseEnvironment({ engine }: TarantoolBinary, version: string): Record<string, string> {
  const releases = process.env['VSHARD_RELEASES'];
  if (releases === undefined || engine === 'tarantool2')
    return { ...withModulesOf(standIn), STAND_IN_VERSION: version };
  // Without its sources, Tarantool would take the installed release.
  return withModulesOf(realpathSync(join(releases, `vshard-${version}`)));
}

/** Starts nodes for the first time, with vshard or its stand-in. */
export async function startShardNodes(cluster: PrivateCluster, names: readonly string[]): Promise<void> {
  const variables = vshardEnvironment(cluster.tarantool);
  for (const name of names) cluster.setEnvironment(name, variables);
  await cluster.restart(...names);
}

export const nodesOf = ({ definition }: PrivateCluster, shard: string): readonly string[] =>
  definition.replicaSets.find(({ name }) => name === shard)?.nodes.map(({ name }) => name) ?? [];

/** Resolves when each shard has its share of the buckets, within vshard's tolerance of 1 %, and no rows of others. */
export async function waitForBalance(cluster: PrivateCluster, options: { timeoutMs: number }): Promise<void> {
  for (const { name } of cluster.definition.replicaSets) {
    const isBalanced = async () => {
      const { buckets } = await cluster.status(await waitForShardLeader(cluster, name));
      if (buckets === undefined) return false;
      const { preparing, active, target, sending, receiving, garbage } = buckets;
      if (
        preparing === null &&
        Math.abs(active - target) <= target / 100 &&
        sending + receiving + garbage === 0
      )
        return true;
      throw new Error(JSON.stringify(buckets));
    };
    await waitFor(`${name} has its buckets`, isBalanced, options);
  }
}

/** Resolves to the writable leader of a shard. */
export async function waitForShardLeader(cluster: PrivateCluster, shard: string): Promise<string> {
  const names = nodesOf(cluster, shard);
  const find = async () =>
    cluster.awaitsDeclaration(shard) ? null : findLeader(await cluster.truth(names), names.length);
  return waitFor(`${shard} has a leader`, find, { timeoutMs: 30_000 });
}
