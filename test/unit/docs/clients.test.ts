import { readFile, readdir } from 'node:fs/promises';
import { extname, join } from 'node:path';
import { expect, test } from 'vitest';
import { packageRoot } from '../../../src/base/package-root.js';

const folder = 'examples/clients';
const page = await readFile(join(packageRoot, 'docs/clients.md'), 'utf8');
const entries = await readdir(join(packageRoot, folder), { recursive: true, withFileTypes: true });
const examples = entries
  .filter((entry) => entry.isFile())
  .map(({ parentPath, name }) => join(parentPath, name).slice(packageRoot.length).replace(/^\//, ''));

test.each(examples)('docs/clients.md links to %s, which has at most 80 lines', async (path) => {
  expect(page).toContain(`](../${path})`);
  expect((await readFile(join(packageRoot, path), 'utf8')).split('\n').length).toBeLessThanOrEqual(80);
});

const read = (path: string) => readFile(join(packageRoot, 'examples', path), 'utf8');
const countLines = (code: string) => code.trimEnd().split('\n').length;

test.each([
  'clients/live-list.ts',
  'react/form.tsx',
  'react/infinite-scroll.tsx',
  'react/optimistic-add.tsx',
  'react/search.tsx',
  'react/codegen.yml',
  'react/vite.config.ts',
])('docs/clients.md contains the recipe %s verbatim, in at most 40 lines', async (path) => {
  const code = await read(path);
  expect(countLines(code)).toBeLessThanOrEqual(40);
  expect(page).toContain(`\`\`\`${extname(path).slice(1)}\n${code}\`\`\``);
});

test('the staff page has at most 150 lines, with all that it imports', async () => {
  const files = ['index.html', 'vite.config.ts', 'staff.tsx', 'form.tsx', 'search.tsx'];
  const code = (await Promise.all(files.map((name) => read(`react/${name}`)))).join('');
  expect(code.match(/(?<=from ')\.[^']+/g)).toEqual(['./form.js', './search.js']);
  expect(countLines(code)).toBeLessThanOrEqual(150);
});
