import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { commandFor, expectExit } from '../../support/backups.js';
import { callerOf } from '../../support/callers.js';
import { TestCluster, useCluster, withSettings } from '../../support/cluster.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { startGateway, type TestGateway } from '../../support/gateway.js';
import { waitForLinks } from '../../support/replication.js';

const units = {
  fields: fieldsOf('id:unsigned parent_id:unsigned?', { parent_id: { references: 'units', tree: true } }),
  derived: { level: { count: 'ancestors' } },
  rows: [[1], [2, 1], [3, 1]],
};
const adjust = withSettings({ spaces: { units } });
const cluster = useCluster({ adjust });

async function expectChain(gateway: TestGateway): Promise<void> {
  const deepest = await gateway.ask(
    '{ units(first: 1, orderBy: { field: LEVEL, direction: DESC }) { nodes { id level } } }',
  );
  expect(deepest).toEqual({ units: { nodes: [{ id: '2', level: 2 }] } });
  const cycle = 'mutation { updateUnit(input: { id: 1, parentId: 2 }) { __typename } }';
  expect(await callerOf(gateway.url).codesOf(cycle)).toEqual(['CONSTRAINT_VIOLATED']);
}

test('a tree and its derived fields work after a failover and after a restore', async () => {
  const gateway = await startGateway(cluster());
  onTestFinished(() => gateway.stop());
  await gateway.ask('mutation { updateUnit(input: { id: 2, parentId: 3 }) { __typename } }');
  const folder = join(cluster().directory, 'backup');
  await expectExit(commandFor(cluster(), ['backup', folder]), 0);

  await waitForLinks(cluster());
  await cluster().kill(await cluster().waitForLeader());
  await expectChain(gateway);

  const restored = await TestCluster.prepare({ names: ['n1'], adjust });
  onTestFinished(() => restored.stop());
  await expectExit(commandFor(restored, ['restore', folder]), 0);
  await restored.restart('n1');
  await restored.waitForLeader();
  const restoredGateway = await startGateway(restored);
  onTestFinished(() => restoredGateway.stop());
  await expectChain(restoredGateway);
});
