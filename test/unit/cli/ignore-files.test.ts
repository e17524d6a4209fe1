import { execFileSync } from 'node:child_process';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, matchesGlob } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { CommandArguments } from '../../../src/cli/command-arguments.js';
import { runInitCommand } from '../../../src/cli/init.js';
import { packageRoot } from '../../../src/base/package-root.js';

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

/** Runs `init` in a new folder with these files. Resolves to the folder and the output. */
async function runInit(files: Readonly<Record<string, string>>) {
  const folder = await mkdtemp(join(tmpdir(), 'init-'));
  const previous = process.cwd();
  onTestFinished(() => rm(folder, { recursive: true }));
  for (const [name, text] of Object.entries(files)) await writeFile(join(folder, name), text);
  const write = vi.spyOn(process.stdout, 'write').mockReturnValue(true);
  process.chdir(folder);
  try {
    await runInitCommand(new CommandArguments([], []), { signal: new AbortController().signal });
    return { folder, output: write.mock.calls.map(([text]) => String(text)).join('') };
  } finally {
    process.chdir(previous);
    write.mockRestore();
  }
}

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
