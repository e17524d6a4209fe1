import { isDeepStrictEqual } from 'node:util';
import type { Isolation } from '../extensions/declaration.js';
import { parseDeclaration } from '../records/declaration/declaration.js';
import { hashOfDeclaration } from '../records/declaration/hash.js';
import { declaredOf, type Space } from '../records/model/space.js';
import { checkSources } from './config-sources.js';
import { checkRecordsSettings, hasRecordsRole, isolationOf, recordsSettingsOf } from './former-role.js';
import { type Instance, findDuplicateNames, findReplicaSets } from './instances.js';
import { type NodeDefinition, defineNode, findDuplicateAddresses } from './node-definition.js';
import { checkOptionTypes } from './option-types.js';
import { type DoubtfulOption, findDoubtfulOptions, warnOfOption } from './options/doubtful-options.js';
import { type ConfigMap, asMap, asText, fillTemplate, hasTemplate, isMap, valueAt } from './scopes.js';
import { checkShardingLogin, findSharding, warnOfShardingKeys } from './sharding.js';

interface ReplicaSetDefinition {
  readonly name: string;
  readonly nodes: readonly NodeDefinition[];
}

/** What the gateway reads in a config.yaml. */
export interface ClusterContent {
  /** Those that store data, in the order of the file: one without `sharding`. */
  readonly replicaSets: readonly ReplicaSetDefinition[];
  /** Null without `sharding`. */
  readonly bucketCount: number | null;
  /** Of all these replica sets. */
  readonly nodes: readonly NodeDefinition[];
  /** The password of each user; null without one, or if Tarantool reads it from elsewhere. */
  readonly users: ReadonlyMap<string, string | null>;
  readonly timing: ClusterTiming;
  /** The declared spaces. */
  readonly spaces: readonly Space[];
  /** The same as config.yaml has them, and their hash. */
  readonly declaration: { readonly given: unknown; readonly hash: string };
  /** Of the own mutations that declare none. */
  readonly isolation?: Isolation | undefined;
  /** True if the nodes lack the role: the gateway only reads, with plain requests. */
  readonly isPlain: boolean;
  /** Options that some Tarantool 3 refuses. */
  readonly doubtfulOptions: readonly DoubtfulOption[];
  /** About the declaration, and about unknown options. */
  readonly warnings: readonly string[];
}

/** Times that the nodes are configured with, in milliseconds. */
interface ClusterTiming {
  /** The longest failover after a leader freezes, with one split vote. */
  readonly failoverMs: number;
  /** How long the nodes keep the results of writes. */
  readonly idempotencyTtlMs: number;
}

export type Definition<Cluster = ClusterContent> =
  | { readonly kind: 'valid'; readonly cluster: Cluster }
  | { readonly kind: 'invalid'; readonly problems: readonly string[] };

/** Finds the cluster in a parsed config.yaml, or all problems with it. */
export function defineCluster(document: unknown): Definition {
  if (!isMap(document)) return invalid('it must be a mapping with "groups" at its top level');
  const problems = checkSources(document, define);
  const definition = problems.length > 0 ? invalid(...problems) : define(document);
  if (definition.kind === 'invalid') return definition;
  // Not in `define`, whose result a section of `conditional` must not change.
  const doubtfulOptions = findDoubtfulOptions(document);
  const warnings = [
    ...definition.cluster.warnings,
    ...doubtfulOptions.flatMap((option) => warnOfOption(option) ?? []),
  ];
  return { kind: 'valid', cluster: { ...definition.cluster, doubtfulOptions, warnings } };
}

const switchCaution =
  ': a restart with it can lose writes, so follow docs/existing-data.md; or remove roles.records from roles to only read';

function define(document: ConfigMap): Definition<Omit<ClusterContent, 'doubtfulOptions'>> {
  const found = findReplicaSets(document);
  if (found.length === 0)
    return invalid('no instances: list them under groups.<group>.replicasets.<name>.instances');
  const { shards, bucketCount, ...sharding } = findSharding(document, found);
  if (sharding.problems.length > 0) return invalid(...sharding.problems);

  const instances = shards.flatMap((shard) => shard.instances);
  const problems = [...findDuplicateNames(found), ...instances.flatMap(checkTypes)];
  const report = (problem: string) => void problems.push(problem);
  const replicaSets = shards.map((shard) => ({
    name: shard.name,
    nodes: shard.instances.flatMap((instance) => defineNode(instance, report) ?? []),
  }));
  const nodes = replicaSets.flatMap((replicaSet) => replicaSet.nodes);
  problems.push(...findDuplicateAddresses(nodes));
  const records = defineRecords(instances, report);
  if (bucketCount !== null && !records.isPlain) problems.push(...instances.flatMap(checkShardingLogin));
  if (problems.length > 0) return { kind: 'invalid', problems: [...new Set(problems)] };
  const users = usersOf(instances);
  const timing = timingOf(instances.map(({ options }) => options));
  const warnings = [...records.warnings, ...(bucketCount === null ? warnOfShardingKeys(records.spaces) : [])];
  return { kind: 'valid', cluster: { replicaSets, bucketCount, nodes, users, timing, ...records, warnings } };
}

const invalid = (...problems: readonly string[]): Definition<never> => ({ kind: 'invalid', problems });

