// @module-tag tarantool-2: both versions must pass these tests.
import { describe, expect, onTestFinished, test } from 'vitest';
import { expiresIn } from '../../../tools/testkit/node-clock.js';
import { TestCluster, useCluster, withSettings } from '../../support/cluster.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { countOutcomes, write, writeRequest } from '../../support/writes.js';

/** Replaces the default of ten minutes. */
const keepForSeconds = 2;
const addition = (index: number, expiresAt: number) =>
  writeRequest('add', { rows: [[null, `Worker ${index}`, 'Worker', 1]] }, { expires_at: expiresAt });

describe('idempotency records', () => {
  const cluster = useCluster({ adjust: withSettings({ idempotency_ttl: keepForSeconds }) });
  const kept = async (node: string) => Number(await cluster().evaluate(node, countOutcomes));

  test('are kept until they expire, and are then removed from every node', async () => {
    const leader = await cluster().waitForLeader();
    const deadline = expiresIn(1_000 * keepForSeconds);
    const short = Array.from({ length: 110 }, (_, index) => addition(index, deadline));
    const long = addition(110, expiresIn(60_000));
    // Records expire in order, so `long` keeps the last one. Sent together, all have the same age.
    const requests = [...short, long, addition(111, deadline)];
    const replies = await Promise.all(requests.map((one) => write(cluster(), leader, one)));
    expect(await kept(leader)).toBe(requests.length);

    // The record of a request whose deadline has not passed is kept.
    await waitFor('the others are removed', async () => (await kept(leader)) <= 2);
    expect(await write(cluster(), leader, long)).toEqual(replies.at(-2));
    for (const name of cluster().names) {
      await waitFor(`${name} has removed them`, async () => (await kept(name)) === 2);
    }
  });

  test('keep a repeated request from running while its first attempt waits for the quorum', async () => {
    const leader = await cluster().waitForLeader();
    const readLastId = async () =>
      Number(await cluster().evaluate(leader, 'return box.sequence.employee_ids:current()'));
    const request = addition(0, expiresIn(10_000));
    await write(cluster(), leader, addition(1, request.expires_at));
    const idBefore = await readLastId();

    const replies = await Promise.all(Array.from({ length: 20 }, () => write(cluster(), leader, request)));
    expect(replies).toEqual(replies.map(() => replies[0]));
    // An attempt that is rolled back would have drawn an id.
    expect(await readLastId()).toBe(idBefore + 1);
  });
});

/**
 * Advances the clock of a single node, and resolves to the number of its records. The jump ends the lease on 2.6; the second pass sees
 * what the first has stored.
 */
const countAfter = (cluster: TestCluster, seconds: number) =>
  cluster.evaluate(
    'instance001',
    `local clock, outcomes, seconds = require('clock'), require('records.storage.outcomes'), ...
     local monotonic = clock.monotonic
     clock.monotonic = function() return monotonic() + seconds end
     while not require('replicaset.leadership').may_write() do require('fiber').sleep(0.01) end
     outcomes.sweep() outcomes.sweep()
     ${countOutcomes}`,
    seconds,
  );

async function restart(cluster: TestCluster): Promise<void> {
  await cluster.killAll();
  await cluster.restart(...cluster.names);
  await cluster.waitForLeader();
}

test('a record keeps its age through a restart, and expires although no other follows', async () => {
  const name = 'instance001';
  const cluster = await TestCluster.start({ names: [name] });
  onTestFinished(() => cluster.stop());
  const after = (seconds: number) => countAfter(cluster, seconds);
  await write(cluster, name, addition(1, expiresIn(10_000)));
  expect([await after(10), await after(400)]).toEqual([1, 1]);
  await restart(cluster);
  expect([await after(0), await after(100), await after(110)]).toEqual([1, 1, 0]);
});

test('records above their limit are removed although the node restarts twice a minute', async () => {
  const name = 'instance001';
  const adjust = withSettings({ idempotency_max_records: 10 });
  const cluster = await TestCluster.start({ names: [name], adjust });
  onTestFinished(() => cluster.stop());
  for (let index = 0; index < 20; index += 1) await write(cluster, name, addition(index, expiresIn(10_000)));
  expect(await countAfter(cluster, 10)).toBe(20);

  for (let restarts = 0; restarts < 3; restarts += 1) {
    await countAfter(cluster, 30);
    await restart(cluster);
    await countAfter(cluster, 0);
  }
  expect(await countAfter(cluster, 0)).toBeLessThanOrEqual(10);
});

test('large writes go on when old records are being removed for room, and then leave room for small writes', async () => {
  const name = 'instance001';
  const notes = {
    fields: [
      { name: 'id', type: 'unsigned' },
      { name: 'text', type: 'text', max: 1_000_000 },
    ],
    rows: [[1, '']],
  };
  const memoryBytes = 192 * 2 ** 20;
  const cluster = await TestCluster.start({
    names: [name],
    adjust: (config) => {
      withSettings({ spaces: { notes }, changes: false })(config);
      config['memtx'] = { memory: memoryBytes };
    },
  });
  onTestFinished(() => cluster.stop());
  await waitForSchema(cluster);
  const update = (length: number) =>
    cluster.evaluate(
      name,
      `collectgarbage()
       local reply = records.write({
           space = 'notes', operation = 'update', arguments = {id = 1, changes = {text = ('x'):rep(...)}},
           op = 'write', request_id = require('uuid').str(), expires_at = require('clock').monotonic() + 10,
       })
       return reply.code or reply.status`,
      length,
    );

  let storedBytes = 0;
  while ((await update(1_000_000)) === 'ok') storedBytes += 1_000_000;
  expect(storedBytes / memoryBytes).toBeCloseTo(3 / 8, 1);
  expect([await update(1_000_000), await update(10)]).toEqual(['OUT_OF_MEMORY', 'ok']);
});
