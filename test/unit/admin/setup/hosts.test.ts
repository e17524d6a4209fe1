import { expect, test } from 'vitest';
import { ConfigError } from '../../../../src/base/errors.js';
import { createProject, threeHosts } from './project.js';

test.each([
  [{ nodes: ['db1', 'db2'] }, 'one host for each node (instance001, instance002, instance003): 3, not 2'],
  [{ nodes: ['db1', 'db2', 'DB1'] }, 'db1 is named twice'],
  [{ nodes: ['db1', 'db2', 'localhost'] }, 'other hosts cannot connect to localhost'],
  ...['root@db3', 'db3:3301', 'db3; reboot', '-v', 'db3\n', '{{ x }}', '10.0.0.256', '::1', ''].map(
    (host) => [{ nodes: ['db1', 'db2', host] }, 'is no host'] as const,
  ),
  [{ ...threeHosts, gateways: ['web 1'] }, 'is no host'],
  [{ ...threeHosts, archive: 'vault:/srv' }, 'is no host'],
  [{ ...threeHosts, proxies: ['$(id)'] }, 'is no host'],
  [{ ...threeHosts, certificate: '/etc/a.pem verify none' }, 'must be an absolute path'],
  [{ ...threeHosts, platform: 'compose' }, 'only for systemd'],
] as const)('%j is refused, and nothing is written', async (choices, message) => {
  const project = await createProject();
  const setup = project.setUp(choices);
  await expect(setup).rejects.toThrow(ConfigError);
  await expect(setup).rejects.toThrow(message);
  expect(await project.list()).toEqual(['config.yaml']);
});

test('a node stays on its host when the hosts are reordered and one is replaced', async () => {
  const project = await createProject();
  await project.setUp(threeHosts);
  const { notes } = await project.setUp({ nodes: ['10.0.0.4', 'db2', 'db1'] });
  const { nodes } = await project.readCluster();
  expect(nodes.map(({ host }) => host)).toEqual(['db1', 'db2', '10.0.0.4']);
  expect(notes).toContainEqual(expect.stringContaining('db3 no longer has employee-node@instance003'));
});

test('the proxy has the certificate, and the gateways at the port of gateway.env', async () => {
  const project = await createProject();
  await project.setUp({ ...threeHosts, gateways: ['web1', 'web2'], certificate: '/etc/ssl/api.pem' });
  await project.edit('deploy/systemd/gateway.env', 'PORT=4000', 'PORT=4100');
  await project.setUp();
  const config = await project.read('deploy/systemd/haproxy.cfg');
  expect(config.match(/(?<=^ +)(?:bind|server|user) .*/gm)).toEqual([
    'user haproxy',
    'bind :443 ssl crt /etc/ssl/api.pem alpn h2,http/1.1',
    'server web1 web1:4100',
    'server web2 web2:4100',
  ]);
  expect(config).not.toContain('resolvers');

  await project.setUp({ certificate: 'none' });
  expect(await project.read('deploy/systemd/haproxy.cfg')).toContain('  bind :8080\n');
});

test('the archive is on the host of a node, with a warning, until it gets another host or none', async () => {
  const project = await createProject();
  const findArchive = async () =>
    /^(\S+) employee-archive$/m.exec(await project.read('deploy/systemd/services'))?.[1];
  const { notes } = await project.setUp(threeHosts);
  expect(notes).toContainEqual(expect.stringContaining('The archive shares db3 with a node'));
  await project.setUp({ archive: 'vault' });
  expect(await findArchive()).toBe('vault');
  await project.setUp({ archive: 'none' });
  await project.setUp();
  expect(await findArchive()).toBeUndefined();
});
