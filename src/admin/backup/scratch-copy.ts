import { createReadStream } from 'node:fs';
import { mkdir, mkdtemp, open, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join, normalize } from 'node:path';
import { z } from 'zod';
import { getErrorMessage, OperatorError } from '../../base/errors.js';
import { asObject } from '../../base/json.js';
import { backupComparisonSchema } from './comparison.js';
import { measureFile, selectSnapshotFiles, type ShardBackup } from './manifest.js';
import type { ClusterDefinition } from '../../config/cluster-config.js';
import { compileStoredSources } from '../release/upgrade.js';
import { spaceLayoutSchema, storedSourceSchema } from '../steps/step-results.js';
import type { UpgradeRequest } from '../steps/step-table.js';
import type { TarantoolBinary } from '../../node-setup/tarantool-binary.js';
import { getMemoryLimit, runScript, type ScriptOptions } from './tarantool-script.js';
import type { RestoreTarget } from './targets.js';

/*
 * Opens one shard of a backup in a temporary (scratch) directory, with a Tarantool process that runs backup/open.lua. This verifies a
 * backup, or prepares its restore, without changing the original files.
 */

export interface OpenBackupOptions extends ScriptOptions {
  /** The folder of the backup, or the path of a single snapshot file. */
  readonly folder: string;
}

interface OpenShardOptions extends OpenBackupOptions {
  readonly scratch: string;
}

interface RestoreShardOptions extends OpenShardOptions {
  readonly cluster: ClusterDefinition;
  /** The replica set to rewrite the data for. */
  readonly target: RestoreTarget;
}

type ShardToOpen = Pick<ShardBackup, 'name' | 'files' | 'time' | 'declaration'> & {
  /** The name or id of the index that finds rows by their bucket. If given, rows of buckets that have moved away are not counted. */
  shardIndex?: string | number;
};

/** The output of backup/open.lua. `comparison`, `layouts` and `nextIds` are filled only with a target. */
const openedShardSchema = z.object({
  /** The number of rows, by the name of the space. */
  rows: z.record(z.string(), z.number()),
  buckets: z.array(z.number()),
  files: z.array(z.string().transform((path) => normalize(path))).transform(selectSnapshotFiles),
  /** The key `spaces` of config.yaml as JSON; absent if the data has no stored declaration. */
  declaration: z.string().optional(),
  /** The key `access` of that config.yaml; absent if the file had none. */
  access: z.unknown().optional(),
  comparison: backupComparisonSchema.optional(),
  layouts: z.array(spaceLayoutSchema).optional(),
  nextIds: z.array(z.object({ space: z.string(), id: z.string().optional() })).default([]),
});
export type OpenedShard = z.infer<typeof openedShardSchema>;

const upgradeNeedSchema = z.object({ sourcesToUpgrade: z.array(storedSourceSchema).optional() });

/** True for a backup that was made by hand: a single snapshot file, whose name has 20 digits, without a manifest. */
export const isBareSnapshot = (path: string): boolean => /(^|\/)\d{20}\.snap$/.test(path);

/** @throws OperatorError unless the binary has the same major version as the Tarantool that has written the files */
export function assertSameMajorVersion({ path, version }: TarantoolBinary, writerVersion: string): void {
  if (parseInt(version) === parseInt(writerVersion)) return;
  throw new OperatorError(`The data is of Tarantool ${writerVersion}, but ${path} is ${version}`, [
    'install that version on this machine, and set TARANTOOL to its path',
  ]);
}

