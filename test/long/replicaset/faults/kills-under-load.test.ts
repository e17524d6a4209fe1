// @module-tag tarantool-2: there, our own code elects leaders and confirms writes.
import { expect, test } from 'vitest';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { useCluster } from '../../../support/cluster.js';
import { Load } from '../../../support/load/load.js';
import { expectNothingLost } from '../../../support/replication.js';

const cluster = useCluster();

test.each([
  // Exits immediately, with writes in every state.
  'SIGKILL',
  // Shuts down, with writes in every state.
  'SIGTERM',
] as const)(
  'after %s of ten leaders in a row under load, no acknowledged write is lost or duplicated, and all nodes replicate',
  async (signal) => {
    const load = Load.start(cluster());
    for (let end = 1; end <= 10; end += 1) {
      const leader = await cluster().waitForLeader();
      await load.waitForProgress(100);
      const { term } = await cluster().status(leader);
      await cluster().kill(leader, signal);
      // Does not wait until all nodes replicate: a restarted node can vote, and can be the next leader to die.
      await cluster().restart(leader);
      const next = await cluster().waitForLeader();
      expect((await cluster().status(next)).term).toBeGreaterThan(term);
    }
    await load.waitForProgress(100);
    await load.stop();
    await expectNothingLost(cluster(), load.ledger);
  },
);

test.each([
  ['the leader', (leader: string) => leader],
  ['a follower', (leader: string) => cluster().names.find((name) => name !== leader) ?? ''],
])(
  'writes that time out as not applied while only %s is alive are on no node after the others restart',
  async (_, choose) => {
    const load = Load.start(cluster());
    await load.waitForProgress(100);
    const survivor = choose(await cluster().waitForLeader());
    const victims = cluster().names.filter((name) => name !== survivor);
    await Promise.all(victims.map((name) => cluster().kill(name)));
    await waitFor('writes time out', () => load.ledger.counts['not-applied'] > 0);
    await cluster().restart(...victims);
    await load.waitForProgress(100);
    await load.stop();
    await expectNothingLost(cluster(), load.ledger);
  },
);
