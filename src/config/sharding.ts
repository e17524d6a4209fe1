/*
 * Reads and validates the `sharding` options of a Tarantool config.yaml. The shards are the replica sets with the sharding role
 * `storage`. Each shard also needs the application role `roles.records`. The `check…` functions return problems as messages.
 * On Tarantool 3, a node with any `sharding` section needs vshard.
 */
import { asObject, isObject } from '../base/json.js';
import type { CustomOperation } from '../extensions/declaration.js';
import type { Space } from '../records/model/space.js';
import { hasRecordsRole } from './records-role.js';
import { type ConfigScope, type ConfiguredReplicaSet, type Instance, joinItemNames } from './instances.js';
import { type ConfigMap, fillTemplate, valueAt } from './scopes.js';

/** Tarantool's default for `sharding.bucket_count`. */
const defaultBucketCount = 3_000;
const knownRoles: readonly unknown[] = ['storage', 'router', 'rebalancer'];
const storageRoleYaml = '"sharding: { roles: [storage] }"';

interface Sharding {
  /** The replica sets that the gateway uses. */
  readonly shards: readonly ConfiguredReplicaSet[];
  /** Null if no replica set has the sharding role `storage`. */
  readonly bucketCount: number | null;
  readonly problems: readonly string[];
}

/** Finds the shards and the number of buckets. Replica sets that are only routers are left out: the gateway routes by itself. */
export function findSharding(document: ConfigMap, replicaSets: readonly ConfiguredReplicaSet[]): Sharding {
  const storages = replicaSets.filter((replicaSet) => listShardingRoles(replicaSet).includes('storage'));
  const scopes = replicaSets.flatMap(({ instances }) => instances).flatMap((instance) => instance.scopes);
  // Instances share their outer scopes, whose problems are reported once.
  const optionProblems = [...new Set(scopes.flatMap(checkShardingOptions))];
  // `storages` is unreliable while the options are invalid, so the roles are not checked then.
  const problems = optionProblems.length > 0 ? optionProblems : checkRoles(replicaSets, storages);
  if (storages.length === 0) return { shards: replicaSets, bucketCount: null, problems };

  const bucketCount = Number(valueAt(document, 'sharding', 'bucket_count') ?? defaultBucketCount);
  return { shards: storages, bucketCount, problems };
}

/** Returns the list at a path. A missing value is an empty list, and a single value is a list of one. */
function getList(map: ConfigMap, ...path: readonly string[]): readonly unknown[] {
  const value = valueAt(map, ...path) ?? [];
  return Array.isArray(value) ? value : [value];
}

const listShardingRoles = ({ instances }: ConfiguredReplicaSet): readonly unknown[] =>
  instances.flatMap(({ options }) => getList(options, 'sharding', 'roles'));

const runsRecordsRole = ({ instances }: ConfiguredReplicaSet): boolean =>
  instances.some(({ options }) => hasRecordsRole(options));

/** Checks the options that the gateway reads, by Tarantool's rules for their types and for where they may be set. */
function checkShardingOptions({ kind, path, options }: ConfigScope): readonly string[] {
  const { sharding, weight } = options;
  // `weight` belongs inside `sharding`, not beside it.
  if (weight != null) return [`${path}weight: write it as "sharding: { weight: ${JSON.stringify(weight)} }"`];
  if (sharding == null) return [];
  if (!isObject(sharding)) return [`${path}sharding must be a map, such as { roles: [storage] }`];

  const { roles, bucket_count: bucketCount } = sharding;
  const problems: string[] = [];
  if (roles != null) {
    if (kind === 'instance') problems.push('roles: move it to the replica set or its group');
    const isValid = Array.isArray(roles) && roles.every((role) => knownRoles.includes(role));
    if (!isValid)
      problems.push(`roles must be a list such as [storage]; the roles are ${knownRoles.join(', ')}`);
  }
  if (bucketCount != null) {
    if (kind !== 'global')
      problems.push('bucket_count: move it to the top level; it counts the buckets of all shards');
    const isValid = Number.isSafeInteger(bucketCount) && Number(bucketCount) > 0;
    if (!isValid) problems.push(`bucket_count must be a positive integer, such as ${defaultBucketCount}`);
  }
  return problems.map((problem) => `${path}sharding.${problem}`);
}

