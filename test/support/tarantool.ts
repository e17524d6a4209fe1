import { spawnSync } from 'node:child_process';
import { isBelowMinTarantool } from '../../src/config/options/versions.js';
import { installTarantoolPackage } from '../../src/node-setup/debian-package.js';
import {
  type TarantoolBinary,
  findTarantool,
  parseTarantoolVersion,
} from '../../src/node-setup/tarantool-binary.js';
import { openTerminal } from '../../src/base/terminal.js';

/** The Tarantool to test with: the one that `npm start` would take, got in the same way when there is none. */
export async function findTestTarantool(): Promise<TarantoolBinary> {
  const terminal = openTerminal(process.stderr, process.env);
  return findTarantool({
    wanted: process.env['TARANTOOL'] ?? null,
    searchPath: process.env['PATH'] ?? '',
    install: () => installTarantoolPackage(terminal, new AbortController().signal),
  });
}

/** The program `tarantool3-old` on the PATH, if it is a Tarantool 3 from which users must upgrade. */
export function findOlderTarantool(): TarantoolBinary | null {
  const path = 'tarantool3-old';
  const { stdout } = spawnSync(path, ['--version'], { encoding: 'utf8', timeout: 30_000 });
  const parsed = parseTarantoolVersion(stdout ?? '');
  if (parsed?.major !== 3 || !isBelowMinTarantool(parsed.version)) return null;
  return { path, version: parsed.version, engine: 'tarantool3' };
}
