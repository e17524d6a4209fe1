import { alignColumns } from '../../base/terminal.js';
import { BucketSet } from '../../shards/bucket-set.js';
import { findBucketProblems, type Manifest } from './manifest.js';

const sum = (numbers: readonly number[]): number => numbers.reduce((total, each) => total + each, 0);

/** What a backup holds, and of when. */
export function describeBackup(manifest: Manifest): string {
  const { tarantool, bucketCount, shards } = manifest;
  const sources = shards.map(({ name, node, time, files, buckets }) => [
    `  ${name}`,
    time,
    `from ${node}`,
    `${(sum(files.map(({ bytes }) => bytes)) / 1e6).toFixed(2)} MB`,
    ...(bucketCount === null ? [] : [`${BucketSet.parse(buckets).size} of ${bucketCount} buckets`]),
  ]);
  const spaces = [...new Set(shards.flatMap(({ rows }) => Object.keys(rows)))].toSorted();
  const counts = spaces.map((space) => [
    `  ${space}`,
    sum(shards.map(({ rows }) => rows[space] ?? 0)).toLocaleString('en'),
  ]);
  return [
    `Snapshots of Tarantool ${tarantool}`,
    ...alignColumns(sources),
    'Rows',
    ...alignColumns(counts),
    ...findBucketProblems(manifest),
  ].join('\n');
}
