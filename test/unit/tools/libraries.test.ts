import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { packageRoot } from '../../../src/base/package-root.js';
import { buildPage } from '../../../tools/build/build-pages.js';
import { Inventory } from '../../../tools/build/libraries/inventory.js';
import { readLibrary } from '../../../tools/build/libraries/library.js';
import { findCopies, readVendoredList } from '../../../tools/build/libraries/vendored.js';

let root: string;
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'libraries-'));
});
afterEach(() => rm(root, { recursive: true }));

async function writeFiles(folder: string, files: Record<string, string>): Promise<void> {
  for (const [name, text] of Object.entries(files)) {
    await mkdir(dirname(join(folder, name)), { recursive: true });
    await writeFile(join(folder, name), text);
  }
}

async function install(fields: object, files: Record<string, string> = {}): Promise<string> {
  const folder = join(root, 'node_modules/sample');
  const manifest = JSON.stringify({ name: 'sample', version: '1.0.0', license: 'MIT', ...fields });
  await writeFiles(folder, { 'package.json': manifest, 'index.js': 'console.log(1);', ...files });
  return folder;
}

async function ship(folder: string): Promise<string> {
  const inventory = new Inventory();
  inventory.add(folder, [join(folder, 'index.js')]);
  await inventory.write(root, 'licenses.md');
  return read('licenses.md');
}

const read = (path: string) => readFile(join(root, path), 'utf8');
const installed = (path: string) => join(packageRoot, 'node_modules', path);

async function listCopies(name: string): Promise<readonly string[]> {
  const copies = await findCopies(await readLibrary(installed(name)), readVendoredList());
  return copies.map((copy) => `${copy.name}@${copy.version}`);
}

test('a notice has the license file and the third-party notices of its package', async () => {
  const folder = await install({}, { LICENSE: 'Own terms', 'ThirdPartyNotices.txt': 'Other terms' });
  expect(await ship(folder)).toContain('## sample 1.0.0 (MIT)\n\nOwn terms\n\nOther terms');
});

test.each(['MIT', 'ISC', '(BSD-3-Clause OR 0BSD)'])(
  'without a license file, %s has its standard text and the author',
  async (license) => {
    const notices = await ship(await install({ license, author: { name: 'Ann' } }));
    expect(notices).toContain('AS IS');
    expect(notices.match(/^Copyright.*/gm)).toEqual(['Copyright (c) Ann']);
  },
);

test.each([undefined, 'UNLICENSED', 'MIT AND Custom'])(
  'a package with the license %s and no license text is refused',
  async (license) => {
    const folder = await install({ license }, { LICENSE: '\n', NOTICE: 'No terms' });
    await expect(ship(folder)).rejects.toThrow('sample cannot be shipped');
  },
);

test('another version of a package with vendored libraries is refused', async () => {
  const folder = await install({ name: 'monaco-editor', version: '99.0.0' });
  await expect(ship(folder)).rejects.toThrow(
    'update the entry with the libraries inside monaco-editor@99.0.0',
  );
});

test.each(['index.js', 'index.js.map'])('an unlisted library in %s is refused', async (file) => {
  const folder = await install({}, { [file]: '"../node_modules/@hidden/copy/index.js"' });
  await expect(ship(folder)).rejects.toThrow('contains @hidden/copy');
});

test('a page lists a library that only its worker imports', { timeout: 30_000 }, async () => {
  await install({});
  await writeFiles(join(root, 'web/one'), {
    'index.html': '<script type="module" src="./main.js"></script>',
    'main.js': 'import Worker from "./worker.js?worker"; new Worker();',
    'worker.js': 'import "sample";',
  });
  expect(await buildPage('one', { packageRoot: root, pagesDirectory: root })).toMatchObject({
    kind: 'built',
  });
  expect(await read('one/sbom.cdx.json')).toContain('pkg:npm/sample@1.0.0');
  expect(await read('one/assets/licenses.md')).toContain('Permission is hereby granted');
});

test('the packed dependencies are listed with their dependencies and vendored libraries', async () => {
  const inventory = new Inventory();
  await inventory.addPackedDependencies();
  await inventory.write(root, 'licenses.md');
  const bill = await read('sbom.cdx.json');
  for (const name of ['tarantool-driver', 'lodash', '%40babel/core'])
    expect(bill).toContain(`"purl": "pkg:npm/${name}@`);
  expect(bill).not.toContain('vitest');
});

test.each([
  ['monaco-editor', 'esm/vs/base/browser/dompurify/dompurify.js', /@license (DOMPurify) (\S+)/g],
  ['monaco-editor', 'esm/vs/base/common/marked/marked.js', /(marked) v(\d\S+)/g],
  ['yauzl', 'crc32.js', /(buffer-crc32)\/blob\/v([^/]+)/g],
  ['jiti', 'dist/babel.cjs', /\.pnpm\/(@?[^@/]+)@([^_/]+)/g],
  ['jiti', 'dist/jiti.cjs', /\.pnpm\/(@?[^@/]+)@([^_/]+)/g],
])('vendored.yaml has the versions that %s states in %s', async (host, file, pattern) => {
  const text = await readFile(installed(`${host}/${file}`), 'utf8');
  const stated = Array.from(text.matchAll(pattern), ([, name, version]) =>
    `${name}@${version}`.toLowerCase().replace('+', '/'),
  );
  expect(stated).not.toEqual([]);
  expect(await listCopies(host)).toEqual(expect.arrayContaining([...new Set(stated)]));
});

test('vendored.yaml has the versions in the notices of prettier', async () => {
  const text = await readFile(installed('prettier/THIRD-PARTY-NOTICES.md'), 'utf8');
  const stated = Array.from(text.matchAll(/^## (\S+)@v(\S+)/gm), ([, name, version]) => `${name}@${version}`);
  expect((await listCopies('prettier')).filter((copy) => !stated.includes(copy))).toEqual([]);
});
