/*
 * Lists the replica sets and instances of a Tarantool config.yaml, which nests them as
 * `groups.<name>.replicasets.<name>.instances.<name>`. Each level is a scope whose options the inner levels inherit.
 */
import { asObject, isObject } from '../base/json.js';
import { type ConfigMap, mergeScopes } from './scopes.js';

export interface ConfigScope {
  readonly kind: 'global' | 'group' | 'replicaset' | 'instance';
  /** What precedes the name of an option in messages, such as `groups.storages.`. */
  readonly path: string;
  readonly options: ConfigMap;
}

export interface Instance {
  readonly name: string;
  /** False if the file has a scalar or a list in place of the options of the instance. */
  readonly hasValidBody: boolean;
  /** The scopes that apply to the instance, outermost first. */
  readonly scopes: readonly ConfigScope[];
  /** The merged options of all scopes. */
  readonly options: ConfigMap;
  /** The values of template variables such as `{{ instance_name }}`. */
  readonly variables: Readonly<Record<string, string>>;
}

export interface ConfiguredReplicaSet {
  readonly name: string;
  readonly instances: readonly Instance[];
}

/** Returns the replica sets in the order of the file. Replica sets without instances are ignored, as by Tarantool. */
export function findReplicaSets(document: ConfigMap): readonly ConfiguredReplicaSet[] {
  const { groups, ...options } = document;
  const globalScope: ConfigScope = { kind: 'global', path: '', options };
  return Object.entries(asObject(groups))
    .flatMap(([name, body]) => parseGroup(name, body, globalScope))
    .filter(({ instances }) => instances.length > 0);
}

/** What a replica set or an instance inherits from the levels above it. */
interface ParentLevel extends Pick<Instance, 'scopes' | 'variables'> {
  /** The path of the innermost of the scopes. */
  readonly path: string;
}

function parseGroup(name: string, body: unknown, globalScope: ConfigScope): readonly ConfiguredReplicaSet[] {
  const { replicasets, ...options } = asObject(body);
  const path = `groups.${name}.`;
  const group: ParentLevel = {
    path,
    scopes: [globalScope, { kind: 'group', path, options }],
    variables: { group_name: name },
  };
  return Object.entries(asObject(replicasets)).map(([replicaSetName, replicaSetBody]) =>
    parseReplicaSet(replicaSetName, replicaSetBody, group),
  );
}

function parseReplicaSet(name: string, body: unknown, group: ParentLevel): ConfiguredReplicaSet {
  const { instances: instanceBodies, ...options } = asObject(body);
  const path = `${group.path}replicasets.${name}.`;
  const replicaSet: ParentLevel = {
    path,
    scopes: [...group.scopes, { kind: 'replicaset', path, options }],
    variables: { replicaset_name: name, ...group.variables },
  };
  const instances = Object.entries(asObject(instanceBodies)).map(([instanceName, instanceBody]) =>
    parseInstance(instanceName, instanceBody, replicaSet),
  );
  return { name, instances };
}

function parseInstance(name: string, body: unknown, replicaSet: ParentLevel): Instance {
  const path = `${replicaSet.path}instances.${name}.`;
  const scopes: readonly ConfigScope[] = [
    ...replicaSet.scopes,
    { kind: 'instance', path, options: asObject(body) },
  ];
  return {
    name,
    hasValidBody: body === null || isObject(body),
    scopes,
    options: mergeScopes(...scopes.map(({ options }) => options)),
    variables: { instance_name: name, ...replicaSet.variables },
  };
}

type NamedItems = readonly { readonly name: string }[];

/** Returns the names of the items, separated by commas. */
export const joinItemNames = (items: NamedItems): string => items.map(({ name }) => name).join(', ');

/**
 * Returns a problem for each name that several replica sets or instances have. Names must be unique, because they
 * identify shards in cursors and bookmarks, and nodes in requests.
 */
export function findDuplicateNames(replicaSets: readonly ConfiguredReplicaSet[]): readonly string[] {
  const instances = replicaSets.flatMap((replicaSet) => replicaSet.instances);
  const replicaSetProblems = listRepeatedNames(replicaSets).map(
    (name) => `several groups have a replica set ${name}: give each its own name`,
  );
  const instanceProblems = listRepeatedNames(instances).map(
    (name) => `several replica sets have an instance ${name}: give each its own name`,
  );
  return [...replicaSetProblems, ...instanceProblems];
}

function listRepeatedNames(items: NamedItems): readonly string[] {
  const names = items.map(({ name }) => name);
  const repetitions = names.filter((name, index) => names.indexOf(name) < index);
  return [...new Set(repetitions)];
}
