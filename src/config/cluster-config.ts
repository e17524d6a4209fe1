import { asError, ConfigError } from '../base/errors.js';
import { TextFileError, readTextFile } from '../base/text-file.js';
import { type Definition, type ClusterContent, defineCluster } from './definition.js';
import { parseTarantoolYaml } from './tarantool-yaml.js';

export interface ClusterDefinition extends ClusterContent {
  /** The absolute path of its config.yaml. */
  readonly path: string;
}

/** The Tarantool user of the gateway. */
export interface Login {
  readonly user: string;
  readonly password: string;
  /** Reads the password files again; absent without such files. Resolves within a second, and never rejects. */
  readonly readPasswords?: () => Promise<readonly string[]>;
}

/**
 * Reads a Tarantool 3 config.yaml. Rejects with ConfigError, which lists all problems and never contains a password.
 */
export async function readClusterConfig(path: string): Promise<ClusterDefinition> {
  return parseClusterConfig(path, await readConfigText(path));
}

/** @throws ConfigError as {@link readClusterConfig} */
export function parseClusterConfig(path: string, text: string): ClusterDefinition {
  const definition = define(path, text);
  if (definition.kind === 'invalid') throw refuse(path, definition.problems);
  return { path, ...definition.cluster };
}

/**
 * The login of a user: with the given password, else with the one in the configuration.
 * @throws ConfigError without a password
 */
export function chooseLogin(
  cluster: ClusterDefinition,
  wanted: { user: string; password: string | null },
): Login {
  const { user } = wanted;
  if (wanted.password !== null) return { user, password: wanted.password };
  if (cluster.isPlain && user === 'guest') return { user, password: '' };
  const password = cluster.users.get(user);
  if (password === undefined) {
    const known = [...cluster.users.keys()].join(', ') || 'none';
    throw refuse(cluster.path, [
      `unknown user ${JSON.stringify(user)} (credentials.users: ${known}): add it there, or set TARANTOOL_USER and TARANTOOL_PASSWORD`,
    ]);
  }
  if (password === null) {
    throw refuse(cluster.path, [
      `the password of user ${JSON.stringify(user)} is missing, or a {{ context }} variable that only nodes can read: set TARANTOOL_PASSWORD_FILE or TARANTOOL_PASSWORD`,
    ]);
  }
  return { user, password };
}

/** Thousands of spaces, or some hundred thousand rows. */
const maxBytes = 16 * 2 ** 20;

/** Rejects with ConfigError. */
export async function readConfigText(path: string): Promise<string> {
  try {
    return await readTextFile(path, maxBytes);
  } catch (error) {
    const isWrongPath = error instanceof TextFileError && /^E(NOENT|NOTDIR|ISDIR)$/.test(error.code ?? '');
    const fix = isWrongPath ? ': set CLUSTER_CONFIG to the path of a Tarantool 3 config.yaml' : '';
    throw refuse(path, [`${asError(error).message}${fix}`], error);
  }
}

/** A damaged file can have thousands. */
const maxProblems = 5;

function define(path: string, text: string): Definition {
  try {
    const { value, problems } = parseTarantoolYaml(text);
    if (problems.length === 0) return defineCluster(value);
    throw refuse(path, [`it is not YAML: ${problems.slice(0, maxProblems).join('; ')}`]);
  } catch (error) {
    if (error instanceof ConfigError) throw error;
    // A circle of aliases exhausts the stack.
    throw refuse(path, [`invalid content: ${asError(error).message}`], error);
  }
}

function refuse(path: string, problems: readonly string[], cause?: unknown): ConfigError {
  return new ConfigError(`Invalid cluster configuration ${path}`, problems, { cause });
}
