import { randomBytes } from 'node:crypto';
import { mkdir, readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { packageRoot } from '../../../src/base/package-root.js';
import type { TestGateway } from '../../../src/testing/testing.js';
import { type Adjust, sectionOf } from '../../../tools/testkit/private-config.js';
import { groupByShard, vshardEnvironment, withSharding } from '../../../tools/testkit/sharded-nodes.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { needs } from '../../support/needs.js';
import { Launched } from '../../support/processes/launched.js';
import { findTestTarantool } from '../../support/tarantool.js';
import { createProject, hire, start } from '../../support/tested-project.js';

const tarantool = await findTestTarantool();
const firstNames = ['John Doe', 'Jane Smith'];
const operations = `import { query, t } from 'employee-gateway';
export const me = query({ returns: t.json, permission: [] }, (_, db, { subject, claims }) => [subject, claims?.team ?? null, process.env.SHOP]);
export const broken = query({ returns: t.int }, () => { throw new Error('no such luck'); });
export const costly = query({ returns: t.int, cost: 1 }, (_, db) => db.employees.count());
export const endless = query({ returns: t.int }, () => { console.log('looping'); for (;;); });`;

const employeesOf = (config: Record<string, unknown>) =>
  sectionOf(config, 'roles_cfg', 'roles.records', 'spaces', 'employees');

async function readNames(gateway: TestGateway): Promise<readonly string[]> {
  const { employees } = await gateway
    .as('unrestricted')
    .request<{ employees: { nodes: { name: string }[] } }>('{ employees { nodes { name } } }');
  return employees.nodes.map(({ name }) => name);
}

test('clients have their identities, errors explain themselves, and the project is not touched', async () => {
  const dotEnv = `SHOP=a\nPORT=1\nLOG_LEVEL=silent\nJWT_ROLE_PERMISSIONS=staff=employees:read
    JWT_KEY_FILE=key\nJWT_ALGORITHMS=HS256\nJWT_ISSUER=shop\nJWT_AUDIENCE=shop`;
  const key = JSON.stringify({ kty: 'oct', k: randomBytes(32).toString('base64url') });
  const files = { 'operations/a.ts': operations, '.env': dotEnv, key };
  const project = await createProject({ files });
  const before = await readdir(project, { recursive: true });
  const [gateway, other] = await Promise.all([
    start({ project }),
    start({ project, env: { SHOP: 'b', ANONYMOUS_PERMISSIONS: 'employees:read' } }),
  ]);
  const ann = gateway.as({ sub: 7, roles: ['staff'], claims: { team: '12' } });
  expect(await ann.request('{ me }')).toEqual({ me: ['7', '12', 'a'] });
  await expect(ann.request(hire, { name: 'A' })).rejects.toMatchObject({ code: 'FORBIDDEN' });
  await expect(gateway.as({ sub: 'bob', roles: ['boss'] }).request('{ me }')).rejects.toThrow('unknown role');
  await expect(gateway.as('visitor').request('{ employee(id: 1) { id } }')).rejects.toMatchObject({
    code: 'UNAUTHENTICATED',
  });
  expect(await other.as('visitor').headers()).toEqual({});
  expect(await other.as('visitor').request('{ me }')).toEqual({ me: [expect.any(String), null, 'b'] });
  await expect(gateway.as('unrestricted').request('{ broken }')).rejects.toMatchObject({
    code: 'INTERNAL_SERVER_ERROR',
    errors: [{ path: ['broken'] }],
    message: expect.stringMatching(/no such luck\n.*operations\/a\.ts:3/),
  });
  const printing = vi.spyOn(process.stderr, 'write');
  await expect(gateway.as('unrestricted').request('{ costly }')).rejects.toThrow('ask the operator');
  await expect.poll(() => printing.mock.calls.join()).toContain('raise or remove the option cost');
  printing.mockRestore();
  await gateway.as('unrestricted').request(hire, { name: 'A' });
  expect(await readNames(other)).toEqual(firstNames);
  await other[Symbol.asyncDispose]();
  await expect(other.reset()).rejects.toThrow('has stopped');
  expect(await readdir(project, { recursive: true })).toEqual(before);
});

async function countChanges(gateway: TestGateway, singular = 'employee'): Promise<number> {
  const data = await gateway.as('unrestricted').request(`{ history: ${singular}History { nodes { kind } } }`);
  return Object(data).history.nodes.length;
}

const withNotes: Adjust = (config) => {
  const spaces = sectionOf(config, 'roles_cfg', 'roles.records', 'spaces');
  spaces['notes'] = { fields: [{ name: 'id', type: 'unsigned' }] };
};

test('reset restores rows and ids and forgets keys and the history, on each of several leaders', async () => {
  const migration = `return function()
    box.space.employees:replace({2, 'Migrated', 'Developer', 1})
    local rates = box.schema.space.create('rates', {if_not_exists = true, format = {{'id', 'unsigned'}, {'rate', 'double'}}})
    rates:create_index('id', {if_not_exists = true})
    rates:replace({1, require('ffi').cast('double', 1)})
  end`;
  const gateway = await start({
    project: await createProject({ files: { 'migrations/0002_a.lua': migration }, adjust: withNotes }),
  });
  const admin = gateway.as('unrestricted');
  const options = { headers: { 'idempotency-key': 'same' } };
  let killed = '';
  for (const name of ['A', 'B', 'C', 'D']) {
    expect(await readNames(gateway)).toEqual(['John Doe', 'Migrated']);
    const [added, leader] = await Promise.all([admin.request(hire, { name }, options), gateway.killLeader()]);
    expect(added).toEqual({ addEmployee: { employee: { id: '3' } } });
    expect(leader).not.toBe(killed);
    killed = leader;
    await admin.request(`mutation {
      addNote(input: { id: 1 }) { bookmark }
      addEmployee(input: { id: 4, name: "X", position: "X", salary: 1 }) { bookmark }
      removeEmployees(input: { employees: [{ id: 1 }, { id: 4 }] }) { bookmark } }`);
    expect([await countChanges(gateway), await countChanges(gateway, 'note')]).toEqual([4, 1]);
    await gateway.reset();
    expect([await countChanges(gateway), await countChanges(gateway, 'note')]).toEqual([0, 0]);
  }
  await admin.request(hire, { name: 'E' });
  expect(await admin.request(hire, { name: 'F' })).toEqual({ addEmployee: { employee: { id: '4' } } });
});

test('nodes of other hosts run on this machine', async () => {
  const text = await readFile(join(packageRoot, 'deploy/config.yaml'), 'utf8');
  const shared = text
    .replace('instance001: {}', 'instance001: &node { iproto: { readahead: 16320 } }')
    .replaceAll(/(instance00[23]): \{\}/g, '$1: *node');
  const env = {
    ADMIN_PASSWORD: 'a',
    REPLICATOR_PASSWORD: 'b',
    GATEWAY_PASSWORD: 'c',
    TARANTOOL_PASSWORD: 'c',
  };
  const gateway = await start({ project: await createProject({ files: { 'config.yaml': shared } }), env });
  expect(await readNames(gateway)).toEqual(firstNames);
  // Without JWT settings, too.
  await expect(gateway.as('visitor').request(hire, { name: 'A' })).rejects.toMatchObject({
    code: 'FORBIDDEN',
  });
});

const adjust: Adjust = (config) => {
  for (const step of [groupByShard, withSharding({ bucket_count: 3000 })]) step(config);
  employeesOf(config)['sharding_key'] = ['id'];
};

test('each shard is reset, and can lose its leader', needs('Tarantool 3'), async () => {
  const project = await createProject({ adjust, nodes: ['a1', 'b1', 'b2', 'b3'] });
  const gateway = await start({ project, env: vshardEnvironment(tarantool) });
  for (const name of 'ABCDEFGHIJKLMNOP') await gateway.as('unrestricted').request(hire, { name });
  await expect(gateway.killLeader()).rejects.toThrow('three nodes');
  await expect(gateway.killLeader('c')).rejects.toThrow('use shard-a, shard-b');
  expect(await gateway.killLeader('shard-b')).toMatch(/^b/);
  expect(await readNames(gateway)).toHaveLength(18);
  await gateway.reset();
  expect([await readNames(gateway), await countChanges(gateway)]).toEqual([firstNames, 0]);
});

const existing: Adjust = (config) => {
  Object.assign(employeesOf(config), { existing: true, rows: undefined });
};

test.each([
  { reason: 'operations/a.ts:1', files: { 'operations/a.ts': '(' } },
  { reason: 'not on the PATH', env: { TARANTOOL: 'no-tarantool' } },
  { reason: 'must return a function', files: { 'migrations/0002_a.lua': 'return 1' } },
  {
    reason: 'no such luck',
    files: { 'migrations/0002_a.lua': "return function() error('no such luck') end" },
  },
  { reason: 'No config.yaml of a project', files: { 'config.yaml': 'other: program' } },
  { reason: 'would lack the spaces that another program creates', adjust: existing },
])('a failed start rejects with its reason: $reason', async ({ reason, env = {}, ...content }) => {
  const project = await createProject(content);
  await expect(start({ project, env: { ...env, TMPDIR: project } })).rejects.toThrow(reason);
  expect((await readdir(project)).join()).not.toContain('test-gateway');
});

test.each([
  { how: 'ends without stop', rest: "console.log('looping')" },
  {
    how: 'is killed while an operation blocks',
    rest: "await gateway.as('unrestricted').request('{ endless }')",
  },
])('nothing is left of a test process that $how', async ({ how, rest }) => {
  const script = `import { startTestGateway } from '${packageRoot}dist/bundled/testing.js';
    const gateway = await startTestGateway(); ${rest}`;
  const project = await createProject({ files: { 'operations/a.ts': operations, 'a.mjs': script } });
  const TMPDIR = join(project, 'tmp');
  await mkdir(TMPDIR);
  const tests = new Launched([process.execPath, 'a.mjs'], { ...process.env, TMPDIR }, project);
  onTestFinished(() => tests.signal('SIGKILL'));
  await tests.waitForOutput(/looping/);
  if (how.includes('killed')) tests.signal('SIGKILL');
  await waitFor('it has ended', () => tests.hasEnded);
  await waitFor('the data is removed', async () => (await readdir(TMPDIR)).length === 0);
  const pids = (await readdir('/proc')).filter((name) => /^\d+$/.test(name));
  const commands = await Promise.all(
    pids.map((pid) => readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '')),
  );
  expect(commands.filter((command) => command.includes(TMPDIR) && command.includes('--name'))).toEqual([]);
});
