/* Finds and parses the `.env` file of a project. A project is a folder with a config.yaml. */
import { stat } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { ConfigError, getErrorMessage } from '../base/errors.js';
import { readTextFile } from '../base/text-file.js';
import { type Environment, cleanVariableValue, maxEnvironmentBytes } from './environment.js';
import { findNearestProject } from './project-config.js';
import { isPathSetting } from './settings.js';

export interface EnvironmentFile {
  readonly variables: Readonly<Record<string, string>>;
  /** Warnings about lines of the file. They never quote a value, which can be a secret. */
  readonly warnings: readonly string[];
}

/**
 * Adds the variables of the project's `.env` that `environment` lacks. Resolves to warnings; rejects with
 * ConfigError.
 */
export async function loadDotEnv(environment: NodeJS.ProcessEnv): Promise<readonly string[]> {
  const path = await findDotEnv(environment);
  if (path === null) return [];
  const { variables, warnings } = await readDotEnv(path);
  for (const [name, value] of Object.entries(variables)) environment[name] ??= value;
  return warnings.map((warning) => `${path}: ${warning}`);
}

/**
 * Resolves to a warning if the project's `.env` has variables that `environment` lacks. Commands that also run in
 * production give this warning instead of loading the file: a `.env` that is left over from development must not
 * change their settings. `isRelevant` limits the warning to some variables. Never rejects.
 */
export async function warnOfDotEnv(
  environment: Environment,
  isRelevant: (name: string) => boolean = () => true,
): Promise<readonly string[]> {
  const path = await findDotEnv(environment);
  if (path === null) return [];
  const file = await readDotEnv(path).catch(() => null);
  if (file === null) return [];

  const namesInFile = Object.keys(file.variables).filter(isRelevant);
  const unsetNames = namesInFile.filter((name) => environment[name] === undefined);
  if (unsetNames.length === 0) return [];
  return [
    `This command does not read ${path}, so it runs without ${unsetNames.join(', ')}. If it needs these settings, put them into the environment; most commands also take --environment-file`,
  ];
}

/** Resolves to the path of the project's `.env`; null if there is no such file. */
async function findDotEnv(environment: Environment): Promise<string | null> {
  for (const folder of await listFoldersToSearch(environment)) {
    const path = join(folder, '.env');
    const status = await stat(path).catch(() => null);
    // `.env` can also be the folder of a Python virtual environment, which is skipped.
    if (status?.isFile()) return path;
  }
  return null;
}

async function listFoldersToSearch(environment: Environment): Promise<readonly string[]> {
  const cwd = process.cwd();
  const configPath = cleanVariableValue(environment['CLUSTER_CONFIG'] ?? '');
  if (configPath !== '') return [dirname(resolve(cwd, configPath)), cwd];

  const project = await findNearestProject(cwd);
  return project.path === undefined ? [cwd] : [dirname(project.path)];
}

/** Reads a file of variables without parsing it. Rejects with ConfigError. */
export const readEnvironmentText = (path: string): Promise<string> =>
  readTextFile(path, maxEnvironmentBytes).catch((error: unknown) => {
    throw new ConfigError(`Invalid environment file ${path}`, [getErrorMessage(error)]);
  });

/** Reads a `.env` file, and resolves the relative paths in settings against its folder. Rejects with ConfigError. */
export async function readDotEnv(path: string): Promise<EnvironmentFile> {
  const { variables, warnings } = parseDotEnv(await readEnvironmentText(path));
  const resolved = Object.entries(variables).map(([name, value]) => [
    name,
    isPathSetting(name, value) ? resolve(dirname(path), value) : value,
  ]);
  return { variables: Object.fromEntries(resolved), warnings };
}

// The parts of `entryPattern`. Quoted values can span several lines.

/** Optional white space within a line. */
const blanks = /[^\S\n]*/.source;
const exportKeyword = /(?:export[ \t]+)?/.source;
const variableName = /(?<name>[\w.-]+)/.source;
const inSingleQuotes = /'(?<singleQuoted>[^']*)'/.source;
const inBackticks = /`(?<backticked>[^`]*)`/.source;
/** In double quotes, a backslash escapes the next character. */
const inDoubleQuotes = /"(?<doubleQuoted>(?:\\[^]|[^"\\])*)"/.source;
const optionalComment = /(?:#.*)?/.source;
const quotedValue = `${blanks}(?:${inSingleQuotes}|${inBackticks}|${inDoubleQuotes})${blanks}${optionalComment}`;
/** The rest of the line, unless it begins with a quote. */
const unquotedValue = `(?!${blanks}['"\`])(?<unquoted>.*)`;
const assignment = `${exportKeyword}${variableName}${blanks}=(?:${quotedValue}|${unquotedValue})$`;
/** Any line that is neither blank nor a comment. */
const otherLine = /[^#\s].*/.source;

/** Matches an assignment, or an invalid line. For an invalid line, all groups are undefined. */
const entryPattern = new RegExp(`^${blanks}(?:${assignment}|${otherLine})`, 'gm');

/** Matches `${NAME}` anywhere, or `$NAME` at the beginning. */
const variableReference = /\$\{\w|^\$[A-Z_]+\b/;

/**
 * Parses the content of a `.env` file. `util.parseEnv` is not used, because it differs between versions of
 * Node.js, ends a password at `#`, and reports no invalid line.
 */
export function parseDotEnv(content: string): EnvironmentFile {
  const text = content.replaceAll(/\r\n?/g, '\n');
  const variables = new Map<string, string>();
  const warnings: string[] = [];
  for (const match of text.matchAll(entryPattern)) {
    const { name, singleQuoted, backticked, doubleQuoted, unquoted = '' } = match.groups ?? {};
    if (name === undefined) {
      warnings.push(describeSkippedLine(text, match.index));
      continue;
    }

    const literalValue = singleQuoted ?? backticked;
    if (literalValue !== undefined) {
      variables.set(name, literalValue);
      continue;
    }

    const value = doubleQuoted === undefined ? stripComment(unquoted) : unescape(doubleQuoted);
    if (variableReference.test(value))
      warnings.push(`${name} is used as written: variables are not expanded`);
    variables.set(name, value);
  }
  return { variables: Object.fromEntries(variables), warnings };
}

/** Returns the warning about the invalid line at an offset in the text. */
export function describeSkippedLine(text: string, offset: number): string {
  const lineNumber = text.slice(0, offset).split('\n').length;
  return `line ${lineNumber} is ignored: write NAME=value`;
}

const stripComment = (text: string): string => text.replace(/\s#.*/, '').trim();

/** Replaces the escape sequences `\n`, `\"` and `\\`. */
const unescape = (text: string): string =>
  text.replaceAll(/\\([n"\\])/g, (_, char: string) => (char === 'n' ? '\n' : char));
