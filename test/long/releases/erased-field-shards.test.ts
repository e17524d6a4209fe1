import { expect, test } from 'vitest';
import { groupByShard, withSharding } from '../../../tools/testkit/sharded-nodes.js';
import { withSettings } from '../../support/cluster.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { bucketCount, useShardedCluster } from '../../support/sharded-cluster.js';
import { useShop } from '../changes/history/shop.js';

/* Fields that are added later are stored behind the bucket, which the rows of a stored result lack. */

const declare = (
  text: string,
  more: Readonly<Record<string, object>> = {},
  removed: readonly string[] = [],
) => ({
  clients: {
    sharding_key: ['id'],
    fields: fieldsOf(`id:unsigned ${text}`, more),
    ...(removed.length > 0 && { removed }),
  },
});
const cluster = useShardedCluster({ spaces: declare('name:string?') });
const { command, send } = useShop(() => cluster().nodes, '{ clients { totalCount } }');

async function release(spaces: object, settings: object = {}): Promise<void> {
  const sharding = withSharding({ bucket_count: bucketCount, rebalancer_mode: 'off' });
  await cluster().nodes.reconfigure((config) => {
    for (const adjust of [groupByShard, sharding, withSettings({ ...settings, spaces })]) adjust(config);
  });
  expect(await command('release')).toEqual({ code: 0, output: expect.stringContaining('Released') });
}

/** One on each shard. */
const ids = [1, 28];

const add = (id: number) =>
  `mutation { addClient(input: { id: ${id}, name: "Ann", fax: "SECRET", city: "Oslo" }) { __typename } }`;
const update = (id: number) =>
  `mutation { updateClient(input: { id: ${id}, name: "Anna", idempotencyKey: "k${id}" }) { client { name city } } }`;

test('each shard erases the copies of a field, also in a result that has moved with its bucket', async () => {
  await release(declare('name:string? fax:string? city:string?'));
  for (const id of ids) for (const query of [add(id), update(id)]) await send('ann', query);
  await cluster().moveBucket(2, 'shard-b');
  await release(declare('name:string? city:string?', {}, ['fax']));
  const hasNoSecret = `return box.space._space:pairs(512, 'GE'):all(function(space)
    return not require('msgpack').encode(box.space[space.id]:pairs():totable()):find('SECRET') end)`;
  for (const shard of cluster().shards) expect(await cluster().evaluate(shard, hasNoSecret)).toBe(true);
  for (const id of ids)
    expect(await send('ann', update(id))).toEqual({
      updateClient: { client: { name: 'Anna', city: 'Oslo' } },
    });
});

test('each shard gives the name of an empty field to the renamed one', async () => {
  await cluster().moveBucket(2, 'shard-a');
  await release(declare('name:string? city:string? town:string?'));
  await release(declare('name:string? town:string?', { town: { renamed_from: 'city' } }));
  await cluster().moveBucket(2, 'shard-b');
  expect(await send('ann', '{ clients { nodes { town } } }')).toEqual({
    clients: { nodes: ids.map(() => ({ town: 'Oslo' })) },
  });
});

test('each shard drops a removed space, and buckets move again', async () => {
  await send('ann', 'mutation { addClient(input: { name: "Anna" }) { __typename } }');
  await release({ notes: declare('text:string').clients }, { removed_spaces: ['clients'] });
  const isGone = `return box.space.clients == nil and box.space['records.bucket_ids']:len() == 0
    and box.space._space:pairs(512, 'GE'):all(function(space)
      return not require('msgpack').encode(box.space[space.id]:pairs():totable()):find('Anna') end)`;
  for (const shard of cluster().shards) expect(await cluster().evaluate(shard, isGone)).toBe(true);
  await cluster().moveBucket(3, 'shard-b');
});
