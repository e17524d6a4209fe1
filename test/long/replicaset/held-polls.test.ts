// @module-tag tarantool-2: that version becomes writable by our own election.
import { expect, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { useCluster } from '../../support/cluster.js';
import { waitForReplication } from '../../support/replication.js';

const cluster = useCluster();

const hour = 3_600;
const startWaiting = `require('fiber').create(function()
    require('replicaset.leadership').wait_until_writable(${hour})
    rawset(_G, 'was_writable_after_wait', require('replicaset.leadership').info().writable)
  end)`;
const readResult = `return rawget(_G, 'was_writable_after_wait')`;

test('a follower holds a poll, but not for as long as any caller asks', async () => {
  const leader = await cluster().waitForLeader();
  await waitForReplication(cluster());
  const follower = cluster().names.find((name) => name !== leader) ?? '';

  const startedAt = performance.now();
  const reply = await cluster().call(follower, 'replicaset.status', { op: 'status', hold_seconds: hour });
  expect(performance.now() - startedAt).toBeGreaterThan(50);
  expect(reply).toMatchObject({ name: follower, writable: false });
});

test('the wait of a held poll ends at once on the leader, and on a follower when that has become writable', async () => {
  const leader = await cluster().waitForLeader();
  await waitForReplication(cluster());
  for (const name of cluster().names) await cluster().evaluate(name, startWaiting);
  expect(await cluster().evaluate(leader, readResult)).toBe(true);

  await cluster().kill(leader);
  const next = await cluster().waitForLeader({ not: leader });
  await waitFor('the wait has ended', () => cluster().evaluate(next, readResult));
  await cluster().restart(leader);
});
