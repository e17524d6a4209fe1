import { expect, test } from 'vitest';
import { buildNodeConfig } from '../../../../src/admin/setup/production-config.js';
import { asObject } from '../../../../src/base/json.js';
import { findReplicaSets } from '../../../../src/config/instances.js';
import { parseTarantoolYaml } from '../../../../src/config/tarantool-yaml.js';
import { readDeployed } from '../../../support/hosts/deploy.js';
import { createProject, exampleConfig, threeHosts } from './project.js';

/** Returns the options that apply to each node. */
function listNodeOptions(text: string) {
  const replicaSets = findReplicaSets(asObject(parseTarantoolYaml(text).value));
  return replicaSets.flatMap(({ instances }) => instances).map(({ options }) => options);
}

const secondShard = `
sharding: { bucket_count: 30 }
credentials: { users: { storage: { password: storage, roles: [sharding] } } }
iproto: { advertise: { sharding: { login: storage } } }
groups:
  group001:
    sharding: { roles: [storage] }
    replicasets:
      replicaset002: { instances: { instance004: {} } }
`;

const containerPlatforms = [
  ['compose', 'config.yaml'],
  ['kubernetes', 'kubernetes/config.yaml'],
] as const;

test.each(containerPlatforms)(
  'for %s, the nodes get the options of the shipped deploy/%s',
  async (platform, path) => {
    const project = await createProject();
    await project.setUp({ platform });
    const [options] = listNodeOptions(await project.read(`deploy/${path}`));
    const firstName = platform === 'compose' ? 'instance001' : 'instance-0';
    const shipped = (await readDeployed(path)).replaceAll('{{ instance_name }}', firstName);
    expect(options).toEqual(listNodeOptions(shipped)[0]);
  },
);

test.each(containerPlatforms)(
  'for %s, the shipped file of the nodes follows deploy/%s',
  async (platform, path) => {
    const shipped = await readDeployed(`${platform}/node-config.yaml`);
    expect(listNodeOptions(shipped)).toEqual(listNodeOptions(buildNodeConfig(await readDeployed(path))));
  },
);

test.each(containerPlatforms)(
  'for %s, a changed declaration changes only deploy/%s',
  async (platform, path) => {
    const project = await createProject();
    await project.setUp({ platform });
    await project.edit('config.yaml', '- name: salary', '- name: wage');
    await project.edit(
      'config.yaml',
      '  roles.records:\n',
      '  # A remark.\n  roles.records:\n    idempotency_ttl: 900\n',
    );
    await project.edit('config.yaml', /^groups:/m, '# Another remark.\ngroups:');
    const { outcomes } = await project.setUp();
    const writtenPaths = outcomes.keys().filter((each) => outcomes.get(each) === 'written');
    expect([...writtenPaths]).toEqual([`deploy/${path}`, 'deploy/setup.json']);
  },
);

test('the file of the nodes has the options of an edited config.yaml, and no gateway takes it', async () => {
  const path = 'deploy/compose/node-config.yaml';
  const project = await createProject();
  await project.setUp({ platform: 'compose' });
  await project.edit('deploy/config.yaml', 'failover: election', 'failover: election\n  timeout: 0.5');
  await project.setUp();

  const listOptions = async (file: string) =>
    listNodeOptions(await project.read(file)).map(({ roles_cfg: _settings, ...options }) => options);
  expect(await project.read(path)).toContain('timeout: 0.5');
  expect(await listOptions(path)).toEqual(await listOptions('deploy/config.yaml'));
  await expect(project.readCluster(path)).rejects.toThrow('only_for_nodes');
});

test('a changed space reaches production with the spelling of its values', async () => {
  const project = await createProject();
  await project.setUp(threeHosts);
  const fields = `- { name: price, type: decimal, default: '1.10' }
          - &flag { name: open, type: boolean, default: yes }
          - { name: code, type: string, default: '007' }
          - name: salary`;
  await project.edit('config.yaml', '- name: salary', fields);
  await project.edit(
    'config.yaml',
    /^ +rows:\n(?: +- .*\n)+/m,
    '      shops: { fields: [{ name: id, type: unsigned }, *flag] }\n',
  );
  await project.setUp();
  const production = await project.readCluster();
  expect(production.declaration).toEqual((await project.readCluster('config.yaml')).declaration);
  expect(production.spaces.map(({ name }) => name)).toContain('shops');
});

