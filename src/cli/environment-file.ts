import { existsSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import {
  describeSkippedLine,
  parseDotEnv,
  readDotEnv,
  readEnvironmentText,
  warnOfDotEnv,
  type EnvironmentFile,
} from '../config/dot-env.js';
import { cleanVariableValue, type Environment } from '../config/environment.js';

/** The variables that say on what a command works. They apply beside a file that lacks them. */
export const targetVariables = ['CLUSTER_CONFIG', 'DATA_DIR'];

/**
 * Returns the variables in the file of `--environment-file`. Of the variables of this process, which a systemd service would not
 * see, only `targetVariables` are added. Without a path, returns `process.env`. Prints a warning for each skipped line, and says where
 * a target comes from if the two sources differ. Rejects with ConfigError.
 */
export async function readEnvironment(path: string | undefined): Promise<Environment> {
  if (path === undefined) return process.env;

  const { variables, warnings } = await readVariables(path);
  for (const warning of warnings) process.stderr.write(`${path}: ${warning}\n`);

  const environment = new Map<string, string>();
  for (const [name, value] of Object.entries(variables))
    environment.set(name, findOriginalCredential(value, dirname(path)) ?? value);
  addTargets(environment, path);
  return Object.fromEntries(environment);
}

function addTargets(environment: Map<string, string>, path: string): void {
  for (const name of targetVariables) {
    const ofProcess = cleanVariableValue(process.env[name] ?? '');
    const ofFile = cleanVariableValue(environment.get(name) ?? '');
    if (ofProcess === '') continue;

    if (ofFile === '') {
      environment.set(name, ofProcess);
      process.stderr.write(
        `Using ${name}=${ofProcess} of the environment, because ${path} does not set it\n`,
      );
    } else if (resolve(ofFile) !== resolve(ofProcess)) {
      process.stderr.write(
        `${name}=${ofProcess} of the environment is ignored, because ${path} sets it to ${ofFile}\n`,
      );
    }
  }
}

/** For a command that prints no other warnings: says if it works on another target than the project's unread `.env` names. */
export async function warnOfUnreadTargets(
  path: string | undefined,
  names: readonly string[] = targetVariables,
): Promise<void> {
  if (path !== undefined) return;
  const warnings = await warnOfDotEnv(process.env, (name) => names.includes(name));
  for (const warning of warnings) process.stderr.write(`${warning}\n`);
}

async function readVariables(path: string): Promise<EnvironmentFile> {
  // A project's `.env` must give every command the settings that it gives to `start`, so it keeps its own syntax.
  if (basename(path) === '.env') return readDotEnv(path);
  return parseEnvironmentFile(await readEnvironmentText(path));
}

/**
 * LoadCredential of systemd copies a secret to /run/credentials/SERVICE/NAME, where it exists only while the service runs.
 * If `value` is such a path, and `directory` has a file NAME, returns the path of that file. Otherwise returns null.
 */
function findOriginalCredential(value: string, directory: string): string | null {
  const name = /^\/run\/credentials\/[^/]+\/([^/]+)$/.exec(value)?.[1];
  if (name === undefined) return null;

  const originalPath = resolve(directory, name);
  return existsSync(originalPath) ? originalPath : null;
}

// The grammar of the file, as parts of one regular expression. Quoted values can span lines.
const blanks = /[ \t]*/.source;
const restOfLine = /[^\r\n]*/.source;
const singleQuotedPart = /'(?<singleQuoted>[^']*)'/.source;
const doubleQuotedPart = /"(?<doubleQuoted>(?:\\.|[^"\\])*)"/.source;
const unquotedPart = /(?<unquoted>(?:\\.|[^\\\r\n])*?)/.source;
/** A value in any of the three kinds of quotes that `.env` allows. */
const dotEnvQuotedPart = /'[^']*'|`[^`]*`|"(?:\\.|[^"\\])*"/.source;

/** `NAME=`, an optional part in quotes, and the rest of the line. */
const assignment = `(?<name>\\w+)${blanks}=${blanks}(?:${singleQuotedPart}|${doubleQuotedPart})?${blanks}${unquotedPart}${blanks}$`;
/** `export NAME=value`, captured as a whole. */
const exportStatement = `(?<exportStatement>export[ \\t]+[\\w.-]+${blanks}=${blanks}(?:${dotEnvQuotedPart})?${restOfLine})`;
/** Any other line that is neither blank nor a comment. */
const unknownLine = `[^#;\\s]${restOfLine}`;
const entryPattern = new RegExp(`^${blanks}(?:${assignment}|${exportStatement}|${unknownLine})`, 'gms');

/**
 * Parses the syntax of EnvironmentFile in systemd.exec(5). There, `;` and `#` are part of a value, unlike in a shell and in
 * `node --env-file`. A line with `export`, which systemd does not know, is read as in `.env`.
 */
export function parseEnvironmentFile(text: string): EnvironmentFile {
  const variables = new Map<string, string>();
  const warnings: string[] = [];
  for (const { index, groups = {} } of text.matchAll(entryPattern)) {
    const entry = parseEntry(groups);
    const assignments = Object.entries(entry.variables);
    if (assignments.length === 0) {
      warnings.push(describeSkippedLine(text, index));
      continue;
    }

    for (const [name, value] of assignments) variables.set(name, value);
    warnings.push(...entry.warnings);
  }
  return { variables: Object.fromEntries(variables), warnings };
}

/** Takes the groups of one match of `entryPattern`. An unknown line yields no variables. */
function parseEntry(groups: Readonly<Record<string, string | undefined>>): EnvironmentFile {
  const { name, singleQuoted = '', doubleQuoted = '', unquoted = '' } = groups;
  if (name === undefined) return parseDotEnv(groups['exportStatement'] ?? '');

  const value = singleQuoted + unescapeDoubleQuoted(doubleQuoted) + unescapeUnquoted(unquoted);

  const hasQuotedPart = singleQuoted !== '' || doubleQuoted !== '';
  const looksLikeComment = /\s#/.test(unquoted) || (hasQuotedPart && unquoted.startsWith('#'));
  const warning = `the # and the text after it are part of ${name}, as under systemd: put a comment on a line of its own, or quote the whole value`;
  return { variables: { [name]: value }, warnings: looksLikeComment ? [warning] : [] };
}

/** In double quotes, a backslash joins two lines, or escapes a double quote, backslash, backtick or dollar sign. */
function unescapeDoubleQuoted(text: string): string {
  return text.replaceAll(/\\(?:\n|(["\\`$]))/g, '$1');
}

/** Outside of quotes, a backslash joins two lines, or escapes any character. */
function unescapeUnquoted(text: string): string {
  return text.replaceAll(/\\(?:\n|(.))/g, '$1');
}
