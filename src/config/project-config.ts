import { existsSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { packageRoot } from '../base/package-root.js';
import { readConfigText } from './cluster-config.js';

/** Both are absent if the folder has no config.yaml. */
interface ProjectConfig {
  readonly path?: string;
  /** Why the config.yaml of the folder is not that of a project. */
  readonly problem?: string;
}

/** Finds the project in the working directory, or in the nearest folder above it. Never rejects. */
export async function findNearestProject(cwd: string): Promise<ProjectConfig> {
  const own = await findProjectConfig(cwd);
  if (own.path !== undefined) return own;
  for (const folder of foldersAbove(cwd)) {
    const { path, problem } = await findProjectConfig(folder);
    if (path !== undefined && problem === undefined) return { ...own, path };
  }
  return own;
}

/** A clone serves its example. Any user could put a project, with code that is run, into a folder such as /tmp. */
function foldersAbove(folder: string): readonly string[] {
  const parent = dirname(folder);
  const isShared = ((statSync(parent, { throwIfNoEntry: false })?.mode ?? 0) & 0o1002) === 0o1002;
  return parent === folder || folder === resolve(packageRoot) || isShared
    ? []
    : [parent, ...foldersAbove(parent)];
}

/** Finds the config.yaml of a project in one folder, or its config.yml, which `tt` accepts too. Never rejects. */
export async function findProjectConfig(folder: string): Promise<ProjectConfig> {
  const paths = ['config.yaml', 'config.yml'].map((name) => join(folder, name)).filter(existsSync);
  const found = await Promise.all(paths.map(examine));
  return found.find(({ path }) => path !== undefined) ?? found[0] ?? {};
}

/**
 * Many programs use this file name, so it must name our role. It is not parsed here: a project with a mistake must get the
 * error, not the example.
 */
async function examine(path: string): Promise<ProjectConfig> {
  const text = await readConfigText(path).catch(() => null);
  if (text === null) return { problem: `${path} cannot be read` };
  // A failed `adopt > config.yaml` leaves it.
  if (text === '') return { path, problem: `${path} is empty` };
  return /\broles\.(?:records|employees)\b/.test(text)
    ? { path }
    : { problem: `${path} does not name the role roles.records` };
}
