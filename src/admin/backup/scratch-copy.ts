import { execFile } from 'node:child_process';
import { createReadStream } from 'node:fs';
import { mkdir, mkdtemp, open, rm, writeFile } from 'node:fs/promises';
import { tmpdir, totalmem } from 'node:os';
import { dirname, join, normalize, resolve } from 'node:path';
import { promisify } from 'node:util';
import { z } from 'zod';
import { messageOf, OperatorError } from '../../base/errors.js';
import { asObject } from '../../base/json.js';
import { comparison } from './comparison.js';
import { measureFile, selectSnapshotFiles, type ShardBackup } from './manifest.js';
import { layout } from '../release/plan.js';
import { forNodes, ownApplication } from '../../node-setup/node-command.js';
import type { TarantoolBinary } from '../../node-setup/tarantool-binary.js';
import type { Target } from './targets.js';

export interface Opening {
  /** Of the backup. */
  readonly folder: string;
  readonly tarantool: TarantoolBinary;
  readonly signal: AbortSignal;
}

/** Enough to load all rows that fit into the memory of a machine. */
const timeoutMs = 3_600_000;

const content = z.object({
  rows: z.record(z.string(), z.number()),
  buckets: z.array(z.number()),
  files: z.array(z.string().transform((path) => normalize(path))).transform(selectSnapshotFiles),
  /** `spaces` of config.yaml as JSON; absent from the data of versions before 0.5.0. */
  declaration: z.string().optional(),
  /** Only with a target, like `layouts` and `nextIds`. */
  comparison: comparison.optional(),
  layouts: z.array(layout).optional(),
  nextIds: z.array(z.object({ space: z.string(), id: z.string().optional() })).default([]),
});

/** A backup that was made by hand is one file, without a manifest. */
export const isBareSnapshot = (path: string): boolean => /(^|\/)\d{20}\.snap$/.test(path);

/** @throws OperatorError unless this Tarantool can open the files of that version */
export function checkEngine({ path, version }: TarantoolBinary, writer: string): void {
  if (parseInt(version) === parseInt(writer)) return;
  throw new OperatorError(`The data is of Tarantool ${writer}, but ${path} is ${version}`, [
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

export function explainFileError(cause: unknown): never {
  if (asObject(cause)['syscall'] === undefined) throw cause;
  throw new OperatorError('Cannot read or write a file', [messageOf(cause)], { cause });
}

/**
 * Checks the files of a shard, copies them to `scratch`/SHARD, and has Tarantool read all of their rows. With a target, the
 * resulting `files` belong to that replica set. Rejects with OperatorError.
 */
export async function openShard(
  shard: Pick<ShardBackup, 'name' | 'files' | 'time' | 'declaration'> & { shardIndex?: string | number },
  { folder, tarantool, signal, scratch, target }: Opening & { scratch: string; target?: Target },
): Promise<z.infer<typeof content>> {
  const cwd = join(scratch, shard.name);
  let source: string | undefined;
  for (const { name, sha256 } of shard.files) {
    const path = isBareSnapshot(folder) ? folder : join(folder, shard.name, name);
    if ((await measureFile(path)).sha256 !== sha256)
      throw new OperatorError(`${path} is damaged`, [
        'its checksum has changed. Use another copy, or another backup',
      ]);
    const writer = await copyDataFile(path, { to: join(cwd, name), uuid: target?.members[0]?.uuid });
    if (name.endsWith('.snap')) source = writer;
  }
  const options = {
    cwd,
    env: forNodes(process.env),
    signal,
    timeout: timeoutMs,
    killSignal: 9,
    maxBuffer: 2 ** 26,
  };
  const running = promisify(execFile)(
    resolve(tarantool.path),
    [join(ownApplication, 'backup/open.lua')],
    options,
  );
  // Tarantool only reserves this memory.
  const request = {
    memory: Math.floor(totalmem() * 0.9),
    shardIndex: shard.shardIndex,
    time: shard.time === '' ? undefined : Date.parse(shard.time) / 1000,
    likelyHashes: [shard.declaration, target?.declarationHash].filter((hash) => hash !== undefined),
    target: target && { ...target, source },
  };
  running.child.stdin?.on('error', () => {}).end(JSON.stringify(request));
  const { stdout } = await running.catch((cause: Error & { stderr?: string }) => {
    signal.throwIfAborted();
    const lines = (cause.stderr || cause.message).trim().split('\n').slice(-5);
    throw new OperatorError(`Tarantool cannot open the backup of ${shard.name}`, lines, { cause });
  });
  return content.parse(JSON.parse(stdout));
}

/** A node takes its UUID from the headers of its files, which have no checksum. Resolves to the UUID in the original. */
export async function copyDataFile(
  from: string,
  { to, uuid }: { to: string; uuid: string | undefined },
): Promise<string | undefined> {
  await mkdir(dirname(to), { recursive: true });
  await writeFile(to, createReadStream(from), { mode: 0o600 });
  const file = await open(to, 'r+');
  try {
    const { buffer } = await file.read(Buffer.alloc(512), 0, 512, 0);
    const found = /(?<=^Instance: )[\da-f-]{36}$/m.exec(buffer.toString('latin1'));
    if (found !== null && uuid !== undefined) await file.write(uuid, found.index);
    await file.sync();
    return found?.[0];
  } finally {
    await file.close();
  }
}
