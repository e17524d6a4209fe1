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

test.each(examples)('docs/clients.md links to %s', (path) => {
  expect(page).toContain(`](../${path})`);
});

const read = (path: string) => readFile(join(packageRoot, 'examples', path), 'utf8');

test.each(['clients/endless-list.ts', 'react/codegen.yml', 'react/vite.config.ts'])(
  'docs/clients.md contains the recipe %s verbatim',
  async (path) => {
    const code = await read(path);
    expect(page).toContain(`\`\`\`${extname(path).slice(1)}\n${code}\`\`\``);
  },
);
