/*
 * Turns a parsed Tarantool config.yaml into what the gateway needs: nodes, users, timeouts and spaces. "The role" is
 * `roles.records`, our Lua code on the nodes. "The declaration" is its setting `spaces`, which describes the spaces
 * (tables) that the gateway serves, together with its settings `access` and `removed_spaces`.
 */
import { isDeepStrictEqual } from 'node:util';
import { AccessPolicy } from '../auth/access-policy.js';
import { type DeclaredAccess, parseAccess } from '../auth/declared-access.js';
import { asObject, isObject } from '../base/json.js';
import { summarizeSpaceNames } from '../base/repeated-warnings.js';
import { runAtOnce, type SlicedWork } from '../base/slices.js';
import type { Isolation } from '../extensions/declaration.js';
import type { DeclarationSource, NodeSettings } from '../records/declaration/compile.js';
import { parseDeclarationInSlices } from '../records/declaration/declaration.js';
import { parseRemovedSpaces } from '../records/declaration/former-names.js';
import { hashDeclaration } from '../records/declaration/hash.js';
import { addMissingRules } from '../records/declaration/missing-rules.js';
import { computeVariant } from '../records/declaration/variant.js';
import { summarizeRuleMistakes } from '../records/model/rule-mistakes.js';
import { listDeclaredSpaces, type Space } from '../records/model/space.js';
import { checkSources } from './config-sources.js';
import {
  checkRecordsSettings,
  collectNodeSettings,
  hasRecordsRole,
  getConfiguredIsolation,
  getRecordsRoleSettings,
} from './records-role.js';
import { defaultIdempotencyTtl } from './role-keys.js';
import { type Instance, findDuplicateNames, findReplicaSets } from './instances.js';
import { type NodeDefinition, defineNode, findDuplicateAddresses } from './node-definition.js';
import { checkOptionTypes } from './option-types.js';
import { defaultOptions } from './options/default-options.js';
import { type DoubtfulOption, findDoubtfulOptions, warnOfOption } from './options/doubtful-options.js';
import { findUnsafeOptions, type UnsafeOption } from './options/unsafe-options.js';
import { type ConfigMap, asText, fillTemplate, hasTemplate, valueAt } from './scopes.js';
import { checkShardingLogin, findSharding, warnOfShardingKeys } from './sharding.js';

interface ReplicaSetDefinition {
  readonly name: string;
  readonly nodes: readonly NodeDefinition[];
}

/** What the gateway reads in a config.yaml. */
export interface ClusterContent {
  /** The replica sets that store data, in the order of the file. Without `sharding` there is exactly one. */
  readonly replicaSets: readonly ReplicaSetDefinition[];
  /** The number of buckets over which rows are sharded; null without `sharding`. */
  readonly bucketCount: number | null;
  /** The nodes of all `replicaSets`. */
  readonly nodes: readonly NodeDefinition[];
  /** The password of each user. Null if the user has no password, or if Tarantool reads it from another file or a variable. */
  readonly users: ReadonlyMap<string, string | null>;
  readonly timing: ClusterTiming;
  /** The declared spaces. */
  readonly spaces: readonly Space[];
  /** The permissions of visitors, users and roles; null if config.yaml has no `access`. */
  readonly access: DeclaredAccess | null;
  readonly declaration: DeclarationSource;
  readonly nodeSettings: NodeSettings;
  /** The default isolation level of custom mutations; undefined if config.yaml sets no level. */
  readonly isolation?: Isolation | undefined;
  /** The lowest `rebuild_min_rows` of the nodes; undefined if a node lacks that key. */
  readonly rebuildMinRows?: number | undefined;
  /** The lowest `memtx.memory` of the nodes, in bytes; undefined if a node has a size with a unit. */
  readonly memtxMemory?: number | undefined;
  /** True if config.yaml has `changes: false` for any node. */
  readonly isChangeLogOff?: boolean | undefined;
  /** True if the nodes lack the role: the gateway only reads, with SELECT requests. */
  readonly isSelectOnly: boolean;
  /** Options that at least one release or edition of Tarantool 3 refuses. */
  readonly doubtfulOptions: readonly DoubtfulOption[];
  /** Options with which the nodes can lose rows or differ. */
  readonly unsafeOptions: readonly UnsafeOption[];
  /** Warnings about the declaration, and about unknown options. */
  readonly warnings: readonly string[];
}

/** Times that the nodes are configured with, in milliseconds. */
interface ClusterTiming {
  /** The longest time to replace a frozen leader, if the election needs one extra round after a split vote. */
  readonly failoverMs: number;
  /** How long the nodes keep the result of a write, so that a retry gets that result and is not applied again. */
  readonly idempotencyTtlMs: number;
}

