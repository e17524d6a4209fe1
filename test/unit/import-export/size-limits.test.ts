import { mkdtemp, rm, truncate, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { readBatches } from '../../../src/import-export/import/batches.js';
import { openUnchangedFile } from '../../../src/import-export/import/source.js';

test.each([
  { rowCount: 500, sizes: [500] },
  { rowCount: 5_001, sizes: [...Array.from({ length: 10 }, () => 500), 1] },
])('a batch has at most 500 rows, of a file with $rowCount', async ({ rowCount, sizes }) => {
  async function* rows() {
    yield Array.from({ length: rowCount }, (_, index) => ({
      line: index + 2,
      values: [index],
      problems: [],
    }));
  }
  const found: number[] = [];
  for await (const batch of readBatches({ rows })) found.push(batch.length);
  expect(found).toEqual(sizes);
});

test('a file of 256 MiB is read to its end, and a far larger one is refused', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'size-limits-'));
  const resources = new AsyncDisposableStack();
  onTestFinished(async () => {
    await resources.disposeAsync();
    await rm(folder, { recursive: true });
  });
  const path = join(folder, 'sparse.csv');
  await writeFile(path, 'id\n');

  await truncate(path, 256 * 2 ** 20);
  const readChunks = await openUnchangedFile(path, resources);
  let bytes = 0;
  for await (const chunk of readChunks()) bytes += chunk.length;
  expect(bytes).toBe(256 * 2 ** 20);

  await truncate(path, 4 * 2 ** 30);
  await expect(openUnchangedFile(path, resources)).rejects.toThrow('256 MiB at most');
}, 60_000);
