import type { OwnOperation } from '../extensions/declaration.js';
import type { Space } from '../records/model/space.js';
import { hasRecordsRole } from './former-role.js';
import { type ConfiguredReplicaSet, type Instance, namesOf } from './instances.js';
import { type ConfigMap, asMap, fillTemplate, isMap, valueAt } from './scopes.js';

/** Tarantool's default. */
const defaultBucketCount = 3_000;
const knownRoles: readonly unknown[] = ['storage', 'router', 'rebalancer'];
const storageRole = '"sharding: { roles: [storage] }"';

interface Sharding {
  /** The replica sets that the gateway uses. */
  readonly shards: readonly ConfiguredReplicaSet[];
  /** Null if none has the sharding role `storage`. */
  readonly bucketCount: number | null;
  readonly problems: readonly string[];
}

/** Reads Tarantool's `sharding`. Routers are left out: the gateway routes by itself. */
export function findSharding(document: ConfigMap, replicaSets: readonly ConfiguredReplicaSet[]): Sharding {
  const storages = replicaSets.filter((replicaSet) => shardingRolesOf(replicaSet).includes('storage'));
  const invalid = replicaSets.flatMap(({ instances }) => instances.flatMap(checkOptions));
  const problems = invalid.length > 0 ? [...new Set(invalid)] : checkRoles(replicaSets, storages);
  if (storages.length === 0) return { shards: replicaSets, bucketCount: null, problems };
  const bucketCount = Number(valueAt(document, 'sharding', 'bucket_count') ?? defaultBucketCount);
  return { shards: storages, bucketCount, problems };
}

const listAt = (map: ConfigMap, ...path: readonly string[]): readonly unknown[] =>
  [valueAt(map, ...path) ?? []].flat();

const shardingRolesOf = ({ instances }: ConfiguredReplicaSet): readonly unknown[] =>
  instances.flatMap(({ options }) => listAt(options, 'sharding', 'roles'));

const servesRecords = ({ instances }: ConfiguredReplicaSet): boolean =>
  instances.some(({ options }) => hasRecordsRole(options));

/** The options that the gateway reads, by Tarantool's rules for their types and scopes. */
function checkOptions({ scopes }: Instance): readonly string[] {
  return scopes.flatMap(({ kind, path, options: { sharding, weight } }) => {
    if (weight != null)
      return [`${path}weight: write it as "sharding: { weight: ${JSON.stringify(weight)} }"`];
    if (sharding == null) return [];
    if (!isMap(sharding)) return [`${path}sharding must be a map, such as { roles: [storage] }`];
    const { roles, bucket_count: count } = sharding;
    const problems: string[] = [];
    if (roles != null && kind === 'instance') problems.push('roles: move it to the replica set or its group');
    if (roles != null && !(Array.isArray(roles) && roles.every((role) => knownRoles.includes(role))))
      problems.push(`roles must be a list such as [storage]; the roles are ${knownRoles.join(', ')}`);
    if (count != null && kind !== 'global')
      problems.push('bucket_count: move it to the top level; it counts the buckets of all shards');
    if (count != null && !(Number.isSafeInteger(count) && Number(count) > 0))
      problems.push(`bucket_count must be a positive integer, such as ${defaultBucketCount}`);
    return problems.map((problem) => `${path}sharding.${problem}`);
  });
}

function checkRoles(
  all: readonly ConfiguredReplicaSet[],
  storages: readonly ConfiguredReplicaSet[],
): readonly string[] {
  if (all.length > 1 && storages.length === 0) {
    return [
      `${all.length} replica sets have instances (${namesOf(all)}): keep one, or make them shards with ${storageRole} in their group (docs/sharding.md)`,
    ];
  }
  if (!storages.some(servesRecords)) return [];
  return all.flatMap((replicaSet) => {
    const { name } = replicaSet;
    if (!servesRecords(replicaSet))
      return storages.includes(replicaSet)
        ? [`the shard ${name} lacks roles.records: add it to its roles`]
        : [];
    // It can be the replica set that had all rows before the others were added.
    return shardingRolesOf(replicaSet).length === 0
      ? [`${name} has roles.records, but is no shard: add ${storageRole} to it, or remove that role`]
      : [];
  });
}

/** Without shards, such spaces are served like all others: the same declaration runs on a developer's one replica set. */
export function warnOfShardingKeys(spaces: readonly Space[]): readonly string[] {
  const names = namesOf(spaces.filter(({ shardingKey }) => shardingKey !== null));
  if (names === '') return [];
  return [
    `The sharding_key of ${names} spreads no rows without shards: add ${storageRole} to the group of the replica set (docs/sharding.md)`,
  ];
}

/** Checks the user as which other shards send buckets to this instance. */
export function checkShardingLogin({ options, variables }: Instance): readonly string[] {
  const { sharding, peer } = asMap(valueAt(options, 'iproto', 'advertise'));
  const { login, password } = asMap(sharding ?? peer);
  const name = typeof login === 'string' ? fillTemplate(login, variables) : 'guest';
  const user = valueAt(options, 'credentials', 'users', name);
  // A user that the file does not have can exist in the database.
  if (user == null ? password != null : hasShardingRole(asMap(user), options)) return [];
  if (sharding == null || login == null) {
    return [
      `the shards have no login for each other: add "sharding: { login: storage }" to iproto.advertise, and ${newUser('storage')}`,
    ];
  }
  return user == null
    ? [`iproto.advertise.sharding.login is an unknown user: add ${newUser(name)}`]
    : [`credentials.users.${name}.roles: add sharding, because the shards log in as this user`];
}

const newUser = (name: string): string =>
  `"${name}: { password: <secret>, roles: [sharding] }" to credentials.users`;

/** Directly, or through other roles. */
function hasShardingRole(user: ConfigMap, options: ConfigMap): boolean {
  const roles = new Set(listAt(user, 'roles'));
  for (const role of roles)
    for (const inherited of listAt(options, 'credentials', 'roles', String(role), 'roles'))
      roles.add(inherited);
  return roles.has('sharding');
}

/** Such a mutation works until the first bucket leaves, so the warning does not wait for a second shard. */
export const warnOfMixedWrites = (
  operations: readonly Pick<OwnOperation, 'name' | 'writes'>[],
): readonly string[] =>
  operations.flatMap(({ name, writes }) => {
    const home = namesOf(writes.filter(({ shardingKey }) => shardingKey === null));
    const spread = namesOf(writes.filter(({ shardingKey }) => shardingKey !== null));
    if (home === '' || spread === '') return [];
    return `${name} writes spaces with a sharding_key (${spread}) and without (${home}): its new ids are all on the home shard, and rows of other shards can fail with SEVERAL_SHARDS (docs/sharding.md)`;
  });
