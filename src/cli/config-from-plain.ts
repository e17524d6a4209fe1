/* Builds the config.yaml of `init --from-config`: that of a new project, with the nodes and passwords of a plain config.yaml. */
import { isDeepStrictEqual } from 'node:util';
import { toInlineYaml } from '../base/inline-yaml.js';
import { isLoopbackHost } from '../auth/loopback.js';
import { formatAddress } from '../base/address.js';
import { OperatorError, getErrorMessage } from '../base/errors.js';
import { asObject, isObject } from '../base/json.js';
import { type ClusterDefinition, parseConfig, readConfigText } from '../config/cluster-config.js';
import { type ConfiguredReplicaSet, type Instance, findReplicaSets } from '../config/instances.js';
import { type NodeDefinition, defineNode, findDuplicateAddresses } from '../config/node-definition.js';
import { parsePlainConfig } from '../config/plain-config.js';
import { namesRecordsRole } from '../config/project-config.js';
import { type ConfigMap, asText, hasTemplate, valueAt } from '../config/scopes.js';
import { buildProjectConfigText, userPassword } from './project-config-text.js';

export interface ConfigFromPlain {
  readonly text: string;
  readonly nodes: ClusterDefinition['nodes'];
  /** The users who have the password of the plain file. */
  readonly keptUsers: readonly string[];
  /** The options of the plain file that the new file lacks, or has with another value. */
  readonly droppedOptions: readonly string[];
}

/** Matches the last section of a project's config.yaml. */
const groupsSection = /^groups:\n.*/ms;

/** Matches the sample rows. They would look like the user's stored rows, and occupy the ids that the user's scripts insert. */
const sampleRows = /^ +rows:\n(?: +- \[.*\n)+/m;

/** Reads the plain config.yaml at `path`. `folder` is that of the new project. Rejects with OperatorError if the file does not fit. */
export async function buildConfigFromPlain(path: string, folder: string): Promise<ConfigFromPlain> {
  const replicaSet = await readReplicaSet(path);
  const groupsText = renderGroups(replicaSet, defineLocalNodes(replicaSet, path));
  const passwords = collectLiteralPasswords(replicaSet.instances);

  const projectText = await buildProjectConfigText({ folder });
  const text = projectText
    .replace(sampleRows, '')
    .replace(groupsSection, () => groupsText)
    .replaceAll(userPassword, (generated, user: string) => {
      const password = passwords.get(user);
      return password === undefined ? generated : password.replaceAll("'", "''");
    });

  const { document, cluster } = parseConfig(path, text);
  const keptUsers = [...passwords.keys()].filter((user) => cluster.users.get(user) === passwords.get(user));
  const droppedOptions = listDroppedOptions(replicaSet.instances, asObject(document));
  return { text, nodes: cluster.nodes, keptUsers, droppedOptions };
}

const createError = (path: string, problems: readonly string[]): OperatorError =>
  new OperatorError(`Cannot create a project from ${path}`, problems);

const adoptRemedy = 'to serve such a cluster, follow docs/existing-data.md';

async function readReplicaSet(path: string): Promise<ConfiguredReplicaSet> {
  const text = await readConfigText(path).catch((error: unknown) => {
    throw createError(path, [getErrorMessage(asObject(error)['cause'])]);
  });
  if (namesRecordsRole(text))
    throw createError(path, ['it belongs to a project already: run start in its folder']);

  const [replicaSet, ...others] = parsePlainConfig(text);
  if (replicaSet === undefined)
    throw createError(path, [
      'it describes no Tarantool nodes: give a valid YAML file with groups.<group>.replicasets.<name>.instances',
    ]);
  if (others.length > 0) throw createError(path, [`it has several replica sets: ${adoptRemedy}`]);
  return replicaSet;
}

/** Other machines must not reach the new nodes, which have passwords for development. */
function defineLocalNodes({ instances }: ConfiguredReplicaSet, path: string): readonly NodeDefinition[] {
  const problems: string[] = [];
  const nodes = instances.flatMap((instance) => defineNode(instance, (text) => problems.push(text)) ?? []);
  problems.push(...findDuplicateAddresses(nodes));
  for (const node of nodes) {
    if (!isLoopbackHost(node.host))
      problems.push(`${node.name} is at ${formatAddress(node)}, which is not loopback: ${adoptRemedy}`);
  }
  if (problems.length > 0) throw createError(path, problems);
  return nodes;
}

function renderGroups({ name, instances }: ConfiguredReplicaSet, nodes: readonly NodeDefinition[]): string {
  const groupName = instances[0]?.variables['group_name'];
  const nodeLines = nodes.map(
    (node) =>
      `          ${toInlineYaml(node.name)}: { iproto: { listen: [{ uri: '${formatAddress(node)}' }] } }`,
  );
  return [
    'groups:',
    `  ${toInlineYaml(groupName)}:`,
    '    replicasets:',
    `      ${toInlineYaml(name)}:`,
    '        instances:',
    ...nodeLines,
    '',
  ].join('\n');
}

/** Returns the passwords by user, except those that Tarantool reads from elsewhere, and those of several lines. */
function collectLiteralPasswords(instances: readonly Instance[]): ReadonlyMap<string, string> {
  const passwords = new Map<string, string>();
  for (const { options } of instances) {
    const users = asObject(valueAt(options, 'credentials', 'users'));
    for (const user of Object.keys(users)) {
      const password = asText(valueAt(users, user, 'password'));
      const isOneLine = /^.+$/.test(password);
      if (isOneLine && !hasTemplate(password)) passwords.set(user, password);
    }
  }
  return passwords;
}

function listDroppedOptions(plainInstances: readonly Instance[], document: ConfigMap): readonly string[] {
  const newInstances = findReplicaSets(document).flatMap(({ instances }) => instances);
  const paths = plainInstances.flatMap(({ name, options }) => {
    const counterpart = newInstances.find((instance) => instance.name === name);
    return listDifferences(options, counterpart?.options ?? {});
  });
  return [...new Set(paths)];
}

/** Returns the paths of the values in `wanted` that `actual` lacks. */
function listDifferences(wanted: ConfigMap, actual: ConfigMap): readonly string[] {
  return Object.entries(wanted).flatMap(([key, value]) => {
    const actualValue = actual[key];
    if (isObject(value) && isObject(actualValue))
      return listDifferences(value, actualValue).map((path) => `${key}.${path}`);
    return isDeepStrictEqual(value, actualValue) ? [] : [key];
  });
}
