import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { open, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import { messageOf, OperatorError } from '../../base/errors.js';
import { parseJson } from '../../base/json.js';
import { BucketSet } from '../../shards/bucket-set.js';

/** A file of Tarantool, relative to a data directory. */
export const fileName = z.string().regex(/^(\d+\/\d+\/)?\d+\.(snap|vylog|run|index)$/);

/**
 * Leaves out the files of `box.backup.start()` that a snapshot does not need. Since 3.5 it can list `.sortdata`, which only
 * speeds up loading. Since 3.8 it lists the logs after the snapshot, whose writes would undo the check of the buckets.
 */
export const selectSnapshotFiles = (names: readonly string[]): string[] =>
  names.filter((name) => !/\.(xlog|sortdata)$/.test(name));

const shard = z.object({
  /** Also that of its folder. */
  name: z.string().regex(/^\w[\w.-]*$/),
  node: z.string(),
  /** By the clock of that node. */
  time: z.string(),
  /** The hash of the declaration that the node served; absent from backups of version 0.5.0. */
  declaration: z.string().optional(),
  buckets: z.string().regex(/^[\d,-]*$/),
  rows: z.record(z.string(), z.number()),
  files: z.array(z.object({ name: fileName, bytes: z.number(), sha256: z.string() })).min(1),
});

const manifest = z.object({
  format: z.literal(1),
  id: z.string(),
  tarantool: z.string(),
  bucketCount: z.number().nullable(),
  shards: z.array(shard).min(1),
});

/** backup.json, which is written last. */
export type Manifest = z.infer<typeof manifest>;
export type ShardBackup = z.infer<typeof shard>;

export async function writeManifest(folder: string, content: Manifest): Promise<void> {
  await writeFile(join(folder, 'backup.json'), `${JSON.stringify(content, null, 2)}\n`, { flush: true });
  const directory = await open(folder);
  try {
    await directory.sync();
  } finally {
    await directory.close();
  }
}

/** Rejects with OperatorError. */
export async function readManifest(folder: string): Promise<Manifest> {
  const path = join(folder, 'backup.json');
  const text = await readFile(path, 'utf8').catch((error: unknown) => {
    throw new OperatorError(`${folder} is not the folder of a complete backup`, [messageOf(error)]);
  });
  const { data } = manifest.safeParse(parseJson(text));
  if (data !== undefined) return data;
  throw new OperatorError(`${path} is damaged, or from a later version`, [
    'use another backup, or that version',
  ]);
}

export async function measureFile(path: string): Promise<{ bytes: number; sha256: string }> {
  const [hash, stream] = [createHash('sha256'), createReadStream(path)];
  for await (const chunk of stream) hash.update(chunk);
  return { bytes: stream.bytesRead, sha256: hash.digest('hex') };
}

/** Empty if each bucket is in exactly one snapshot. */
export function findBucketProblems({ bucketCount, shards }: Manifest): readonly string[] {
  if (bucketCount === null) return [];
  let missing = BucketSet.range(1, bucketCount);
  const problems: string[] = [];
  for (const { name, buckets } of shards) {
    const own = BucketSet.parse(buckets);
    const repeated = own.difference(missing);
    if (!repeated.isEmpty)
      problems.push(
        `Buckets ${String(repeated)} of ${name} are also in another shard: see BucketsDuplicated in docs/runbook.md`,
      );
    missing = missing.difference(own);
  }
  if (!missing.isEmpty)
    problems.push(`Buckets ${String(missing)} are in no shard: see BucketsMissing in docs/runbook.md`);
  return problems;
}
