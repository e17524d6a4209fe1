import { cp, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { measureFile, readManifest, writeManifest } from '../../../../src/admin/backup/manifest.js';
import type { List } from '../../../../tools/testkit/check-changes.js';
import { type Adjust, sectionOf } from '../../../../tools/testkit/private-config.js';
import { groupByShard } from '../../../../tools/testkit/sharded-nodes.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { commandFor, delaySnapshots, expectExit } from '../../../support/backups.js';
import { employees, follow, waitForList } from '../../../support/changes.js';
import { TestCluster, useCluster } from '../../../support/cluster.js';
import { type TestGateway, startGateway } from '../../../support/gateway.js';
import { insertRows } from '../../../support/insert-rows.js';
import { Writers } from '../../../support/load/writers.js';
import { employeesOn, waitForReplication } from '../../../support/replication.js';

/* docs/backup.md. With FULL_SIZE=1, the space `filler` has a million rows, and the commands print their durations. */

const isFullSize = process.env['FULL_SIZE'] === '1';
const fillerRows = isFullSize ? 1_000_000 : 10_000;

const spacesOf = (config: Parameters<Adjust>[0]) => sectionOf(config, 'roles_cfg', 'roles.records', 'spaces');
const withSearch: Adjust = (config) => void (sectionOf(spacesOf(config), 'employees')['search'] = ['name']);
const cluster = useCluster({ adjust: withSearch });
const folder = () => join(cluster().directory, 'backups/first');
const run = (...args: string[]) => commandFor(cluster(), args);

let gateway: TestGateway;
afterAll(() => gateway?.stop());

const hireOnce = () =>
  gateway.ask(`mutation {
    addEmployee(input: { name: "Hired once", position: "Worker", salary: 1, idempotencyKey: "kept" }) { employee { id } }
  }`);

async function timed<T>(what: string, work: Promise<T>): Promise<T> {
  const began = performance.now();
  const result = await work;
  if (isFullSize) process.stdout.write(`${what}: ${((performance.now() - began) / 1000).toFixed(1)} s\n`);
  return result;
}

async function addOtherSpaces(leader: string): Promise<void> {
  const create = `
    for name, engine in pairs({filler = 'memtx', notes = 'vinyl'}) do
        local format = {{'id', 'unsigned'}, {'text', 'string'}}
        local space = require('records.storage.internal_spaces').create(name, {engine = engine, format = format})
        space:create_index('id')
        space:create_index('text', {parts = {'text'}})
    end
    box.space.notes:insert({1, 'On disk'})`;
  await cluster().evaluate(leader, create);
  const row = `{id, require('uuid').str()}`;
  await insertRows(cluster(), { space: 'filler', first: 1, last: fillerRows, row });
}

let hired: unknown;
let acknowledged: readonly string[];
let listBeforeBackup: List;
let listAfterBackup: List;

test('a backup is made while clients write, survives the death of the leader, and says what it holds', async () => {
  gateway = await startGateway(cluster());
  hired = await hireOnce();
  await addOtherSpaces(await cluster().waitForLeader());
  listBeforeBackup = await waitForList(gateway.url, employees);
  const writers = new Writers('Before and after', [gateway.url]);
  onTestFinished(() => writers.stop());
  await writers.waitForProgress();
  if (isFullSize)
    process.stdout.write(await timed('backup', expectExit(run('backup', `${folder()}-timed`), 0)));
  acknowledged = writers.adds.filter(({ outcome }) => outcome.kind === 'ok').map(({ name }) => name);
  const leader = await cluster().waitForLeader();
  await cluster().evaluate(leader, delaySnapshots);
  const backup = run('backup', folder());
  await waitFor(
    'the backup has begun',
    async () => (await cluster().evaluate(leader, 'return snapshot_gate')) === 'reached',
    { timeoutMs: 30_000 },
  );
  await cluster().kill(leader);
  const output = await expectExit(backup, 0);
  expect(output).toMatch(/replicaset001 +\d{4}-\S+Z +from instance/);
  expect(output).toMatch(/Rows\n +employees +[\d,]+\n +filler +[01,]+\n +notes +1\nVerified/);
  await writers.waitForProgress();
  await writers.stop();
  expect(writers.acknowledged).toBe(writers.adds.length);
  listAfterBackup = await waitForList(gateway.url, employees);
});

test('the snapshot of a backup is accepted by itself only if it needs no other file', async () => {
  const { shards } = await readManifest(folder());
  const snapshot = join(folder(), 'replicaset001', shards[0]?.files[0]?.name ?? '');
  const restore = commandFor(cluster(), ['restore', snapshot], { DATA_DIR: `${folder()}-data` });
  expect(await expectExit(restore, 1)).toContain('Tarantool cannot open the backup');
});

test('no command overwrites a backup or the data of a node', async () => {
  expect(await expectExit(run('backup', folder()), 1)).toContain('exists: name a new folder');
  expect(await expectExit(run('restore', folder()), 1)).toContain('has data');
  expect(await expectExit(run('start', '--from', folder()), 1)).toContain('has data');
});

test.each(['.snap', '.run'])(
  'damage in a %s file is found, even if it is older than the checksum',
  async (ending) => {
    const copy = folder() + ending;
    await cp(folder(), copy, { recursive: true });
    const manifest = await readManifest(copy);
    const file =
      manifest.shards[0]?.files.findLast(({ name }) => name.endsWith(ending)) ?? expect.unreachable();
    const path = join(copy, 'replicaset001', file.name);
    await writeFile(path, (await readFile(path)).fill(7, file.bytes - 20, file.bytes - 10));
    const elsewhere = { DATA_DIR: `${copy}-data` };
    expect(await expectExit(commandFor(cluster(), ['restore', copy], elsewhere), 1)).toContain(
      `${path} is damaged`,
    );
    expect(await readdir(join(elsewhere.DATA_DIR, 'instance001'))).toEqual([]);
    Object.assign(file, await measureFile(path));
    await writeManifest(copy, manifest);
    expect(await expectExit(run('backup', '--verify', copy), 1)).toContain(
      'Tarantool cannot open the backup',
    );
  },
);

const withPassword = (given: unknown) => Object.assign({}, given, { password: 'laptop' });

const forLaptop: Adjust = (config) => {
  groupByShard(config);
  const { admin, gateway: user, replicator } = sectionOf(config, 'credentials', 'users');
  config['credentials'] = {
    users: { admin: withPassword(admin), gateway: withPassword(user), peer: withPassword(replicator) },
  };
  sectionOf(config, 'iproto', 'advertise')['peer'] = { login: 'peer' };
  const fields = [
    { name: 'id', type: 'unsigned' },
    { name: 'text', type: 'string' },
  ];
  spacesOf(config)['notes'] = { existing: true, fields };
};

test('start --from opens it with other names, users and passwords, and rows return by export and import', async () => {
  const laptop = await TestCluster.prepare({ names: ['l1', 'l2'], adjust: forLaptop });
  const started = commandFor(laptop, ['start', '--from', folder()]);
  onTestFinished(async () => {
    started.signal('SIGTERM');
    await started.exit();
    await laptop.stop();
  });
  await timed('start --from', started.waitForOutput(/http:/, 90_000));
  expect(await expectExit(commandFor(laptop, ['export', 'notes']), 0)).toContain('1,On disk');
  expect(await laptop.evaluate('l2', 'return box.space._cluster:count()')).toBe(2);

  await gateway.ask('mutation { removeEmployee(input: { id: 2 }) { __typename } }');
  const file = join(laptop.directory, 'rows.jsonl');
  await expectExit(
    commandFor(laptop, [
      'export',
      'employees',
      '--filter',
      '{"position":{"eq":"Developer"}}',
      '--output',
      file,
    ]),
    0,
  );
  await expectExit(run('import', 'employees', file, '--upsert'), 0);
  expect(await gateway.ask('{ employee(id: 2) { name } }')).toEqual({ employee: { name: 'Jane Smith' } });
});

test('start --from refuses a config.yaml that leads to other nodes', async () => {
  const uri = `127.0.0.1:${cluster().definition.nodes[0]?.port}`;
  const adjust: Adjust = (config) => void (sectionOf(config, 'iproto', 'advertise', 'peer')['uri'] = uri);
  const laptop = await TestCluster.prepare({ names: ['l1'], adjust });
  onTestFinished(() => laptop.stop());
  expect(await expectExit(commandFor(laptop, ['start', '--from', folder()]), 1)).toContain(
    'remove iproto.advertise.peer.uri of l1',
  );
});

test('a destroyed cluster is restored host by host, with all that was acknowledged before the backup', async () => {
  await gateway.stop();
  await cluster().killAll();
  // As in deploy/: a password comes from the environment. It is a new one.
  await cluster().reconfigure((config) => {
    withSearch(config);
    config['config'] = { context: { secret: { from: 'env', env: 'SECRET' } } };
    sectionOf(config, 'credentials', 'users', 'replicator')['password'] = '{{ context.secret }}';
  });
  const environment = join(cluster().directory, 'node.env');
  await writeFile(environment, 'SECRET=changed');
  for (const name of cluster().names) {
    await cluster().wipe(name);
    cluster().setEnvironment(name, { SECRET: 'changed' });
    await timed(
      `restore ${name}`,
      expectExit(run('restore', folder(), name, '--environment-file', environment), 0),
    );
  }
  await cluster().restart(...cluster().names);
  await timed('first leader', cluster().waitForLeader());
  await waitForReplication(cluster());
  const { shards } = await readManifest(folder());
  for (const node of cluster().names) {
    const names = (await employeesOn(cluster(), node)).map(({ name }) => name);
    expect(names).toEqual(expect.arrayContaining([...acknowledged]));
    expect(names.length).toBe(shards[0]?.rows['employees']);
    expect(
      await cluster().evaluate(node, 'return {box.space.filler:len(), box.space.notes:count()}'),
    ).toEqual([fillerRows, 1]);
  }
});

test('the restored cluster finds words, knows earlier idempotency keys, and survives the loss of its leader', async () => {
  gateway = await startGateway(cluster());
  expect(await hireOnce()).toEqual(hired);
  expect(await gateway.ask('{ employees(filter: { search: "hired" }) { totalCount } }')).toEqual({
    employees: { totalCount: 1 },
  });
  const writers = new Writers('After the restoration', [gateway.url]);
  await writers.waitForProgress();
  const leader = await cluster().waitForLeader();
  await cluster().kill(leader);
  await writers.waitForProgress();
  await cluster().restart(leader);
  await writers.stop();
  await waitForReplication(cluster());
  await writers.expectAllThere(cluster().names, gateway.url);
});

test('a cursor of changes is valid only if the backup has its change, even when its number is used again', async () => {
  const raise = `box.begin() for _ = 1, ... do box.space.employees:update(1, {{'+', 4, 1}}) end box.commit()`;
  await cluster().evaluate(await cluster().waitForLeader(), raise, listAfterBackup.rows.length);
  await (await follow([gateway], employees, listAfterBackup)).expectFailure('CURSOR_EXPIRED');
  await (await follow([gateway], employees, listBeforeBackup)).expectComplete();
});
