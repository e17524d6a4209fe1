import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { open, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import { getErrorMessage, OperatorError } from '../../base/errors.js';
import { parseJson } from '../../base/json.js';
import { BucketSet } from '../../shards/bucket-set.js';

/* A backup is a folder with the data files of each shard in a subfolder, and a manifest, backup.json, that describes them. */

/** The path of a Tarantool data file, relative to a data directory. The files of vinyl are in the folders SPACE_ID/INDEX_ID. */
export const dataFileNamePattern = /^(\d+\/\d+\/)?\d+\.(snap|vylog|run|index)$/;

/**
 * Leaves out the files of `box.backup.start()` that a snapshot does not need. Since Tarantool 3.5 it can list `.sortdata`, which only
 * speeds up loading. Since 3.8 it also lists the logs (`.xlog`) after the snapshot. These logs can contain moves of buckets between
 * shards, and replaying such a move could leave a bucket in two shards of the backup, or in no shard.
 */
export const selectSnapshotFiles = (names: readonly string[]): string[] =>
  names.filter((name) => !/\.(xlog|sortdata)$/.test(name));

export const dataFileSchema = z.object({
  name: z.string().regex(dataFileNamePattern),
  bytes: z.number(),
  sha256: z.string(),
});

/** The name of a shard, and of its subfolder. The pattern excludes paths. */
export const shardNameSchema = z.string().regex(/^\w[\w.-]*$/);

const shardSchema = z.object({
  name: shardNameSchema,
  /** The leader that has written the snapshot. */
  node: z.string(),
  /** The time of the snapshot, by the clock of the leader. */
  time: z.string(),
  /** The hash of the declared spaces that the node served. A manifest can lack it. */
  declaration: z.string().optional(),
  /** The buckets of the shard, as ranges such as `1-1500,1502`. Empty without sharding. */
  buckets: z.string().regex(/^[\d,-]*$/),
  /** The number of rows, by the name of the space. */
  rows: z.record(z.string(), z.number()),
  files: z.array(dataFileSchema).min(1),
});

const manifestSchema = z.object({
  format: z.literal(1),
  id: z.string(),
  /** The version of Tarantool that has written the files. */
  tarantool: z.string(),
  /** The number of buckets in the cluster. Null without sharding. */
  bucketCount: z.number().nullable(),
  shards: z.array(shardSchema).min(1),
});

/** The content of backup.json. That file is written last, so a folder that has it is a complete backup. */
export type BackupManifest = z.infer<typeof manifestSchema>;
export type ShardBackup = z.infer<typeof shardSchema>;

/** Writes backup.json, and flushes both the file and its directory entry to the disk. */
export async function writeManifest(folder: string, content: BackupManifest): Promise<void> {
  await writeFile(join(folder, 'backup.json'), `${JSON.stringify(content, null, 2)}\n`, { flush: true });
  await flushToDisk(folder);
}

/** Makes the content of a file, or the entries of a folder, survive a power failure. */
export async function flushToDisk(path: string): Promise<void> {
  const handle = await open(path);
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}

/** Reads backup.json. Rejects with OperatorError if the file is missing or invalid. */
export async function readManifest(folder: string): Promise<BackupManifest> {
  const path = join(folder, 'backup.json');
  const text = await readFile(path, 'utf8').catch((error: unknown) => {
    throw new OperatorError(`${folder} is not the folder of a complete backup`, [getErrorMessage(error)]);
  });

  const { data } = manifestSchema.safeParse(parseJson(text));
  if (data !== undefined) return data;
  throw new OperatorError(`${path} is damaged, or from a later version`, [
    'use another backup, or that version',
  ]);
}

export async function measureFile(path: string): Promise<{ bytes: number; sha256: string }> {
  const hash = createHash('sha256');
  const stream = createReadStream(path);
  for await (const chunk of stream) hash.update(chunk);
  return { bytes: stream.bytesRead, sha256: hash.digest('hex') };
}

/** Reports the buckets that are in several snapshots, or in no snapshot. */
export function findBucketProblems({ bucketCount, shards }: BackupManifest): readonly string[] {
  if (bucketCount === null) return [];

  // Each shard takes its buckets out of this set. A bucket that is already gone belongs to an earlier shard, too.
  let unclaimed = BucketSet.range(1, bucketCount);
  const problems: string[] = [];
  for (const { name, buckets } of shards) {
    const shardBuckets = BucketSet.parse(buckets);
    const repeated = shardBuckets.difference(unclaimed);
    if (!repeated.isEmpty)
      problems.push(
        `Buckets ${String(repeated)} of ${name} are also in another shard: see BucketsDuplicated in docs/runbook.md`,
      );
    unclaimed = unclaimed.difference(shardBuckets);
  }

  if (!unclaimed.isEmpty)
    problems.push(`Buckets ${String(unclaimed)} are in no shard: see BucketsMissing in docs/runbook.md`);
  return problems;
}
