import { mkdir, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { OperatorError } from '../../../base/errors.js';
import { flushToDisk } from '../manifest.js';
import { OtherClusterError } from './archiver.js';
import {
  type ArchiveManifest,
  getManifestPath,
  isArchive,
  listFolder,
  readArchiveManifest,
} from './layout.js';

const draftName = 'archive.json.inprogress';

/**
 * Reads the archive of this replica set, or creates it if the folder is missing or empty. Rejects with OperatorError if the folder has
 * anything else.
 */
export async function openArchive(folder: string, shard: ArchiveManifest['shard']): Promise<ArchiveManifest> {
  if (!isArchive(folder)) await createArchive(folder, { format: 1, shard });

  const manifest = await readArchiveManifest(folder);
  if (manifest.shard.uuid !== shard.uuid) throw new OtherClusterError(folder);
  return manifest;
}

async function createArchive(folder: string, manifest: ArchiveManifest): Promise<void> {
  // What an empty volume has, and what an interrupted creation leaves.
  const harmlessNames = ['lost+found', '.gitignore', '.work', manifest.shard.name, draftName];
  const names = await listFolder(folder);
  if (names.some((name) => !harmlessNames.includes(name)))
    throw new OperatorError(`${folder} has files, but is no archive`, ['name a new or empty folder']);

  // The folder can be a volume that others may read, so the folders with data are private themselves.
  for (const name of [manifest.shard.name, '.work'])
    await mkdir(join(folder, name), { recursive: true, mode: 0o700 });
  // Keeps the data out of Git, even if the project's .gitignore does not list this folder.
  await writeFile(join(folder, '.gitignore'), '*\n');
  await writeFile(join(folder, draftName), `${JSON.stringify(manifest, null, 2)}\n`, { flush: true });
  await rename(join(folder, draftName), getManifestPath(folder));
  await flushToDisk(folder);
}
