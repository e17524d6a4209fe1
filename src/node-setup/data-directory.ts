import { constants } from 'node:fs';
import { access, mkdir, open, readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { OperatorError } from '../base/errors.js';
import type { TarantoolBinary } from './tarantool-binary.js';

type Engine = Pick<TarantoolBinary, 'engine' | 'version'>;

// Data directories are checked before Tarantool starts: with logs but no snapshot it would create a new, empty node under the
// name of the old one. A complete snapshot starts and ends with these bytes. Tarantool writes it as `.inprogress` and renames it,
// so one without its end was damaged later.
const snapshotHead = Buffer.from('SNAP\n');
const snapshotEnd = Buffer.from([0xd5, 0x10, 0xad, 0xed]);

/** Creates missing directories. Rejects with OperatorError. */
export async function createNodeDirectories(dataDir: string, names: readonly string[]): Promise<void> {
  await Promise.all(names.map((name) => mkdir(join(dataDir, name), { recursive: true }))).catch(
    refuseDirectory(dataDir),
  );
}

/** A start with sudo leaves files that belong to root. Rejects with OperatorError. */
export async function checkDataAccess(dataDir: string, names: readonly string[]): Promise<void> {
  const { R_OK, W_OK } = constants;
  const check = async (path: string): Promise<void> => {
    const isDirectory = (await stat(path)).isDirectory();
    // Tarantool only reads and removes its older files.
    await access(path, isDirectory || /\.(?:log|pid)$/.test(path) ? R_OK | W_OK : R_OK);
    if (!isDirectory) return;
    const entries = await readdir(path);
    const used =
      path === dataDir ? entries.filter((name) => [...names, 'gateway.log'].includes(name)) : entries;
    for (const name of used) await check(join(path, name));
  };
  await check(dataDir).catch(refuseDirectory(dataDir));
}

const refuseDirectory =
  (dataDir: string) =>
  (cause: NodeJS.ErrnoException): never => {
    const own =
      cause.code === 'EACCES'
        ? `this user has no permission for ${cause.path}; change its owner (chown -R), or `
        : '';
    const fix = `${own}set DATA_DIR to a writable directory`;
    throw new OperatorError(`Cannot write to the data directory ${dataDir} (${cause.code})`, [fix], {
      cause,
    });
  };

/** The reason why this Tarantool cannot use a data directory, and what to do; null if it can. */
export async function findObstacle(directory: string, { engine, version }: Engine): Promise<string | null> {
  const files = await readdir(directory);
  const newest = files
    .filter((file) => file.endsWith('.snap'))
    .toSorted()
    .at(-1);
  const snapshot = newest === undefined ? null : join(directory, newest);
  const damage = snapshot === null ? describeMissingSnapshot(files) : await describeSnapshot(snapshot);
  if (damage !== null) {
    return (
      `${directory} is damaged: ${damage}. Move it away (mv ${directory} ${directory}.damaged) and start again: ` +
      'the node gets its data from the other nodes'
    );
  }
  const writer = snapshot === null ? null : await readWriter(snapshot);
  if (writer === null || writer.startsWith('2.') === (engine === 'tarantool2')) return null;
  return (
    `${directory} was written by Tarantool ${writer}, which ${version} cannot read: ` +
    'set DATA_DIR to another directory, or TARANTOOL to the other version'
  );
}

/** The version of Tarantool in the header of a snapshot; null without one. */
export async function readWriter(path: string): Promise<string | null> {
  const file = await open(path);
  try {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(512), 0, 512, 0);
    return /^Version: (\d+\.\d+\.\d+)/m.exec(buffer.toString('latin1', 0, bytesRead))?.[1] ?? null;
  } finally {
    await file.close();
  }
}

/** Null for a new directory, which has no files of Tarantool. */
function describeMissingSnapshot(files: readonly string[]): string | null {
  if (files.some((file) => file.endsWith('.xlog'))) return 'it has logs (*.xlog) but no snapshot (*.snap)';
  if (files.some((file) => file.endsWith('.snap.inprogress')))
    return 'its first snapshot is incomplete (*.snap.inprogress)';
  return null;
}

async function describeSnapshot(path: string): Promise<string | null> {
  const { size } = await stat(path);
  if (size === 0) return `the snapshot ${path} is empty`;
  const file = await open(path);
  try {
    const head = Buffer.alloc(snapshotHead.length);
    const end = Buffer.alloc(snapshotEnd.length);
    await file.read(head, 0, head.length, 0);
    await file.read(end, 0, end.length, Math.max(0, size - end.length));
    if (!head.equals(snapshotHead)) return `${path} is not a snapshot`;
    return end.equals(snapshotEnd) ? null : `the snapshot ${path} is incomplete`;
  } finally {
    await file.close();
  }
}
