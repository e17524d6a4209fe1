import { copyFile, mkdir, readdir } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { expect } from 'vitest';
import { getFailureFolder } from './setup/failure-folder.js';

/** Call this before you remove a directory with nodes. It copies their logs to where they stay if the test file fails. */
export async function keepLogs(directory: string): Promise<void> {
  const { testPath } = expect.getState();
  if (testPath === undefined) throw new Error('No test file is running');
  const folder = join(getFailureFolder(testPath), basename(directory));
  for (const log of await findLogs(directory)) {
    await mkdir(dirname(join(folder, log)), { recursive: true });
    await copyFile(join(directory, log), join(folder, log));
  }
}

/** Resolves to relative paths. Follows no link, and skips a folder that a running node has just removed. */
async function findLogs(directory: string, below = ''): Promise<readonly string[]> {
  const entries = await readdir(join(directory, below), { withFileTypes: true }).catch(() => []);
  const logs: string[] = [];
  for (const entry of entries) {
    const path = join(below, entry.name);
    if (entry.isFile() && entry.name.endsWith('.log')) logs.push(path);
    else if (entry.isDirectory() && entry.name !== 'node_modules')
      logs.push(...(await findLogs(directory, path)));
  }
  return logs;
}
