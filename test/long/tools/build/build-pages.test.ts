import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { findPages, findStalePages, buildPage } from '../../../../tools/build/build-pages.js';

/* The real build, with pages of one line. */

let packageRoot: string;
let pagesDirectory: string;
const directories = () => ({ packageRoot, pagesDirectory });

beforeEach(async () => {
  packageRoot = await mkdtemp(join(tmpdir(), 'package-'));
  pagesDirectory = join(packageRoot, 'dist/pages');
  await write('package-lock.json', '{}');
  for (const name of ['localized-numbers', 'localized-dates', 'month-names', 'calendar'])
    await write(`src/base/${name}.ts`, '');
  await write('web/one/index.html', '<!doctype html><script type="module" src="./main.ts"></script>');
  await write('web/one/main.ts', 'import { value } from "../shared.js"; console.log(value);');
  await write('web/two/index.html', '<!doctype html>');
  await write('web/shared.ts', 'export const value: number = 1;');
  await write('web/no-page/notes.txt', 'notes');
});
afterEach(() => rm(packageRoot, { recursive: true }));

async function write(path: string, text: string): Promise<void> {
  const file = join(packageRoot, path);
  await mkdir(join(file, '..'), { recursive: true });
  await writeFile(file, text);
}

async function buildAll(): Promise<void> {
  for (const page of await findStalePages(directories())) {
    expect(await buildPage(page, directories())).toMatchObject({ page, kind: 'built' });
  }
  expect(await findStalePages(directories())).toEqual([]);
}

test('each directory with an index.html is a page', async () => {
  expect(await findPages(directories())).toEqual(['one', 'two']);
});

test('only the page whose sources have changed is stale', async () => {
  expect(await findStalePages(directories())).toEqual(['one', 'two']);
  await buildAll();
  await write('web/one/main.ts', 'console.log(2);');
  expect(await findStalePages(directories())).toEqual(['one']);
  await buildAll();
  await write('web/no-page/notes.txt', 'other notes');
  expect(await findStalePages(directories())).toEqual([]);
});

test.each(['package-lock.json', 'web/shared.ts', 'src/base/localized-numbers.ts'])(
  'every page is stale if %s has changed',
  async (path) => {
    await buildAll();
    await write(path, '{"changed": true}');
    expect(await findStalePages(directories())).toEqual(['one', 'two']);
  },
);

test('a failed build reports the problem and keeps the old page', async () => {
  await buildAll();
  await write('web/one/main.ts', 'import "./missing.js";');
  expect(await buildPage('one', directories())).toMatchObject({
    kind: 'failed',
    problem: expect.stringContaining('missing.js'),
  });
  await write('web/one/main.ts', 'import { value } from "../shared.js"; console.log(value);');
  expect(await findStalePages(directories())).toEqual([]);
});

test('without sources, no page is stale', async () => {
  await rm(join(packageRoot, 'web'), { recursive: true });
  expect(await findStalePages(directories())).toEqual([]);
});
