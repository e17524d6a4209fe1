import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** A blank line, a comment or an import. */
const lineWithoutBehavior = /^\s*($|\/\/|\/\*|\*|import )/;

function toCode(source: string): string {
  const lines = source.split('\n');
  return lines.filter((line) => !lineWithoutBehavior.test(line)).join('\n');
}

/** Returns those of the files that are new since a commit, or whose code has changed. Uncommitted edits count. */
export function findChangedFiles(
  files: readonly string[],
  { since, repository }: { readonly since: string; readonly repository: string },
): readonly string[] {
  const git = (...args: readonly string[]) =>
    execFileSync('git', args, { cwd: repository, encoding: 'utf8' });
  const listDiff = (filter: string) =>
    git('diff', '--name-only', '--no-renames', `--diff-filter=${filter}`, since).split('\n');
  const added = listDiff('A');
  const modified = listDiff('M');

  function hasOtherCode(file: string): boolean {
    const former = git('show', `${since}:${file}`);
    const present = readFileSync(join(repository, file), 'utf8');
    return toCode(former) !== toCode(present);
  }

  return files.filter((file) => added.includes(file) || (modified.includes(file) && hasOtherCode(file)));
}
