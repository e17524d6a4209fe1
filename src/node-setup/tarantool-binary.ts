import { execFile } from 'node:child_process';
import { constants } from 'node:fs';
import { access, stat } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { promisify } from 'node:util';
import { OperatorError } from '../base/errors.js';
import { explainOpenFileLimit } from '../base/open-files.js';
import { isBelowMinTarantool, upgradeTarantoolAdvice } from '../config/options/versions.js';

/** A Tarantool executable on this machine. */
export interface TarantoolBinary {
  readonly path: string;
  /** The version number, such as `3.10.0`. */
  readonly version: string;
  /**
   * - `tarantool3` reads config.yaml and elects a leader itself. It is meant for production.
   * - `tarantool2` (2.6 or later) needs this package's Lua code for both tasks. It is meant for development.
   */
  readonly engine: 'tarantool3' | 'tarantool2';
}

const versionTimeoutMs = 5_000;

const downloadAdvice = 'Tarantool 3: https://www.tarantool.io/en/download/';

const waysToInstall = [
  'Debian or Ubuntu: apt-get install tarantool (2.6, for development)',
  downloadAdvice,
  'if it is installed: set TARANTOOL to the path of the binary',
];

interface TarantoolSearch {
  /** The setting TARANTOOL: a path or a program name. Null if it is not set. */
  readonly wanted: string | null;
  /** The folders to search, in the format of the variable PATH. */
  readonly searchPath: string;
  /** Called if `wanted` is null and no Tarantool is on the PATH. Resolves to true if it has installed Tarantool. */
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
    if (path === null)
      throw createNotFoundError(`TARANTOOL is ${JSON.stringify(wanted)}, which is not on the PATH`);
    return inspectBinary(path, `TARANTOOL is ${JSON.stringify(wanted)}`);
  }

  let path = await findOnPath('tarantool', searchPath);
  if (path === null) {
    const isInstalled = await install();
    if (isInstalled) path = await findOnPath('tarantool', searchPath);
  }
  if (path === null) throw createNotFoundError('Tarantool is not installed');
  return inspectBinary(path, `The Tarantool on the PATH is ${path}`);
}

/** Parses the output of `tarantool --version`, such as "Tarantool 3.3.0-0-g5fc82b8". Returns null for other text. */
export function parseTarantoolVersion(
  output: string,
): { version: string; major: number; minor: number } | null {
  const found = /^Tarantool (?:Enterprise )?(\d+)\.(\d+)\.(\d+)/m.exec(output);
  if (found === null) return null;
  const [, major = '', minor = '', patch = ''] = found;
  return { version: `${major}.${minor}.${patch}`, major: Number(major), minor: Number(minor) };
}

/** Checks that a file is a supported Tarantool. `source` starts each error message, and says where the path came from. */
async function inspectBinary(path: string, source: string): Promise<TarantoolBinary> {
  const file = await stat(path).catch(() => null);
  if (file === null) throw createNotFoundError(`${source}, which does not exist`);
  if (!(await isExecutableFile(path))) throw createNotFoundError(`${source}, which is not executable`);

  const output = await readVersionOutput(path);
  const parsed = output === null ? null : parseTarantoolVersion(output);
  if (parsed === null) throw createNotFoundError(`${source}, which is not Tarantool`);

  const { version, major, minor } = parsed;
  const isTooOld = major < 2 || (major === 2 && minor < 6);
  if (isTooOld) throw createNotFoundError(`${source}, which is version ${version}; 2.6 or later is needed`);
  if (major === 2) return { path, version, engine: 'tarantool2' };

  if (isBelowMinTarantool(version))
    throw new OperatorError(`${source}, which is version ${version}`, [
      upgradeTarantoolAdvice,
      'no data was touched: repeat this command with the new Tarantool, or with the previous package',
      downloadAdvice,
    ]);
  return { path, version, engine: 'tarantool3' };
}

/** Resolves to what a program prints for `--version`, or to null if the program fails. */
async function readVersionOutput(path: string): Promise<string | null> {
  const execution = promisify(execFile)(path, ['--version'], { timeout: versionTimeoutMs });
  try {
    const { stdout } = await execution;
    return stdout;
  } catch (error) {
    // A lack of file descriptors says nothing about the program.
    const hasHitOpenFileLimit = explainOpenFileLimit(error) !== null;
    if (hasHitOpenFileLimit) throw error;
    return null;
  }
}

async function findOnPath(name: string, searchPath: string): Promise<string | null> {
  for (const folder of searchPath.split(delimiter)) {
    const path = join(folder, name);
    if (folder !== '' && (await isExecutableFile(path))) return path;
  }
  return null;
}

async function isExecutableFile(path: string): Promise<boolean> {
  try {
    await access(path, constants.X_OK);
    return (await stat(path)).isFile();
  } catch {
    return false;
  }
}

const createNotFoundError = (problem: string): OperatorError =>
  new OperatorError(`${problem}. To get Tarantool`, waysToInstall);
