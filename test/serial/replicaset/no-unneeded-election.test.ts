// @module-tag tarantool-2: there, our own code elects leaders.
import { setTimeout as delay } from 'node:timers/promises';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { useCluster } from '../../support/cluster.js';
import { Load } from '../../support/load/load.js';
import { openTestReplicaSet } from '../../support/replica-set.js';
import { expectNothingLost, waitForReplication } from '../../support/replication.js';

/*
 * No fault here separates the leader from its quorum, so there must be no election. Elections are counted by the term,
 * which every candidacy raises. Clients write all the time.
 */
const cluster = useCluster({ links: 'proxied' });

let leader: string;
let follower: string;
let termBefore: number;
let load: Load;

const highestTerm = async () =>
  Math.max(
    ...(await Promise.all(cluster().names.map((name) => cluster().status(name)))).map(({ term }) => term),
  );

beforeEach(async () => {
  leader = await cluster().waitForLeader();
  follower = cluster().names.find((name) => name !== leader) ?? '';
  await waitForReplication(cluster());
  termBefore = await highestTerm();
  load = Load.start(cluster());
  await load.waitForProgress(50);
});

afterEach(async () => {
  await load.waitForProgress(200);
  await load.stop();
  cluster().links.healAll();
  await expectNothingLost(cluster(), load.ledger);
  expect({ elections: (await highestTerm()) - termBefore, leader: await cluster().leader() }).toEqual({
    elections: 0,
    leader,
  });
  expect(load.ledger.counts).toMatchObject({ 'not-applied': 0, unknown: 0 });
});

const follows = async (name: string) => {
  const { replication } = await cluster().status(name);
  return replication.find(({ peer }) => peer === leader)?.upstream?.status === 'follow';
};

/**
 * Resolves when a follower without a link to the leader has missed more than the four heartbeats of an election timeout. By
 * time, because a node reports no idle time for a leader from which it does not replicate.
 */
async function missHeartbeats(name: string): Promise<void> {
  await delay(1_500);
  expect(await follows(name)).toBe(false);
}

test('a follower whose link to the leader is partitioned for more than four heartbeats follows again', async () => {
  await cluster().links.partition(follower, leader);
  await missHeartbeats(follower);
  await load.waitForProgress(200);
  cluster().links.heal(follower, leader);
  await waitFor(`${follower} follows again`, () => follows(follower), { timeoutMs: 30_000 });
});

test('a follower alone in having its connections to the leader refused does not depose it', async () => {
  const link = cluster().links.get(follower, leader);
  link.refuse();
  await missHeartbeats(follower);
  await load.waitForProgress(200);
  await link.accept();
  await waitFor(`${follower} follows again`, () => follows(follower), { timeoutMs: 30_000 });
});

test('S37: a gateway that is partitioned from the leader takes a detour and causes no election', async () => {
  const { nodes } = cluster().gatewayDefinition;
  const replicaSet = openTestReplicaSet(cluster(), { nodes, maxWaitingRequests: 1 });
  const isOnDetour = () => replicaSet.view.nodes.some(({ via }) => via !== undefined);
  replicaSet.start();
  try {
    await waitFor('the gateway sees the leader', () => replicaSet.view.leader === leader);
    await cluster().links.partition('gateway', leader);
    await waitFor('the gateway takes a detour', () => isOnDetour());
    await load.waitForProgress(200);
    cluster().links.heal('gateway', leader);
    await waitFor('the detour has ended', () => replicaSet.view.leader === leader && !isOnDetour());
    expect(replicaSet.view.term).toBe(termBefore);
  } finally {
    await replicaSet.stop();
  }
});

test.each(['SIGKILL', 'SIGTERM'] as const)(
  'a follower that restarts after %s follows again',
  async (signal) => {
    for (let round = 1; round <= 3; round += 1) {
      await cluster().kill(follower, signal);
      await load.waitForProgress(50);
      await cluster().restart(follower);
      await waitFor(`${follower} follows again`, () => follows(follower), { timeoutMs: 30_000 });
    }
  },
);

test('a leader that is blocked for 0.3 s at a time, under load, is not replaced', async () => {
  const spin = `
    local clock = require('clock')
    local deadline = clock.monotonic() + 0.3
    while clock.monotonic() < deadline do end
  `;
  for (let round = 1; round <= 10; round += 1) {
    await cluster().evaluate(leader, spin);
    await load.waitForProgress(20);
  }
});
