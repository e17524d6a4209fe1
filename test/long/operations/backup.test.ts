import { copyFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import type { List } from '../../../tools/testkit/check-changes.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { employees, follow, waitForList } from '../../support/changes.js';
import { TestCluster, useCluster } from '../../support/cluster.js';
import { type TestGateway, startGateway } from '../../support/gateway.js';
import { Writers } from '../../support/load/writers.js';
import { employeesOn, waitForReplication } from '../../support/replication.js';

/* The procedure of docs/backup.md: a backup of one node, made while clients write, becomes a new cluster. */

const cluster = useCluster();
let restored: TestCluster | null = null;
let gateways: TestGateway[] = [];
afterAll(async () => {
  for (const gateway of gateways) await gateway.stop();
  await restored?.stop();
});

/** Uses a fixed idempotency key, to repeat the mutation later. */
async function hireOnce(gateway: TestGateway): Promise<unknown> {
  const input = { name: 'Hired once', position: 'Worker', salary: 1, idempotencyKey: 'kept-by-the-client' };
  return gateway.ask(
    'mutation ($input: AddEmployeeInput!) { addEmployee(input: $input) { employee { id } } }',
    {
      input,
    },
  );
}

let hired: unknown;
let listBeforeBackup: List;
let listAfterBackup: List;

async function open(of: TestCluster): Promise<TestGateway> {
  const gateway = await startGateway(of);
  gateways.push(gateway);
  return gateway;
}

/** Resolves to the path of the snapshot. */
async function beginBackup(node: string): Promise<string> {
  const files = await cluster().evaluate(node, 'box.snapshot() return box.backup.start()');
  const [snapshot, ...others] = Array.isArray(files) ? files.map(String) : [];
  expect(others).toEqual([]);
  return snapshot ?? '';
}

test('a cluster restored from a follower’s backup has every employee that the follower had', async () => {
  const gateway = await open(cluster());
  hired = await hireOnce(gateway);
  const { url } = gateway;
  listBeforeBackup = await waitForList(url, employees);
  const writers = new Writers('Before and after', [url]);
  await writers.waitForProgress();
  const leader = await cluster().waitForLeader();
  const [source = '', ...others] = cluster().names.filter((name) => name !== leader);
  const before = writers.adds.filter(({ outcome }) => outcome.kind === 'ok').map(({ name }) => name);
  // An acknowledged write is on a majority, which may not include this node yet.
  await waitFor(`${source} has it`, async () => {
    const there = new Set((await employeesOn(cluster(), source)).map(({ name }) => name));
    return before.every((name) => there.has(name));
  });
  const snapshot = await beginBackup(source);
  await writers.waitForProgress();
  restored = await TestCluster.prepare();
  await copyFile(snapshot, join(restored.dataDirectory(source), basename(snapshot)));
  await cluster().evaluate(source, 'box.backup.stop()');
  await writers.stop();
  listAfterBackup = await waitForList(url, employees);

  // The other nodes have no data yet, so there is no majority.
  restored.setEnvironment(source, { TT_REPLICATION_SYNCHRO_QUORUM: '1' });
  await restored.restart(source);
  const alone = restored;
  await waitFor(`${source} leads`, async () => (await alone.status(source)).writable, { timeoutMs: 30_000 });
  const expected = await employeesOn(restored, source);
  await restored.restart(leader, ...others);
  await waitForReplication(restored);
  restored.setEnvironment(source, {});
  await restored.kill(source, 'SIGTERM');
  await restored.restart(source);
  await waitForReplication(restored);

  for (const name of restored.names) expect(await employeesOn(restored, name)).toEqual(expected);
  const names = expected.map(({ name }) => name);
  expect(names).toEqual(expect.arrayContaining(before));
  expect(names.length).toBe(new Set(names).size);
  expect(names.length).toBeLessThan(writers.acknowledged);
});

test('the restored cluster survives the loss of its leader and keeps idempotency records from before the backup', async () => {
  if (restored === null) throw new Error('Nothing was restored');
  const gateway = await open(restored);
  expect(await hireOnce(gateway)).toEqual(hired);
  const { url } = gateway;
  const writers = new Writers('After the restoration', [url]);
  await writers.waitForProgress();
  const leader = await restored.waitForLeader();
  await restored.kill(leader);
  await writers.waitForProgress();
  await restored.restart(leader);
  await writers.stop();
  await waitForReplication(restored);
  await writers.expectAllThere(restored.names, url);
});

test('a cursor of changes is valid only if the backup has its change, even when its number is used again', async () => {
  if (restored === null) throw new Error('Nothing was restored');
  const gateway = await open(restored);
  const raise = `box.begin() for _ = 1, ... do box.space.employees:update(1, {{'+', 4, 1}}) end box.commit()`;
  await restored.evaluate(await restored.waitForLeader(), raise, listAfterBackup.rows.length);
  await (await follow([gateway], employees, listAfterBackup)).expectFailure('CURSOR_EXPIRED');
  await (await follow([gateway], employees, listBeforeBackup)).expectComplete();
});
