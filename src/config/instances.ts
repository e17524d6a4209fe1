import { type ConfigMap, asMap, isMap, mergeScopes } from './scopes.js';

interface Scope {
  readonly kind: 'global' | 'group' | 'replicaset' | 'instance';
  /** What precedes the name of an option in messages, such as `groups.storages.`. */
  readonly path: string;
  readonly options: ConfigMap;
}

export interface Instance {
  readonly name: string;
  readonly isMap: boolean;
  /** Outermost first. */
  readonly scopes: readonly Scope[];
  /** The merged options of all scopes. */
  readonly options: ConfigMap;
  readonly variables: Readonly<Record<string, string>>;
}

export interface ConfiguredReplicaSet {
  readonly name: string;
  readonly instances: readonly Instance[];
}

/** In the order of the file. Replica sets without instances are ignored, as by Tarantool. */
export function findReplicaSets(document: ConfigMap): readonly ConfiguredReplicaSet[] {
  const { groups, ...everywhere } = document;
  return Object.entries(asMap(groups)).flatMap(([groupName, groupBody]) => {
    const { replicasets, ...group } = asMap(groupBody);
    return Object.entries(asMap(replicasets)).flatMap(([name, body]) => {
      const { instances, ...replicaSet } = asMap(body);
      const path = `groups.${groupName}.replicasets.${name}.`;
      const found = Object.entries(asMap(instances)).map(([instanceName, own]): Instance => {
        const scopes: readonly Scope[] = [
          { kind: 'global', path: '', options: everywhere },
          { kind: 'group', path: `groups.${groupName}.`, options: group },
          { kind: 'replicaset', path, options: replicaSet },
          { kind: 'instance', path: `${path}instances.${instanceName}.`, options: asMap(own) },
        ];
        return {
          name: instanceName,
          isMap: own === null || isMap(own),
          scopes,
          options: mergeScopes(...scopes.map(({ options }) => options)),
          variables: { instance_name: instanceName, replicaset_name: name, group_name: groupName },
        };
      });
      return found.length === 0 ? [] : [{ name, instances: found }];
    });
  });
}

type Named = readonly { readonly name: string }[];

export const namesOf = (all: Named): string => all.map(({ name }) => name).join(', ');

/** Names identify shards in cursors and bookmarks, and nodes in requests. */
export const findDuplicateNames = (replicaSets: readonly ConfiguredReplicaSet[]): readonly string[] => [
  ...repeatedIn(replicaSets).map(
    (name) => `several groups have a replica set ${name}: give each its own name`,
  ),
  ...repeatedIn(replicaSets.flatMap(({ instances }) => instances)).map(
    (name) => `several replica sets have an instance ${name}: give each its own name`,
  ),
];

function repeatedIn(all: Named): readonly string[] {
  const names = all.map(({ name }) => name);
  return [...new Set(names.filter((name, index) => names.indexOf(name) < index))];
}
