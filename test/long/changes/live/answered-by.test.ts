import { onTestFinished, test } from 'vitest';
import { waitForSchema } from '../../../../tools/testkit/wait-for-schema.js';
import { onLeader, withTextSpaces } from '../../../support/changes.js';
import { TestCluster } from '../../../support/cluster.js';
import { startGateway } from '../../../support/gateway.js';
import { openLive } from '../live-queries.js';

test('after a failover, a new result names the former leader for no list', async () => {
  const cluster = await TestCluster.start({ adjust: withTextSpaces(['notes', 'memos']) });
  onTestFinished(() => cluster.stop());
  await waitForSchema(cluster);
  const gateway = await startGateway(cluster);
  onTestFinished(() => gateway.stop());
  const former = await cluster.waitForLeader();
  const live = openLive(gateway, 'notes { answeredBy nodes { text } } memos { answeredBy nodes { text } }');
  await live.expectLast({
    notes: { answeredBy: former, nodes: [] },
    memos: { answeredBy: former, nodes: [] },
  });

  await cluster.kill(former);
  const answeredBy = await cluster.waitForLeader({ not: former });
  await waitForSchema(cluster);
  await onLeader(cluster, `box.space.notes:insert({1, 'new'})`);
  await live.expectLast({
    notes: { answeredBy, nodes: [{ text: 'new' }] },
    memos: { answeredBy, nodes: [] },
  });
});
