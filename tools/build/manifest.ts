/**
 * Takes the script `prepare` out of package.json while `npm pack` runs; `--restore` puts it back. Only a git URL needs it: npm does
 * not run it for a tarball, but warns about it. Files are renamed, so that other processes never read an incomplete one.
 */
import { readFile, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { packageRoot } from '../../src/base/package-root.js';

const path = join(packageRoot, 'package.json');
const original = join(packageRoot, 'dist/original-package.json');
const packed = join(packageRoot, 'dist/packed-package.json');

const text = await readFile(path, 'utf8');
const withoutPrepare = text.replace(/^ *"prepare":.*\n/m, '');

if (process.argv.includes('--restore')) {
  await rename(original, path);
} else if (withoutPrepare !== text) {
  // Otherwise an interrupted `npm pack` has saved the original already.
  await writeFile(original, text);
  await writeFile(packed, withoutPrepare);
  await rename(packed, path);
}
