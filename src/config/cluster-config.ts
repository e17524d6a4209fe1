import { LRUCache } from 'lru-cache';
import { asError, ConfigError } from '../base/errors.js';
import { runAtOnce, runInSlices, type SlicedWork } from '../base/slices.js';
import { TextFileError, readTextFile } from '../base/text-file.js';
import { type DefinitionResult, type ClusterContent, defineCluster } from './definition.js';
import { parseYamlInSections } from './yaml-sections.js';
import { createMessageLocator } from './message-locations.js';

/** The nodes, users and spaces of a Tarantool cluster, as its config.yaml describes them. */
export interface ClusterDefinition extends ClusterContent {
  /** The absolute path of the config.yaml. */
  readonly path: string;
}

/** The Tarantool user of the gateway. */
export interface Login {
  readonly user: string;
  readonly password: string;
  /** Reads the files with the current and the next password again. Absent if no file is used. Resolves within a second, never rejects. */
  readonly readPasswords?: () => Promise<readonly string[]>;
}

/**
 * Reads a Tarantool 3 config.yaml. Rejects with ConfigError, which lists all problems and never contains a password.
 */
export async function readClusterConfig(path: string): Promise<ClusterDefinition> {
  return parseClusterConfig(path, await readConfigText(path));
}

interface ParsedConfig {
  /** The whole YAML document. */
  readonly document: unknown;
  readonly cluster: ClusterDefinition;
}

/** By their text. Several watchers read each saved file, and a reload compares that file with the applied version. */
const recentConfigs = new LRUCache<string, ParsedConfig>({ max: 3 });

/**
 * Parses the content of the config.yaml at `path`. A recent text gives the same objects again, which callers must not change.
 * @throws ConfigError with all problems
 */
export function parseConfig(path: string, text: string): ParsedConfig {
  return runAtOnce(interpretConfig(path, text));
}

/** Resolves when the latest call of `parseConfigInSlices` has ended. */
let lastParse: Promise<unknown> = Promise.resolve();

/** Like {@link parseConfig}, for a gateway that serves requests meanwhile. Calls run one at a time, so two watchers parse a saved file once. */
export function parseConfigInSlices(path: string, text: string): Promise<ParsedConfig> {
  const parsing = lastParse.then(() => runInSlices(interpretConfig(path, text)));
  lastParse = parsing.catch(() => {});
  return parsing;
}

function* interpretConfig(path: string, text: string): SlicedWork<ParsedConfig> {
  const recent = recentConfigs.get(text);
  if (recent?.cluster.path === path) return recent;

  const { document, definition } = yield* parseDefinition(path, text);
  const locate = createMessageLocator(text);
  if (definition.kind === 'invalid') throw createConfigError(path, definition.problems.map(locate));

  const cluster = { path, ...definition.cluster, warnings: definition.cluster.warnings.map(locate) };
  const parsed = { document, cluster };
  recentConfigs.set(text, parsed);
  return parsed;
}

/** Like {@link parseConfig}, without the document. */
export const parseClusterConfig = (path: string, text: string): ClusterDefinition =>
  parseConfig(path, text).cluster;

/**
 * Returns the login of a user: with the given password, else with the one in the configuration.
 * @throws ConfigError if no password is given, and the configuration has no password for the user
 */
export function chooseLogin(
  cluster: ClusterDefinition,
  wanted: { user: string; password: string | null },
): Login {
  const { user } = wanted;
  if (wanted.password !== null) return { user, password: wanted.password };
  // Nodes that do not run our Lua role can be read as `guest`, Tarantool's user without a password.
  if (cluster.isSelectOnly && user === 'guest') return { user, password: '' };

  const password = cluster.users.get(user);
  if (password === undefined) {
    const knownUsers = [...cluster.users.keys()].join(', ') || 'none';
    throw createConfigError(cluster.path, [
      `unknown user ${JSON.stringify(user)} (credentials.users: ${knownUsers}): add it there, or set TARANTOOL_USER and TARANTOOL_PASSWORD`,
    ]);
  }
  if (password === null) {
    throw createConfigError(cluster.path, [
      `the password of user ${JSON.stringify(user)} is missing, or a {{ context }} variable that only nodes can read: set TARANTOOL_PASSWORD_FILE or TARANTOOL_PASSWORD`,
    ]);
  }
  return { user, password };
}

/** Room for thousands of spaces, or for some hundred thousand initial rows. */
const maxConfigBytes = 16 * 2 ** 20;

const wrongPathCodes = ['ENOENT', 'ENOTDIR', 'EISDIR'];

/** Reads a config.yaml without parsing it. Rejects with ConfigError. */
export async function readConfigText(path: string): Promise<string> {
  try {
    return await readTextFile(path, maxConfigBytes);
  } catch (error) {
    const isWrongPath = error instanceof TextFileError && wrongPathCodes.includes(error.code ?? '');
    const fix = isWrongPath ? ': set CLUSTER_CONFIG to the path of a Tarantool 3 config.yaml' : '';
    throw createConfigError(path, [`${asError(error).message}${fix}`], error);
  }
}

/** The number of syntax errors to report. A damaged file can have thousands of them. */
const maxSyntaxErrors = 5;

/** Throws ConfigError for invalid YAML. Problems with the options are returned in the result. */
function* parseDefinition(
  path: string,
  text: string,
): SlicedWork<{ document: unknown; definition: DefinitionResult }> {
  try {
    const { value, problems } = yield* parseYamlInSections(text);
    yield;
    if (problems.length === 0) return { document: value, definition: yield* defineCluster(value) };
    throw createConfigError(path, [`it is not YAML: ${problems.slice(0, maxSyntaxErrors).join('; ')}`]);
  } catch (error) {
    if (error instanceof ConfigError) throw error;
    // For example, a cycle of YAML aliases overflows the stack.
    throw createConfigError(path, [`invalid content: ${asError(error).message}`], error);
  }
}

function createConfigError(path: string, problems: readonly string[], cause?: unknown): ConfigError {
  return new ConfigError(`Invalid cluster configuration ${path}`, problems, { cause });
}
