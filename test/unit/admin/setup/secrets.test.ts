import { execFileSync } from 'node:child_process';
import { open } from 'node:fs/promises';
import { expect, test } from 'vitest';
import { computeChecksum } from '../../../../src/admin/setup/project-files.js';
import { createProject, threeHosts } from './project.js';

test('git ignores the copies that editors make of the secrets', async () => {
  const project = await createProject();
  await project.setUp(threeHosts);
  const names = ['passwords.env.bak', '.passwords.env.swp', '#gateway.env#', 'gateway.env~', 'passwords.old'];
  const copies = names.map((name) => `deploy/systemd/${name}`);
  const git = (...args: string[]) => execFileSync('git', args, { cwd: project.folder, encoding: 'utf8' });
  git('init', '--quiet');
  expect(git('check-ignore', ...copies, 'deploy/compose/passwords.env.example')).toBe(
    `${copies.join('\n')}\n`,
  );
});

test('an emptied passwords.env gets no new passwords', async () => {
  const project = await createProject();
  await project.setUp(threeHosts);
  await project.write('deploy/systemd/passwords.env', '');
  await expect(project.setUp()).rejects.toThrow('passwords.env is empty');
});

test('an older gateway.env for Compose keeps its settings, and trusts the network of the balancer', async () => {
  const project = await createProject();
  await project.setUp({ platform: 'compose' });
  await project.write('deploy/compose/gateway.env', 'RATE_LIMIT=5');
  await project.setUp();
  await project.setUp();
  const subnet = /subnet: (\S+)/.exec(await project.read('deploy/compose/compose.yaml'))?.[1];
  expect(await project.read('deploy/compose/gateway.env')).toBe(`RATE_LIMIT=5\nTRUSTED_PROXIES=${subnet}\n`);
});

test('a running deploy.sh keeps its text when setup replaces it', async () => {
  const path = 'deploy/systemd/deploy.sh';
  const project = await createProject();
  await project.setUp(threeHosts);
  await project.edit(
    'deploy/setup.json',
    computeChecksum(await project.read(path)),
    computeChecksum('older'),
  );
  await project.write(path, 'older');
  await using running = await open(project.locate(path));
  await project.setUp();
  expect(await running.readFile('utf8')).toBe('older');
});
