import { existsSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import {
  describeSkippedLine,
  parseDotEnv,
  readDotEnv,
  readEnvironmentText,
  type EnvironmentFile,
} from '../config/dot-env.js';
import type { Environment } from '../config/environment.js';

/**
 * The variables of `--environment-file`, without those of this process: a service does not see them either. Without a path,
 * those of this process. Prints a warning for each line that it skips. Rejects with ConfigError.
 */
export async function readEnvironment(path: string | undefined): Promise<Environment> {
  if (path === undefined) return process.env;
  // A project's `.env` must give every command the settings that it gives to `start`.
  const isDotEnv = basename(path) === '.env';
  const file = isDotEnv ? await readDotEnv(path) : parseEnvironmentFile(await readEnvironmentText(path));
  for (const warning of file.warnings) process.stderr.write(`${path}: ${warning}\n`);
  return Object.fromEntries(
    Object.entries(file.variables).map(([name, value]) => [
      name,
      findCredential(value, dirname(path)) ?? value,
    ]),
  );
}

/** The original of a copy that LoadCredential makes, if it is in `directory`. The copy exists only while its service runs. */
function findCredential(value: string, directory: string): string | null {
  const name = /^\/run\/credentials\/[^/]+\/([^/]+)$/.exec(value)?.[1];
  if (name === undefined) return null;
  const original = resolve(directory, name);
  return existsSync(original) ? original : null;
}

/** A name, a part in single or double quotes, and the rest of the line. */
const assignment =
  /(?<name>\w+)[ \t]*=[ \t]*(?:'(?<single>[^']*)'|"(?<double>(?:\\.|[^"\\])*)")?[ \t]*(?<bare>(?:\\.|[^\\\r\n])*?)[ \t]*$/;
/** An assignment after `export`, whose quotes can span lines. */
const exported =
  /(?<exported>export[ \t]+[\w.-]+[ \t]*=[ \t]*(?:'[^']*'|`[^`]*`|"(?:\\.|[^"\\])*")?[^\r\n]*)/;
/** Any other line that is neither blank nor a comment. */
const unknownLine = /[^#;\s][^\r\n]*/;
const entry = new RegExp(`^[ \\t]*(?:${assignment.source}|${exported.source}|${unknownLine.source})`, 'gms');

/**
 * Parses the syntax of EnvironmentFile in systemd.exec(5). A shell would end a value at `;`, and `node --env-file` at `#`. A line
 * with `export`, which systemd does not know, is read as in `.env`.
 */
export function parseEnvironmentFile(text: string): EnvironmentFile {
  const variables = new Map<string, string>();
  const warnings: string[] = [];
  for (const { index, groups = {} } of text.matchAll(entry)) {
    const parsed = parseEntry(groups);
    const assignments = Object.entries(parsed.variables);
    for (const [name, value] of assignments) variables.set(name, value);
    warnings.push(...(assignments.length === 0 ? [describeSkippedLine(text, index)] : parsed.warnings));
  }
  return { variables: Object.fromEntries(variables), warnings };
}

function parseEntry(groups: Readonly<Record<string, string | undefined>>): EnvironmentFile {
  const { name, single = '', double = '', bare = '' } = groups;
  if (name === undefined) return parseDotEnv(groups['exported'] ?? '');
  const value =
    single + double.replaceAll(/\\(?:\n|(["\\`$]))/g, '$1') + bare.replaceAll(/\\(?:\n|(.))/g, '$1');
  const followsQuotes = single + double !== '';
  const hasComment = /\s#/.test(bare) || (followsQuotes && bare.startsWith('#'));
  const warning = `the # and the text after it are part of ${name}, as under systemd: put a comment on a line of its own, or quote the whole value`;
  return { variables: { [name]: value }, warnings: hasComment ? [warning] : [] };
}
