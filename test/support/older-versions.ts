import { execFileSync, spawnSync } from 'node:child_process';
import { join, relative } from 'node:path';
import { packageRoot } from '../../src/base/package-root.js';
import { bundledApplicationDir } from '../../src/node-setup/node-command.js';
import { releasedCommits } from '../../tools/gate/released-commits.js';

const commits = {
  ...releasedCommits,
  '0.4.0 before search': '7dab9339',
  '0.4.0 before live queries': '0e0f0142',
};

export type OlderVersion = keyof typeof commits;

const isOlderVersion = (name: string): name is OlderVersion => name in commits;

/** The releases that have the command `init`. */
export const releasesWithInit = Object.keys(commits)
  .filter(isOlderVersion)
  .filter((version) => /^[\d.]+$/.test(version) && version !== '0.3.0');

/** False in a shallow clone, and in a folder that is no clone. */
export function hasGitHistory(): boolean {
  const { status } = spawnSync('git', ['rev-list', '--no-walk', ...Object.values(commits)], {
    cwd: packageRoot,
  });
  return status === 0;
}

/** Copies files and folders of an older version from the Git history. */
export function extractOlderFiles(
  version: OlderVersion,
  { paths, into }: { paths: readonly string[]; into: string },
): void {
  const archive = execFileSync('git', ['archive', commits[version], ...paths], {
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
