import { cp, mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { CommandArguments } from '../../../src/cli/command-arguments.js';
import { readCommandConfiguration } from '../../../src/cli/command-configuration.js';
import { buildProjectConfigText } from '../../../src/cli/project-config-text.js';
import { loadProjectSettings } from '../../../src/cli/project-settings.js';
import { findUsersWithDefaultPassword } from '../../../src/config/access-mode.js';
import { parseClusterConfig } from '../../../src/config/cluster-config.js';
import { readConfiguration } from '../../../src/config/configuration.js';
import { assignGatewayPort } from '../../../src/local/gateway-port.js';
import { lockDirectory } from '../../../src/local/locks.js';
import { findRunningStart, recordRunningStart } from '../../../src/local/running-start.js';
import { findFreePorts } from '../../../tools/testkit/free-ports.js';

const originalFolder = process.cwd();
const noArguments = new CommandArguments([], []);
let root: string;
let releases: AsyncDisposableStack;

beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'projects-'));
  releases = new AsyncDisposableStack();
  for (const folder of ['first', 'data']) await mkdir(join(root, folder));
  process.chdir(join(root, 'first'));
  await writeFile('config.yaml', await buildProjectConfigText());
  await writeFile('.env', 'PORT=4100');
  for (const name of ['PORT', 'DATA_DIR', 'CLUSTER_CONFIG', 'TARANTOOL']) vi.stubEnv(name, undefined);
});

afterEach(async () => {
  vi.unstubAllEnvs();
  process.chdir(originalFolder);
  await releases.disposeAsync();
  await rm(root, { recursive: true });
});

async function simulateStart(): Promise<void> {
  const { settings, cluster } = await readConfiguration({ DATA_DIR: join(root, 'data') });
  await lockDirectory(settings.dataDir, { cluster, releases });
  await recordRunningStart(settings, releases);
}

test('a command needs no flag for the settings of the running start', async () => {
  await simulateStart();
  await loadProjectSettings('while start runs', noArguments);
  expect(process.env).toMatchObject({ PORT: '4100', DATA_DIR: join(root, 'data') });
});

test('explicit settings are not mixed with those of start', async () => {
  await simulateStart();
  vi.stubEnv('CLUSTER_CONFIG', 'production.yaml');
  await loadProjectSettings('always', noArguments);
  expect([process.env['PORT'], process.env['DATA_DIR']]).toEqual([undefined, undefined]);
});

test('without start, only commands for development read .env, and only serve misses PORT', async () => {
  await loadProjectSettings('while start runs', noArguments);
  expect((await readCommandConfiguration()).warnings.join()).not.toContain('without PORT');
  expect((await readCommandConfiguration(undefined, { listens: true })).warnings.join()).toContain(
    'without PORT',
  );
  await loadProjectSettings('always', noArguments);
  expect(process.env['PORT']).toBe('4100');
});

test('a copy of a running project does not find the start of the original', async () => {
  await simulateStart();
  await cp('.', '../copy', { recursive: true });
  process.chdir('../copy');
  expect(await findRunningStart()).toBeNull();
});

test('the record of a killed start is ignored', async () => {
  await simulateStart();
  const record = await readFile('.data/start.json');
  await releases.disposeAsync();
  await mkdir('.data');
  await writeFile('.data/start.json', record);
  expect(await findRunningStart()).toBeNull();
});

test('the config.yaml of a new project has at most 60 lines', async () => {
  const text = await buildProjectConfigText();
  expect(text.trimEnd().split('\n').length).toBeLessThanOrEqual(60);
});

test('new projects share no password, and their passwords still count as unfit for production', async () => {
  const { cluster, login } = await readConfiguration({});
  const other = parseClusterConfig('config.yaml', await buildProjectConfigText());
  expect(new Set([...cluster.users.values(), ...other.users.values()]).size).toBe(6);
  expect(findUsersWithDefaultPassword(cluster, login)).toEqual(['admin', 'replicator', 'gateway']);
  expect(cluster.nodes.map(({ port }) => port).join()).toMatch(/^(1\d{3})1,(?:\1)2,(?:\1)3$/);
});

test('a second gateway takes another port, unless PORT is set', async () => {
  const [port = 0] = await findFreePorts(1);
  const configuration = await readConfiguration({ PORT: String(port) });
  const options = { terminal: { say: () => {} }, releases };
  const assign = async () => (await assignGatewayPort(configuration, options)).settings.port;
  expect(await assign()).toBe(port);
  expect(await assign()).toBeGreaterThan(port);
  vi.stubEnv('PORT', String(port));
  expect(await assign()).toBe(port);
});

test('a new config.yaml beside the data of an earlier start has the passwords of that data', async () => {
  const earlierText = await buildProjectConfigText();
  await mkdir('.data/instance001', { recursive: true });
  await writeFile('.data/applied-config.yaml', earlierText);
  const { users } = parseClusterConfig('config.yaml', await buildProjectConfigText());
  expect(users).toEqual(parseClusterConfig('config.yaml', earlierText).users);
});
