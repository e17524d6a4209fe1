import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { pollLoadingNode } from '../../../src/tarantool/loading-node.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { run } from '../../support/adopted.js';
import { TestCluster } from '../../support/cluster.js';
import { needs } from '../../support/needs.js';

test(
  'a deployed node begins a cluster only with a permit, and reports its missing archive',
  needs('Tarantool 3'),
  async () => {
    const cluster = await TestCluster.prepare({ names: ['a1'] });
    onTestFinished(() => cluster.stop());
    const permit = join(cluster.directory, 'new-cluster');
    cluster.setEnvironment('a1', { RECORDS_FOUNDING_PERMIT: permit, RECORDS_EXPECTS_ARCHIVE: 'true' });
    await cluster.restart('a1');
    await waitFor('the node waits', async () => (await cluster.readLogs()).includes(`create ${permit}`));

    await writeFile(permit, '');
    await cluster.waitForLeader();
    expect(existsSync(permit)).toBe(false);

    const settings = { CLUSTER_CONFIG: cluster.definition.path };
    expect((await run(['check'], settings)).output).toMatch(/archive +missing/);
    expect((await run(['archive', '--retire'], settings)).code).toBe(0);
    expect((await cluster.status('a1')).archive).toBeUndefined();
  },
);

test('a node shows its progress only until it has its data', needs('Tarantool 3'), async () => {
  const cluster = await TestCluster.prepare({ names: ['a1', 'a2'] });
  onTestFinished(() => cluster.stop());
  const address = cluster.definition.nodes[0] ?? expect.unreachable();

  // The first start waits for all nodes.
  await cluster.restart('a1');
  await waitFor('the node shows its usage', async () => {
    const usage = await pollLoadingNode(address);
    return usage !== null && usage.memoryBytes > 0;
  });

  await cluster.restart('a2');
  await cluster.waitForLeader();
  await waitFor('the event is withdrawn', async () => (await pollLoadingNode(address)) === null);
});
