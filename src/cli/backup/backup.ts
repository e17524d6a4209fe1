import { describeArchive } from '../../admin/backup/archive/archive-text.js';
import { assertNoMoment, extractBackup } from '../../admin/backup/archive/extract.js';
import { isArchive } from '../../admin/backup/archive/layout.js';
import type { Moment } from '../../admin/backup/archive/moment.js';
import { verifyArchive } from '../../admin/backup/archive/verify.js';
import { describeBackup } from '../../admin/backup/backup-text.js';
import { type BackupWorkspace, createBackup, verifyBackup } from '../../admin/backup/create-backup.js';
import { formatDeclaration } from '../../admin/backup/declaration-text.js';
import { findBucketProblems, type BackupManifest } from '../../admin/backup/manifest.js';
import { readBackup } from '../../admin/backup/restore-nodes.js';
import { assertSameMajorVersion, openShard, withScratch } from '../../admin/backup/scratch-copy.js';
import { ConfigError, OperatorError } from '../../base/errors.js';
import { openTerminal } from '../../base/terminal.js';
import { runAsOperator } from '../cluster-command.js';
import type { CommandArguments } from '../command-arguments.js';
import { exitCodes } from '../exit-codes.js';
import { readOrReport, type Shutdown } from '../run-command.js';
import { runOnLocalBackup } from './local-files.js';
import { parseMoment } from './moment-options.js';

/** `employee-gateway backup`: creates a backup, or inspects an existing one. */
export function runBackupCommand(args: CommandArguments, { signal }: Shutdown): Promise<number> {
  return runOnLocalBackup(args, signal, (backup) =>
    withScratch((scratch) => runInWorkspace(args, { ...backup, scratch })),
  );
}

async function runInWorkspace(args: CommandArguments, workspace: BackupWorkspace): Promise<number> {
  const moment = await readOrReport(() => parseDeclarationMoment(args));
  if (moment === null) return exitCodes.invalidUsage;

  if (args.has('--declaration')) return printDeclarationAt(moment, workspace);
  if (args.has('--verify') && isArchive(workspace.folder)) return printArchiveVerdict(workspace);
  if (args.has('--verify')) return printVerdict(await verifyBackup(workspace), workspace);

  return runAsOperator(args, { signal: workspace.signal }, async ({ nodes, connection }) => {
    const { bucketCount } = connection.configuration.cluster;
    const manifest = await createBackup({ nodes, bucketCount }, workspace);
    return printVerdict(manifest, workspace);
  });
}

/** @throws ConfigError */
function parseDeclarationMoment(args: CommandArguments): Moment {
  const moment = parseMoment(args);
  if (moment.kind === 'newest' || args.has('--declaration')) return moment;
  throw new ConfigError('Invalid options', [
    'with backup, --at, --before and --position are only for --declaration',
  ]);
}

async function printDeclarationAt(moment: Moment, workspace: BackupWorkspace): Promise<number> {
  if (!isArchive(workspace.folder)) {
    assertNoMoment({ ...workspace, moment });
    return printDeclaration(workspace);
  }
  return withScratch(async (folder) => {
    // The declaration is often redirected into a file, which must not get the progress.
    const terminal = openTerminal(process.stderr, process.env);
    await extractBackup({ ...workspace, moment, scratch: folder, terminal });
    return printDeclaration({ ...workspace, folder });
  });
}

async function printArchiveVerdict(workspace: BackupWorkspace): Promise<number> {
  const { periods, problems } = await verifyArchive(workspace);
  workspace.terminal.say(describeArchive(periods, problems));
  if (problems.length > 0) return exitCodes.failure;
  workspace.terminal.say(`Verified ${workspace.folder}`);
  return exitCodes.success;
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
      'take the config.yaml of that time from version control',
    ]);

  workspace.terminal.say(formatDeclaration(contents.declaration, contents.access));
  return exitCodes.success;
}

/**
 * Describes the backup, and returns the exit code. If buckets are missing or duplicated, the command fails, but the backup is kept: the
 * repair of such a cluster begins with a backup.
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
