import { alignColumns } from '../../base/terminal.js';
import { BucketSet } from '../../shards/bucket-set.js';
import { findBucketProblems, type BackupManifest, type ShardBackup } from './manifest.js';

const sum = (numbers: readonly number[]): number => numbers.reduce((total, value) => total + value, 0);

/** Summarizes a backup for the terminal: the snapshot of each shard, the number of rows in each space, and any problems. */
export function describeBackup(manifest: BackupManifest): string {
  const { tarantool, bucketCount, shards } = manifest;
  const snapshotTable = shards.map((shard) => describeSnapshot(shard, bucketCount));

  const spaceNames = new Set(shards.flatMap(({ rows }) => Object.keys(rows)));
  const rowCountTable = [...spaceNames].toSorted().map((space) => {
    const rowCount = sum(shards.map(({ rows }) => rows[space] ?? 0));
    return [`  ${space}`, rowCount.toLocaleString('en')];
  });

  return [
    `Snapshots of Tarantool ${tarantool}`,
    ...alignColumns(snapshotTable),
    'Rows',
    ...alignColumns(rowCountTable),
    ...findBucketProblems(manifest),
  ].join('\n');
}

/** Returns the table cells for one shard. `bucketCount` is null without sharding. */
function describeSnapshot(shard: ShardBackup, bucketCount: number | null): string[] {
  const megabytes = sum(shard.files.map(({ bytes }) => bytes)) / 1e6;
  const cells = [`  ${shard.name}`, shard.time, `from ${shard.node}`, `${megabytes.toFixed(2)} MB`];
  if (bucketCount !== null) cells.push(`${BucketSet.parse(shard.buckets).size} of ${bucketCount} buckets`);
  return cells;
}
