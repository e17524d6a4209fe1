import { expect, test } from 'vitest';
import { createProject, threeHosts } from './project.js';

async function createServer() {
  const project = await createProject();
  const { notes } = await project.setUp({ nodes: ['db1'] });
  const listServices = async () =>
    (await project.read('deploy/systemd/services')).trim().split('\n').slice(1);
  return { ...project, notes, listServices };
}

test('one host gets one node on loopback, and learns its risks and its memory', async () => {
  const project = await createServer();
  expect(project.notes.join('\n')).toMatch(/no failover[^]*so are the data and the archive[^]*the 512 MiB/);

  await project.write('deploy/overrides.yaml', 'memtx: { memory: 2147483648 }');
  const { notes } = await project.setUp();
  expect(notes).toContainEqual(expect.stringContaining('the 2048 MiB of memtx.memory'));
  const { nodes } = await project.readCluster();
  expect(nodes).toMatchObject([{ name: 'instance001', host: '127.0.0.1', listen: [{ host: '127.0.0.1' }] }]);
});

test('an archive on another host opens only the node', async () => {
  const project = await createServer();
  const { notes } = await project.setUp({ archive: 'vault' });
  expect(notes).toContainEqual(expect.stringContaining('Other hosts can connect to the node,'));
  expect(await project.listServices()).toEqual([
    'db1 employee-node@instance001',
    'db1 employee-gateway 4000 loopback',
    'db1 employee-proxy',
    'vault employee-archive',
  ]);
});

test('all services follow a replaced server', async () => {
  const project = await createServer();
  await project.setUp({ nodes: ['db2'] });
  expect(await project.read('deploy/systemd/services')).not.toContain('db1');
});

test('a server keeps its services when it grows, in any order of the hosts, and cannot shrink at once', async () => {
  const project = await createServer();
  await project.setUp({ nodes: threeHosts.nodes.toReversed() });
  expect(await project.listServices()).toEqual([
    'db1 employee-node@instance001',
    'db3 employee-node@instance002',
    'db2 employee-node@instance003',
    'db1 employee-gateway 4000',
    'db3 employee-gateway 4000',
    'db1 employee-proxy',
    'db3 employee-proxy',
    'db1 employee-archive',
  ]);
  await expect(project.setUp({ nodes: ['db1'] })).rejects.toThrow('shrinks by one node at a time');
});

test('a single node that version 0.6 has set up keeps its addresses', async () => {
  const project = await createServer();
  await project.edit('deploy/setup.json', /,\s+"isSingleServer": true/, '');
  const instances = '{ instances: { instance002: null, instance003: null } }';
  await project.write(
    'deploy/overrides.yaml',
    `groups: { group001: { replicasets: { replicaset001: ${instances} } } }`,
  );
  await project.setUp();
  expect((await project.readCluster()).nodes).toMatchObject([{ host: 'db1' }]);
  expect(await project.read('deploy/systemd/services')).not.toContain('loopback');
});
