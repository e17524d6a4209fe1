import { execFile } from 'node:child_process';
import { constants } from 'node:fs';
import { access, stat } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { promisify } from 'node:util';
import { OperatorError } from '../base/errors.js';
import { explainOpenFileLimit } from '../base/open-files.js';

/**
 * - `tarantool3` reads config.yaml and elects a leader itself. For production.
 * - `tarantool2` (2.6 or later) needs cluster/.../tarantool2 for both. For development.
 */
export interface TarantoolBinary {
  readonly path: string;
  /** Such as `3.3.0`. */
  readonly version: string;
  readonly engine: 'tarantool3' | 'tarantool2';
}

const waysToInstall = [
  'Debian or Ubuntu: apt-get install tarantool (2.6, for development)',
  'Tarantool 3: https://www.tarantool.io/en/download/',
  'if it is installed: set TARANTOOL to the path of the binary',
];

interface TarantoolSearch {
  /** The setting TARANTOOL: a path, a program name, or null. */
  readonly wanted: string | null;
  readonly searchPath: string;
  /** Called if there is none. Resolves to false if it could not install one. */
  readonly install: () => Promise<boolean>;
}

/** Finds or installs Tarantool. Rejects with OperatorError. */
export async function findTarantool({
  wanted,
  searchPath,
  install,
}: TarantoolSearch): Promise<TarantoolBinary> {
  if (wanted !== null) {
    const path = wanted.includes('/') ? wanted : await findOnPath(wanted, searchPath);
    if (path === null) throw notFound(`TARANTOOL is ${JSON.stringify(wanted)}, which is not on the PATH`);
    return readBinary(path, `TARANTOOL is ${JSON.stringify(wanted)}`);
  }
  let path = await findOnPath('tarantool', searchPath);
  if (path === null && (await install())) path = await findOnPath('tarantool', searchPath);
  if (path === null) throw notFound('Tarantool is not installed');
  return readBinary(path, `The Tarantool on the PATH is ${path}`);
}

/** Parses the output of `tarantool --version`; null for anything else. */
export function parseTarantoolVersion(
  output: string,
): { version: string; major: number; minor: number } | null {
  const found = /^Tarantool (?:Enterprise )?(\d+)\.(\d+)\.(\d+)/m.exec(output);
  if (found === null) return null;
  const [, major = '', minor = '', patch = ''] = found;
  return { version: `${major}.${minor}.${patch}`, major: Number(major), minor: Number(minor) };
}

async function readBinary(path: string, source: string): Promise<TarantoolBinary> {
  const file = await stat(path).catch(() => null);
  if (file === null) throw notFound(`${source}, which does not exist`);
  if (!(await isProgram(path))) throw notFound(`${source}, which is not executable`);
  const output = await promisify(execFile)(path, ['--version'], { timeout: 5_000 }).catch(
    (error: unknown) => {
      if (explainOpenFileLimit(error) !== null) throw error;
      return null;
    },
  );
  const parsed = output === null ? null : parseTarantoolVersion(output.stdout);
  if (parsed === null) throw notFound(`${source}, which is not Tarantool`);
  const { version, major, minor } = parsed;
  if (major < 2 || (major === 2 && minor < 6))
    throw notFound(`${source}, which is version ${version}; 2.6 or later is needed`);
  return { path, version, engine: major === 2 ? 'tarantool2' : 'tarantool3' };
}

async function findOnPath(name: string, searchPath: string): Promise<string | null> {
  for (const folder of searchPath.split(delimiter)) {
    const path = join(folder, name);
    if (folder !== '' && (await isProgram(path))) return path;
  }
  return null;
}

async function isProgram(path: string): Promise<boolean> {
  try {
    await access(path, constants.X_OK);
    return (await stat(path)).isFile();
  } catch {
    return false;
  }
}

const notFound = (problem: string): OperatorError =>
  new OperatorError(`${problem}. To get Tarantool`, waysToInstall);
