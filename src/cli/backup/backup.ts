import { randomUUID } from 'node:crypto';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { describeBackup } from '../../admin/backup/backup-text.js';
import { type CopiedShard, copySnapshots } from '../../admin/backup/copy-snapshots.js';
import { formatDeclaration } from '../../admin/backup/declaration-text.js';
import {
  findBucketProblems,
  type Manifest,
  measureFile,
  readManifest,
  type ShardBackup,
  writeManifest,
} from '../../admin/backup/manifest.js';
import { readBackup } from '../../admin/backup/restore-nodes.js';
import { checkEngine, openShard, withScratch } from '../../admin/backup/scratch-copy.js';
import { OperatorError } from '../../base/errors.js';
import { BucketSet } from '../../shards/bucket-set.js';
import { nodesOf } from '../../shards/observed-shards.js';
import type { NodeStatus } from '../../tarantool/node-status.js';
import { type OperatorSession, runAsOperator } from '../cluster-command.js';
import type { CommandArguments } from '../command-arguments.js';
import { exitCodes } from '../exit-codes.js';
import type { Shutdown } from '../run-command.js';
import { type LocalBackup, runOnLocalBackup } from './local-files.js';

/*
 * A backup is a folder with a snapshot of each shard (replica set), and a manifest that describes them. A snapshot is verified by
 * opening a copy of it with the Tarantool of this machine. Its declaration is the spaces of config.yaml at that time.
 */

interface BackupWorkspace extends LocalBackup {
  /** The temporary folder in which snapshots are opened. */
  readonly scratch: string;
}

/** `employee-gateway backup`: creates a backup, or inspects an existing one. */
export function runBackupCommand(args: CommandArguments, { signal }: Shutdown): Promise<number> {
  return runOnLocalBackup(args, signal, (backup) =>
    withScratch((scratch) => {
      const workspace = { ...backup, scratch };
      if (args.has('--declaration')) return printDeclaration(workspace);
      if (args.has('--verify')) return verifyBackup(workspace);
      return runAsOperator(args, { signal }, (session) => createBackup(session, workspace));
    }),
  );
}

/** Removes the new folder again if the backup fails. */
async function createBackup(
  { nodes, connection }: OperatorSession,
  workspace: BackupWorkspace,
): Promise<number> {
  const { folder, terminal } = workspace;
  const statuses = nodesOf(nodes.shards).flatMap(({ status }) => status ?? []);
  assertLeadersSupportBackups(statuses);

  // A node reports its version with a build suffix, such as 2.6.0-0-g47aa4e01e.
  const versionOfNodes = statuses[0]?.version.split('-')[0];
  const tarantoolVersion = versionOfNodes ?? workspace.tarantool.version;
  checkEngine(workspace.tarantool, tarantoolVersion);

  await createPrivateFolder(folder);
  try {
    // Keeps the data out of Git, even if the project's .gitignore does not list this folder.
    await writeFile(join(folder, '.gitignore'), '*\n');
    const copies = await terminal.during('Copying snapshots', copySnapshots(nodes, folder));

    const shards = [];
    for (const copy of copies) {
      const sourceNode = statuses.find(({ name }) => name === copy.node);
      const shard = await terminal.during(`Verifying ${copy.name}`, inspectCopy(copy, workspace));
      shards.push({ ...shard, declaration: sourceNode?.declaration?.hash });
    }

    const { bucketCount } = connection.configuration.cluster;
    const manifest: Manifest = {
      format: 1,
      id: randomUUID(),
      tarantool: tarantoolVersion,
      bucketCount,
      shards,
    };
    await writeManifest(folder, manifest);
    return printVerdict(manifest, workspace);
  } catch (error) {
    await rm(folder, { recursive: true });
    throw error;
  }
}

/** A node whose status has no declaration is older than the Lua code that a backup needs. */
function assertLeadersSupportBackups(statuses: readonly NodeStatus[]): void {
  const outdatedLeader = statuses.find(({ writable, declaration }) => writable && declaration === undefined);
  if (outdatedLeader === undefined) return;
  throw new OperatorError(`${outdatedLeader.name} runs an older version of the package`, [
    'see "By hand" in docs/backup.md',
  ]);
}

/** Creates a folder that only this user can read. Rejects with OperatorError if it exists. */
async function createPrivateFolder(folder: string): Promise<void> {
  await mkdir(dirname(folder), { recursive: true });
  await mkdir(folder, { mode: 0o700 }).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'EEXIST') throw new OperatorError(`${folder} exists`, ['name a new folder']);
    throw error;
  });
}

/** Measures and opens the copied files of a shard. Resolves to the shard's entry in the manifest. */
async function inspectCopy(
  { shardIndex, ...shard }: CopiedShard,
  workspace: BackupWorkspace,
): Promise<ShardBackup> {
  const files = [];
  for (const name of shard.files) {
    const sizeAndChecksum = await measureFile(join(workspace.folder, shard.name, name));
    files.push({ name, ...sizeAndChecksum });
  }

  const { rows, buckets } = await openShard({ ...shard, files, shardIndex }, workspace);
  return { ...shard, files, rows, buckets: String(BucketSet.of(buckets)) };
}

async function verifyBackup(workspace: BackupWorkspace): Promise<number> {
  const manifest = await readManifest(workspace.folder);
  checkEngine(workspace.tarantool, manifest.tarantool);

  for (const shard of manifest.shards)
    await workspace.terminal.during(`Verifying ${shard.name}`, openShard(shard, workspace));
  return printVerdict(manifest, workspace);
}

async function printDeclaration(workspace: BackupWorkspace): Promise<number> {
  const { shards, tarantool: tarantoolVersion } = await readBackup(workspace.folder);
  checkEngine(workspace.tarantool, tarantoolVersion);

  const [firstShard] = shards;
  const contents = firstShard === undefined ? undefined : await openShard(firstShard, workspace);
  if (contents?.declaration === undefined)
    throw new OperatorError(`${workspace.folder} has no declaration`, [
      'nodes store it since version 0.5.0. Take the config.yaml of that time from version control',
    ]);

  workspace.terminal.say(formatDeclaration(contents.declaration));
  return exitCodes.success;
}

/**
 * Describes the backup, and returns the exit code. Missing or duplicated buckets (partitions of the sharded rows) are a failure,
 * but not an exception: such a backup is kept, because it is the first step of the repair.
 */
function printVerdict(manifest: Manifest, { folder, terminal }: BackupWorkspace): number {
  terminal.say(describeBackup(manifest));
  if (findBucketProblems(manifest).length > 0) {
    terminal.say(`${folder} can be read, but a restored cluster would have these faults`);
    return exitCodes.failure;
  }
  terminal.say(`Verified ${folder}`);
  return exitCodes.success;
}
