import { readFile, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { packageRoot } from '../../../src/package-root.js';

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

test.each([
  ['fetch.ts', 80],
  ['live-list.ts', 40],
  ['live-list-apollo.ts', 40],
])('docs/clients.md contains %s verbatim, in at most %i lines', async (name, maxLines) => {
  const code = await readFile(join(packageRoot, folder, name), 'utf8');
  expect(code.trimEnd().split('\n').length).toBeLessThanOrEqual(maxLines);
  expect(page).toContain(`\`\`\`ts\n${code}\`\`\``);
});
