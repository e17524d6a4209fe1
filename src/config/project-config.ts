/*
 * Finds the user's project: a folder whose config.yaml names our Tarantool role. Without a project, the gateway
 * serves the example that comes with the package.
 */
import { existsSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { packageRoot } from '../base/package-root.js';
import { readConfigText } from './cluster-config.js';

/** The result of the search for a project. Both properties are absent if no config.yaml was found. */
export interface ProjectSearchResult {
  /** The config.yaml to use. */
  readonly path?: string;
  /** What is wrong with the config.yaml in the folder where the search began. */
  readonly problem?: string;
}

/** Finds the project in the working directory, or in the nearest folder above it. Never rejects. */
export async function findNearestProject(cwd: string): Promise<ProjectSearchResult> {
  const resultInCwd = await findProjectConfig(cwd);
  if (resultInCwd.path !== undefined) return resultInCwd;

  for (const folder of listParentsToSearch(cwd)) {
    const { path, problem } = await findProjectConfig(folder);
    // The problem of a skipped file in the working directory is kept, so that it can be reported.
    if (path !== undefined && problem === undefined) return { ...resultInCwd, path };
  }
  return resultInCwd;
}

/** Returns the folders above `folder` that can be its project, nearest first. */
function listParentsToSearch(folder: string): readonly string[] {
  const parent = dirname(folder);
  // Any user could put a project, with code that the gateway runs, into a folder such as /tmp.
  if (isSharedFolder(parent)) return [];
  if (parent === folder) return [];
  // A clone of this repository serves its example, even if it is inside a project.
  if (folder === resolve(packageRoot)) return [];
  return [parent, ...listParentsToSearch(parent)];
}

const stickyAndWorldWritable = 0o1002;

/** True for a folder such as /tmp, in which every user can create files. */
function isSharedFolder(folder: string): boolean {
  const mode = statSync(folder, { throwIfNoEntry: false })?.mode ?? 0;
  return (mode & stickyAndWorldWritable) === stickyAndWorldWritable;
}

/** Finds the config.yaml of a project in one folder, or its config.yml, as Tarantool's `tt` does. Never rejects. */
export async function findProjectConfig(folder: string): Promise<ProjectSearchResult> {
  const paths = ['config.yaml', 'config.yml'].map((name) => join(folder, name)).filter(existsSync);
  const results = await Promise.all(paths.map(examineConfigFile));
  const usableResult = results.find(({ path }) => path !== undefined);
  return usableResult ?? results[0] ?? {};
}

/**
 * Decides whether a config.yaml belongs to a project; many other programs use this file name. The file is not
 * parsed here, so that a file with a syntax error still counts as a project. Otherwise the gateway would serve the
 * example instead of reporting the error.
 */
async function examineConfigFile(path: string): Promise<ProjectSearchResult> {
  const text = await readConfigText(path).catch(() => null);
  if (text === null) return { problem: `${path} cannot be read` };
  // An empty file counts as a broken project: a failed `employee-gateway adopt > config.yaml` leaves such a file.
  if (text === '') return { path, problem: `${path} is empty` };

  return namesRecordsRole(text) ? { path } : { problem: `${path} does not name the role roles.records` };
}

/** True if the text of a config.yaml has the name of our role. */
export const namesRecordsRole = (text: string): boolean => /\broles\.records\b/.test(text);
