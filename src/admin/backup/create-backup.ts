import { randomUUID } from 'node:crypto';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { OperatorError } from '../../base/errors.js';
import { showReportedProgress, type Terminal } from '../../base/terminal.js';
import { BucketSet } from '../../shards/bucket-set.js';
import { listAllNodes } from '../../shards/observed-shards.js';
import type { NodeSteps } from '../node-steps.js';
import { type CopiedShard, copySnapshots } from './copy-snapshots.js';
import {
  type BackupManifest,
  measureFile,
  readManifest,
  type ShardBackup,
  writeManifest,
} from './manifest.js';
import { assertSameMajorVersion, type OpenBackupOptions, openShard } from './scratch-copy.js';

/*
 * A backup is a folder with a snapshot of each shard, and a manifest that describes them. A snapshot is verified by opening a copy of it
 * with the Tarantool of this machine. The declaration of a snapshot is the section `spaces` of the config.yaml that its node had; the
 * manifest records its hash.
 */

export interface BackupWorkspace extends OpenBackupOptions {
  /** The temporary folder in which snapshots are opened. */
  readonly scratch: string;
  /** Shows the progress. */
  readonly terminal: Terminal;
}

interface BackupSource {
  readonly nodes: NodeSteps;
  /** The number of buckets into which sharded rows are partitioned, or null without sharding. */
  readonly bucketCount: number | null;
}

/** Copies and verifies a snapshot of each shard. Removes the new folder again if that fails. */
export async function createBackup(
  { nodes, bucketCount }: BackupSource,
  workspace: BackupWorkspace,
): Promise<BackupManifest> {
  const { folder, terminal } = workspace;
  const statuses = listAllNodes(nodes.shards).flatMap(({ status }) => status ?? []);

  // A node reports its version with a build suffix, such as 2.6.0-0-g47aa4e01e.
  const versionOfNodes = statuses[0]?.version.split('-')[0];
  const tarantoolVersion = versionOfNodes ?? workspace.tarantool.version;
  assertSameMajorVersion(workspace.tarantool, tarantoolVersion);

  await createPrivateFolder(folder);
  try {
    // Keeps the data out of Git, even if the project's .gitignore does not list this folder.
    await writeFile(join(folder, '.gitignore'), '*\n');
    const copies = await showReportedProgress(terminal, 'Copying snapshots', (onProgress) =>
      copySnapshots(nodes, { folder, onProgress }),
    );

    const shards = [];
    for (const copy of copies) {
      const sourceNode = statuses.find(({ name }) => name === copy.node);
      const shard = await showReportedProgress(terminal, `Verifying ${copy.name}`, (onProgress) =>
        inspectCopy(copy, { ...workspace, onProgress }),
      );
      shards.push({ ...shard, declaration: sourceNode?.declaration?.hash });
    }

    const manifest: BackupManifest = {
      format: 1,
      id: randomUUID(),
      tarantool: tarantoolVersion,
      bucketCount,
      shards,
    };
    await writeManifest(folder, manifest);
    return manifest;
  } catch (error) {
    await rm(folder, { recursive: true });
    throw error;
  }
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

/** Opens each snapshot of an existing backup. Rejects with OperatorError if a snapshot is damaged. */
export async function verifyBackup(workspace: BackupWorkspace): Promise<BackupManifest> {
  const manifest = await readManifest(workspace.folder);
  assertSameMajorVersion(workspace.tarantool, manifest.tarantool);

  for (const shard of manifest.shards)
    await showReportedProgress(workspace.terminal, `Verifying ${shard.name}`, (onProgress) =>
      openShard(shard, { ...workspace, onProgress }),
    );
  return manifest;
}
