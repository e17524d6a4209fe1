import { createHash } from 'node:crypto';
import { resolve } from 'node:path';
import { parseAddress } from '../../base/address.js';
import { isLoopbackHost } from '../../auth/loopback.js';
import { type ClusterDefinition, readConfigText } from '../../config/cluster-config.js';
import { findReplicaSets, type Instance, namesOf } from '../../config/instances.js';
import { asMap, asText, type ConfigMap, valueAt } from '../../config/scopes.js';
import { parseTarantoolYaml } from '../../config/tarantool-yaml.js';
import { OperatorError } from '../../base/errors.js';
import type { Manifest, ShardBackup } from './manifest.js';

/** The replica set that a shard of a backup becomes. */
export interface Target {
  readonly name: string;
  readonly uuid: string;
  readonly members: readonly { readonly name: string; readonly uuid: string }[];
  readonly logins: ReturnType<typeof loginsOf>;
  /** The new name of each shard of the backup. */
  readonly shards: Readonly<Record<string, string>>;
  readonly sharding: { readonly bucketCount: number; readonly index: unknown } | undefined;
  /** As config.yaml has them. */
  readonly spaces: unknown;
  readonly declarationHash: string;
  /** The number of generated ids to skip. */
  readonly idGap: number;
}

/** Pairs equal names, and the others in their order. Rejects with OperatorError if the sharding differs. */
export async function findTargets(
  manifest: Manifest,
  { cluster, idGap }: { cluster: ClusterDefinition; idGap: number },
): Promise<readonly { shard: ShardBackup; target: Target }[]> {
  const given = describeSharding(manifest.shards.length, manifest.bucketCount);
  const wanted = describeSharding(cluster.replicaSets.length, cluster.bucketCount);
  if (given !== wanted)
    throw new OperatorError(`The backup has ${given}, but ${cluster.path} has ${wanted}`, [
      `give it a replica set for each of ${namesOf(manifest.shards)}, and the same sharding. One node each is enough`,
    ]);
  const sets = await readReplicaSets(cluster);
  const unpaired = sets.filter((set) => !manifest.shards.some(({ name }) => name === set.name));
  const pairs = manifest.shards.flatMap((shard) => {
    const set = sets.find(({ name }) => name === shard.name) ?? unpaired.shift();
    return set === undefined ? [] : { shard, ...set };
  });
  const shards = Object.fromEntries(pairs.map(({ shard, name }) => [shard.name, name]));
  const { given: spaces, hash: declarationHash } = cluster.declaration;
  return pairs.map(({ shard, name, instances: all }) => {
    const instances = all.filter((instance) => !isAnonymous(instance));
    const options = instances[0]?.options ?? {};
    const logins = loginsOf(options);
    // Hosts that restore different things must not form a replica set. On 2.6, tarantool2/config.lua expects UUIDs of names only.
    const content = [manifest.id, shard.name, declarationHash, String(idGap)];
    const seed = [...content, namesOf(instances), ...Object.keys(logins.users)];
    const uuidOf = (configured: unknown, ...names: string[]) =>
      manifest.tarantool.startsWith('2.')
        ? deriveUuid(names)
        : asText(configured) || deriveUuid([...seed, ...names]);
    const members = instances.map((node) => ({
      name: node.name,
      uuid: uuidOf(valueAt(node.options, 'database', 'instance_uuid'), name, node.name),
    }));
    const uuid = uuidOf(valueAt(options, 'database', 'replicaset_uuid'), name);
    const { bucketCount } = cluster;
    const index = valueAt(options, 'sharding', 'shard_index');
    const sharding = bucketCount === null ? undefined : { bucketCount, index };
    return {
      shard,
      target: { name, uuid, members, logins, shards, sharding, spaces, declarationHash, idGap },
    };
  });
}

/** An anonymous replica is no member: it must not count for the quorum, and copies the data when it starts. */
const isAnonymous = ({ options }: Instance): boolean => valueAt(options, 'replication', 'anon') === true;

const describeSharding = (shards: number, bucketCount: number | null): string =>
  bucketCount === null
    ? 'no sharding'
    : `${bucketCount} buckets in ${shards} shard${shards === 1 ? '' : 's'}`;

const readReplicaSets = async ({ path, replicaSets }: ClusterDefinition) =>
  findReplicaSets(asMap(parseTarantoolYaml(await readConfigText(path)).value)).filter((set) =>
    replicaSets.some(({ name }) => name === set.name),
  );

const deriveUuid = (words: readonly string[]): string =>
  createHash('md5')
    .update(words.join('/'))
    .digest('hex')
    .replace(/(.{8})(.{4}).(.{3}).(.{3})/, '$1-$2-4$3-a$4-');

/** Lua fills in the passwords of `config.context`, in another working directory. */
function loginsOf(options: ConfigMap) {
  const sources = Object.entries(asMap(valueAt(options, 'config', 'context'))).map(
    ([name, source]) => [name, { ...asMap(source), file: resolve(asText(asMap(source)['file'])) }] as const,
  );
  return {
    config: { context: Object.fromEntries(sources) },
    users: asMap(valueAt(options, 'credentials', 'users')),
    replicator: valueAt(options, 'iproto', 'advertise', 'peer', 'login'),
  };
}

/** A backup has no addresses, so only config.yaml could lead to production. Rejects with OperatorError if it can. */
export async function checkIsolation(cluster: ClusterDefinition): Promise<void> {
  // Another port of this machine can be a tunnel.
  const ports = new Set(cluster.nodes.flatMap(({ listen }) => listen.map(({ port }) => port)));
  const isOwn = (uri: unknown): boolean => {
    const address = parseAddress(asText(uri));
    return typeof address !== 'string' && isLoopbackHost(address.host) && ports.has(address.port);
  };
  const problemsOf = ({ name, options }: Instance) =>
    [
      'iproto.advertise.client',
      'iproto.advertise.peer.uri',
      'iproto.advertise.sharding.uri',
      'replication.peers',
    ]
      .filter((option) => ![valueAt(options, ...option.split('.')) ?? []].flat().every(isOwn))
      .map((option) => `remove ${option} of ${name}`);
  const problems = (await readReplicaSets(cluster)).flatMap(({ instances }) => instances.flatMap(problemsOf));
  if (problems.length > 0)
    throw new OperatorError(
      `With ${cluster.path}, the copy could contact the nodes of another cluster`,
      problems,
    );
}
