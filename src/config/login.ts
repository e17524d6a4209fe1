import { setTimeout as delay } from 'node:timers/promises';
import { asObject } from '../base/json.js';
import { readTextFile } from '../base/text-file.js';
import { type ClusterDefinition, type Login, chooseLogin, readConfigText } from './cluster-config.js';
import { cleanVariableValue } from './environment.js';
import { type Instance, findReplicaSets } from './instances.js';
import { asText, type ConfigMap, fillTemplate, hasTemplate, valueAt } from './scopes.js';
import { readNextPasswordFile, readPasswordFile } from './setting-files.js';
import type { Settings } from './settings.js';
import { parseTarantoolYaml } from './tarantool-yaml.js';

/** How long a login waits for the password files. Reading a file on a network mount can hang. */
const readTimeoutMs = 1_000;

interface PasswordSources {
  readonly cluster: ClusterDefinition;
  readonly environment: NodeJS.ProcessEnv;
}

/**
 * Reads the user and the password with which the gateway logs in to Tarantool. A password from the settings or
 * their password file has priority over the password in config.yaml. Rejects with ConfigError.
 */
export async function readLogin(
  settings: Settings,
  sources: PasswordSources,
): Promise<{ readonly login: Login; readonly warnings: readonly string[] }> {
  const { cluster } = sources;
  const user = settings.tarantoolUser;
  // Undefined if config.yaml lacks the user; null if it has the user, but no literal password.
  const passwordInConfig = cluster.users.get(user);
  const givenPassword = await readGivenPassword(settings);
  // The next password is not needed until a rotation. It is read now only so that an invalid file is reported at startup.
  await readNextPassword(settings);

  // While `password` is null, `chooseLogin` takes the password that is written in config.yaml.
  let password: string | null = null;
  if (givenPassword !== null) {
    password = cleanPassword(givenPassword, passwordInConfig);
  } else if (passwordInConfig === null) {
    // The password in config.yaml can be a template that refers to a file or an environment variable.
    password = await readConfiguredPassword(user, sources);
  }
  const login = chooseLogin(cluster, { user, password });
  const isUsedAsGiven = login.password === givenPassword;
  const warnings = isUsedAsGiven ? warnOfSpacesOrQuotes(login.password) : [];

  const hasPasswordFiles =
    settings.tarantoolPasswordFile !== null || settings.tarantoolNextPasswordFile !== null;
  if (!hasPasswordFiles) return { login, warnings };

  // When a node refuses the login, the files are read again, so a password can be rotated without a restart.
  const readPasswords = shareRead(async () => {
    // A file can be invalid while it is being replaced; the next refusal reads it again.
    const [current, next] = await Promise.all([
      readGivenPassword(settings).catch(() => null),
      readNextPassword(settings).catch(() => null),
    ]);
    const candidates = [current ?? login.password];
    if (next !== null) candidates.push(next);
    return candidates.map((candidate) => cleanPassword(candidate, passwordInConfig));
  });
  return { login: { ...login, readPasswords }, warnings };
}

/** Resolves to null if the settings have neither a password nor a password file. */
async function readGivenPassword(settings: Settings): Promise<string | null> {
  const path = settings.tarantoolPasswordFile;
  return path === null ? settings.tarantoolPassword : readPasswordFile(path);
}

/** Resolves to the new password of a rotation; null if no rotation has begun. */
async function readNextPassword(settings: Settings): Promise<string | null> {
  const path = settings.tarantoolNextPasswordFile;
  return path === null ? null : readNextPasswordFile(path);
}

/**
 * Reads the password of a user from config.yaml as the nodes do: `{{ context.x }}` is replaced by the file or the
 * environment variable that `config.context.x` names. Resolves to null if the user has no password, or if this
 * process lacks that file or variable. Rejects with ConfigError if config.yaml cannot be read.
 */
export async function readConfiguredPassword(
  user: string,
  { cluster, environment }: PasswordSources,
): Promise<string | null> {
  const literalPassword = cluster.users.get(user);
  if (literalPassword === undefined) return null;
  if (literalPassword !== null) return literalPassword;

  // The user exists, but its password is missing or a template, which `cluster` does not keep.
  const instance = await readFirstInstance(cluster);
  if (instance === undefined) return null;
  const template = asText(valueAt(instance.options, 'credentials', 'users', user, 'password'));
  const contextSources = asObject(valueAt(instance.options, 'config', 'context'));

  const variables = { ...instance.variables };
  for (const [name, source] of Object.entries(contextSources)) {
    const variable = `context.${name}`;
    if (!template.includes(variable)) continue;
    const value = await readContextValue(asObject(source), environment);
    if (value !== null) variables[variable] = value;
  }

  if (hasUnknownVariables(template, Object.keys(variables))) return null;
  const password = fillTemplate(template, variables);
  return password === '' ? null : password;
}

/** Reads the options of the cluster's first node from config.yaml; undefined if the file no longer has that node. */
async function readFirstInstance(cluster: ClusterDefinition): Promise<Instance | undefined> {
  const text = await readConfigText(cluster.path);
  const document = asObject(parseTarantoolYaml(text).value);
  const instances = findReplicaSets(document).flatMap((replicaSet) => replicaSet.instances);
  return instances.find(({ name }) => name === cluster.nodes[0]?.name);
}

function hasUnknownVariables(template: string, knownNames: readonly string[]): boolean {
  // Empty strings stand in for the real values, because braces in a real value would look like an unknown variable.
  const emptyValues = Object.fromEntries(knownNames.map((name) => [name, '']));
  return hasTemplate(fillTemplate(template, emptyValues));
}

/** A file above this size cannot be meant as a password file. */
const maxFileBytes = 1_024;

/** Reads the file or the environment variable that an entry of `config.context` names; null if it is unavailable. */
async function readContextValue(source: ConfigMap, environment: NodeJS.ProcessEnv): Promise<string | null> {
  const text =
    source['from'] === 'file'
      ? await readTextFile(asText(source['file']), maxFileBytes).catch(() => undefined)
      : environment[asText(source['env'])];
  if (text === undefined) return null;
  return source['rstrip'] === true ? text.trimEnd() : text;
}

/**
 * Wraps `read` so that all callers share the read in flight: otherwise a file that hangs would use up the threads
 * of Node.js. After the timeout, callers get an empty list until that read ends.
 */
function shareRead(read: () => Promise<readonly string[]>): () => Promise<readonly string[]> {
  let inFlight: Promise<readonly string[]> | null = null;
  return () => {
    if (inFlight !== null) return inFlight;

    const passwords = read().finally(() => {
      inFlight = null;
    });
    const emptyAfterTimeout = delay(readTimeoutMs, [], { ref: false });
    inFlight = Promise.race([passwords, emptyAfterTimeout]);
    return inFlight;
  };
}

/**
 * Removes spaces and quotes around the given password, but only if the result is the password in config.yaml. In any
 * other case, these characters can be a part of the password.
 */
function cleanPassword(given: string, passwordInConfig: string | null | undefined): string {
  const cleaned = cleanVariableValue(given);
  return cleaned === passwordInConfig ? cleaned : given;
}

function warnOfSpacesOrQuotes(password: string): readonly string[] {
  const hasOuterSpaces = /^\s|\s$/.test(password);
  const isQuoted = /^(["']).*\1$/.test(password);
  if (!hasOuterSpaces && !isQuoted) return [];
  return [
    'The password of the gateway is used with the spaces or quotes around it: remove them if the nodes reject the login',
  ];
}
