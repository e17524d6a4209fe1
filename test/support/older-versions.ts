import { execFileSync, spawnSync } from 'node:child_process';
import { join, relative } from 'node:path';
import { packageRoot } from '../../src/base/package-root.js';
import { bundledApplicationDir } from '../../src/node-setup/node-command.js';
import { releasedCommits } from '../../tools/gate/released-commits.js';

export type OlderVersion = keyof typeof releasedCommits;

/** False in a shallow clone, and in a folder that is no clone. */
export function hasGitHistory(): boolean {
  const { status } = spawnSync('git', ['rev-list', '--no-walk', ...Object.values(releasedCommits)], {
    cwd: packageRoot,
  });
  return status === 0;
}

/** Copies files and folders of an older version from the Git history. */
export function extractOlderFiles(
  version: OlderVersion,
  { paths, into }: { paths: readonly string[]; into: string },
): void {
  const archive = execFileSync('git', ['archive', releasedCommits[version], ...paths], {
    cwd: packageRoot,
    maxBuffer: 2 ** 25,
  });
  execFileSync('tar', ['-x'], { cwd: into, input: archive });
}

/** Copies the Lua application of an older version into a folder. Returns the path for `setApplication`. */
export function extractOlderApplication(version: OlderVersion, folder: string): string {
  const application = relative(packageRoot, bundledApplicationDir);
  extractOlderFiles(version, { paths: [application], into: folder });
  return join(folder, application);
}
