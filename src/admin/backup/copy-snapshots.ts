import { randomUUID } from 'node:crypto';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { OperatorError } from '../../base/errors.js';
import { formatMebibytes } from '../../base/quantities.js';
import type { ReportProgress } from '../../base/terminal.js';
import type { NodeSteps } from '../node-steps.js';
import { BackupLease, LostLeaseError } from './backup-lease.js';
import { dataFileNamePattern, selectSnapshotFiles } from './manifest.js';

/** The snapshot of one shard. */
export interface CopiedShard {
  readonly name: string;
  /** The leader that has written the snapshot. */
  readonly node: string;
  /** The time of the snapshot in ISO 8601, by the clock of the leader. */
  readonly time: string;
  /** The paths of the files, relative to the folder of the shard. */
  readonly files: readonly string[];
  /** The name or id of the index by which vshard finds the rows of a bucket. */
  readonly shardIndex: string | number;
}

interface CopyOptions {
  readonly folder: string;
  readonly onProgress: ReportProgress;
}

/** Three attempts outlast a rolling restart that moves the leadership twice. */
const maxAttempts = 3;

/**
 * Copies a new snapshot of each leader into `folder`/SHARD. Meanwhile a lease on each leader keeps its buckets from moving, and its files
 * from being deleted. Begins again after a failover. Rejects with OperatorError.
 */
export async function copySnapshots(nodes: NodeSteps, options: CopyOptions): Promise<readonly CopiedShard[]> {
  const id = randomUUID();
  for (let attempt = 1; ; attempt++) {
    const leases: BackupLease[] = [];
    try {
      for (const shard of nodes.shards.all) leases.push(await BackupLease.acquire(nodes, shard, id));
      return await takeAndDownloadSnapshots(leases, options);
    } catch (error) {
      const canRetry = error instanceof LostLeaseError && attempt < maxAttempts;
      if (!canRetry) throw error;
    } finally {
      await Promise.all(leases.map((lease) => lease.end()));
    }
  }
}

interface LeasedSnapshot {
  readonly lease: BackupLease;
  readonly shard: CopiedShard;
}

async function takeAndDownloadSnapshots(
  leases: readonly BackupLease[],
  options: CopyOptions,
): Promise<readonly CopiedShard[]> {
  // No bucket moves until all shards have their snapshots, so each bucket is in exactly one snapshot.
  await Promise.all(leases.map((lease) => lease.waitForBucketMoves()));
  options.onProgress('the leaders write their snapshots');
  const snapshots = await Promise.all(leases.map(takeSnapshot));
  await Promise.all(leases.map((lease) => lease.releaseBuckets()));

  for (const snapshot of snapshots) await downloadSnapshot(snapshot, options);
  return snapshots.map(({ shard }) => shard);
}

async function takeSnapshot(lease: BackupLease): Promise<LeasedSnapshot> {
  const snapshot = await lease.writeSnapshot();
  const files = selectSnapshotFiles(snapshot.files);
  const unknownFile = files.find((name) => !dataFileNamePattern.test(name));
  if (unknownFile !== undefined)
    throw new OperatorError(`The snapshot of ${lease.node} has an unknown kind of file, ${unknownFile}`, [
      'upgrade this package, or see "By hand" in docs/backup.md',
    ]);

  const time = new Date(snapshot.time * 1000).toISOString();
  const shard = { name: lease.shardName, node: lease.node, time, files, shardIndex: snapshot.shardIndex };
  return { lease, shard };
}

async function downloadSnapshot(
  { lease, shard }: LeasedSnapshot,
  { folder, onProgress }: CopyOptions,
): Promise<void> {
  const shardFolder = join(folder, shard.name);
  // An earlier attempt can have left files.
  await rm(shardFolder, { recursive: true, force: true });

  let copiedBytes = 0;
  async function* readWithProgress(name: string): AsyncGenerator<Buffer> {
    for await (const chunk of lease.readFile(name)) {
      copiedBytes += chunk.length;
      onProgress(`${formatMebibytes(copiedBytes)} from ${lease.node}`);
      yield chunk;
    }
  }

  for (const name of shard.files) {
    const path = join(shardFolder, name);
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, readWithProgress(name), { mode: 0o600, flush: true });
  }
}
