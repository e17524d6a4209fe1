import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** A blank line, a comment or an import. */
const lineWithoutBehavior = /^\s*($|\/\/|\/\*|\*|import )/;

function toCode(source: string): string {
  const lines = source.split('\n');
  return lines.filter((line) => !lineWithoutBehavior.test(line)).join('\n');
}

/** Returns the newest ancestor of HEAD that origin/main has, or HEAD without that branch. The shares cover what has changed earlier. */
export function findPushedCommit(repository: string): string {
  const options = { cwd: repository, encoding: 'utf8' } as const;
  return spawnSync('git', ['merge-base', 'HEAD', 'origin/main'], options).stdout.trim() || 'HEAD';
}

/** Returns those of the files that are new since a commit, or whose code has changed. Uncommitted files and edits count. */
export function findChangedFiles(
  files: readonly string[],
  { since, repository }: { readonly since: string; readonly repository: string },
): readonly string[] {
  const git = (...args: readonly string[]) =>
    execFileSync('git', args, { cwd: repository, encoding: 'utf8' });
  const released = new Set(git('ls-tree', '-r', '--name-only', since).split('\n'));
  const modified = new Set(git('diff', '--name-only', '--no-renames', since).split('\n'));

  function hasOtherCode(file: string): boolean {
    const former = git('show', `${since}:${file}`);
    const present = readFileSync(join(repository, file), 'utf8');
    return toCode(former) !== toCode(present);
  }

  return files.filter((file) => !released.has(file) || (modified.has(file) && hasOtherCode(file)));
}
