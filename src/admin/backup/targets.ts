import { createHash } from 'node:crypto';
import { resolve } from 'node:path';
import { parseAddress } from '../../base/address.js';
import { isLoopbackHost } from '../../auth/loopback.js';
import { asObject } from '../../base/json.js';
import { formatPlainQuantity } from '../../base/quantities.js';
import { type ClusterDefinition, readConfigText } from '../../config/cluster-config.js';
import { compileConfig } from '../../config/compiled-config.js';
import { findReplicaSets, type Instance, joinItemNames } from '../../config/instances.js';
import { asText, type ConfigMap, valueAt } from '../../config/scopes.js';
import { parseTarantoolYaml } from '../../config/tarantool-yaml.js';
import { OperatorError } from '../../base/errors.js';
import type { CompiledDeclaration } from '../../records/declaration/compile.js';
import type { BackupManifest, ShardBackup } from './manifest.js';

/** The replica set of config.yaml that one shard of a backup is restored into. backup/open.lua receives it as JSON. */
export interface RestoreTarget {
  readonly name: string;
  readonly uuid: string;
  /** Identifies this restore. */
  readonly origin: string;
  readonly members: readonly { readonly name: string; readonly uuid: string }[];
  readonly logins: ReturnType<typeof collectLogins>;
  /** The new name of each shard, by its name in the backup. */
  readonly shards: Readonly<Record<string, string>>;
  /** Undefined without sharding. `index` is the option `sharding.shard_index`. */
  readonly sharding: { readonly bucketCount: number; readonly index: unknown } | undefined;
  readonly declaration: CompiledDeclaration;
  /** The number of generated ids to skip. */
  readonly idGap: number;
}

export interface ShardWithTarget {
  readonly shard: ShardBackup;
  readonly target: RestoreTarget;
}

interface ConfiguredReplicaSet {
  readonly name: string;
  readonly instances: readonly Instance[];
}

interface ShardPair {
  readonly shard: ShardBackup;
  readonly replicaSet: ConfiguredReplicaSet;
}

interface TargetContext {
  readonly manifest: BackupManifest;
  readonly cluster: ClusterDefinition;
  readonly declaration: CompiledDeclaration;
  readonly idGap: number;
  readonly newShardNames: RestoreTarget['shards'];
}

/**
 * Finds the target for each shard of a backup. Further replica sets become new shards. Rejects with OperatorError if config.yaml
 * has too few replica sets, or another sharding than the backup.
 */
export async function findRestoreTargets(
  manifest: BackupManifest,
  { cluster, idGap }: { cluster: ClusterDefinition; idGap: number },
): Promise<readonly ShardWithTarget[]> {
  const backupSharding = describeSharding(manifest.shards.length, manifest.bucketCount);
  const clusterSharding = describeSharding(cluster.replicaSets.length, cluster.bucketCount);
  const fits =
    manifest.bucketCount === cluster.bucketCount && manifest.shards.length <= cluster.replicaSets.length;
  if (!fits)
    throw new OperatorError(`The backup has ${backupSharding}, but ${cluster.path} has ${clusterSharding}`, [
      `give it a replica set for each of ${joinItemNames(manifest.shards)}, and the same sharding. One node each is enough`,
    ]);

  const pairs = pairShards(manifest.shards, await readReplicaSets(cluster));
  const newShardNames = Object.fromEntries(
    pairs.map(({ shard, replicaSet }) => [shard.name, replicaSet.name]),
  );
  const context = { manifest, cluster, declaration: await compileConfig(cluster), idGap, newShardNames };
  return pairs.map((pair) => ({ shard: pair.shard, target: buildTarget(pair, context) }));
}

/** Pairs each shard with the replica set of the same name, and the remaining shards with the remaining replica sets in order. */
function pairShards(
  shards: readonly ShardBackup[],
  replicaSets: readonly ConfiguredReplicaSet[],
): readonly ShardPair[] {
  const shardNames = new Set(shards.map(({ name }) => name));
  const unpairedSets = replicaSets.filter(({ name }) => !shardNames.has(name));
  const pairs: ShardPair[] = [];
  for (const shard of shards) {
    const replicaSet = replicaSets.find(({ name }) => name === shard.name) ?? unpairedSets.shift();
    if (replicaSet !== undefined) pairs.push({ shard, replicaSet });
  }
  return pairs;
}

