import { randomUUID } from 'node:crypto';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { OperatorError } from '../../base/errors.js';
import { readBackup } from '../../admin/backup/restore-nodes.js';
import { checkEngine, openShard, withScratch } from '../../admin/backup/scratch-copy.js';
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
import { BucketSet } from '../../shards/bucket-set.js';
import { nodesOf } from '../../shards/observed-shards.js';
import type { Arguments } from '../command.js';
import { asOperator, type Operator } from '../admin-connection.js';
import { type LocalFiles, withLocalFiles } from './local-files.js';

type Files = LocalFiles & { readonly scratch: string };

/** `employee-gateway backup`. Resolves to the exit code. */
export const backup = (signal: AbortSignal, args: Arguments): Promise<number> =>
  withLocalFiles(signal, args, (local) =>
    withScratch((scratch) => {
      const files = { ...local, scratch };
      if (args.options.includes('--declaration')) return printDeclaration(files);
      if (args.options.includes('--verify')) return verify(files);
      return asOperator(signal, args, (operator) => create(operator, files));
    }),
  );

async function create({ nodes, configuration: { cluster } }: Operator, local: Files): Promise<number> {
  const { folder, terminal } = local;
  const statuses = nodesOf(nodes.shards).flatMap(({ status }) => status ?? []);
  const older = statuses.find(({ writable, declaration }) => writable && declaration === undefined);
  if (older !== undefined)
    throw new OperatorError(`${older.name} runs an older version of the package`, [
      'see "By hand" in docs/backup.md',
    ]);
  const tarantool = statuses[0]?.version.split('-')[0] ?? local.tarantool.version;
  checkEngine(local.tarantool, tarantool);
  await mkdir(dirname(folder), { recursive: true });
  await mkdir(folder, { mode: 0o700 }).catch((error: NodeJS.ErrnoException) => {
    throw error.code === 'EEXIST' ? new OperatorError(`${folder} exists`, ['name a new folder']) : error;
  });
  try {
    // Also for projects whose own .gitignore does not know the folder.
    await writeFile(join(folder, '.gitignore'), '*\n');
    const shards = [];
    for (const copied of await terminal.during('Copying snapshots', copySnapshots(nodes, folder))) {
      const declaration = statuses.find(({ name }) => name === copied.node)?.declaration?.hash;
      const shard = await terminal.during(`Verifying ${copied.name}`, inspect(copied, local));
      shards.push({ ...shard, declaration });
    }
    const manifest: Manifest = {
      format: 1,
      id: randomUUID(),
      tarantool,
      bucketCount: cluster.bucketCount,
      shards,
    };
    await writeManifest(folder, manifest);
    return report(manifest, local);
  } catch (error) {
    await rm(folder, { recursive: true });
    throw error;
  }
}

async function inspect({ shardIndex, ...shard }: CopiedShard, local: Files): Promise<ShardBackup> {
  const files = [];
  for (const name of shard.files)
    files.push({ name, ...(await measureFile(join(local.folder, shard.name, name))) });
  const { rows, buckets } = await openShard({ ...shard, files, shardIndex }, local);
  return { ...shard, files, rows, buckets: String(BucketSet.of(buckets)) };
}

async function verify(local: Files): Promise<number> {
  const manifest = await readManifest(local.folder);
  checkEngine(local.tarantool, manifest.tarantool);
  for (const shard of manifest.shards)
    await local.terminal.during(`Verifying ${shard.name}`, openShard(shard, local));
  return report(manifest, local);
}

async function printDeclaration(local: Files): Promise<number> {
  const { shards, tarantool } = await readBackup(local.folder);
  checkEngine(local.tarantool, tarantool);
  const [first] = shards;
  const declaration = first && (await openShard(first, local)).declaration;
  if (declaration === undefined)
    throw new OperatorError(`${local.folder} has no declaration`, [
      'nodes store it since version 0.5.0. Take the config.yaml of that time from version control',
    ]);
  local.terminal.say(formatDeclaration(declaration));
  return 0;
}

/** The backup of a cluster with wrong buckets is kept: it is the first step of the repair. */
function report(manifest: Manifest, { folder, terminal }: Files): number {
  const isWhole = findBucketProblems(manifest).length === 0;
  terminal.say(describeBackup(manifest));
  terminal.say(
    isWhole ? `Verified ${folder}` : `${folder} can be read, but a restored cluster would have these faults`,
  );
  return isWhole ? 0 : 1;
}