/** Checks that a cluster with several replica sets is sharded, and that the sharding roles agree with where `roles.records` runs. */
function checkRoles(
  replicaSets: readonly ConfiguredReplicaSet[],
  storages: readonly ConfiguredReplicaSet[],
): readonly string[] {
  if (replicaSets.length > 1 && storages.length === 0) {
    return [
      `${replicaSets.length} replica sets have instances (${joinItemNames(replicaSets)}): keep one, or make them shards with ${storageRoleYaml} in their group (docs/sharding.md)`,
    ];
  }
  // Shards that all lack `roles.records` are valid: the gateway then only reads.
  if (!storages.some(runsRecordsRole)) return [];

  return replicaSets.flatMap((replicaSet) => {
    const { name } = replicaSet;
    const hasRole = runsRecordsRole(replicaSet);
    if (!hasRole && storages.includes(replicaSet))
      return [`the shard ${name} lacks roles.records: add it to its roles`];
    // A replica set without a sharding role is not served. If it runs `roles.records`, it may hold all rows from before
    // the shards were added, so it must not be ignored silently.
    if (hasRole && listShardingRoles(replicaSet).length === 0)
      return [
        `${name} has roles.records, but is not a shard: add ${storageRoleYaml} to it, or remove that role`,
      ];
    return [];
  });
}

/**
 * Returns the warning about spaces with a sharding key, for a cluster without shards. This is not an error, so that
 * the same spaces can run on a developer's single replica set.
 */
export function warnOfShardingKeys(spaces: readonly Space[]): readonly string[] {
  const names = joinItemNames(spaces.filter(({ shardingKey }) => shardingKey !== null));
  if (names === '') return [];
  return [
    `The sharding_key of ${names} has no effect without shards: add ${storageRoleYaml} to the group of the replica set (docs/sharding.md)`,
  ];
}

/** Checks the login with which other shards connect to this instance, to move buckets to it. */
export function checkShardingLogin({ options, variables }: Instance): readonly string[] {
  const { sharding, peer } = asObject(valueAt(options, 'iproto', 'advertise'));
  // Without `advertise.sharding`, the shards use `advertise.peer`; without a login, they connect as `guest`.
  const { login, password } = asObject(sharding ?? peer);
  const name = typeof login === 'string' ? fillTemplate(login, variables) : 'guest';
  const user = valueAt(options, 'credentials', 'users', name);

  // A user that config.yaml does not declare can still exist in the database. It is accepted if the login has a password.
  if (user == null && password != null) return [];
  if (user != null && hasShardingRole(asObject(user), options)) return [];

  if (sharding == null || login == null) {
    return [
      `the shards have no login for each other: add "sharding: { login: storage }" to iproto.advertise, and ${describeUserToAdd('storage')}`,
    ];
  }
  return user == null
    ? [`iproto.advertise.sharding.login is an unknown user: add ${describeUserToAdd(name)}`]
    : [`credentials.users.${name}.roles: add sharding, because the shards log in as this user`];
}

const describeUserToAdd = (name: string): string =>
  `"${name}: { password: <secret>, roles: [sharding] }" to credentials.users`;

/** True if the user has Tarantool's privilege role `sharding`, directly or through other roles. */
function hasShardingRole(user: ConfigMap, options: ConfigMap): boolean {
  const roles = new Set(getList(user, 'roles'));
  // The loop also visits the roles that it adds to the set.
  for (const role of roles) {
    const inheritedRoles = getList(options, 'credentials', 'roles', String(role), 'roles');
    for (const inheritedRole of inheritedRoles) roles.add(inheritedRole);
  }
  return roles.has('sharding');
}

/**
 * Returns a warning for each custom mutation that writes both sharded and unsharded spaces. Unsharded spaces are on
 * one shard, the home shard, and a transaction cannot span shards. Such a mutation works until a bucket moves away
 * from the home shard, so the warning is given even while that is the only shard.
 */
export const warnOfMixedWrites = (
  operations: readonly Pick<CustomOperation, 'name' | 'writes'>[],
): readonly string[] =>
  operations.flatMap(({ name, writes }) => {
    const unshardedNames = joinItemNames(writes.filter(({ shardingKey }) => shardingKey === null));
    const shardedNames = joinItemNames(writes.filter(({ shardingKey }) => shardingKey !== null));
    if (unshardedNames === '' || shardedNames === '') return [];
    return [
      `${name} writes spaces with a sharding_key (${shardedNames}) and without (${unshardedNames}): its new ids are all on the home shard, and rows of other shards can fail with SEVERAL_SHARDS (docs/sharding.md)`,
    ];
  });
