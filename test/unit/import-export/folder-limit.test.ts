import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { openFolder } from '../../../src/import-export/folder/folder.js';

async function openFolderOf(fileCount: number) {
  const folder = await mkdtemp(join(tmpdir(), 'folder-'));
  const resources = new AsyncDisposableStack();
  onTestFinished(async () => {
    await resources.disposeAsync();
    await rm(folder, { recursive: true });
  });
  for (let number = 0; number < fileCount; number += 1)
    await writeFile(join(folder, `t${number}.csv`), 'id\n1\n');
  return openFolder(folder, resources, () => {});
}

test('a folder can have 500 files, and far more are refused', async () => {
  expect(await openFolderOf(500)).toHaveLength(500);
  await expect(openFolderOf(2_000)).rejects.toThrow('has 2000 files');
}, 60_000);