test('overrides change and remove options, and give a node another address', async () => {
  const project = await createProject(`${exampleConfig}feedback: { enabled: true }\n`);
  await project.setUp(threeHosts);
  await project.write(
    'deploy/overrides.yaml',
    `memtx: { memory: 4294967296 }
feedback: null
groups: { group001: { replicasets: { replicaset001: { instances: { instance001: { iproto: { advertise: { client: 'outer:3301' } } } } } } } }`,
  );
  await project.setUp();
  const [options] = listNodeOptions(await project.read('deploy/config.yaml'));
  expect(options).toMatchObject({
    memtx: { memory: 4_294_967_296 },
    iproto: { advertise: { client: 'outer:3301', peer: { login: 'replicator', uri: 'db1:3301' } } },
  });
  expect(options).not.toHaveProperty('feedback');
});

test('null in the overrides removes an address that setup would write', async () => {
  const project = await createProject();
  await project.setUp(threeHosts);
  await project.write(
    'deploy/overrides.yaml',
    `groups: { group001: { replicasets: { replicaset001: { instances: { instance001: { iproto: { listen: [{ uri: '10.0.0.1:3301' }], advertise: null } } } } } } }`,
  );
  await project.setUp();
  const [first, second] = listNodeOptions(await project.read('deploy/config.yaml'));
  expect(first).toHaveProperty('iproto.advertise', { peer: { login: 'replicator' } });
  expect(second).toHaveProperty('iproto.advertise.client', 'db2:3301');
});

test('an unsafe option of the project is refused', async () => {
  const project = await createProject(`${exampleConfig}compat: { replication_synchro_timeout: old }\n`);
  await expect(project.setUp(threeHosts)).rejects.toThrow('compat.replication_synchro_timeout is old');
});

test('production does not inherit wal.mode: write from the project', async () => {
  const project = await createProject(`${exampleConfig}wal: { mode: write }\n`);
  await project.setUp(threeHosts);
  const [options] = listNodeOptions(await project.read('deploy/config.yaml'));
  expect(options).toHaveProperty('wal.mode', 'fsync');
});

test('overrides add a shard, whose login gets an address and a password', async () => {
  const project = await createProject();
  await project.setUp(threeHosts);
  await project.write('deploy/overrides.yaml', secondShard);
  await project.setUp({ nodes: ['db4', ...threeHosts.nodes] });
  expect(listNodeOptions(await project.read('deploy/config.yaml'))[3]).toMatchObject({
    iproto: { advertise: { sharding: { login: 'storage', uri: 'db4:3301' } } },
  });
  expect(await project.read('deploy/systemd/passwords.env')).toMatch(/^STORAGE_PASSWORD=\w{48}$/m);
  expect(await project.read('deploy/systemd/services')).toContain('employee-archive');
  await expect(project.setUp({ platform: 'kubernetes' })).rejects.toThrow('have one replica set');
});

test.each([
  [
    'roles_cfg: { roles.records: { spaces: { employees: { description: Other } } } }',
    'changes spaces or access',
  ],
  ['replication: { failover: manual }', 'replication.failover must be "election"'],
  ['wal: { mode: none }', /Unsafe options in deploy.overrides.yaml.*wal.mode is none/s],
  ['memtx: [', 'Invalid deploy/overrides.yaml'],
  ['- memtx', 'write a map of options'],
])('the overrides %s are refused', async (text, message) => {
  const project = await createProject();
  await project.setUp(threeHosts);
  await project.write('deploy/overrides.yaml', text);
  await expect(project.setUp()).rejects.toThrow(message);
});

test('a config.yaml that reads its passwords from the environment keeps its variables', async () => {
  const project = await createProject(
    (await readDeployed('config.yaml')).replace('env: ADMIN_PASSWORD', 'env: ROOT'),
  );
  await project.setUp(threeHosts);
  const names = (await project.read('deploy/systemd/passwords.env')).match(/^\w+(?==)/gm);
  expect(names).toEqual(['ROOT', 'REPLICATOR_PASSWORD', 'GATEWAY_PASSWORD']);
});

test('the StatefulSet has a pod for each node', async () => {
  const project = await createProject(
    `${exampleConfig}          fourth: { iproto: { listen: [{ uri: '127.0.0.1:3304' }] } }\n`,
  );
  await project.setUp({ platform: 'kubernetes' });
  const { nodes } = await project.readCluster('deploy/kubernetes/config.yaml');
  expect(nodes.at(-1)).toMatchObject({ name: 'instance-3', host: 'instance-3.nodes' });
  expect(await project.read('deploy/kubernetes/nodes.yaml')).toContain('  replicas: 4\n');
});

test('the project gets each file that kustomization.yaml names', async () => {
  const project = await createProject();
  const { outcomes } = await project.setUp({ platform: 'kubernetes' });
  const kustomization = await project.read('deploy/kubernetes/kustomization.yaml');
  const names = kustomization.replaceAll(/#.*/g, '').match(/[\w-]+\.(?:yaml|env)\b/g) ?? [];
  expect(names).toContain('tools.yaml');
  expect(names.filter((name) => !outcomes.has(`deploy/kubernetes/${name}`))).toEqual([]);
});
