import { afterEach, expect, test } from 'vitest';
import { PrivateCluster } from '../../../tools/testkit/private-cluster.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { needs } from '../../support/needs.js';
import { findTestTarantool } from '../../support/tarantool.js';

let cluster: PrivateCluster | null = null;
afterEach(() => cluster?.stop());

const start = async (): Promise<PrivateCluster> => {
  cluster = await PrivateCluster.start({ tarantool: await findTestTarantool(), links: 'proxied' });
  return cluster;
};

/** The streams between the nodes that are not as they should be. */
async function badStreams(of: PrivateCluster): Promise<readonly string[]> {
  const words = await Promise.all(of.names.map((name) => of.status(name)));
  return words.flatMap(({ name, replication }) =>
    replication
      .filter(({ upstream, downstream }) => upstream?.status !== 'follow' || downstream?.status !== 'follow')
      .map(({ peer }) => `${name} and ${peer}`),
  );
}

test('the nodes talk through the proxies: a leader whose cables are cut is replaced, though all can be reached', async () => {
  const of = await start();
  const leader = await of.waitForLeader();
  const peers = of.names.filter((name) => name !== leader);
  await waitFor('every stream follows', async () => (await badStreams(of)).length === 0);
  await Promise.all(peers.map((peer) => of.links.partition(leader, peer)));
  const next = await of.waitForLeader({ not: leader });
  expect(peers).toContain(next);
  await waitFor(`${leader} knows`, async () => !(await of.status(leader)).writable);
  of.links.healAll();
  await waitFor('every stream follows again', async () => (await badStreams(of)).length === 0, {
    timeoutMs: 30_000,
  });
});

test('the links to a node whose process is killed refuse, so that its peers elect at once, and serve it when it is back', async () => {
  const of = await start();
  const leader = await of.waitForLeader();
  await waitFor('every stream follows', async () => (await badStreams(of)).length === 0);
  await of.kill(leader);
  const killedAt = performance.now();
  await of.waitForLeader({ not: leader });
  // The heartbeat timeout is 1 s (four heartbeats of 0.25 s). The election did not wait for it.
  expect(performance.now() - killedAt).toBeLessThan(1_000);
  await of.restart(leader);
  await waitFor('every stream follows again', async () => (await badStreams(of)).length === 0, {
    timeoutMs: 30_000,
  });
});

// Only Tarantool 2.6 re-executes.
test('the links to a node that re-executes in its own process work again', needs('Tarantool 2'), async () => {
  const of = await start();
  const leader = await of.waitForLeader();
  await waitFor('every stream follows', async () => (await badStreams(of)).length === 0);
  const [follower = ''] = of.names.filter((name) => name !== leader);
  const { pid } = of.process(follower);
  const reExecute = "require('fiber').new(function() require('tarantool2.restart').now('A test') end)";
  // A restart must not close files that other threads still use. That is a race, so the test restarts several times.
  for (let time = 1; time <= 10; time += 1) {
    const { bootId } = await waitFor('it answers', () => of.status(follower));
    // Its answer may be lost with it.
    await of.evaluate(follower, reExecute).catch(() => undefined);
    await waitFor('it has restarted', async () => (await of.status(follower)).bootId !== bootId);
  }
  await waitFor('every stream follows again', async () => (await badStreams(of)).length === 0, {
    timeoutMs: 30_000,
  });
  expect(of.process(follower).pid).toBe(pid);
});

test('a node that exits unexpectedly is recorded', async () => {
  const of = await start();
  const [asked = '', crashed = ''] = of.names;
  await of.kill(asked);
  process.kill(of.process(crashed).pid, 'SIGKILL');
  await of.process(crashed).exited;
  await waitFor('it is recorded', () => of.deaths.length > 0);
  expect(of.deaths).toEqual([`${crashed} ended with SIGKILL`]);
});
