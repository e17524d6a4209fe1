import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, onTestFinished, test } from 'vitest';
import { packageRoot } from '../../../../src/base/package-root.js';
import { findChangedFiles, findPushedCommit } from '../../../../tools/gate/changed-files.js';
import { releasedCommits } from '../../../../tools/gate/released-commits.js';
import { getShareOfDay, getShareOfFile } from '../../../../tools/gate/shares.js';

const toDay = (daysAfter2027: number): string =>
  new Date(Date.UTC(2027, 0, 1 + daysAfter2027)).toISOString().slice(0, 10);

test('each file is due exactly once in any three consecutive days', async () => {
  const property = fc.property(fc.string(), fc.nat(10_000), (file, first) => {
    const days = [first, first + 1, first + 2].map(toDay);
    expect(days.filter((day) => getShareOfDay(day) === getShareOfFile(file))).toHaveLength(1);
  });
  await fc.assert(property);
});

test('a new file and a changed statement count as changes, but comments and imports do not', () => {
  const repository = mkdtempSync(join(tmpdir(), 'repository-'));
  onTestFinished(() => rmSync(repository, { recursive: true }));
  const git = (...args: readonly string[]) => execFileSync('git', args, { cwd: repository, stdio: 'pipe' });
  const write = (file: string, text: string) => writeFileSync(join(repository, file), text);
  const former = "import { a } from './a.js';\n\n// One.\ntest(1);\n";
  for (const file of ['same', 'comment', 'import', 'statement']) write(file, former);
  git('init');
  git('add', '.');
  const since = git('write-tree').toString().trim();

  write('comment', former.replace('// One.', '/** Two. */'));
  write('import', former.replace('a.js', 'b.js'));
  write('statement', former.replace('// One.\ntest(1)', '// Two.\ntest(2)'));
  write('new', former);
  git('add', '.');
  write('untracked', former);

  const files = ['same', 'comment', 'import', 'statement', 'new', 'untracked'];
  expect(findChangedFiles(files, { since, repository })).toEqual(['statement', 'new', 'untracked']);
});

test('changes count from the last commit that origin/main has', () => {
  const repository = mkdtempSync(join(tmpdir(), 'repository-'));
  onTestFinished(() => rmSync(repository, { recursive: true }));
  const git = (line: string) =>
    execFileSync('git', line.split(' '), { cwd: repository, encoding: 'utf8', stdio: 'pipe' }).trim();
  const commit = '-c user.name=A -c user.email=a@example.com commit --allow-empty -m A';
  git('init');
  git(commit);
  expect(findPushedCommit(repository)).toBe('HEAD');

  git('update-ref refs/remotes/origin/main HEAD');
  git(commit);
  expect(findPushedCommit(repository)).toBe(git('rev-parse HEAD~'));
});

test('the gate knows the last recorded release', () => {
  const recorded = readdirSync(join(packageRoot, 'test/compatibility/releases'));
  const inOrder = recorded.toSorted((a, b) => a.localeCompare(b, 'en', { numeric: true }));
  expect(Object.keys(releasedCommits).at(-1)).toBe(inOrder.at(-1));
});
