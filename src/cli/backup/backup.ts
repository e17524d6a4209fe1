import { describeBackup } from '../../admin/backup/backup-text.js';
import { type BackupWorkspace, createBackup, verifyBackup } from '../../admin/backup/create-backup.js';
import { formatDeclaration } from '../../admin/backup/declaration-text.js';
import { findBucketProblems, type BackupManifest } from '../../admin/backup/manifest.js';
import { readBackup } from '../../admin/backup/restore-nodes.js';
import { assertSameMajorVersion, openShard, withScratch } from '../../admin/backup/scratch-copy.js';
import { OperatorError } from '../../base/errors.js';
import { runAsOperator } from '../cluster-command.js';
import type { CommandArguments } from '../command-arguments.js';
import { exitCodes } from '../exit-codes.js';
import type { Shutdown } from '../run-command.js';
import { runOnLocalBackup } from './local-files.js';

/** `employee-gateway backup`: creates a backup, or inspects an existing one. */
export function runBackupCommand(args: CommandArguments, { signal }: Shutdown): Promise<number> {
  return runOnLocalBackup(args, signal, (backup) =>
    withScratch((scratch) => runInWorkspace(args, { ...backup, scratch })),
  );
}

async function runInWorkspace(args: CommandArguments, workspace: BackupWorkspace): Promise<number> {
  if (args.has('--declaration')) return printDeclaration(workspace);
  if (args.has('--verify')) return printVerdict(await verifyBackup(workspace), workspace);

  return runAsOperator(args, { signal: workspace.signal }, async ({ nodes, connection }) => {
    const { bucketCount } = connection.configuration.cluster;
    const manifest = await createBackup({ nodes, bucketCount }, workspace);
    return printVerdict(manifest, workspace);
  });
}

/** Prints the spaces that config.yaml declared when the backup was made. */
async function printDeclaration(workspace: BackupWorkspace): Promise<number> {
  const { shards, tarantool: tarantoolVersion } = await readBackup(workspace.folder);
  assertSameMajorVersion(workspace.tarantool, tarantoolVersion);

  // Each shard stores the declaration of all spaces, so one shard is enough.
  const [firstShard] = shards;
  const contents = firstShard === undefined ? undefined : await openShard(firstShard, workspace);
  if (contents?.declaration === undefined)
    throw new OperatorError(`${workspace.folder} has no declaration`, [
      'nodes store it since version 0.5.0. Take the config.yaml of that time from version control',
    ]);

  workspace.terminal.say(formatDeclaration(contents.declaration, contents.access));
  return exitCodes.success;
}

/**
 * Describes the backup, and returns the exit code. If buckets (partitions of the sharded rows) are missing or duplicated, the command
 * fails, but the backup is kept: the repair of such a cluster begins with a backup.
 */
function printVerdict(manifest: BackupManifest, { folder, terminal }: BackupWorkspace): number {
  terminal.say(describeBackup(manifest));
  if (findBucketProblems(manifest).length > 0) {
    terminal.say(`${folder} can be read, but a restored cluster would have these faults`);
    return exitCodes.failure;
  }
  terminal.say(`Verified ${folder}`);
  return exitCodes.success;
}
