import { setTimeout as delay } from 'node:timers/promises';
import { readTextFile } from '../base/text-file.js';
import { type ClusterDefinition, type Login, chooseLogin, readConfigText } from './cluster-config.js';
import { bareValueOf } from './environment.js';
import { findReplicaSets } from './instances.js';
import { asMap, asText, type ConfigMap, fillTemplate, hasTemplate, valueAt } from './scopes.js';
import { readNextPasswordFile, readPasswordFile } from './setting-files.js';
import type { Settings } from './settings.js';
import { parseTarantoolYaml } from './tarantool-yaml.js';

/** A file on a network mount can hang, and a connection must not wait for it. */
const readTimeoutMs = 1_000;

/** The login of the gateway, from the settings, their password files and config.yaml. Rejects with ConfigError. */
export async function readLogin(
  settings: Settings,
  { cluster, environment }: { cluster: ClusterDefinition; environment: NodeJS.ProcessEnv },
): Promise<{ readonly login: Login; readonly warnings: readonly string[] }> {
  const { tarantoolUser: user, tarantoolPasswordFile: file, tarantoolNextPasswordFile: nextFile } = settings;
  const readCurrent = async () => (file === null ? settings.tarantoolPassword : readPasswordFile(file));
  const readNext = async () => (nextFile === null ? null : readNextPasswordFile(nextFile));
  const choose = (text: string) => choosePassword(text, cluster.users.get(user));
  const given = await readCurrent();
  // Only to report an invalid file before it is needed.
  await readNext();
  const isFromContext = given === null && cluster.users.get(user) === null;
  const ofContext = isFromContext ? await readConfiguredPassword(user, { cluster, environment }) : null;
  const login = chooseLogin(cluster, { user, password: given === null ? ofContext : given && choose(given) });
  const warnings = warningsAboutPassword(given, login);
  if (file === null && nextFile === null) return { login, warnings };

  const readPasswords = shareRead(async () => {
    // A file can be invalid while it is being replaced; the next refusal reads it again.
    const [current, next] = await Promise.all([
      readCurrent().catch(() => null),
      readNext().catch(() => null),
    ]);
    return [current ?? login.password, ...(next === null ? [] : [next])].map(choose);
  });
  return { login: { ...login, readPasswords }, warnings };
}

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

/** All connections share the read in flight, so that a file that hangs does not use up the threads of Node.js. */
function shareRead(read: () => Promise<readonly string[]>): () => Promise<readonly string[]> {
  let inFlight: Promise<readonly string[]> | null = null;
  return () =>
    (inFlight ??= Promise.race([
      read().finally(() => (inFlight = null)),
      delay(readTimeoutMs, [], { ref: false }),
    ]));
}

/** Spaces and quotes around a password can belong to it. They do not if config.yaml has the password without them. */
const choosePassword = (given: string, known: string | null | undefined): string =>
  bareValueOf(given) === known ? known : given;

/** `given`: null for the password in config.yaml. */
const warningsAboutPassword = (given: string | null, { password }: Login): readonly string[] =>
  given === password && /^\s|\s$|^(["']).*\1$/.test(password)
    ? [
        'The password of the gateway is used with the spaces or quotes around it: remove them if the nodes reject the login',
      ]
    : [];
