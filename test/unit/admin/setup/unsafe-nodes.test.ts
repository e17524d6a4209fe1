import { spawnSync } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { packageRoot } from '../../../../src/base/package-root.js';
import { findSafeUpgrade } from '../../../../src/config/options/versions.js';
import { createProject, threeHosts } from './project.js';

test.for([
  ['systemd', 'admin'],
  ['compose', '"development-0123456789ab"'],
] as const)('setup for %s refuses the password %s', async ([platform, password]) => {
  const project = await createProject();
  await project.setUp(platform === 'systemd' ? threeHosts : { platform });
  await project.edit(`deploy/${platform}/passwords.env`, /(?<=^ADMIN_PASSWORD=).*/m, password);
  await expect(project.setUp()).rejects.toThrow('ADMIN_PASSWORD is a default password');
});

test('the node of a single server listens on loopback, and can keep a default password', async () => {
  const project = await createProject();
  await project.setUp({ nodes: ['db1'] });
  await project.edit('deploy/systemd/passwords.env', /(?<=^ADMIN_PASSWORD=).*/m, 'admin');
  expect((await project.setUp()).problems).toEqual([]);
});

test.for(['3.3.4', '3.4', '2.11.5-ubuntu'])('setup refuses the image of Tarantool %s', async (tag) => {
  const project = await createProject();
  await project.setUp({ platform: 'compose' });
  await project.edit('deploy/Dockerfile', /3\.8\.0/g, tag);
  await expect(project.setUp()).rejects.toThrow(`tarantool:${tag} is unsafe in a failover`);
});

test('install.sh refuses the same versions as check', async () => {
  const installer = await readFile(join(packageRoot, 'deploy/systemd/install.sh'), 'utf8');
  const [definition] = /^is_safe_tarantool\(\) \{.*?^\}/ms.exec(installer) ?? [];
  const versions = '2.6.0 3.0.2 3.2.9 3.3.4 3.3.5 3.3.10 3.4.9 3.5.1 3.5.2 3.6.2 3.6.3 3.7.0 3.10.0'.split(
    ' ',
  );
  const script = `${definition}; for v; do is_safe_tarantool "Tarantool $v-0-gabc" && echo "$v"; done`;
  const { stdout } = spawnSync('sh', ['-c', script, 'sh', ...versions], { encoding: 'utf8' });
  expect(stdout.trim().split('\n')).toEqual(versions.filter((version) => !findSafeUpgrade(version)));
});
