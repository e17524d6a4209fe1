import { randomBytes } from 'node:crypto';
import { chmod, cp, mkdir, readFile, rm, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll } from 'vitest';
import { z } from 'zod';
import { packageRoot } from '../../../src/base/package-root.js';
import { keepLogs } from '../keep-logs.js';
import { Launched } from '../processes/launched.js';
import { findTestTarantool } from '../tarantool.js';
import { BootedHosts } from './booted-hosts.js';

const packageFiles = ['package.json', 'dist/bundled', 'dist/api', 'cluster', 'deploy', 'examples'];

interface DeployedProject {
  readonly hosts: BootedHosts;
  readonly inProject: (path: string) => string;
  /** Runs a shell command in the project. Resolves to its output; rejects with the output and the logs if it fails. */
  readonly run: (command: string) => Promise<string>;
}

/** Gives the tests of a suite a new project with the package, and empty hosts that its deploy.sh reaches. */
export function useDeployedProject(hostNames: readonly string[]): DeployedProject {
  const root = join(tmpdir(), `setup-${randomBytes(4).toString('hex')}`);
  const hosts = new BootedHosts(root);
  const inProject = (path: string): string => join(root, 'my project', path);

  beforeAll(async () => {
    await mkdir(root, { mode: 0o700 });
    const tarantool = await findTestTarantool();
    await hosts.start(hostNames, tarantool.path);
    await installPackage();
    await run('node_modules/.bin/employee-gateway init');
  });
  afterAll(async () => {
    await hosts.stop();
    await keepLogs(root);
    await rm(root, { recursive: true });
  });

  /** Puts the files of the package where npm would. */
  async function installPackage(): Promise<void> {
    const program = 'employee-gateway/dist/bundled/employee-gateway.js';
    for (const path of [...packageFiles, ...(await listPackedDependencies())])
      await cp(join(packageRoot, path), inProject(`node_modules/employee-gateway/${path}`), {
        recursive: true,
      });
    await mkdir(inProject('node_modules/.bin'));
    await symlink(`../${program}`, inProject('node_modules/.bin/employee-gateway'));
    await chmod(inProject(`node_modules/${program}`), 0o755);
  }

  async function run(command: string): Promise<string> {
    const environment = { PATH: `${hosts.programs}:${process.env['PATH']}`, NO_COLOR: '1' };
    const shell = new Launched(['timeout', '200', 'sh', '-ec', command], environment, inProject('.'));
    if ((await shell.exit()) === 0) return shell.output;
    const logs = await Promise.all(hostNames.map(async (name) => (await hosts.readLog(name)).slice(-1_500)));
    throw new Error([shell.output, ...logs].join('\n---\n'));
  }

  return { hosts, inProject, run };
}

async function listPackedDependencies(): Promise<readonly string[]> {
  const lockSchema = z.object({
    packages: z.record(z.string(), z.object({ inBundle: z.boolean().optional() })),
  });
  const { packages } = lockSchema.parse(
    JSON.parse(await readFile(join(packageRoot, 'package-lock.json'), 'utf8')),
  );
  return Object.keys(packages).filter((path) => packages[path]?.inBundle === true);
}
