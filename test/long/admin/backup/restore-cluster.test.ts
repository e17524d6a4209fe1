// @module-tag tarantool-2: that version has another way to restore a replica set.
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { readManifest } from '../../../../src/admin/backup/manifest.js';
import { type Adjust, sectionOf } from '../../../../tools/testkit/private-config.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { commandFor, expectExit } from '../../../support/backups.js';
import { employees, follow } from '../../../support/changes.js';
import { TestCluster, useCluster } from '../../../support/cluster.js';
import { startGateway } from '../../../support/gateway.js';
import { waitForLinks } from '../../../support/replication.js';
import { openLive } from '../../changes/live-queries.js';

/* docs/backup.md: newer versions of Tarantool, passwords, anonymous replicas, and a gateway that outlives a restore. */

const cluster = useCluster();
const folder = (name = 'backup') => join(cluster().directory, name);
const run = (...args: string[]) => commandFor(cluster(), args);

/** Lua: the next `box.backup.start()` also lists files with these endings, as Tarantool 3.5 and 3.8 do after the snapshot. */
const listAlso = `
  local start, endings = box.backup.start, {...}
  box.backup.start = function()
      box.backup.start = start
      local paths = start()
      for _, ending in ipairs(endings) do
          table.insert(paths, (paths[1]:gsub('snap$', ending)))
      end
      return paths
  end`;

test('a backup leaves out the logs and the sort data that newer versions of Tarantool list', async () => {
  await cluster().evaluate(await cluster().waitForLeader(), listAlso, 'sortdata', 'xlog');
  await expectExit(run('backup', folder()), 0);
  const { shards } = await readManifest(folder());
  expect(shards[0]?.files.map(({ name }) => name)).toEqual([expect.stringMatching(/^\d{20}\.snap$/)]);
  expect(await readFile(join(folder(), '.gitignore'), 'utf8')).toBe('*\n');
});

test('a kind of file that no version has listed so far is named', async () => {
  await cluster().evaluate(await cluster().waitForLeader(), listAlso, 'novel');
  expect(await expectExit(run('backup', folder('novel')), 1)).toMatch(/unknown kind of file, \d+\.novel/);
});

test('commands read the passwords that config.yaml takes from variables and files', async () => {
  const file = folder('gateway-password');
  await writeFile(file, `${cluster().definition.users.get('gateway')}\n`);
  const config = parse(await readFile(cluster().definition.path, 'utf8'));
  config.config = {
    context: { admin: { from: 'env', env: 'ADMIN_PASSWORD' }, gateway: { from: 'file', file, rstrip: true } },
  };
  for (const user of ['admin', 'gateway']) config.credentials.users[user].password = `{{ context.${user} }}`;
  const path = folder('with-context.yaml');
  await writeFile(path, stringify(config));
  const plan = (variables: object) => commandFor(cluster(), ['plan'], { CLUSTER_CONFIG: path, ...variables });
  expect(await expectExit(plan({}), 2)).toContain('set the variable that config.yaml names for it');
  const output = await expectExit(plan({ ADMIN_PASSWORD: cluster().definition.users.get('admin') }), 0);
  expect(output).toContain('Ready for employee-gateway release');
});

const withAnonymous: Adjust = (config) => {
  const instances = sectionOf(config, 'groups', 'group001', 'replicasets', 'replicaset001', 'instances');
  sectionOf(instances, 'a0')['replication'] = { anon: true };
};

test('an anonymous replica is skipped, and does not count for the quorum', async () => {
  const copy = await TestCluster.prepare({ names: ['a0', 'n1', 'n2', 'n3'], adjust: withAnonymous });
  onTestFinished(() => copy.stop());
  const output = await expectExit(commandFor(copy, ['restore', folder()]), 0);
  expect(output).toContain('Skipped a0: it has replication.anon');
  expect(output).toContain('Restored n1, n2, n3 of');
  expect(await expectExit(commandFor(copy, ['restore', folder(), 'a0']), 0)).not.toContain('Restored');
  expect(await readdir(copy.dataDirectory('a0'))).toEqual([]);
  await copy.restart('n1', 'n2', 'n3');
  expect(await copy.evaluate(await copy.waitForLeader(), 'return box.space._cluster:count()')).toBe(3);
  if (copy.tarantool.engine !== 'tarantool3') return;
  await copy.restart('a0');
  const state = await waitFor('a0 has the rows', () =>
    copy.evaluate(
      'a0',
      'return box.info.status == "running" and {box.info.id, box.space.employees:len() > 0}',
    ),
  );
  expect(state).toEqual([0, true]);
});

test('a gateway that runs through a restore starts over: it finds the leader, live queries drop lost rows, and cursors expire', async () => {
  const gateway = await startGateway(cluster());
  onTestFinished(() => gateway.stop());
  const readTerm = async () => (await cluster().status(await cluster().waitForLeader())).term;
  const termOfBackup = await readTerm();
  while ((await readTerm()) < termOfBackup + 4) {
    const leader = await cluster().waitForLeader();
    await cluster().kill(leader);
    await cluster().waitForLeader({ not: leader });
    await cluster().restart(leader);
    await waitForLinks(cluster());
  }
  const hire =
    'mutation { addEmployee(input: { name: "Lost", position: "Lost", salary: 1 }) { __typename } }';
  const live = openLive(gateway, 'employees(filter: { position: { eq: "Lost" } }) { totalCount }');
  await gateway.ask(hire);
  await live.expectLast({ employees: { totalCount: 1 } });
  const changes = await follow([gateway], employees);
  const lostTerm = await readTerm();

  await cluster().killAll();
  for (const name of cluster().names) await cluster().wipe(name);
  await expectExit(run('restore', folder()), 0);
  await cluster().restart(...cluster().names);
  expect(await readTerm()).toBeLessThan(lostTerm);
  await live.expectLast({ employees: { totalCount: 0 } });
  await changes.expectFailure('CURSOR_EXPIRED');
  await gateway.ask(hire);
  await live.expectLast({ employees: { totalCount: 1 } });
});
