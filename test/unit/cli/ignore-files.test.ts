import { execFileSync } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { join, matchesGlob } from 'node:path';
import { expect, test } from 'vitest';
import { packageRoot } from '../../../src/base/package-root.js';
import { runInit } from '../../support/init.js';

const dataFiles = [
  'backups/monday/backup.json',
  'copy/rows.jsonl',
  'saved/replicaset001/00000000000000000042.snap',
  'restored/instance001/00000000000000000042.snap.inprogress',
  'restored/instance001/00000000000000000042.xlog',
  'restored/instance001/00000000000000000042.vylog',
  'restored/instance001/00000000000000000042.sortdata',
  'restored/instance001/513/0/00000000000000000002.run',
  'restored/instance001/513/0/00000000000000000002.index',
  'restored/gateway.log',
  'restored/applied-config.yaml',
  'restored/development.key',
];
const projectFiles = ['config.yaml', 'operations/copy.ts', 'test/__snapshots__/salaries.test.mjs.snap'];

test('git ignores the snapshots, logs and backups of a new project', async () => {
  const { folder: cwd } = await runInit({});
  execFileSync('git', ['init', '--quiet'], { cwd });
  const ignored = execFileSync('git', ['check-ignore', ...dataFiles, ...projectFiles], {
    cwd,
    encoding: 'utf8',
  });
  expect(ignored.trim().split('\n')).toEqual(dataFiles);
});

test('init names what an existing .gitignore lacks', async () => {
  const { output } = await runInit({ '.gitignore': '.data/\n' });
  expect(output).toContain('It should list backups/ copy/ 0*.snap');
});

test('the image gets no snapshots, logs or backups', async () => {
  const text = await readFile(join(packageRoot, 'deploy/Dockerfile.dockerignore'), 'utf8');
  const patterns = text.split('\n').filter((line) => line !== '' && !line.startsWith('#'));
  const isIgnored = (path: string) =>
    patterns.some((pattern) => matchesGlob(path, pattern) || matchesGlob(path, `${pattern}/**`));
  expect([...dataFiles, ...projectFiles].filter(isIgnored)).toEqual(dataFiles);
});