const checkTypes = (instance: Instance): readonly string[] => [
  ...(instance.isMap ? [] : [`the instance ${instance.name} must be a map: {} if it has no options`]),
  ...checkOptionTypes(instance.options),
];

function defineRecords(
  instances: readonly Instance[],
  report: (problem: string) => void,
): Pick<ClusterContent, 'spaces' | 'declaration' | 'warnings' | 'isPlain' | 'isolation'> {
  const declared = instances.map(({ options }) => recordsSettingsOf(options)['spaces']);
  const { spaces, warnings, problems } = parseDeclaration(declared[0]);
  const elects = instances.every(({ options }) => valueAt(options, 'replication', 'failover') === 'election');
  const hasRole = instances.some(({ options }) => hasRecordsRole(options));
  const caution = spaces.some(({ isExisting }) => isExisting) ? switchCaution : '';
  if (hasRole && !elects) report(`replication.failover must be "election" for every instance${caution}`);
  const misspelt = instances.flatMap(({ options }) => checkRecordsSettings(options));
  for (const problem of misspelt) report(problem);
  // Spaces are missing because of their misspelt key.
  if (misspelt.length === 0 || declared[0] !== undefined)
    for (const problem of problems) report(`roles_cfg["roles.records"].${problem}`);
  const other = instances.find((_, index) => !isDeepStrictEqual(declared[index], declared[0]));
  if (other !== undefined) {
    report(
      `roles_cfg["roles.records"].spaces must be the same for every instance, but ${instances[0]?.name} and ${other.name} differ: declare them once, at the top level`,
    );
  }
  // Nodes that found their spaces have the role without naming it: another role can depend on it.
  const isPlain = !hasRole && (!elects || spaces.every(({ isExisting }) => isExisting));
  // Nodes without the role do not read the declaration.
  const ofTemplates = isPlain ? [] : warnOfTemplates(declared[0], 'spaces');
  const declaration = { given: declared[0], hash: hashOfDeclaration(declared[0]) };
  const served = spaces.map((space) => ({ ...space, declarationHash: declaration.hash }));
  const closed = declaredOf(served).flatMap(({ name, ruleMistakes }) =>
    ruleMistakes.map((mistake) => `${mistake}; ${name} is closed`),
  );
  const isolation = instances.map(({ options }) => isolationOf(options)).find((each) => each !== undefined);
  return {
    spaces: served,
    declaration,
    warnings: [...closed, ...warnings, ...ofTemplates],
    isPlain,
    isolation,
  };
}

/** The gateway and older nodes take these texts as they are. Tarantool has no way to escape the braces. */
function warnOfTemplates(value: unknown, path: string): readonly string[] {
  if (Array.isArray(value)) return value.flatMap((item, index) => warnOfTemplates(item, `${path}[${index}]`));
  if (isMap(value))
    return Object.entries(value).flatMap(([key, item]) => warnOfTemplates(item, `${path}.${key}`));
  return hasTemplate(asText(value))
    ? [
        `${path}: Tarantool 3.6 and later take {{ }} for a variable, and replace it or stop with "Unknown variable"; write the text without double braces`,
      ]
    : [];
}

function usersOf(instances: readonly Instance[]): ReadonlyMap<string, string | null> {
  const users = new Map<string, string | null>();
  for (const { options, variables } of instances) {
    for (const [user, body] of Object.entries(asMap(valueAt(options, 'credentials', 'users')))) {
      const password = fillTemplate(asText(asMap(body)['password']), variables);
      // Tarantool can read a password from a file or its environment: {{ context.x }}.
      users.set(user, password === '' || hasTemplate(password) ? null : password);
    }
  }
  return users;
}

/** Tarantool's defaults for `replication.timeout` and `replication.election_timeout`, in seconds. */
const defaultTimeout = 1;
const defaultElectionTimeout = 5;
/** The default in storage/outcomes.lua, in seconds. */
const defaultIdempotencyTtl = 600;

/**
 * A follower gives up a silent leader after four missed heartbeats (`raft_sm_wait_leader_dead` in Tarantool's raft.c). A
 * split vote then costs an election timeout and up to a tenth of it.
 */
export const failoverMsOf = (replicationTimeoutSeconds: number, electionTimeoutSeconds: number): number =>
  1000 * (4 * replicationTimeoutSeconds + 1.1 * electionTimeoutSeconds);

function timingOf(instances: readonly ConfigMap[]): ClusterTiming {
  const failovers = instances.map((options) => {
    const timeout = secondsAt(options, ['replication', 'timeout']) ?? defaultTimeout;
    const election = secondsAt(options, ['replication', 'election_timeout']) ?? defaultElectionTimeout;
    return failoverMsOf(timeout, election);
  });
  const ttls = instances.map((options) => {
    const seconds = recordsSettingsOf(options)['idempotency_ttl'];
    return 1000 * (typeof seconds === 'number' ? seconds : defaultIdempotencyTtl);
  });
  return { failoverMs: Math.max(...failovers), idempotencyTtlMs: Math.min(...ttls) };
}

function secondsAt(options: ConfigMap, path: readonly string[]): number | null {
  const value = valueAt(options, ...path);
  return typeof value === 'number' ? value : null;
}
