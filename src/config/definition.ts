import { isDeepStrictEqual } from 'node:util';
import { type Address, formatAddress, isWildcard, parseAddress } from '../address.js';
import { parseDeclaration } from '../records/declaration.js';
import type { Space } from '../records/space.js';
import { checkSources } from './config-sources.js';
import { checkOptionTypes } from './option-types.js';
import { checkRecordsSettings, hasRecordsRole, recordsSettingsOf } from './former-role.js';
import { type ConfigMap, asMap, fillTemplate, hasTemplate, isMap, mergeScopes, valueAt } from './scopes.js';

/** One node of the replica set. `host` and `port` are where clients reach it. */
interface NodeDefinition extends Address {
  readonly name: string;
  /** Where its process listens. */
  readonly listen: readonly Address[];
}

export interface ReplicaSetDefinition {
  readonly name: string;
  /** Those that store data, in the order of the file: one without `sharding`. */
  readonly replicaSets: readonly { readonly name: string; readonly nodes: readonly NodeDefinition[] }[];
  /** Null without `sharding`. */
  readonly bucketCount: number | null;
  /** Of all these replica sets. */
  readonly nodes: readonly NodeDefinition[];
  /** The password of each user; null without one, or if Tarantool reads it from elsewhere. */
  readonly users: ReadonlyMap<string, string | null>;
  readonly timing: ClusterTiming;
  /** The declared spaces. */
  readonly spaces: readonly Space[];
  /** True if the nodes lack the role: the gateway only reads, with plain requests. */
  readonly isPlain: boolean;
  /** About the declaration. */
  readonly warnings: readonly string[];
}

/** Times that the nodes are configured with, in milliseconds. */
interface ClusterTiming {
  /** The longest failover after a leader freezes, with one split vote. */
  readonly failoverMs: number;
  /** How long the nodes keep the results of writes. */
  readonly idempotencyTtlMs: number;
}

interface Instance {
  readonly name: string;
  readonly isMap: boolean;
  /** The merged options of all scopes. */
  readonly options: ConfigMap;
  readonly variables: Readonly<Record<string, string>>;
}

export type Definition =
  | { readonly kind: 'valid'; readonly replicaSet: ReplicaSetDefinition }
  | { readonly kind: 'invalid'; readonly problems: readonly string[] };

/** Finds the replica set in a parsed config.yaml, or all problems with it. */
export function defineReplicaSet(document: unknown): Definition {
  if (!isMap(document)) return invalid('it must be a mapping with "groups" at its top level');
  const problems = checkSources(document, define);
  return problems.length > 0 ? { kind: 'invalid', problems } : define(document);
}

const switchCaution =
  ': a restart with it can lose writes, so follow docs/existing-data.md; or remove roles.records from roles to only read';

function define(document: ConfigMap): Definition {
  const found = findReplicaSets(document);
  const storages = found.filter(({ instances }) =>
    instances.some(({ options }) => [valueAt(options, 'sharding', 'roles')].flat().includes('storage')),
  );
  const replicaSets = storages.length > 0 ? storages : found;
  const [first, ...others] = replicaSets;
  if (first === undefined) {
    return invalid('no instances: list them under groups.<group>.replicasets.<name>.instances');
  }
  if (others.length > 0 && storages.length === 0) {
    const names = replicaSets.map(({ name }) => name).join(', ');
    return invalid(`${replicaSets.length} replica sets have instances (${names}): the gateway supports one`);
  }

  const replicaSet = { name: first.name, instances: replicaSets.flatMap(({ instances }) => instances) };
  const problems = [
    ...replicaSet.instances
      .filter(({ isMap: isValid }) => !isValid)
      .map(({ name }) => `the instance ${name} must be a map: {} if it has no options`),
    ...new Set(replicaSet.instances.flatMap(({ options }) => checkOptionTypes(options))),
  ];
  const nodes = replicaSet.instances.map((instance) =>
    defineNode(instance, (problem) => problems.push(problem)),
  );
  const defined = nodes.filter((node) => node !== null);
  problems.push(...findDuplicates(defined));
  const declared = replicaSet.instances.map(({ options }) => recordsSettingsOf(options)['spaces']);
  const declaration = parseDeclaration(declared[0]);
  const elects = replicaSet.instances.every(
    ({ options }) => valueAt(options, 'replication', 'failover') === 'election',
  );
  const hasRole = replicaSet.instances.some(({ options }) => hasRecordsRole(options));
  const caution = declaration.spaces.some(({ isExisting }) => isExisting) ? switchCaution : '';
  if (hasRole && !elects)
    problems.push(`replication.failover must be "election" for every instance${caution}`);
  const misspelt = new Set(replicaSet.instances.flatMap(({ options }) => checkRecordsSettings(options)));
  problems.push(...misspelt);
  // Spaces are missing because of their misspelt key.
  if (misspelt.size === 0 || declared[0] !== undefined)
    problems.push(...declaration.problems.map((problem) => `roles_cfg["roles.records"].${problem}`));
  if (declared.some((spaces) => !isDeepStrictEqual(spaces, declared[0]))) {
    problems.push('roles_cfg["roles.records"].spaces must be the same for every instance');
  }
  if (problems.length > 0) return { kind: 'invalid', problems };
  return {
    kind: 'valid',
    replicaSet: {
      name: replicaSet.name,
      replicaSets: replicaSets.map(({ name, instances }) => ({
        name,
        nodes: defined.filter((node) => instances.some((instance) => instance.name === node.name)),
      })),
      bucketCount: storages.length === 0 ? null : Number(valueAt(document, 'sharding', 'bucket_count') ?? 3000),
      nodes: defined,
      users: usersOf(replicaSet.instances),
      timing: timingOf(replicaSet.instances.map(({ options }) => options)),
      spaces: declaration.spaces,
      // Nodes that found their spaces have the role without naming it: another role can depend on it.
      isPlain: !hasRole && (!elects || declaration.spaces.every(({ isExisting }) => isExisting)),
      warnings: declaration.warnings,
    },
  };
}

