import { readTextFile } from '../text-file.js';
import { type ClusterDefinition, readConfigText } from './cluster-config.js';
import { findReplicaSets } from './instances.js';
import { asMap, asText, type ConfigMap, fillTemplate, hasTemplate, valueAt } from './scopes.js';
import { parseTarantoolYaml } from './tarantool-yaml.js';

/** A longer file is not a password file. */
const maxFileBytes = 1_024;

/**
 * The password of a user as the nodes read it: from config.yaml, with the variables and files of `config.context`. Resolves to null
 * if the user has none, or if this process lacks a source. Rejects with ConfigError if config.yaml cannot be read.
 */
export async function readConfiguredPassword(
  user: string,
  { cluster, environment }: { cluster: ClusterDefinition; environment: NodeJS.ProcessEnv },
): Promise<string | null> {
  const written = cluster.users.get(user);
  if (written !== null) return written ?? null;
  const document = asMap(parseTarantoolYaml(await readConfigText(cluster.path)).value);
  const instances = findReplicaSets(document).flatMap((replicaSet) => replicaSet.instances);
  const instance = instances.find(({ name }) => name === cluster.nodes[0]?.name);
  if (instance === undefined) return null;
  const template = asText(valueAt(instance.options, 'credentials', 'users', user, 'password'));
  const variables = { ...instance.variables };
  for (const [name, source] of Object.entries(asMap(valueAt(instance.options, 'config', 'context')))) {
    const value = template.includes(`context.${name}`) ? await readSource(asMap(source), environment) : null;
    if (value !== null) variables[`context.${name}`] = value;
  }
  // Tested without the values, which can have braces of their own.
  const blanks = Object.fromEntries(Object.keys(variables).map((name) => [name, '']));
  if (hasTemplate(fillTemplate(template, blanks))) return null;
  return fillTemplate(template, variables) || null;
}

async function readSource(source: ConfigMap, environment: NodeJS.ProcessEnv): Promise<string | null> {
  const text =
    source['from'] === 'file'
      ? await readTextFile(asText(source['file']), maxFileBytes).catch(() => undefined)
      : environment[asText(source['env'])];
  if (text === undefined) return null;
  return source['rstrip'] === true ? text.trimEnd() : text;
}
