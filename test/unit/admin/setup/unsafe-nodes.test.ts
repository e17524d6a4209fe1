import { spawnSync } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { packageRoot } from '../../../../src/base/package-root.js';
import {
  isBelowMinTarantool,
  minTarantoolVersion,
  upgradeTarantoolAdvice,
} from '../../../../src/config/options/versions.js';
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

test.for(['3.8.2', '3.7', '2.11.5-ubuntu'])('setup refuses the image of Tarantool %s', async (tag) => {
  const project = await createProject();
  await project.setUp({ platform: 'compose' });
  await project.edit('deploy/Dockerfile', /3\.10\.0(?= AS tools)/, tag);
  await expect(project.setUp()).rejects.toThrow(`has the image tarantool/tarantool:${tag}`);
});

test('setup for systemd says once that Tarantool comes first, after an upgrade of the package', async () => {
  const project = await createProject();
  expect((await project.setUp(threeHosts)).warnings).toEqual([]);
  await project.edit('deploy/setup.json', /(?<=require-versions.sh": ")\w+/, 'former');
  expect((await project.setUp()).warnings).toEqual([expect.stringContaining(upgradeTarantoolAdvice)]);
  expect((await project.setUp()).warnings).toEqual([]);
});

const read = (path: string) => readFile(join(packageRoot, path), 'utf8');

/** Runs require-versions.sh with programs that print these versions. Resolves to its complaint. */
async function checkHost(versions: { nodeJs: string; tarantool: string }, unit: string): Promise<string> {
  const script = await read('deploy/systemd/require-versions.sh');
  const input = script
    .replace('/usr/bin/node --version', `echo v${versions.nodeJs}`)
    .replace('/usr/bin/tarantool --version', `echo Tarantool ${versions.tarantool}-0-gabc`);
  const { status, stderr } = spawnSync('sh', ['-s', unit], { input, encoding: 'utf8' });
  expect(status).toBe(stderr === '' ? 0 : 1);
  return stderr;
}

test.for(['2.6.0', '3.3.5', '3.8.0', '3.8.2', '3.8.3', '3.8.10', '3.9.0', '3.10.0', '4.0.0'])(
  'the hosts of nodes and of the archive judge Tarantool %s as check does',
  async (tarantool) => {
    const versions = { nodeJs: process.versions.node, tarantool };
    for (const unit of ['employee-node@a', 'employee-archive'])
      expect((await checkHost(versions, unit)).includes('first')).toBe(isBelowMinTarantool(tarantool));
    expect(await checkHost(versions, 'employee-gateway')).toBe('');
  },
);

test.for([
  ['24.20.0', true],
  ['26.2.0', true],
  ['26.14.9', true],
  ['26.15.0', false],
  ['28.0.0', false],
] as const)('a host refuses Node.js %s: %s', async ([nodeJs, isRefused]) => {
  const complaint = await checkHost({ nodeJs, tarantool: '3.10.0' }, 'employee-gateway');
  expect(complaint.includes('Install Node.js 26.15 or later')).toBe(isRefused);
});

test('the nodes have the same floor as the commands, and are tested with the image of a deployment', async () => {
  const versions = await read('cluster/instances.enabled/employees/replicaset/tarantool_versions.lua');
  expect(versions).toContain(`MINIMUM = '${minTarantoolVersion}'`);
  const tested = /TESTED = '([\d.]+)'/.exec(versions)?.[1];
  for (const path of ['deploy/Dockerfile', '.devcontainer/Dockerfile', '.github/workflows/ci.yml'])
    expect(await read(path), path).toContain(`tarantool/tarantool:${tested}`);
});

test.for(['install', 'release', 'restore'])(
  '%s changes no host if the last has an old version',
  async (command) => {
    const project = await createProject();
    await project.setUp(threeHosts);
    // This ssh records its commands, and only the script for the versions fails, on db3.
    const ssh = `#!/bin/sh
    echo "$*" >>ssh.log
    case $* in *db3*"'sh' '-s'"*) echo too old; exit 1 ;; esac`;
    await project.write('ssh', ssh);
    const script = `umask 022; chmod +x ssh; mkdir -p node_modules/.bin; ln -s /bin/true node_modules/.bin/employee-gateway
    PATH="$PWD:$PATH" deploy/systemd/deploy.sh ${command}`;

    const { status, stderr } = spawnSync('sh', ['-ec', script], { cwd: project.folder, encoding: 'utf8' });
    expect({ status, stderr }).toEqual({
      status: 1,
      stderr: 'Nothing was changed on any host. db3: too old\n',
    });
    const commands = (await project.read('ssh.log')).trim().split('\n');
    expect(commands.filter((line) => !/'(sh|test)' '-s'/.test(line))).toEqual([]);
  },
);
