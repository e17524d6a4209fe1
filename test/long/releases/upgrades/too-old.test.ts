import { expect, onTestFinished, test } from 'vitest';
import { describeTooOld, minProtocolVersion } from '../../../../src/tarantool/protocol-version.js';
import { spellOutOptions } from '../../../../tools/testkit/private-config.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { waitForSchema } from '../../../../tools/testkit/wait-for-schema.js';
import { run } from '../../../support/adopted.js';
import { TestCluster } from '../../../support/cluster.js';
import { needs } from '../../../support/needs.js';
import { extractOlderApplication } from '../../../support/older-versions.js';

/* Nodes and gateways below the minimum protocol. */

const node = 'a1';

async function prepare(): Promise<TestCluster> {
  const cluster = await TestCluster.prepare({ names: [node] });
  onTestFinished(() => cluster.stop());
  return cluster;
}

test('a node refuses the poll of a gateway of 0.10.0, but not that of the previous release or of a script', async () => {
  const cluster = await prepare();
  await cluster.restart(node);
  await waitForSchema(cluster);
  const poll = (...args: readonly unknown[]) => cluster.call(node, 'replicaset.status', ...args);
  const { hash } = cluster.definition.declaration;

  await expect(poll({ hash, version: '0.10.0' })).rejects.toThrow(describeTooOld('This gateway or command'));
  const pollWith = (protocol: number) => poll({ op: 'status', hash, protocol });
  await expect(pollWith(minProtocolVersion - 1)).rejects.toThrow(describeTooOld('This gateway or command'));
  expect(await pollWith(minProtocolVersion)).toMatchObject({ status: 'ok' });
  expect(await poll()).toMatchObject({ status: 'ok' });
});

test('commands refuse a node of 0.10.0', needs('the Git history', 'Tarantool 2'), async () => {
  const cluster = await prepare();
  spellOutOptions(cluster.definition.path);
  cluster.setApplication(extractOlderApplication('0.10.0', cluster.directory));
  await cluster.restart(node);
  await waitFor('the node has its functions', () => cluster.call(node, 'replicaset.status'));

  for (const command of ['check', 'plan', 'topology']) {
    const { code, output } = await run([command], { CLUSTER_CONFIG: cluster.definition.path });
    expect(output.replaceAll(/\s+/g, ' '), command).toContain(describeTooOld(node));
    expect(code, command).toBe(1);
  }
});
