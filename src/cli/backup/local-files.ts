import { dirname, resolve } from 'node:path';
import type { OpenBackupOptions } from '../../admin/backup/scratch-copy.js';
import { OperatorError } from '../../base/errors.js';
import { openTerminal, type Terminal } from '../../base/terminal.js';
import { readSettings } from '../../config/configuration.js';
import type { Settings } from '../../config/settings.js';
import { findTarantool } from '../../node-setup/tarantool-binary.js';
import type { CommandArguments } from '../command-arguments.js';
import { readEnvironment, warnOfUnreadTargets, targetVariables } from '../environment-file.js';
import { exitCodes } from '../exit-codes.js';
import { readOrReport } from '../run-command.js';

/** The folder of a backup, with the Tarantool executable that can open its files on this machine. */
export interface LocalBackup extends OpenBackupOptions {
  readonly settings: Settings;
  readonly terminal: Terminal;
}

/** Runs a command whose first operand is the folder of a backup. Needs no connection to the nodes. Resolves to the exit code. */
export async function runOnLocalBackup(
  args: CommandArguments,
  signal: AbortSignal,
  command: (backup: LocalBackup) => Promise<number>,
): Promise<number> {
  const settings = await readOrReport(() => readMergedSettings(args.environmentFile));
  if (settings === null) return exitCodes.invalidUsage;
  const tarantool = await readOrReport(() => findInstalledTarantool(settings));
  if (tarantool === null) return exitCodes.invalidUsage;

  const [folder = ''] = args.operands;
  const project = dirname(settings.clusterConfig);
  const terminal = openTerminal(process.stdout, process.env);
  try {
    return await command({ settings, tarantool, project, folder: resolve(folder), terminal, signal });
  } catch (cause) {
    if (!signal.aborted) throw cause;
    throw new OperatorError('Interrupted', ['the command can be repeated'], { cause });
  }
}

/**
 * Adds the variables of `--environment-file` to `process.env`, and reads the settings from the result. Other commands use that file
 * alone. Here it can be the file of a node, which has only passwords, so the other settings must come from the process.
 */
async function readMergedSettings(environmentFile: string | undefined): Promise<Settings> {
  await warnOfUnreadTargets(environmentFile, [...targetVariables, 'TARANTOOL']);
  Object.assign(process.env, await readEnvironment(environmentFile));
  const { settings } = await readSettings(process.env);
  return settings;
}

function findInstalledTarantool(settings: Settings) {
  return findTarantool({
    wanted: settings.tarantool,
    searchPath: process.env['PATH'] ?? '',
    // These commands never install a missing Tarantool.
    install: async () => false,
  });
}
