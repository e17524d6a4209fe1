// @module-tag tarantool-2: there, our own code elects leaders and confirms writes.
import { afterEach, expect, test } from 'vitest';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { useCluster } from '../../../support/cluster.js';
import { fillDisk, freeDisk } from '../../../support/hosts/full-disk.js';
import { Load } from '../../../support/load/load.js';
import { expectNothingLost, waitForReplication } from '../../../support/replication.js';

const cluster = useCluster();

afterEach(() => freeDisk(cluster(), cluster().names));

/** Resolves when the node has stopped replicating from the leader. */
const waitUntilStopped = (name: string, leader: string): Promise<unknown> =>
  waitFor(`${name} has stopped`, async () => {
    const { replication } = await cluster().status(name);
    return replication.find(({ peer }) => peer === leader)?.upstream?.status !== 'follow';
  });

test('a follower whose disk was full follows again', async () => {
  const leader = await cluster().waitForLeader();
  await waitForReplication(cluster());
  const [follower = ''] = cluster().names.filter((name) => name !== leader);
  const load = Load.start(cluster());
  await load.waitForProgress(100);

  await fillDisk(cluster(), [follower]);
  await waitUntilStopped(follower, leader);
  await load.waitForProgress(100);
  await freeDisk(cluster(), [follower]);

  await load.stop();
  await expectNothingLost(cluster(), load.ledger);
  expect(load.ledger.counts).toMatchObject({ 'not-applied': 0, unknown: 0 });
});

test('a leader whose disk is full is replaced by a node that can write', async () => {
  const leader = await cluster().waitForLeader();
  const load = Load.start(cluster());
  await load.waitForProgress(100);

  await fillDisk(cluster(), [leader]);
  await cluster().waitForLeader({ not: leader });
  await load.waitForProgress(100);
  await freeDisk(cluster(), [leader]);

  await load.stop();
  await expectNothingLost(cluster(), load.ledger);
  expect(load.ledger.counts).toMatchObject({ 'not-applied': 0, unknown: 0 });
});

test('writes succeed again after all disks were full', async () => {
  const load = Load.start(cluster());
  await load.waitForProgress(100);

  await fillDisk(cluster(), cluster().names);
  await waitFor('writes fail', () => load.ledger.counts['not-applied'] + load.ledger.counts.unknown > 0);
  await freeDisk(cluster(), cluster().names);
  await load.waitForProgress(100);

  await load.stop();
  await expectNothingLost(cluster(), load.ledger);
});
