/**
 * `npm run reference`: writes config.schema.json, and the generated parts of the reference pages. With `--check` it fails instead
 * if a file differs.
 */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { format, resolveConfig } from 'prettier';
import { packageRoot } from '../../src/base/package-root.js';
import { buildConfigSchema } from './config-schema.js';
import { fillParts } from './markdown.js';
import { renderersByPage } from './pages.js';

async function updateFile(name: string, render: (oldText: string) => string): Promise<void> {
  const filepath = join(packageRoot, name);
  const oldText = await readFile(filepath, 'utf8');
  const style = await resolveConfig(filepath);
  const newText = await format(render(oldText), { ...style, filepath });
  if (newText === oldText) return;

  if (process.argv.includes('--check')) {
    process.stderr.write(`${name} is outdated: run \`npm run reference\` and commit the file\n`);
    process.exitCode = 1;
  } else {
    await writeFile(filepath, newText);
  }
}

await updateFile('config.schema.json', () => JSON.stringify(buildConfigSchema()));
for (const [page, renderParts] of Object.entries(renderersByPage)) {
  await updateFile(page, (text) => fillParts(text, renderParts()));
}
