import { expect, test } from 'vitest';
import { groupByShard, withSharding } from '../../../tools/testkit/sharded-nodes.js';
import { withSettings } from '../../support/cluster.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { bucketCount, useShardedCluster } from '../../support/sharded-cluster.js';
import { useShop } from '../changes/history/shop.js';

const declare = (fields: string, keys: Readonly<Record<string, object>> = {}) => ({
  clients: { sharding_key: ['id'], fields: fieldsOf(fields, keys) },
});
const cluster = useShardedCluster({ spaces: declare('id:unsigned mail:string') });
const { command, send } = useShop(() => cluster().nodes, '{ clients { totalCount } }');

test('a release counts and converts the values of a renamed field on all shards', async () => {
  // The rows 1 and 28 are on different shards.
  for (const [id, mail] of Object.entries({ 1: 'Ann@X.org', 2: 'bob', 28: 'EVE' }))
    await send('ann', `mutation { addClient(input: { id: ${id}, mail: "${mail}" }) { __typename } }`);

  const email = { renamed_from: 'mail', lowercase: true, pattern: '@x' };
  const spaces = declare('id:unsigned name:string? email:string', { email });
  const sharding = withSharding({ bucket_count: bucketCount, rebalancer_mode: 'off' });
  await cluster().nodes.reconfigure((config) => {
    for (const adjust of [groupByShard, sharding, withSettings({ spaces })]) adjust(config);
  });

  const { code, output } = await command('release');
  expect(output).toContain('email changes to lower case in 2 rows (1, 28)');
  expect(output).toContain('email.pattern is violated by 2 rows (2, 28)');
  expect(code).toBe(0);
  expect(await send('ann', '{ clients { nodes { email } } }')).toEqual({
    clients: { nodes: [{ email: 'ann@x.org' }, { email: 'bob' }, { email: 'eve' }] },
  });
});
