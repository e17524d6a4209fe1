import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { readConfigText } from './cluster-config.js';

/** Both are absent if the folder has no config.yaml. */
interface ProjectConfig {
  readonly path?: string;
  /** Why the config.yaml of the folder is not that of a project. */
  readonly problem?: string;
}

/**
 * Finds the config.yaml of a project. Many programs use this file name, so it must name our role. It is not parsed here: a project
 * with a mistake must get the error, not the example. Never rejects.
 */
export async function findProjectConfig(folder: string): Promise<ProjectConfig> {
  const path = join(folder, 'config.yaml');
  if (!existsSync(path)) return {};
  const text = await readConfigText(path).catch(() => null);
  if (text === null) return { problem: `${path} cannot be read` };
  // A failed `adopt > config.yaml` leaves it.
  if (text === '') return { path, problem: `${path} is empty` };
  return /\broles\.(?:records|employees)\b/.test(text)
    ? { path }
    : { problem: `${path} does not name the role roles.records` };
}
