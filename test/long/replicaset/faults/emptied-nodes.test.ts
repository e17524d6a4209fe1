// @module-tag tarantool-2: there, our own code elects leaders and confirms writes.
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { useCluster } from '../../../support/cluster.js';
import { insertRows } from '../../../support/insert-rows.js';
import { needs } from '../../../support/needs.js';
import { employeesOn, waitForReplication } from '../../../support/replication.js';
import { add } from '../../../support/writes.js';

const cluster = useCluster();

/** Resolves when the log of the node matches. */
async function waitForReport(name: string, report: RegExp): Promise<void> {
  const read = async () =>
    report.test(await readFile(join(cluster().dataDirectory(name), 'node.log'), 'utf8'));
  await waitFor(`${name} reports ${report}`, read, { timeoutMs: 20_000 });
}

const hasData = async (name: string): Promise<boolean> =>
  (await readdir(cluster().dataDirectory(name))).some((file) => file.endsWith('.snap'));

test('two nodes without data do not found a new cluster while the third is down, frozen, or without a quorum', async () => {
  await add(cluster(), await cluster().waitForLeader(), [[null, 'Before the loss', 'Worker', 1]]);
  await waitForReplication(cluster());
  const [first = '', second = '', third = ''] = cluster().names;
  const expected = await employeesOn(cluster(), third);
  await cluster().killAll('SIGTERM');

  // Like two volumes that are not mounted after a power cut.
  const lost = [first, second];
  for (const name of lost) await cluster().wipe(name);
  await cluster().restart(...lost);
  const port = cluster().definition.nodes.find(({ name }) => name === third)?.port;
  for (const name of lost)
    await waitForReport(
      name,
      RegExp(`a new replica set needs all of its nodes.*:${port} \\(Connection refused\\)`),
    );

  await cluster().restart(third);
  await waitFor(`${third} replies`, () => cluster().status(third));
  await cluster().freeze(third);
  for (const name of lost) await waitForReport(name, RegExp(`:${port} \\(No reply\\)`));
  cluster().thaw(third);
  for (const name of lost)
    await waitForReport(name, RegExp(`waiting for a leader.*Nodes with data: \\S+:${port}`));
  expect(await cluster().status(third)).toMatchObject({ role: 'follower', leader: null });
  expect(await Promise.all(lost.map(hasData))).toEqual([false, false]);
  expect(cluster().deaths).toEqual([]);

  // docs/backup.md: the operator continues with the data of the third.
  cluster().setEnvironment(third, { TT_REPLICATION_SYNCHRO_QUORUM: '1' });
  await Promise.all([second, third].map((name) => cluster().kill(name, 'SIGTERM')));
  await cluster().restart(third);
  // It no longer waits for the missing node.
  await waitFor(`${first} has joined`, () => hasData(first), { timeoutMs: 20_000 });
  await cluster().restart(second);
  await waitForReplication(cluster());
  cluster().setEnvironment(third, {});
  await cluster().kill(third, 'SIGTERM');
  await cluster().restart(third);
  await waitForReplication(cluster());
  for (const name of cluster().names) expect(await employeesOn(cluster(), name)).toEqual(expected);
});

// Tarantool 3 copies the data by itself.
test(
  'a node whose source dies while it copies the data joins the next leader',
  needs('Tarantool 2'),
  async () => {
    // The copy must take longer than the test needs to notice it.
    const row = `{id, 'Copied', 'Worker', 1}`;
    await insertRows(cluster(), { space: 'employees', first: 1_000, last: 100_000, row });
    const leader = await cluster().waitForLeader();
    const follower = cluster().names.find((name) => name !== leader) ?? '';
    await waitForReplication(cluster());
    await cluster().kill(follower);
    await cluster().wipe(follower);
    const log = join(cluster().dataDirectory(follower), 'node.log');
    await writeFile(log, '');
    await cluster().restart(follower);
    await waitForReport(follower, /cluster uuid/);
    await cluster().kill(leader);
    await waitForReport(follower, /Restarting to join the next leader/);
    await cluster().restart(leader);
    await waitForReplication(cluster());
  },
);
