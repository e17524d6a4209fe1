/*
 * Lets other commands find the running `start` of their project. `start` keeps a record in the project's default data directory, which a
 * command finds without any setting. The record has no secrets.
 */
import { mkdir, readFile, rm, rmdir, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { z } from 'zod';
import { parseJson } from '../base/json.js';
import { findNearestProject } from '../config/project-config.js';
import type { Settings } from '../config/settings.js';
import { chooseDefaultDataDir } from '../config/variables.js';
import { holdsDirectoryLock } from './locks.js';

const recordSchema = z.object({
  /** Where the record was written. A copy of the project also has a copy of the record, which must not lead to the original. */
  path: z.string(),
  pid: z.int().positive(),
  variables: z.object({ DATA_DIR: z.string(), TARANTOOL: z.string().optional() }),
});

type StartRecord = z.infer<typeof recordSchema>;

/** Records that this process runs the nodes of the project, until `releases` is disposed. The data directory must be locked. */
export async function recordRunningStart(
  { dataDir, tarantool }: Settings,
  releases: AsyncDisposableStack,
): Promise<void> {
  const path = await findRecordPath();
  const variables = { DATA_DIR: dataDir, TARANTOOL: tarantool ?? undefined };
  const record: StartRecord = { path, pid: process.pid, variables };
  try {
    await mkdir(dirname(path), { recursive: true, mode: 0o700 });
    await writeFile(path, JSON.stringify(record), { mode: 0o600 });
  } catch {
    // A read-only project can run with another DATA_DIR. Its commands then say which settings they lack.
    return;
  }

  releases.defer(async () => {
    await rm(path, { force: true });
    // Succeeds only if the data is elsewhere, so that the folder is empty.
    await rmdir(dirname(path)).catch(() => {});
  });
}

/** Resolves to the settings with which `start` runs the project of the working directory; null if it does not run. */
export async function findRunningStart(): Promise<StartRecord['variables'] | null> {
  const path = await findRecordPath();
  const record = await readOwnRecord(path).catch(() => null);
  if (record?.path !== path) return null;

  // A killed process leaves its record behind.
  const isRunning = await holdsDirectoryLock(record.pid, record.variables.DATA_DIR);
  return isRunning ? record.variables : null;
}

/** Resolves to null for the file of another user, because a record names a program that commands run. */
async function readOwnRecord(path: string): Promise<StartRecord | null> {
  const { uid } = await stat(path);
  if (uid !== process.getuid?.()) return null;
  return recordSchema.parse(parseJson(await readFile(path, 'utf8')));
}

async function findRecordPath(): Promise<string> {
  const cwd = process.cwd();
  const project = await findNearestProject(cwd);
  return join(chooseDefaultDataDir(cwd, project.path), 'start.json');
}
