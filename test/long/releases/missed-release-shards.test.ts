import { expect, onTestFinished, test } from 'vitest';
import { groupByShard, withSharding } from '../../../tools/testkit/sharded-nodes.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { run } from '../../support/adopted.js';
import { configWith } from '../../support/callers.js';
import { withSettings } from '../../support/cluster.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { startGateway } from '../../support/gateway.js';
import { bucketCount, useShardedCluster } from '../../support/sharded-cluster.js';

const declare = (states: readonly string[]) => ({
  notes: {
    sharding_key: ['id'],
    fields: fieldsOf('id:unsigned state:string'),
    read: { state: { in: states } },
    write: true,
  },
});
const cluster = useShardedCluster({ spaces: declare(['PUBLIC', 'DRAFT']) });

/** Releases a rule, and resolves to a gateway that still has the former one. */
async function releaseAndStartFormer(former: readonly string[], released: readonly string[]) {
  const { nodes } = cluster();
  const formerFile = await configWith(nodes, declare(former));
  const sharding = withSharding({ bucket_count: bucketCount, rebalancer_mode: 'off' });
  await nodes.reconfigure((config) => {
    for (const adjust of [groupByShard, sharding, withSettings({ spaces: declare(released) })])
      adjust(config);
  });
  expect(await run(['release'], { CLUSTER_CONFIG: nodes.definition.path })).toMatchObject({ code: 0 });

  const gateway = await startGateway(nodes, { CLUSTER_CONFIG: formerFile, STOP_TIMEOUT_MS: '100' });
  onTestFinished(() => gateway.stop());
  return gateway;
}

const refused = { codes: ['CLUSTER_UNAVAILABLE'] };

test('each shard refuses a replaced rule', async () => {
  const { hash } = cluster().nodes.definition.declaration;
  const gateway = await releaseAndStartFormer(['PUBLIC', 'DRAFT'], ['PUBLIC', '']);
  await expect(gateway.ask('{ notes { totalCount } }')).rejects.toMatchObject(refused);
  const read = `return records.pages({op = 'read', reads = {{kind = 'count', space = 'notes'}}, hash = ...}).code == 'RULES_REPLACED'`;
  for (const shard of cluster().shards) expect(await cluster().evaluate(shard, read, hash), shard).toBe(true);
});

test('a rule that has lost only an empty string, and so keeps its hash, is refused too', async () => {
  const gateway = await releaseAndStartFormer(['PUBLIC', ''], ['PUBLIC']);
  const isOutdated = async () => (await (await fetch(`${gateway.url}/readyz`)).text()).includes('outdated');
  await waitFor('the gateway knows', isOutdated);
  await expect(gateway.ask('{ notes { totalCount } }')).rejects.toMatchObject(refused);
});
