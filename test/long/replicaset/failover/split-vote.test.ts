import { describe, expect, test } from 'vitest';
import { sectionOf } from '../../../../tools/testkit/private-config.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { useCluster } from '../../../support/cluster.js';
import { countLogLines } from '../../../support/health.js';
import { needs } from '../../../support/needs.js';
import { waitForReplication } from '../../../support/replication.js';

describe('Two candidates that split the vote', needs('Tarantool 3'), () => {
  const cluster = useCluster({
    links: 'proxied',
    // No link times out while the test arranges the split.
    adjust: (config) => Object.assign(sectionOf(config, 'replication'), { timeout: 2, election_timeout: 2 }),
  });

  test('do not both stand in the next term', async () => {
    await waitForReplication(cluster());
    const leader = await cluster().waitForLeader();
    const { term } = await cluster().status(leader);
    const [first = '', second = ''] = cluster().names.filter((name) => name !== leader);
    const backoffs = await countLogLines(cluster(), 'is split');
    await cluster().freeze(leader);
    await cluster().links.partition(first, second);
    for (const name of [first, second])
      await cluster().evaluate(name, "require('fiber').create(pcall, box.ctl.promote)");
    await waitFor('both are candidates', async () =>
      (await cluster().truth([first, second])).every(({ role }) => role === 'candidate'),
    );
    cluster().links.heal(first, second);

    const next = await cluster().waitForLeader({ not: leader });
    cluster().thaw(leader);
    expect((await cluster().status(next)).term).toBeGreaterThan(term + 1);
    expect(await countLogLines(cluster(), 'is split')).toBeGreaterThan(backoffs);
  });
});
