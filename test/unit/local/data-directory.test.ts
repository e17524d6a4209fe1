import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { findDataDirectoryProblem } from '../../../src/node-setup/data-directory.js';

const complete = Buffer.concat([Buffer.from('SNAP\n0.13\n\n'), Buffer.from([0xd5, 0x10, 0xad, 0xed])]);
const cut = complete.subarray(0, -1);

let directory: string;
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'data-directory-'));
});
afterEach(() => rm(directory, { recursive: true }));

const debian = { engine: 'tarantool2', version: '2.6.0' } as const;
const production = { engine: 'tarantool3', version: '3.3.0' } as const;

async function obstacleFor(
  engine: typeof debian | typeof production,
  files: Readonly<Record<string, Buffer | string>>,
): Promise<string | null> {
  for (const [name, content] of Object.entries(files)) await writeFile(join(directory, name), content);
  return findDataDirectoryProblem(directory, engine);
}

describe('a data directory is valid', () => {
  test.each<[string, Record<string, Buffer | string>]>([
    ['when it is empty', {}],
    ['when it has a log of the process, but no data', { 'node.log': 'text', 'election.json': '{}' }],
    ['when its newest snapshot is complete', { '00.snap': cut, '09.snap': complete, '09.xlog': '' }],
    ['when a later snapshot was being written', { '09.snap': complete, '12.snap.inprogress': '' }],
  ])('%s', async (_, files) => {
    expect(await obstacleFor(debian, files)).toBeNull();
  });
});

describe('a data directory is damaged', () => {
  test.each<[string, Record<string, Buffer | string>, string]>([
    ['with logs alone', { '00.xlog': 'XLOG\n' }, 'it has logs (*.xlog) but no snapshot (*.snap)'],
    [
      'with an unfinished first snapshot',
      { '00.snap.inprogress': complete },
      'its first snapshot is incomplete',
    ],
    ['with an empty snapshot', { '00.snap': '' }, '00.snap is empty'],
    ['with an incomplete newest snapshot', { '00.snap': complete, '09.snap': cut }, '09.snap is incomplete'],
    ['with another file in place of a snapshot', { '00.snap': 'text' }, '00.snap is not a snapshot'],
    ['with a snapshot of one byte', { '00.snap': 'S' }, '00.snap is not a snapshot'],
  ])('%s', async (_, files, damage) => {
    const problem = await obstacleFor(debian, files);
    expect(problem).toContain(damage);
    expect(problem).toContain(`Move it away (mv ${directory} ${directory}.damaged)`);
  });
});

const writtenBy = (version: string) =>
  Buffer.concat([Buffer.from(`SNAP\n0.13\nVersion: ${version}-0-gabc\n\n`), complete.subarray(-4)]);

describe('data of another engine', () => {
  test.each([
    [debian, '3.3.0'],
    [production, '2.6.0'],
  ] as const)('is rejected: %o', async (engine, writer) => {
    const problem = await obstacleFor(engine, { '09.snap': writtenBy(writer) });
    expect(problem).toContain(`was written by Tarantool ${writer}, which ${engine.version} cannot read`);
    expect(problem).toContain('set DATA_DIR');
  });

  test.each([
    [debian, '2.6.0'],
    [production, '3.2.1'],
  ] as const)('includes no version of the same engine: %o', async (engine, writer) => {
    expect(await obstacleFor(engine, { '09.snap': writtenBy(writer) })).toBeNull();
  });
});
