/**
 * `npm run pages [-- name ...]`: builds the pages whose sources have changed, or the named ones. If a page cannot be built, the
 * gateway serves a notice in its place, and the exit code is 1.
 */
import { join } from 'node:path';
import { packageRoot } from '../../src/base/package-root.js';
import { alignColumns, openTerminal } from '../../src/base/terminal.js';
import { type PageResult, buildPage, findPages, findStalePages } from './build-pages.js';

const directories = { packageRoot, pagesDirectory: join(packageRoot, 'dist/pages') };
// Libraries omit their development checks.
process.env['NODE_ENV'] = 'production';

const named = process.argv.slice(2).filter((argument) => !argument.startsWith('--'));
const terminal = openTerminal(process.stderr, process.env);

const known = await findPages(directories);
const unknown = named.filter((name) => !known.includes(name));
if (unknown.length > 0) {
  terminal.say(`Unknown page ${unknown.join(', ')}: use ${known.join(', ')}`);
  process.exitCode = 1;
} else {
  const results = await buildPages(named.length > 0 ? named : await findStalePages(directories));
  for (const line of alignColumns(results.map(describeResult))) terminal.say(line);
  if (results.some(({ kind }) => kind === 'failed')) process.exitCode = 1;
}

async function buildPages(pages: readonly string[]): Promise<readonly PageResult[]> {
  if (pages.length === 0) return [];
  const builds = pages.map((page) => buildPage(page, directories));
  return terminal.showProgress(`Building ${pages.join(', ')}`, Promise.all(builds));
}

function describeResult(result: PageResult): string[] {
  if (result.kind === 'failed') return [result.page, `failed: ${result.problem}`];
  const { page, bytes, compressedBytes, seconds } = result;
  return [page, kilobytes(bytes), `${kilobytes(compressedBytes)} compressed`, `${seconds.toFixed(1)} s`];
}

function kilobytes(bytes: number): string {
  return `${(bytes / 1000).toFixed(bytes < 100_000 ? 1 : 0)} kB`;
}
