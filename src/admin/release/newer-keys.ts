import { OperatorError } from '../../base/errors.js';
import { asObject } from '../../base/json.js';
import type { ClusterDefinition } from '../../config/cluster-config.js';
import { asDeclaredList } from '../../records/declaration/declared-entries.js';
import { snakeCase } from '../../records/model/names.js';
import { ruleKinds } from '../../records/model/space.js';
import { filterOperators } from '../../records/values/filter-operators.js';
import type { NodeStatus } from '../../tarantool/node-status.js';

/*
 * Keeps the keys of config.yaml that version 0.6.0 has introduced away from nodes and gateways of version 0.5.0. Such a node
 * refuses the file. Such a gateway keeps its former file, and would go on writing without the constraints.
 */

type Declaration = Pick<ClusterDefinition['declaration'], 'given' | 'givenAccess'>;

export interface ObservedNode {
  readonly name: string;
  /** Null if the node is unreachable, so that its version is unknown. */
  readonly status: Pick<NodeStatus, 'packageVersion' | 'declaration'> | null;
}

const newerSpaceKeys = ['checks', 'expires'];
const newerFieldKeys = ['immutable', 'same', 'transitions', 'pattern', 'lowercase'];
const newerBytesKeys = ['min', 'max'];
const inheritedRules: readonly unknown[] = ['readable', 'writable'];
/** The keys of a rule whose values are data, which can happen to be the word `readable`. */
const valueKeys = ['claim', ...filterOperators.map(({ name }) => name)];

/** Returns the path of each key that version 0.5.0 does not know, such as `spaces.rooms.fields[1].immutable`. */
export function listNewerKeys({ given, givenAccess }: Declaration): readonly string[] {
  const spacePaths = Object.entries(asObject(given)).flatMap(([name, space]) =>
    listNewerKeysOfSpace(asObject(space), `spaces.${name}`),
  );
  return givenAccess === undefined ? spacePaths : ['access', ...spacePaths];
}

function listNewerKeysOfSpace(space: Readonly<Record<string, unknown>>, path: string): readonly string[] {
  const fieldPaths = asDeclaredList(space['fields']).flatMap((field, index) =>
    listNewerKeysOfField(asObject(field), `${path}.fields[${index}]`),
  );
  const keyPaths = newerSpaceKeys.filter((key) => key in space).map((key) => `${path}.${key}`);
  return [...keyPaths, ...listInheritedRulesOfEntry(space, path), ...fieldPaths];
}

function listNewerKeysOfField(field: Readonly<Record<string, unknown>>, path: string): readonly string[] {
  const newerKeys = field['type'] === 'varbinary' ? [...newerFieldKeys, ...newerBytesKeys] : newerFieldKeys;
  const keyPaths = newerKeys.filter((key) => key in field).map((key) => `${path}.${key}`);
  return [...keyPaths, ...listInheritedRulesOfEntry(field, path)];
}

const listInheritedRulesOfEntry = (entry: Readonly<Record<string, unknown>>, path: string): string[] =>
  ruleKinds.flatMap((kind) => listInheritedRules(entry[kind], `${path}.${kind}`));

function listInheritedRules(rule: unknown, path: string): readonly string[] {
  if (inheritedRules.includes(rule)) return [path];
  if (Array.isArray(rule))
    return rule.flatMap((item, index) => listInheritedRules(item, `${path}[${index}]`));
  return Object.entries(asObject(rule))
    .filter(([key]) => !valueKeys.includes(snakeCase(key)))
    .flatMap(([key, value]) => listInheritedRules(value, `${path}.${key}`));
}

/**
 * Checks that no reachable node, and no gateway that polls such a node, is too old for the file. Returns a warning for each
 * unreachable node: an outage must not block a release, and an older node refuses the file when it returns.
 * @throws OperatorError
 */
export function checkVersionsKnowKeys(
  declaration: Declaration,
  nodes: readonly ObservedNode[],
): readonly string[] {
  const paths = listNewerKeys(declaration);
  if (paths.length === 0) return [];

  const olderPrograms = [...describeOlderNodes(nodes), ...describeOlderGateways(nodes)];
  if (olderPrograms.length > 0)
    throw new OperatorError('This file needs version 0.6.0 on all nodes and gateways', [
      ...paths.map((path) => `${path}: version 0.5.0 does not know this`),
      ...olderPrograms,
      'first upgrade all nodes and gateways with the former file (docs/upgrading.md), or release without these keys',
    ]);

  return nodes
    .filter(({ status }) => status === null)
    .map(({ name }) => `The version of ${name} is unknown: it needs 0.6.0 or later to start with this file`);
}

/** Matches the package versions before 0.6. The nodes of version 0.5.0 report themselves as 0.4.0. */
const olderVersionPattern = /^0\.[0-5]\./;

function describeOlderNodes(nodes: readonly ObservedNode[]): readonly string[] {
  const olderNodes = nodes.filter(({ status }) => olderVersionPattern.test(status?.packageVersion ?? ''));
  const names = olderNodes.map(({ name }) => name);
  return names.length === 0 ? [] : [`nodes with version 0.5.0: ${names.join(', ')}`];
}

function describeOlderGateways(nodes: readonly ObservedNode[]): readonly string[] {
  const hosts = new Set(nodes.flatMap(({ status }) => status?.declaration?.olderGatewayHosts ?? []));
  if (hosts.size === 0) return [];
  return [`gateways with version 0.5.0 connect from ${[...hosts].toSorted().join(', ')}`];
}
