import { type Document, isMap, type YAMLMap } from 'yaml';
import { ConfigError } from '../../base/errors.js';
import { isObject } from '../../base/json.js';
import { defaultOptions } from '../../config/options/default-options.js';
import { hasTemplate } from '../../config/scopes.js';
import { parseTarantoolYaml } from '../../config/tarantool-yaml.js';
import {
  ensureMap,
  listChildMaps,
  mergePatch,
  parseEditable,
  removeComments,
  removePath,
  removesPath,
  renameKeys,
  setString,
} from './yaml-edits.js';

/** The first line of a config.yaml that `setup` has written. */
export const generatedConfigMark = '# Written by `employee-gateway setup`';

const header = `${generatedConfigMark}: the config.yaml of the project, with the addresses and passwords of production.
# Change the spaces in the project's file, and options of production alone in deploy/overrides.yaml. Then run setup again.
`;

const nodeConfigHeader = `${generatedConfigMark}: the config.yaml of production without the settings of roles.records,
# which the cluster stores. So a change of the spaces restarts no node. Each run of setup overwrites this file.
`;

/** An unknown setting. Without it, a gateway, a command or a node of 0.11.0 would take the file for a declaration without spaces. */
const nodesOnlyMark = `
roles_cfg:
  roles.records: { only_for_nodes: true }
`;

/** The comment that `init` writes above the passwords, which is wrong in production. */
const developmentComment = /^# These passwords are for development.*\n/m;

/** The link to the JSON Schema, whose relative path is wrong in another folder. */
const schemaComment = /^# yaml-language-server:.*\r?\n/m;

/** The port that the images expose. Each node has a host or a container of its own, so all nodes use the same port. */
const nodePort = 3301;

/** The options that tie the project's config.yaml to one machine. */
const localOptions = [
  'iproto.listen',
  'iproto.advertise.client',
  'iproto.advertise.peer.uri',
  'iproto.advertise.peer.password',
  'iproto.advertise.sharding.uri',
  'iproto.advertise.sharding.password',
  'replication.peers',
  'wal.mode',
];

const directoryOptions = ['process.work_dir', 'snapshot.dir', 'wal.dir', 'vinyl.dir'];

/**
 * A faster mode on a developer's machine must not cost production its durability. The file says so itself, because some nodes that read it
 * lack the default options: those of Tarantool Enterprise, and those that an upgrade has not reached.
 */
const productionOptions = `
wal:
  mode: fsync
`;

/** The config.yaml for production, while it is derived from the config.yaml of the project. */
export class ProductionConfig {
  /** True if deploy/overrides.yaml says where a node listens. */
  readonly hasOwnListenAddress: boolean;
  readonly #document: Document;
  readonly #root: YAMLMap;
  /** For each instance, the scopes of the overrides that apply to it. */
  readonly #overrideScopes: ReadonlyMap<YAMLMap, readonly unknown[]>;

