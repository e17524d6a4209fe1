import { stat } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { ConfigError, messageOf } from '../base/errors.js';
import { readTextFile } from '../base/text-file.js';
import { type Environment, bareValueOf, maxEnvironmentBytes } from './environment.js';
import { findNearestProject } from './project-config.js';
import { isPathSetting } from './settings.js';

export interface EnvironmentFile {
  readonly variables: Readonly<Record<string, string>>;
  /** They quote no value, which can be a secret. */
  readonly warnings: readonly string[];
}

/** Adds the variables of the project's `.env` that `environment` lacks. Resolves to warnings; rejects with ConfigError. */
export async function loadDotEnv(environment: NodeJS.ProcessEnv): Promise<readonly string[]> {
  const path = await findDotEnv(environment);
  if (path === null) return [];
  const { variables, warnings } = await readDotEnv(path);
  for (const [name, value] of Object.entries(variables)) environment[name] ??= value;
  return warnings.map((warning) => `${path}: ${warning}`);
}

/** For commands that also run in production, where a `.env` from development must not change the settings. Never rejects. */
export async function warnOfDotEnv(environment: Environment): Promise<readonly string[]> {
  const path = await findDotEnv(environment);
  const file = path === null ? null : await readDotEnv(path).catch(() => null);
  const unset = Object.keys(file?.variables ?? {}).filter((name) => environment[name] === undefined);
  return unset.length === 0
    ? []
    : [
        `${path} is read only by start: this command runs without its ${unset.join(', ')}. Set what it needs in the environment; check, topology and schema also take --environment-file`,
      ];
}

async function findDotEnv(environment: Environment): Promise<string | null> {
  const cwd = process.cwd();
  const named = bareValueOf(environment['CLUSTER_CONFIG'] ?? '');
  const config = named === '' ? (await findNearestProject(cwd)).path : resolve(cwd, named);
  const project = config === undefined ? cwd : dirname(config);
  for (const folder of named === '' ? [project] : [project, cwd]) {
    const path = join(folder, '.env');
    // Python's virtual environments are folders of this name.
    if ((await stat(path).catch(() => null))?.isFile()) return path;
  }
  return null;
}

/** Rejects with ConfigError. */
export const readEnvironmentText = (path: string): Promise<string> =>
  readTextFile(path, maxEnvironmentBytes).catch((error: unknown) => {
    throw new ConfigError(`Invalid environment file ${path}`, [messageOf(error)]);
  });

/** Relative paths of settings start at the folder of the file. Rejects with ConfigError. */
export async function readDotEnv(path: string): Promise<EnvironmentFile> {
  const { variables, warnings } = parseDotEnv(await readEnvironmentText(path));
  const resolved = Object.entries(variables).map(([name, value]) => [
    name,
    isPathSetting(name, value) ? resolve(dirname(path), value) : value,
  ]);
  return { variables: Object.fromEntries(resolved), warnings };
}

/** An assignment with an optional comment, or any other line that is neither blank nor a comment. */
const entry =
  /^[^\S\n]*(?:(?:export[ \t]+)?([\w.-]+)[^\S\n]*=(?:[^\S\n]*(?:'([^']*)'|`([^`]*)`|"((?:\\[^]|[^"\\])*)")[^\S\n]*(?:#.*)?|(?![^\S\n]*['"`])(.*))$|[^#\s].*)/gm;

/** `util.parseEnv` differs between versions of Node.js, ends a password at `#`, and reports no invalid line. */
export function parseDotEnv(saved: string): EnvironmentFile {
  const text = saved.replaceAll(/\r\n?/g, '\n');
  const variables = new Map<string, string>();
  const warnings: string[] = [];
  for (const { index, 1: name, 2: single, 3: backticks, 4: double, 5: bare = '' } of text.matchAll(entry)) {
    if (name === undefined) {
      warnings.push(describeSkippedLine(text, index));
      continue;
    }
    const value = double === undefined ? bare.replace(/\s#.*/, '').trim() : unescape(double);
    if (/\$\{\w|^\$[A-Z_]+\b/.test(value))
      warnings.push(`${name} is used as written: variables are not expanded`);
    variables.set(name, single ?? backticks ?? value);
  }
  return { variables: Object.fromEntries(variables), warnings };
}

export const describeSkippedLine = (text: string, index: number): string =>
  `line ${text.slice(0, index).split('\n').length} is ignored: write NAME=value`;

const unescape = (text: string): string =>
  text.replaceAll(/\\([n"\\])/g, (_, char: string) => (char === 'n' ? '\n' : char));