export type DefinitionResult<Cluster = ClusterContent> =
  | { readonly kind: 'valid'; readonly cluster: Cluster }
  | { readonly kind: 'invalid'; readonly problems: readonly string[] };

/** Finds the cluster in a parsed config.yaml, or all problems with it. */
export function* defineCluster(document: unknown): SlicedWork<DefinitionResult> {
  if (!isObject(document)) return failWith('it must be a mapping with "groups" at its top level');
  const sourceProblems = checkSources(document, interpretWithoutMemory);
  if (sourceProblems.length > 0) return failWith(...sourceProblems);
  const definition = yield* interpretDocument(document);
  if (definition.kind === 'invalid') return definition;

  // A section of `conditional` applies only to some releases of Tarantool, and `checkSources` refuses a section that
  // changes the result of `interpretDocument`. But a section may add options that only some releases know. The doubtful
  // options must therefore stay out of that result, and are collected here.
  const doubtfulOptions = findDoubtfulOptions(document);
  const optionWarnings = doubtfulOptions.flatMap((option) => warnOfOption(option) ?? []);
  const warnings = [...definition.cluster.warnings, ...optionWarnings];
  const unsafeOptions = findUnsafeOptions(document);
  return { kind: 'valid', cluster: { ...definition.cluster, doubtfulOptions, unsafeOptions, warnings } };
}

/** A section of `conditional` may change `memtx.memory`, which serves only the advice of `plan`. */
function interpretWithoutMemory(document: ConfigMap): unknown {
  const definition = runAtOnce(interpretDocument(document));
  return definition.kind === 'valid' ? { ...definition.cluster, memtxMemory: undefined } : definition;
}

type ReportProblem = (problem: string) => void;

function* interpretDocument(
  document: ConfigMap,
): SlicedWork<DefinitionResult<Omit<ClusterContent, 'doubtfulOptions' | 'unsafeOptions'>>> {
  const allReplicaSets = findReplicaSets(document);
  if (allReplicaSets.length === 0)
    return failWith('no instances: list them under groups.<group>.replicasets.<name>.instances');
  const { shards, bucketCount, problems: shardingProblems } = findSharding(document, allReplicaSets);
  if (shardingProblems.length > 0) return failWith(...shardingProblems);

  const instances = shards.flatMap((shard) => shard.instances);
  const problems = [...findDuplicateNames(allReplicaSets), ...instances.flatMap(checkTypes)];
  const report: ReportProblem = (problem) => {
    problems.push(problem);
  };

  const replicaSets = shards.map((shard) => ({
    name: shard.name,
    nodes: shard.instances.flatMap((instance) => defineNode(instance, report) ?? []),
  }));
  const nodes = replicaSets.flatMap((replicaSet) => replicaSet.nodes);
  problems.push(...findDuplicateAddresses(nodes));

  const role = yield* interpretRoleSettings(instances, report);
  const isSharded = bucketCount !== null;
  if (isSharded && !role.isSelectOnly) problems.push(...instances.flatMap(checkShardingLogin));
  // Instances inherit their options, so several of them can report the same problem.
  if (problems.length > 0) return { kind: 'invalid', problems: [...new Set(problems)] };

  const users = collectPasswords(instances);
  const timing = computeTiming(instances, role.isSelectOnly ? timeoutsOfTarantool : defaultOptions);
  const shardingWarnings = isSharded ? [] : warnOfShardingKeys(role.spaces);
  const warnings = [...role.warnings, ...shardingWarnings];
  return { kind: 'valid', cluster: { replicaSets, bucketCount, nodes, users, timing, ...role, warnings } };
}

const failWith = (...problems: readonly string[]): DefinitionResult<never> => ({ kind: 'invalid', problems });

function checkTypes(instance: Instance): readonly string[] {
  const optionProblems = checkOptionTypes(instance.options);
  if (instance.hasValidBody) return optionProblems;
  return [`the instance ${instance.name} must be a map: {} if it has no options`, ...optionProblems];
}

const getSetting = ({ options }: Instance, key: string): unknown => getRecordsRoleSettings(options)[key];

/** Parses the declaration and the other settings of the role. The result is valid only if nothing was reported. */
function* interpretRoleSettings(
  instances: readonly Instance[],
  report: ReportProblem,
): SlicedWork<
  Pick<
    ClusterContent,
    | 'spaces'
    | 'access'
    | 'declaration'
    | 'nodeSettings'
    | 'warnings'
    | 'isSelectOnly'
    | 'isolation'
    | 'isChangeLogOff'
    | 'rebuildMinRows'
    | 'memtxMemory'
  >
