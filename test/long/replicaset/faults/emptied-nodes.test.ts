// @module-tag tarantool-2: there, our own code elects leaders and confirms writes.
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { waitForSchema } from '../../../../tools/testkit/wait-for-schema.js';
import { type TestCluster, useCluster } from '../../../support/cluster.js';
import { insertRows } from '../../../support/insert-rows.js';
import { needs } from '../../../support/needs.js';
import { employeesOn, waitForReplication } from '../../../support/replication.js';
import { add } from '../../../support/writes.js';

const cluster = useCluster();

const readLog = (name: string, nodes: TestCluster): Promise<string> =>
  readFile(join(nodes.dataDirectory(name), 'node.log'), 'utf8');

/** Resolves when the log of the node matches. */
async function waitForReport(name: string, report: RegExp, nodes = cluster()): Promise<void> {
  const read = async () => report.test(await readLog(name, nodes));
  await waitFor(`${name} reports ${report}`, read, { timeoutMs: 20_000 });
}

const hasData = async (name: string): Promise<boolean> =>
  (await readdir(cluster().dataDirectory(name))).some((file) => file.endsWith('.snap'));

test('an emptied member with little data returns without an election', needs('Tarantool 3'), async () => {
  const leader = await cluster().waitForLeader();
  const { term } = await cluster().status(leader);
  const [emptied = '', other = ''] = cluster().names.filter((name) => name !== leader);
  // So the leader notices the new UUID long before the other follower does.
  const setTimeoutOf = (name: string, seconds: number | null) =>
    cluster().evaluate(name, 'box.cfg({replication_reconnect_timeout = ...})', seconds);
  await setTimeoutOf(leader, 0.01);
  await setTimeoutOf(other, 0.7);

  await cluster().kill(emptied);
  await cluster().wipe(emptied);
  await cluster().restart(emptied);
  await waitForReplication(cluster());

  expect(await readLog(other, cluster())).not.toContain('the old replica is still here');
  expect(await cluster().status(leader)).toMatchObject({ writable: true, term });
  expect(await cluster().evaluate(emptied, 'return #box.cfg.replication')).toBe(3);
  for (const name of [leader, other]) await setTimeoutOf(name, null);
});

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
describe('a node whose source dies while it copies the data', needs('Tarantool 2'), () => {
  const proxied = useCluster({ links: 'proxied' });

  test('joins the next leader', async () => {
    const nodes = proxied();
    // The rows have more than 1 MB, so the link holds the copy in the middle.
    const passingBytes = 500_000;
    const row = `{id, ('n'):rep(100), ('p'):rep(100), 1}`;
    await waitForSchema(nodes);
    await insertRows(nodes, { space: 'employees', first: 1_000, last: 6_000, row });
    await waitForReplication(nodes);
    const firstLeader = await nodes.waitForLeader();
    const [follower = ''] = nodes.names.filter((name) => name !== firstLeader);
    const sources = nodes.names.filter((name) => name !== follower);
    await nodes.kill(follower);
    await nodes.wipe(follower);
    for (const name of sources) nodes.links.get(follower, name).holdRepliesAfter(passingBytes);
    await nodes.restart(follower);
    await waitForReport(follower, /cluster uuid/, nodes);

    // An election can have replaced the first leader.
    const log = await readLog(follower, nodes);
    const [, port] = /bootstrapping replica from \S+ at \S+:(\d+)/.exec(log) ?? [];
    const source = sources.find((name) => nodes.links.get(follower, name).port === Number(port)) ?? '';
    await nodes.kill(source);
    await waitForReport(follower, /Restarting to join the next leader/, nodes);
    nodes.links.healAll();
    await nodes.restart(source);
    await waitForReplication(nodes);
  });
});