const invalid = (problem: string): Definition => ({ kind: 'invalid', problems: [problem] });

/** Replica sets without instances are ignored, as by Tarantool. */
function findReplicaSets(document: ConfigMap): { name: string; instances: Instance[] }[] {
  const { groups, ...everywhere } = document;
  return Object.entries(asMap(groups)).flatMap(([groupName, groupBody]) => {
    const { replicasets, ...group } = asMap(groupBody);
    return Object.entries(asMap(replicasets)).flatMap(([name, body]) => {
      const { instances, ...replicaSet } = asMap(body);
      const found = Object.entries(asMap(instances)).map(([instanceName, own]) => ({
        name: instanceName,
        isMap: own === null || isMap(own),
        options: mergeScopes(everywhere, group, replicaSet, asMap(own)),
        variables: { instance_name: instanceName, replicaset_name: name, group_name: groupName },
      }));
      return found.length === 0 ? [] : [{ name, instances: found }];
    });
  });
}

function defineNode(instance: Instance, report: (problem: string) => void): NodeDefinition | null {
  const { name } = instance;
  // The name is also the name of its data directory.
  if (!/^[A-Za-z0-9][\w.-]{0,62}$/.test(name)) {
    report(`invalid instance name ${JSON.stringify(name)}: use up to 63 letters, digits, "_", "-", "."`);
    return null;
  }
  const read = (option: string, uri: unknown): Address | null => {
    const text = fillTemplate(asText(uri), instance.variables);
    const address = hasTemplate(text) ? explainTemplate(text) : parseAddress(text);
    if (typeof address !== 'string') return address;
    // A login in the URI can contain a password.
    report(`${name}: invalid ${option}${text.includes('@') ? '' : ` ${JSON.stringify(text)}`}: ${address}`);
    return null;
  };

  const listed = valueAt(instance.options, 'iproto', 'listen');
  const uris = Array.isArray(listed) ? listed.map((entry) => asMap(entry)['uri']) : [];
  const advertised = valueAt(instance.options, 'iproto', 'advertise', 'client');
  const known = uris.filter((uri) => !isForNodesOnly(uri));
  // Without an address for clients, the others are reported.
  const listen = (known.length > 0 || advertised != null ? known : uris).map((uri) =>
    read('iproto.listen', uri),
  );
  if (listen.includes(null)) return null;
  const bound = listen.filter((address) => address !== null);

  if (advertised != null) {
    const address = read('iproto.advertise.client', advertised);
    return address === null ? null : { name, ...address, listen: bound };
  }
  const address = bound.find((candidate) => !isWildcard(candidate));
  if (address !== undefined) return { name, ...address, listen: bound };
  const everywhere = bound[0];
  report(
    everywhere === undefined
      ? `${name} has no address: set iproto.listen, such as [{uri: "127.0.0.1:3301"}]`
      : `${name} listens on every interface (${formatAddress(everywhere)}): set iproto.advertise.client to the address for clients`,
  );
  return null;
}

const isFromContext = (text: string): boolean => /\{\{ *context\./.test(text);

/** True for a unix socket, such as `unix/:/run/node.sock`, and for `{{ context.x }}`, which comes from files and variables of the nodes. */
const isForNodesOnly = (uri: unknown): boolean =>
  typeof uri === 'string' && (/^(unix\/|\.{0,2}\/)/.test(uri) || isFromContext(uri));

const explainTemplate = (text: string): string =>
  isFromContext(text)
    ? 'only the nodes can read config.context: set iproto.advertise.client to an address without it'
    : 'unknown template variable';

function findDuplicates(nodes: readonly NodeDefinition[]): string[] {
  const owners = new Map<string, string>();
  return nodes.flatMap((node) => {
    const uri = formatAddress(node);
    const owner = owners.get(uri);
    if (owner !== undefined) return [`${owner} and ${node.name} have the same address, ${uri}`];
    owners.set(uri, node.name);
    return [];
  });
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

/** YAML parses an unquoted 3301 as a number. */
function asText(value: unknown): string {
  return typeof value === 'string' || typeof value === 'number' ? String(value) : '';
}

/** Tarantool's defaults for `replication.timeout` and `replication.election_timeout`, in seconds. */
const defaultTimeout = 1;
const defaultElectionTimeout = 5;
/** The default in records/outcomes.lua, in seconds. */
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
