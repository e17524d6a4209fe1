import { resolve } from 'node:path';
import { readSettings } from '../../config/configuration.js';
import type { Settings } from '../../config/settings.js';
import { OperatorError } from '../../base/errors.js';
import type { Opening } from '../../admin/backup/scratch-copy.js';
import { findTarantool } from '../../node-setup/tarantool-binary.js';
import { openTerminal, type Terminal } from '../../base/terminal.js';
import { environmentFileOf, type Arguments } from '../command.js';
import { readEnvironment } from '../environment-file.js';
import { readOrReport } from '../run-command.js';

export interface LocalFiles extends Opening {
  readonly settings: Settings;
  readonly terminal: Terminal;
}

/** Runs a command that opens a backup on this machine, which needs no login. Resolves to its exit code, or to 2 for invalid settings. */
export async function withLocalFiles(
  signal: AbortSignal,
  args: Arguments,
  run: (local: LocalFiles) => Promise<number>,
): Promise<number> {
  const local = await readOrReport(async () => {
    // The environment file of a node has only its passwords.
    const { settings } = await readSettings(
      Object.assign(process.env, await readEnvironment(environmentFileOf(args))),
    );
    const search = { wanted: settings.tarantool, searchPath: process.env['PATH'] ?? '' };
    return { settings, tarantool: await findTarantool({ ...search, install: async () => false }) };
  });
  if (local === null) return 2;
  const terminal = openTerminal(process.stdout, process.env);
  return run({ ...local, folder: resolve(args.operands[0] ?? ''), terminal, signal }).catch(
    (cause: unknown) => {
      throw signal.aborted
        ? new OperatorError('Interrupted', ['the command can be repeated'], { cause })
        : cause;
    },
  );
}
