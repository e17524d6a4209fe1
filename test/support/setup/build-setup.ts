import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { packageRoot } from '../../../src/base/package-root.js';

/** Builds the project and its pages for the tests that run it as a process: once per run, since test files run side by side. */
export async function setup(): Promise<void> {
  if (process.env['IS_BUILT_FOR_TESTS'] === 'yes') return;
  await promisify(execFile)('tools/build/build.sh', ['pages', 'bundle'], { cwd: packageRoot });
  process.env['IS_BUILT_FOR_TESTS'] = 'yes';
}