function buildTarget(
  { shard, replicaSet }: ShardPair,
  { manifest, cluster, declaration, idGap, newShardNames }: TargetContext,
): RestoreTarget {
  const { bucketCount } = cluster;
  const instances = replicaSet.instances.filter((instance) => !isAnonymous(instance));
  // The members get copies of the same data, so the options of the first member supply the users and the sharding for all.
  const options = instances[0]?.options ?? {};
  const logins = collectLogins(options);

  // Each host restores by itself, and derives the UUIDs from these inputs. Hosts with the same inputs get matching UUIDs. A host that
  // restores different data gets other UUIDs, so its node cannot join the replica set.
  const uuidInputs = [
    manifest.id,
    shard.name,
    declaration.summary.digest,
    String(idGap),
    joinItemNames(instances),
    ...Object.keys(logins.users),
  ];
  function chooseUuid(configuredUuid: unknown, names: readonly string[]): string {
    // On Tarantool 2.6, tarantool2/config.lua expects UUIDs that are derived from the names alone.
    if (manifest.tarantool.startsWith('2.')) return deriveUuid(names);
    return asText(configuredUuid) || deriveUuid([...uuidInputs, ...names]);
  }

  const members = instances.map((node) => ({
    name: node.name,
    uuid: chooseUuid(valueAt(node.options, 'database', 'instance_uuid'), [replicaSet.name, node.name]),
  }));
  const shardIndex = valueAt(options, 'sharding', 'shard_index');
  return {
    name: replicaSet.name,
    uuid: chooseUuid(valueAt(options, 'database', 'replicaset_uuid'), [replicaSet.name]),
    origin: deriveUuid(uuidInputs),
    members,
    logins,
    shards: newShardNames,
    sharding: bucketCount === null ? undefined : { bucketCount, index: shardIndex },
    declaration,
    idGap,
  };
}

/** True for an anonymous replica, which is not a member: it must not count for the quorum, and copies the data when it starts. */
const isAnonymous = ({ options }: Instance): boolean => valueAt(options, 'replication', 'anon') === true;

function describeSharding(shardCount: number, bucketCount: number | null): string {
  if (bucketCount === null) return 'no sharding';
  return `${bucketCount} buckets in ${formatPlainQuantity(shardCount, 'shard')}`;
}

/** Reads the replica sets of the cluster from config.yaml, with all Tarantool options of their instances. */
async function readReplicaSets(cluster: ClusterDefinition): Promise<readonly ConfiguredReplicaSet[]> {
  const text = await readConfigText(cluster.path);
  const config = asObject(parseTarantoolYaml(text).value);
  const usedNames = new Set(cluster.replicaSets.map(({ name }) => name));
  return findReplicaSets(config).filter(({ name }) => usedNames.has(name));
}

/** Returns a UUID that depends only on `parts`. */
function deriveUuid(parts: readonly string[]): string {
  const hex = createHash('md5').update(parts.join('/')).digest('hex');
  // Groups the digits as 8-4-4-4-12. For a valid UUID, the version digit becomes `4`, and the variant digit becomes `a`.
  return hex.replace(/(.{8})(.{4}).(.{3}).(.{3})/, '$1-$2-4$3-a$4-');
}

/** Returns the users of Tarantool, the name of the user that replicates, and the sources of passwords in `config.context`. */
function collectLogins(options: ConfigMap) {
  const context = asObject(valueAt(options, 'config', 'context'));
  const sources = Object.entries(context).map(([name, value]) => {
    const source = asObject(value);
    // The path must be absolute, because Lua reads the file from another working directory.
    const file = resolve(asText(source['file']));
    return [name, { ...source, file }] as const;
  });
  return {
    config: { context: Object.fromEntries(sources) },
    users: asObject(valueAt(options, 'credentials', 'users')),
    replicator: valueAt(options, 'iproto', 'advertise', 'peer', 'login'),
  };
}

/** The options that have an address, or a list of addresses, to which nodes or clients connect. */
const addressOptions = [
  'iproto.advertise.client',
  'iproto.advertise.peer.uri',
  'iproto.advertise.sharding.uri',
  'replication.peers',
];

/**
 * Rejects with OperatorError if a local copy of a cluster could contact other nodes, such as those of production. A backup has no
 * addresses, so only config.yaml is checked.
 */
export async function checkIsolation(cluster: ClusterDefinition): Promise<void> {
  // An address must be loopback, and also have the port of one of these nodes: any other local port can be a tunnel to another host.
  const ownPorts = new Set(cluster.nodes.flatMap(({ listen }) => listen.map(({ port }) => port)));
  function isOwnAddress(uri: unknown): boolean {
    const address = parseAddress(asText(uri));
    // For an invalid URI, `parseAddress` returns a message.
    const isValid = typeof address !== 'string';
    return isValid && isLoopbackHost(address.host) && ownPorts.has(address.port);
  }

  const replicaSets = await readReplicaSets(cluster);
  const problems: string[] = [];
  for (const { name, options } of replicaSets.flatMap(({ instances }) => instances)) {
    for (const option of addressOptions) {
      const uriOrList = valueAt(options, ...option.split('.')) ?? [];
      const uris = [uriOrList].flat();
      if (!uris.every(isOwnAddress)) problems.push(`remove ${option} of ${name}`);
    }
  }

  if (problems.length > 0)
    throw new OperatorError(
      `With ${cluster.path}, the copy could contact the nodes of another cluster`,
      problems,
    );
}
