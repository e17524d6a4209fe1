import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { sectionOf } from '../../../../tools/testkit/private-config.js';
import { waitForSchema } from '../../../../tools/testkit/wait-for-schema.js';
import { run } from '../../../support/adopted.js';
import { TestCluster } from '../../../support/cluster.js';
import { needs } from '../../../support/needs.js';

test('a backup succeeds while each commit takes over half a second', needs('Tarantool 3'), async () => {
  const cluster = await TestCluster.start({
    names: ['a1', 'a2'],
    links: 'proxied',
    adjust: (config) => void Object.assign(sectionOf(config, 'replication'), { timeout: 2 }),
  });
  onTestFinished(() => cluster.stop());
  await waitForSchema(cluster);

  cluster.links.delay('a1', 'a2', 300);
  const environment = { CLUSTER_CONFIG: cluster.definition.path, TARANTOOL: cluster.tarantool.path };
  const { code, output } = await run(['backup', join(cluster.directory, 'backup')], environment);
  cluster.links.delay('a1', 'a2', 0);
  expect(code, output).toBe(0);
});
