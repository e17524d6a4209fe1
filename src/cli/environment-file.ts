import { existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { type Environment, maxEnvironmentBytes } from '../config/environment.js';
import { ConfigError, messageOf } from '../errors.js';
import { readTextFile } from '../text-file.js';

/**
 * The variables of `--environment-file`, without those of this process: a service does not see them either. Without a path,
 * those of this process. Rejects with ConfigError.
 */
export async function readEnvironment(path: string | undefined): Promise<Environment> {
  if (path === undefined) return process.env;
  const text = await readTextFile(path, maxEnvironmentBytes).catch((error: unknown) => {
    throw new ConfigError(`Invalid environment file ${path}`, [messageOf(error)]);
  });
  const variables = Object.entries(parseEnvironmentFile(text));
  return Object.fromEntries(
    variables.map(([name, value]) => [name, findCredential(value, dirname(path)) ?? value]),
  );
}

/** The original of a copy that LoadCredential makes, if it is in `directory`. The copy exists only while its service runs. */
function findCredential(value: string, directory: string): string | null {
  const name = /^\/run\/credentials\/[^/]+\/([^/]+)$/.exec(value)?.[1];
  if (name === undefined) return null;
  const original = resolve(directory, name);
  return existsSync(original) ? original : null;
}

/** A name, a part in single or double quotes, and the rest of the line. Comments match nothing. */
const assignment =
  /^[ \t]*(\w+)[ \t]*=[ \t]*(?:'([^']*)'|"((?:\\.|[^"\\])*)")?[ \t]*((?:\\.|[^\\\r\n])*?)[ \t]*$/gms;

/**
 * Parses the syntax of EnvironmentFile in systemd.exec(5). A shell would end a value at `;`, and `node --env-file` at `#`.
 */
export function parseEnvironmentFile(text: string): Readonly<Record<string, string>> {
  return Object.fromEntries(
    [...text.matchAll(assignment)].map(([, name = '', singleQuoted = '', doubleQuoted = '', bare = '']) => [
      name,
      singleQuoted +
        doubleQuoted.replaceAll(/\\(?:\n|(["\\`$]))/g, '$1') +
        bare.replaceAll(/\\(?:\n|(.))/g, '$1'),
    ]),
  );
}
