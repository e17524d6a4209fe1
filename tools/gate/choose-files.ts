/**
 * Prints the slow test files that `.ci/run` runs, one in each line, and explains the choice on stderr. It gets the argument of the
 * gate: `--all`, a date, or nothing for today. `.ci/run --list` runs only this.
 */
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { packageRoot } from '../../src/base/package-root.js';
import { findChangedFiles, findPushedCommit } from './changed-files.js';
import { getShareOfDay, getShareOfFile, shareCount } from './shares.js';

const explain = (line: string) => process.stderr.write(`${line}\n`);

function listSlowFiles(): readonly string[] {
  const patterns = ['test/long/*.test.ts', 'test/serial/*.test.ts'];
  const listed = execFileSync(
    'git',
    ['ls-files', '--cached', '--others', '--exclude-standard', ...patterns],
    { cwd: packageRoot, encoding: 'utf8' },
  );
  // The index can still have a removed file.
  return listed
    .trimEnd()
    .split('\n')
    .filter((file) => existsSync(join(packageRoot, file)));
}

function chooseFiles(day: string): readonly string[] {
  const files = listSlowFiles();
  const share = getShareOfDay(day);
  const due = files.filter((file) => getShareOfFile(file) === share);
  const since = findPushedCommit(packageRoot);
  const others = files.filter((file) => !due.includes(file));
  const changed = findChangedFiles(others, { since, repository: packageRoot });

  explain(`Of ${files.length} slow files, this run has ${due.length + changed.length}:`);
  explain(
    `  ${due.length} are due: the first four bytes of the SHA-256 of their path, and the days since 1970, both leave ${share} when divided by ${shareCount}`,
  );
  explain(`  ${changed.length} others are new or have changed since ${since}, which origin/main has`);
  explain(`\`.ci/run ${day}\` repeats this choice, and \`.ci/run --all\` runs all files.`);
  return [...due, ...changed];
}

const today = new Date().toISOString().slice(0, 'YYYY-MM-DD'.length);
const wanted = process.argv[2] ?? today;
if (wanted === '--all' || z.iso.date().safeParse(wanted).success) {
  const files = wanted === '--all' ? listSlowFiles() : chooseFiles(wanted);
  process.stdout.write(`${files.join('\n')}\n`);
} else {
  explain(`${wanted} is no date. See .ci/run --help`);
  process.exitCode = 2;
}