> {
  // The declaration of the first instance is used for all instances. An instance with another declaration is reported below.
  const [declaration] = instances.map((instance) => getSetting(instance, 'spaces'));
  const [givenAccess] = instances.map((instance) => getSetting(instance, 'access'));
  const parsed = yield* parseDeclarationInSlices(declaration);
  const { access, problems: accessProblems } = parseAccess(givenAccess);

  const usesElections = instances.every(
    ({ options }) => valueAt(options, 'replication', 'failover') === 'election',
  );
  const namesRole = instances.some(({ options }) => hasRecordsRole(options));
  if (namesRole && !usesElections) report(explainMissingElections(parsed.spaces));

  const settingProblems = instances.flatMap(({ options }) => checkRecordsSettings(options));
  for (const problem of settingProblems) report(problem);
  // A missing declaration beside an invalid setting suggests that the key `spaces` is misspelled. That key is reported above.
  const isKeyMisspelled = declaration === undefined && settingProblems.length > 0;
  if (!isKeyMisspelled) {
    for (const problem of parsed.problems) report(`roles_cfg["roles.records"].${problem}`);
  }
  for (const problem of accessProblems) report(`roles_cfg["roles.records"].${problem}`);
  const [givenRemovals] = instances.map((instance) => getSetting(instance, 'removed_spaces'));
  const reportSetting = (path: string, message: string) =>
    report(`roles_cfg["roles.records"].${path}: ${message}`);
  const removedSpaces = parseRemovedSpaces(givenRemovals, declaration, reportSetting);
  for (const key of ['spaces', 'access', 'removed_spaces']) reportDifferentSetting(instances, key, report);

  // Nodes can run the role as a dependency of another role, although `roles` does not name it. The gateway assumes
  // so if the nodes use elections and a declared space is not marked `existing`: only the role can create such a space.
  const impliesRole = usesElections && parsed.spaces.some(({ isExisting }) => !isExisting);
  const isSelectOnly = !namesRole && !impliesRole;
  const modeProblems = isSelectOnly ? listDeclaredSpaces(parsed.spaces).flatMap(checkSelectOnlySpace) : [];
  for (const problem of modeProblems) report(`roles_cfg["roles.records"].${problem}`);
  if (isSelectOnly && removedSpaces.length > 0)
    reportSetting('removed_spaces', 'is not for select-only mode: only nodes with roles.records drop spaces');
  // In select-only mode no node gets the file with the declaration, so `{{ }}` in its strings does no harm.
  const templateWarnings = isSelectOnly ? [] : warnOfTemplates(declaration, 'spaces');
  const wildcardWarnings = new AccessPolicy({ spaces: parsed.spaces, access }).warnOfWithheldPermissions();

  yield;
  const hash = hashDeclaration(declaration, givenAccess, removedSpaces);
  yield;
  const variant = computeVariant(declaration, hash);
  const project = { spaces: parsed.spaces, declaration: asObject(declaration), isSelectOnly };
  // The spread comes last. After a leading spread, V8 would create a hidden class for each space.
  const spaces = addMissingRules(project).map((space) => ({
    declarationHash: hash,
    declarationVariant: variant,
    ...space,
  }));
  const isolations = instances.map(({ options }) => getConfiguredIsolation(options));
  return {
    spaces,
    access,
    declaration: {
      given: declaration,
      givenAccess,
      hash,
      variant,
      ...(givenRemovals !== undefined && { removedSpaces }),
    },
    warnings: [...warnOfClosedSpaces(spaces), ...parsed.warnings, ...templateWarnings, ...wildcardWarnings],
    nodeSettings: collectNodeSettings(instances),
    isSelectOnly,
    isolation: isolations.find((level) => level !== undefined),
    rebuildMinRows: findLowest(instances.map((instance) => getSetting(instance, 'rebuild_min_rows'))),
    memtxMemory: findLowest(
      instances.map(({ options }) => valueAt(options, 'memtx', 'memory') ?? defaultOptions['memtx.memory']),
    ),
    isChangeLogOff: instances.some((instance) => getSetting(instance, 'changes') === false),
  };
}

const findLowest = (values: readonly unknown[]): number | undefined =>
  values.every((value) => typeof value === 'number') ? Math.min(...values) : undefined;

/** Returns a problem for each key of a space that needs the role. */
function checkSelectOnlySpace({ name, expires, derived, fields }: Space): readonly string[] {
  const explain = (key: string, work: string) =>
    `spaces.${name}.${key}: is not for select-only mode: only nodes with roles.records ${work}`;
  const problems = fields
    .filter(({ isTree }) => isTree)
    .map(({ index }) => explain(`fields[${index}].tree`, 'walk a tree'));
  if (derived.length > 0) problems.push(explain('derived', 'compute such fields'));
  if (expires !== null) problems.push(explain('expires', 'remove rows'));
  return problems;
}

