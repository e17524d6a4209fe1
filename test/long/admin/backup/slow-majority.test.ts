import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { sectionOf } from '../../../../tools/testkit/private-config.js';
import { waitForSchema } from '../../../../tools/testkit/wait-for-schema.js';
import { run } from '../../../support/adopted.js';
import { TestCluster } from '../../../support/cluster.js';
import { needs } from '../../../support/needs.js';

test('a backup succeeds while each commit takes over half a second', needs('Tarantool 3'), async () => {
  const cluster = await TestCluster.start({
    names: ['a1', 'a2', 'a3'],
    links: 'proxied',
    adjust: (config) => void Object.assign(sectionOf(config, 'replication'), { timeout: 2 }),
  });
  onTestFinished(() => cluster.stop());
  await waitForSchema(cluster);

  // With two nodes, the leader would need to ask nobody whether it is up to date.
  const leader = await cluster.waitForLeader();
  const followers = cluster.names.filter((name) => name !== leader);
  for (const follower of followers) cluster.links.delay(leader, follower, 300);
  const environment = { CLUSTER_CONFIG: cluster.definition.path, TARANTOOL: cluster.tarantool.path };
  const { code, output } = await run(['backup', join(cluster.directory, 'backup')], environment);
  for (const follower of followers) cluster.links.delay(leader, follower, 0);
  expect(code, output).toBe(0);
});
