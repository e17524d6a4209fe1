import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { OperatorError } from '../../../base/errors.js';
import type { NodeSteps } from '../../node-steps.js';
import {
  type ArchiveManifest,
  formatFileTime,
  getManifestPath,
  getWorkRoot,
  isArchive,
  listFolder,
  publishFile,
  publishJsonFile,
  readArchiveManifest,
} from './layout.js';

/** What an empty volume has, and what an interrupted creation leaves. */
const harmlessNames = new Set(['lost+found', '.gitignore', '.work']);

/** Reads an archive, or creates it if the folder is missing or empty. Rejects with OperatorError if the folder has anything else. */
export async function openArchive(folder: string, nodes: NodeSteps): Promise<ArchiveManifest> {
  if (!isArchive(folder)) await createArchive(folder, { format: 1, homeShard: await findHomeShard(nodes) });
  const manifest = await readArchiveManifest(folder);
  // A copy of an archive lacks this folder.
  await createWorkRoot(folder);
  await ensureId(folder);
  return manifest;
}

/** The folder of an archive can be a volume that others may read, so the folders with data are private themselves. */
const createWorkRoot = (folder: string) => mkdir(getWorkRoot(folder), { recursive: true, mode: 0o700 });

/** The id begins with the date, so that a listing of copies has the newest last. An existing archive can lack its id. */
async function ensureId(folder: string): Promise<void> {
  const path = join(folder, 'archive.id');
  if (!existsSync(path))
    await publishFile(path, `${formatFileTime(Date.now())}-${randomBytes(4).toString('hex')}`);
}

async function findHomeShard(nodes: NodeSteps): Promise<ArchiveManifest['homeShard']> {
  for (const shard of nodes.shards.all) {
    const { result } = await nodes.runOnLeader(shard, 'archive.identify');
    if (result.isHome) return { name: shard.name, dataId: result.dataId };
  }
  throw new OperatorError('No shard has the first bucket', [
    'wait until `employee-gateway topology` shows the buckets, and repeat the command',
  ]);
}

async function createArchive(folder: string, manifest: ArchiveManifest): Promise<void> {
  const names = await listFolder(folder);
  if (names.some((name) => !harmlessNames.has(name)))
    throw new OperatorError(`${folder} has files, but is no archive`, ['name a new or empty folder']);

  await createWorkRoot(folder);
  // Keeps the data out of Git, even if the project's .gitignore does not list this folder.
  await writeFile(join(folder, '.gitignore'), '*\n');
  await publishJsonFile(getManifestPath(folder), manifest);
}