/** Runs `use` with a temporary directory. Failures of the file system become an OperatorError. */
export async function withScratch<T>(use: (scratch: string) => Promise<T>): Promise<T> {
  const scratch = await mkdtemp(join(tmpdir(), 'backup-')).catch(explainFileError);
  try {
    return await use(scratch).catch(explainFileError);
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

/** Throws an error of the file system as an OperatorError, and any other error unchanged. */
export function explainFileError(cause: unknown): never {
  if (asObject(cause)['syscall'] === undefined) throw cause;
  throw new OperatorError('Cannot read or write a file', [getErrorMessage(cause)], { cause });
}

/** Checks the files of a shard, copies them to `scratch`/SHARD, and has Tarantool read all of their rows. Rejects with OperatorError. */
export async function openShard(shard: ShardToOpen, options: OpenShardOptions): Promise<OpenedShard> {
  return openedShardSchema.parse(await runOpenScript(shard, options));
}

/** Like `openShard`, but the resulting `files` belong to the target, and have its declaration. */
export async function convertShard(shard: ShardToOpen, options: RestoreShardOptions): Promise<OpenedShard> {
  const output = await runOpenScript(shard, options);
  const { sourcesToUpgrade } = upgradeNeedSchema.parse(output);
  if (sourcesToUpgrade === undefined) return openedShardSchema.parse(output);

  // The backup is of an earlier release, whose declarations must be compiled here.
  await rm(join(options.scratch, shard.name), { recursive: true });
  const upgrade = await compileStoredSources(sourcesToUpgrade, options.cluster);
  return openedShardSchema.parse(await runOpenScript(shard, { ...options, upgrade }));
}

async function runOpenScript(
  shard: ShardToOpen,
  options: OpenShardOptions & { readonly target?: RestoreTarget; readonly upgrade?: UpgradeRequest },
): Promise<unknown> {
  const { target, upgrade } = options;
  const writerUuid = await copyToScratch(shard, options);

  const request = {
    memory: getMemoryLimit(),
    shardIndex: shard.shardIndex,
    // The time of a single snapshot file is unknown.
    time: shard.time === '' ? undefined : Date.parse(shard.time) / 1000,
    // The data can record several versions of the declared spaces, each with a hash. The script must find the version that was in
    // use, and gets two hints: the hash in the manifest, and the hash of the target's config.yaml.
    likelyHashes: [shard.declaration, target?.declaration.hash].filter((hash) => hash !== undefined),
    // `source` is the node that has written the snapshot.
    target: target && { ...target, source: writerUuid },
    upgrade,
  };
  const folder = join(options.scratch, shard.name);
  const script = { name: 'backup/open.lua', folder, request, subject: `the backup of ${shard.name}` };
  return JSON.parse(await runScript(script, options));
}

/**
 * Verifies the checksums and copies the files; with a target, the copies get the UUID of its first member. Resolves to the UUID of the
 * node that has written the snapshot.
 */
async function copyToScratch(
  shard: ShardToOpen,
  { folder, scratch, target }: OpenShardOptions & { readonly target?: RestoreTarget },
): Promise<string | undefined> {
  let writerUuid: string | undefined;
  for (const { name, sha256 } of shard.files) {
    const path = isBareSnapshot(folder) ? folder : join(folder, shard.name, name);
    const actual = await measureFile(path);
    if (actual.sha256 !== sha256)
      throw new OperatorError(`${path} is damaged`, [
        'its checksum has changed. Use another copy, or another backup',
      ]);

    const to = join(scratch, shard.name, name);
    const originalUuid = await copyDataFile(path, { to, uuid: target?.members[0]?.uuid });
    if (name.endsWith('.snap')) writerUuid = originalUuid;
  }
  return writerUuid;
}

/** A data file begins with a text header, which has the line `Instance: UUID` within this many bytes. */
const headerBytes = 512;
const uuidInHeader = /(?<=^Instance: )[\da-f-]{36}$/m;

/**
 * Copies a data file, and writes `uuid`, if given, into the header of the copy. A node takes its UUID from that header, which has no
 * checksum. Resolves to the UUID in the original, or undefined if the header has none.
 */
export async function copyDataFile(
  from: string,
  { to, uuid }: { to: string; uuid: string | undefined },
): Promise<string | undefined> {
  await mkdir(dirname(to), { recursive: true });
  await writeFile(to, createReadStream(from), { mode: 0o600 });

  const file = await open(to, 'r+');
  try {
    const { buffer } = await file.read(Buffer.alloc(headerBytes), 0, headerBytes, 0);
    const found = uuidInHeader.exec(buffer.toString('latin1'));
    if (found !== null && uuid !== undefined) await file.write(uuid, found.index);
    await file.sync();
    return found?.[0];
  } finally {
    await file.close();
  }
}
