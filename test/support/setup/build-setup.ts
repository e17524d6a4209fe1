import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import type { TestProject } from 'vitest/node';
import { packageRoot } from '../../../src/base/package-root.js';

/** Builds the project and its pages for the tests that run it as a process: once per run, since test files run side by side. */
export async function setup({ name }: TestProject): Promise<void> {
  // Only long tests open the editors, which take most of the time.
  const pages = name.startsWith('long') ? [] : ['console'];
  const built = pages[0] ?? 'yes';
  if ([built, 'yes'].includes(process.env['IS_BUILT_FOR_TESTS'] ?? '')) return;
  const run = promisify(execFile);
  await run('tools/build/build.sh', ['bundle'], { cwd: packageRoot });
  await run(process.execPath, ['dist/tools/build/pages.js', ...pages], { cwd: packageRoot });
  process.env['IS_BUILT_FOR_TESTS'] = built;
}
