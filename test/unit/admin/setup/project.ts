import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import type { HostChoices } from '../../../../src/admin/setup/hosts.js';
import { planSetup, type SetupChoices } from '../../../../src/admin/setup/setup-plan.js';
import { writeSetup } from '../../../../src/admin/setup/write-setup.js';
import { getDefaultClusterConfigPath, packageRoot } from '../../../../src/base/package-root.js';
import { readClusterConfig } from '../../../../src/config/cluster-config.js';

export const exampleConfig = await readFile(getDefaultClusterConfigPath(packageRoot), 'utf8');
export const threeHosts = { nodes: ['db1', 'db2', 'db3'] };

type Choices = Partial<HostChoices> & Partial<Omit<SetupChoices, 'hosts'>>;

/** Creates a project in a temporary folder, which is removed after the test. */
export async function createProject(config = exampleConfig) {
  const folder = await mkdtemp(join(tmpdir(), 'setup-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const locate = (path: string) => join(folder, path);
  const read = (path: string) => readFile(locate(path), 'utf8');
  const write = (path: string, text: string) => writeFile(locate(path), text);
  await write('config.yaml', config);

  return {
    folder,
    locate,
    read,
    write,
    list: () => readdir(folder),
    edit: async (path: string, from: string | RegExp, to: string) =>
      write(path, (await read(path)).replace(from, to)),
    readCluster: (path = 'deploy/config.yaml') => readClusterConfig(locate(path)),
    async setUp({
      platform,
      allowsNewPasswords = false,
      exposure = { paths: [], staff: [] },
      ...given
    }: Choices = {}) {
      const hosts = {
        nodes: [],
        gateways: [],
        proxies: [],
        certificate: undefined,
        archive: undefined,
        ...given,
      };
      const plan = await planSetup(folder, { platform, allowsNewPasswords, hosts, exposure });
      return { ...(await writeSetup(plan)), notes: plan.deployment.notes, warnings: plan.warnings };
    },
  };
}