  /**
   * Takes a valid config.yaml, and the content of deploy/overrides.yaml.
   * @throws ConfigError for invalid overrides
   */
  constructor(projectText: string, overridesText: string) {
    this.#document = parseEditable(projectText.replace(developmentComment, '').replace(schemaComment, ''));
    this.#root = getRoot(this.#document);

    for (const scope of listScopes(this.#root)) {
      for (const option of localOptions) removePath(scope, option.split('.'));
    }
    this.listenOn('0.0.0.0');
    mergePatch(this.#root, getRoot(parseEditable(productionOptions)));
    const overrides = parseOverrides(overridesText);
    if (overrides !== null) mergePatch(this.#root, overrides);
    this.#overrideScopes = this.#findOverrideScopes(overrides);
    const innerScopes = listScopes(this.#root).filter((scope) => scope !== this.#root);
    this.hasOwnListenAddress = [overrides, ...innerScopes].some((scope) =>
      scope?.hasIn(['iproto', 'listen']),
    );
    this.#readPasswordsFromEnvironment();
  }

  /** The names of the nodes, in the order of the file. */
  listNodeNames(): readonly string[] {
    return [...listInstances(this.#root).keys()];
  }

  countReplicaSets(): number {
    return listReplicaSets(this.#root).length;
  }

  namesDataDirectories(): boolean {
    return listScopes(this.#root).some((scope) =>
      directoryOptions.some((option) => scope.hasIn(option.split('.'))),
    );
  }

  /** The largest `memtx.memory` of the file, or else the default, in bytes. */
  findMemoryLimit(): number {
    const values = listScopes(this.#root).map((scope) => Number(scope.getIn(['memtx', 'memory'])));
    const limits = values.filter((value) => value > 0);
    return limits.length > 0 ? Math.max(...limits) : defaultOptions['memtx.memory'];
  }

  /** Removes all other nodes. */
  keepNodes(names: readonly string[]): void {
    const otherNames = this.listNodeNames().filter((name) => !names.includes(name));
    for (const replicaSet of listReplicaSets(this.#root)) {
      for (const name of otherNames) removePath(replicaSet, ['instances', name]);
    }
  }

  /** Sets the address on which all nodes listen. */
  listenOn(host: string): void {
    mergePatch(this.#root, buildListenOption(host));
  }

  /** Names the nodes by their position in their replica set. */
  renameNodes(chooseName: (index: number) => string): void {
    for (const replicaSet of listReplicaSets(this.#root))
      renameKeys(ensureMap(replicaSet, 'instances'), chooseName);
  }

  /** Sets the addresses at which gateways, nodes and shards connect to each node. An address that the overrides give or remove stays so. */
  advertise(findHost: (node: string) => string): void {
    // A login for shards without an address would make Tarantool use the address of `listen`, which names no host.
    const hasShardLogin = listScopes(this.#root).some((scope) =>
      scope.hasIn(['iproto', 'advertise', 'sharding']),
    );
    for (const [name, instance] of listInstances(this.#root)) {
      const uri = `${findHost(name)}:${nodePort}`;
      instance.flow = false;
      const overrideScopes = this.#overrideScopes.get(instance) ?? [];
      const provide = (mapPath: readonly string[], key: string): void => {
        const path = [...mapPath, key];
        const isRemoved = overrideScopes.some((scope) => removesPath(scope, path));
        if (!isRemoved && !instance.hasIn(path)) setString(ensureMap(instance, ...mapPath), key, uri);
      };
      provide(['iproto', 'advertise'], 'client');
      provide(['iproto', 'advertise', 'peer'], 'uri');
      if (hasShardLogin) provide(['iproto', 'advertise', 'sharding'], 'uri');
    }
  }

  /** The environment variables from which the nodes read the passwords of their users. */
  listPasswordVariables(): readonly string[] {
    const passwords = this.#listUsers().map(([, user]) => String(user.get('password')));
    const usedNames = passwords.flatMap(
      (password) => /\{\{ *context\.(\S+?) *\}\}/.exec(password)?.[1] ?? [],
    );
    const sources = listScopes(this.#root).flatMap((scope) => [...listChildMaps(scope, 'config', 'context')]);
    const variables = sources
      .filter(([name, source]) => usedNames.includes(name) && source.get('from') === 'env')
      .map(([, source]) => String(source.get('env')));
    return [...new Set(variables)];
  }

  toString(): string {
    return header + this.#document.toString({ lineWidth: 0 });
  }

  /** Replaces each password that is written in the file by an environment variable. */
  #readPasswordsFromEnvironment(): void {
    const usersByVariable = new Map<string, string>();
    for (const [name, user] of this.#listUsers()) {
      const password = user.get('password');
      if (typeof password !== 'string') continue;
      if (hasTemplate(password) && password.includes('context.')) continue;

      const contextName = `${name.toLowerCase().replaceAll(/\W/g, '_')}_password`;
      const variable = contextName.toUpperCase();
      const otherUser = usersByVariable.get(variable) ?? name;
      if (otherUser !== name)
        throw new ConfigError(`The users ${otherUser} and ${name} would share ${variable}`, [
          'rename one user',
        ]);
      usersByVariable.set(variable, name);

      const source = ensureMap(this.#root, 'config', 'context', contextName);
      source.flow = true;
      setString(source, 'from', 'env');
      setString(source, 'env', variable);
      setString(user, 'password', `{{ context.${contextName} }}`);
    }
  }

  #findOverrideScopes(overrides: YAMLMap | null): ReadonlyMap<YAMLMap, readonly unknown[]> {
    const scopesByInstance = new Map<YAMLMap, readonly unknown[]>();
    for (const [groupName, group] of listChildMaps(this.#root, 'groups')) {
      for (const [replicaSetName, replicaSet] of listChildMaps(group, 'replicasets')) {
        const groupPath = ['groups', groupName];
        const replicaSetPath = [...groupPath, 'replicasets', replicaSetName];
        for (const [name, instance] of listChildMaps(replicaSet, 'instances')) {
          const paths = [groupPath, replicaSetPath, [...replicaSetPath, 'instances', name]];
          scopesByInstance.set(instance, [overrides, ...paths.map((path) => overrides?.getIn(path))]);
        }
      }
    }
    return scopesByInstance;
  }

  #listUsers(): readonly (readonly [name: string, user: YAMLMap])[] {
    return listScopes(this.#root).flatMap((scope) => [...listChildMaps(scope, 'credentials', 'users')]);
  }
}

/** Returns the file for the containers of the nodes. Takes a valid config.yaml of production. */
export function buildNodeConfig(productionText: string): string {
  const document = parseEditable(productionText);
  const root = getRoot(document);
  // A comment about a space can belong to a neighboring key.
  removeComments(document);
  for (const scope of listScopes(root)) removePath(scope, ['roles_cfg', 'roles.records']);
  mergePatch(root, getRoot(parseEditable(nodesOnlyMark)));
  return nodeConfigHeader + document.toString({ lineWidth: 0 });
}

/** All maps that can have options. */
function listScopes(root: YAMLMap): readonly YAMLMap[] {
  return [root, ...listGroups(root), ...listReplicaSets(root), ...listInstances(root).values()];
}

function listGroups(root: YAMLMap): readonly YAMLMap[] {
  return [...listChildMaps(root, 'groups').values()];
}

function listReplicaSets(root: YAMLMap): readonly YAMLMap[] {
  return listGroups(root).flatMap((group) => [...listChildMaps(group, 'replicasets').values()]);
}

function listInstances(root: YAMLMap): ReadonlyMap<string, YAMLMap> {
  return new Map(listReplicaSets(root).flatMap((replicaSet) => [...listChildMaps(replicaSet, 'instances')]));
}

function buildListenOption(host: string): YAMLMap {
  return getRoot(parseEditable(`iproto:\n  listen:\n    - uri: '${host}:${nodePort}'\n`));
}

function getRoot({ contents }: Document): YAMLMap {
  if (!isMap(contents)) throw new Error('A valid config.yaml is a map');
  return contents;
}

/** Returns null for a file that has only comments. */
function parseOverrides(text: string): YAMLMap | null {
  const title = 'Invalid deploy/overrides.yaml';
  const { value, problems } = parseTarantoolYaml(text);
  if (problems.length > 0) throw new ConfigError(title, problems);
  if (value === null || value === '') return null;
  if (!isObject(value)) throw new ConfigError(title, ['write a map of options, as in config.yaml']);
  return getRoot(parseEditable(text));
}