function explainMissingElections(spaces: readonly Space[]): string {
  const problem = 'replication.failover must be "election" for every instance';
  const hasExistingData = spaces.some(({ isExisting }) => isExisting);
  if (!hasExistingData) return problem;
  return `${problem}: a restart with it can lose writes, so follow docs/existing-data.md; or remove roles.records from roles to only read`;
}

function reportDifferentSetting(instances: readonly Instance[], key: string, report: ReportProblem): void {
  const [first] = instances;
  if (first === undefined) return;
  const other = instances.find(
    (instance) => !isDeepStrictEqual(getSetting(instance, key), getSetting(first, key)),
  );
  if (other === undefined) return;
  report(
    `roles_cfg["roles.records"].${key} must be the same for every instance, but ${first.name} and ${other.name} differ: declare ${key === 'spaces' ? 'them' : 'it'} once, at the top level`,
  );
}

/** A mistake in the access rules of a space does not stop the gateway, but closes that space to clients. */
function warnOfClosedSpaces(spaces: readonly Space[]): readonly string[] {
  return summarizeRuleMistakes(spaces).map(({ text, spaceNames }) =>
    text.replace(/$/m, `; clients cannot access ${summarizeSpaceNames(spaceNames)} until this is fixed`),
  );
}

/**
 * Returns a warning for each string with `{{ }}` inside the value. The gateway and earlier versions of Tarantool take such strings
 * literally, but Tarantool 3.6 and later read the braces as a variable, and have no way to escape them.
 */
function warnOfTemplates(value: unknown, path: string): readonly string[] {
  if (!containsTemplate(value)) return [];
  if (Array.isArray(value)) return value.flatMap((item, index) => warnOfTemplates(item, `${path}[${index}]`));
  if (isObject(value))
    return Object.entries(value).flatMap(([key, item]) => warnOfTemplates(item, `${path}.${key}`));
  return [
    `${path}: Tarantool 3.6 and later read {{ }} as a variable, and can stop with "Unknown variable"; write the string without double braces`,
  ];
}

function containsTemplate(value: unknown): boolean {
  if (Array.isArray(value)) return value.some(containsTemplate);
  return isObject(value) ? Object.values(value).some(containsTemplate) : hasTemplate(asText(value));
}

/** Returns the password of each user; null for a user whose password is not written in config.yaml. */
function collectPasswords(instances: readonly Instance[]): ReadonlyMap<string, string | null> {
  const passwords = new Map<string, string | null>();
  for (const { options, variables } of instances) {
    const users = asObject(valueAt(options, 'credentials', 'users'));
    for (const user of Object.keys(users)) {
      const template = asText(valueAt(users, user, 'password'));
      const password = fillTemplate(template, variables);
      // Tarantool can read a password from a file or its environment: {{ context.x }}.
      const isKnown = password !== '' && !hasTemplate(password);
      passwords.set(user, isKnown ? password : null);
    }
  }
  return passwords;
}

/** The defaults of nodes without the role, in seconds. */
const timeoutsOfTarantool = { 'replication.timeout': 1, 'replication.election_timeout': 5 };

/**
 * Returns the longest time to replace a frozen leader. A follower gives up on a silent leader after four missed
 * heartbeats (`raft_sm_wait_leader_dead` in Tarantool's raft.c). A split vote then costs an election timeout, to
 * which Tarantool adds up to 10 % at random.
 */
export function estimateFailoverMs(
  replicationTimeoutSeconds: number,
  electionTimeoutSeconds: number,
): number {
  const detectionSeconds = 4 * replicationTimeoutSeconds;
  const splitVoteSeconds = 1.1 * electionTimeoutSeconds;
  return 1000 * (detectionSeconds + splitVoteSeconds);
}

/** Returns the worst case among the instances: the slowest failover, and the shortest time for which results of writes are kept. */
function computeTiming(instances: readonly Instance[], defaults: typeof timeoutsOfTarantool): ClusterTiming {
  const failoversMs = instances.map(({ options }) => {
    const timeout = findNumber(options, ['replication', 'timeout']) ?? defaults['replication.timeout'];
    const electionTimeout =
      findNumber(options, ['replication', 'election_timeout']) ?? defaults['replication.election_timeout'];
    return estimateFailoverMs(timeout, electionTimeout);
  });
  const ttlsMs = instances.map(({ options }) => {
    const seconds = findNumber(getRecordsRoleSettings(options), ['idempotency_ttl']) ?? defaultIdempotencyTtl;
    return 1000 * seconds;
  });
  return { failoverMs: Math.max(...failoversMs), idempotencyTtlMs: Math.min(...ttlsMs) };
}

function findNumber(options: ConfigMap, path: readonly string[]): number | null {
  const value = valueAt(options, ...path);
  return typeof value === 'number' ? value : null;
}
