import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import type { TestProject } from 'vitest/node';
import { packageRoot } from '../../../src/base/package-root.js';
import { findBuildTargets } from './build-targets.js';

/** Builds what the files of this run need, and nothing if they only import the sources. Once per run, since files run side by side. */
export async function setup({ vitest }: TestProject): Promise<void> {
  const targets = findBuildTargets(vitest.state.getPaths());
  if (targets.length > 0) await promisify(execFile)('tools/build/build.sh', targets, { cwd: packageRoot });
}
