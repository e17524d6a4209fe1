import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { cp, mkdir, mkdtemp, readFile, readdir, rename, rm } from 'node:fs/promises';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { OperatorError } from '../../../src/base/errors.js';
import type { Output } from './compare.js';

const run = promisify(execFile);
const installTimeoutMs = 300_000;

/**
 * Copies the folder `project` into the user's cache, and installs its pinned packages there, unless an earlier run has done so.
 * Resolves to the copy. Rejects with an OperatorError.
 */
export async function installPeer(
  { name, project }: { readonly name: string; readonly project: string },
  environment: NodeJS.ProcessEnv,
  { terminal, signal }: Output,
): Promise<string> {
  const cache = environment['XDG_CACHE_HOME'] || join(homedir(), '.cache');
  const folder = join(cache, 'employee-gateway', `${name.toLowerCase()}-${await hashProject(project)}`);
  if (!existsSync(folder))
    await terminal.showProgress(`Installing ${name} into ${folder}`, install(project, folder, signal));
  return folder;
}

async function hashProject(project: string): Promise<string> {
  const hash = createHash('sha256');
  for (const name of (await readdir(project)).toSorted()) hash.update(await readFile(join(project, name)));
  return hash.digest('hex').slice(0, 12);
}

/** The folder gets its name last, so an interrupted installation is never used. */
async function install(project: string, folder: string, signal: AbortSignal): Promise<void> {
  await mkdir(dirname(folder), { recursive: true });
  const draft = await mkdtemp(`${folder}-`);
  try {
    await cp(project, draft, { recursive: true });
    const args = ['ci', '--legacy-peer-deps', '--ignore-scripts', '--no-audit'];
    await run('npm', args, { cwd: draft, timeout: installTimeoutMs, signal });
    await rename(draft, folder);
  } catch (error) {
    await rm(draft, { recursive: true, force: true });
    throw new OperatorError('Cannot install the peer, which needs the npm registry once', [String(error)], {
      cause: error,
    });
  }
}
