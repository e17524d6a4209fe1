import { expect, test } from 'vitest';
import { groupByShard, withSharding } from '../../../tools/testkit/sharded-nodes.js';
import { withSettings } from '../../support/cluster.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { bucketCount, useShardedCluster, useShardedGateway } from '../../support/sharded-cluster.js';
import { setClockOffset } from '../tasks/project.js';
import { past, removeDue, runCommand } from './project.js';

/* `expires` with shards. The bucket of an id is `id % 30 + 1`, and shard-a begins with the buckets 1 to 15. */

const fields = fieldsOf('id:unsigned until:datetime?');
const spaces = {
  holds: { sharding_key: ['id'], expires: 'until', fields },
  seats: {
    key: ['hold_id', 'number'],
    sharding_key: ['hold_id'],
    fields: fieldsOf('hold_id:unsigned number:unsigned', {
      hold_id: { references: 'holds', on_remove: 'cascade' },
    }),
  },
  offers: { sharding_key: ['id'], fields },
  notices: { expires: 'until', fields },
};
const cluster = useShardedCluster({ spaces });
const gateway = useShardedGateway(cluster);

const countRows = (shard: string) =>
  cluster().evaluate(shard, 'return {box.space.holds:count(), box.space.seats:count()}');

test('each shard removes the rows of its own buckets, and a moving bucket expires when it has arrived', async () => {
  const until = new Date(Date.now() + 3_600_000).toISOString();
  for (const id of [1, 2, 20])
    await gateway().ask(`mutation {
      addHold(input: { id: ${id}, until: "${until}" }) { bookmark }
      addSeat(input: { holdId: ${id}, number: 1 }) { bookmark }
      addNotice(input: { until: "${until}" }) { bookmark }
    }`);
  const finishMove = await cluster().pauseMove(2, 'shard-b', 'sent');
  for (const shard of cluster().shards) {
    await cluster().evaluate(shard, setClockOffset, 3_600_000);
    await cluster().evaluate(shard, removeDue);
    expect(await countRows(shard)).toEqual([1, 1]);
  }

  await finishMove();
  await cluster().evaluate('shard-b', removeDue);
  for (const shard of cluster().shards) expect(await countRows(shard)).toEqual([0, 0]);
  expect(await gateway().ask('{ notices { totalCount } }')).toEqual({ notices: { totalCount: 0 } });
});

test('plan adds up the rows of all shards, and refuses a referrer on another shard', async () => {
  for (const id of [1, 2, 20])
    await gateway().ask(`mutation { addOffer(input: { id: ${id}, until: "${past}" }) { bookmark } }`);
  const changed = {
    offers: { ...spaces.offers, expires: 'until' },
    bills: { fields: fieldsOf('id:unsigned hold_id:unsigned', { hold_id: { references: 'holds' } }) },
  };
  const sharding = withSharding({ bucket_count: bucketCount, rebalancer_mode: 'off' });
  await cluster().nodes.reconfigure((config) => {
    for (const adjust of [groupByShard, sharding, withSettings({ spaces: { ...spaces, ...changed } })])
      adjust(config);
  });

  const { code, output } = await runCommand(cluster().nodes, 'plan');
  expect(code).toBe(1);
  expect(output).toContain('REMOVES 3 rows now');
  expect(output).toContain(
    'spaces.holds: expires needs one transaction for a row and its referrers, but a row of holds and its bills can be on different shards',
  );
});
