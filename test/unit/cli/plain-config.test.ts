import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { getDefaultClusterConfigPath, packageRoot } from '../../../src/base/package-root.js';
import { readClusterConfig } from '../../../src/config/cluster-config.js';
import { readConfiguration } from '../../../src/config/configuration.js';
import { createFolder, runInit, runInitIn } from '../../support/init.js';
import { buildPlainConfig, buildPlainFiles } from '../../support/plain-config.js';

const fromConfig = [{ name: '--from-config', value: 'config.yaml' }];
const startCommand = '  cd gateway && npx employee-gateway start';
const bothCommands = `  npx employee-gateway init --from-config config.yaml\n${startCommand}`;

async function readConfigurationIn(folder: string) {
  const cwd = vi.spyOn(process, 'cwd').mockReturnValue(folder);
  onTestFinished(() => cwd.mockRestore());
  return readConfiguration({});
}

test('beside a plain config.yaml, a command says that it uses the example, and names the way to a project', async () => {
  const { cluster, warnings } = await readConfigurationIn(await createFolder(buildPlainFiles()));
  expect(cluster.path).toBe(getDefaultClusterConfigPath(packageRoot));
  expect(warnings).toEqual([expect.stringContaining(bothCommands)]);
  expect(warnings[0]).toMatch(/config\.yaml is not used.*\n.* uses the example/);
});

test('once the project exists, only its start is named', async () => {
  const { folder } = await runInit(buildPlainFiles(), fromConfig);
  const { warnings } = await readConfigurationIn(folder);
  expect(warnings[0]).toContain(`has a project. To run it:\n${startCommand}`);
});

test('init refuses the folder of a plain config.yaml, and names both commands', async () => {
  await expect(runInit(buildPlainFiles())).rejects.toThrow(bothCommands);
});

test('above instances.enabled, start and init name the file in that folder', async () => {
  const folder = await createFolder({ 'instances.enabled/config.yaml': buildPlainFiles()['config.yaml'] });
  const command = 'init --from-config instances.enabled/config.yaml';
  expect(await runInitIn(folder)).toContain(command);
  const other = await createFolder({ 'instances.enabled/config.yaml': buildPlainFiles()['config.yaml'] });
  expect((await readConfigurationIn(other)).warnings[0]).toContain(command);
});

test('the new folder has the nodes and passwords of the plain file, which stays unchanged', async () => {
  const config = buildPlainConfig([4301, 4302, 4303]);
  config.credentials.users.admin.password = "it's $& #1";
  const files = buildPlainFiles(config);
  const { folder, output } = await runInit(files, fromConfig);

  const { nodes, users, spaces, warnings } = await readClusterConfig(join(folder, 'gateway/config.yaml'));
  expect(nodes.map(({ name, port }) => `${name} ${port}`)).toEqual([
    'instance001 4301',
    'instance002 4302',
    'instance003 4303',
  ]);
  expect(Object.fromEntries(users)).toEqual({
    admin: "it's $& #1",
    replicator: 'topsecret',
    gateway: expect.stringMatching(/^development-/),
  });
  expect(spaces.map(({ name }) => name)).toContain('employees');
  expect(warnings).toEqual([]);

  expect(output).toContain('Stored rows are not taken over');
  expect(output).not.toContain('These options');
  expect((await readdir(folder)).toSorted()).toEqual(['config.yaml', 'gateway', 'instances.yaml']);
  for (const [name, text] of Object.entries(files))
    expect(await readFile(join(folder, name), 'utf8')).toBe(text);
});

test('each option that is not taken over is named, without its value', async () => {
  const config = { ...buildPlainConfig(), log: { level: 'debug' }, replication: { failover: 'manual' } };
  Object.assign(config.credentials.users, { client: { password: 'hunter2' } });
  config.credentials.users.admin.password = '{{ context.password }}';
  const { output } = await runInit(buildPlainFiles(config), fromConfig);
  expect(output).toContain(
    'not taken over: credentials.users.admin.password, credentials.users.client, replication.failover, log\n',
  );
  expect(output).toContain('the passwords of replicator\n');
  expect(output).not.toContain('hunter2');
});

test('the new project points to the package in the folder above', async () => {
  const files = { ...buildPlainFiles(), 'node_modules/employee-gateway/docs/README.md': '' };
  const { folder } = await runInit(files, fromConfig);
  const text = await readFile(join(folder, 'gateway/config.yaml'), 'utf8');
  expect(text).toContain('$schema=../node_modules/employee-gateway/config.schema.json');
});

const plainText = buildPlainFiles()['config.yaml'];
const twoReplicaSets =
  'groups: { g: { replicasets: { a: { instances: { a1: {} } }, b: { instances: { b1: {} } } } } }';

test.each([
  ['a file of another program', 'title: A blog', /describes no Tarantool nodes/],
  ['invalid YAML', 'replicasets: [', /give a valid YAML file/],
  ['the file of a project', `${plainText}roles: [roles.records]`, /belongs to a project already/],
  ['several replica sets', twoReplicaSets, /several replica sets/],
  ['a node on another host', plainText.replace('127.0.0.1', 'db1'), /instance001 is at db1:3301/],
  ['two nodes with one port', plainText.replace('3302', '3301'), /have the same address/],
])('--from-config refuses %s, and writes nothing', async (_what, text, message) => {
  const folder = await createFolder({ 'config.yaml': text });
  await expect(runInitIn(folder, fromConfig)).rejects.toThrow(message);
  expect(await readdir(folder)).toEqual(['config.yaml']);
});

test('--from-config refuses a missing file, an existing folder, and --from', async () => {
  await expect(runInit({}, fromConfig)).rejects.toThrow(
    /^Cannot create a project from config.yaml: .*(exist|ENOENT)/,
  );
  const withFolder = { ...buildPlainFiles(), 'gateway/main.py': '' };
  await expect(runInit(withFolder, fromConfig)).rejects.toThrow('gateway exists already');
  const bothOptions = [...fromConfig, { name: '--from', value: 'data' }];
  await expect(runInit(buildPlainFiles(), bothOptions)).rejects.toThrow('either --from or --from-config');
});

test('init still refuses the config.yaml of another program, without that advice', async () => {
  await expect(runInit({ 'config.yaml': 'groups: [replicasets]' })).rejects.toThrow(
    /roles\.records: run init in another folder$/,
  );
});
