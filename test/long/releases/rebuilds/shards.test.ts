import { describe, expect, test } from 'vitest';
import { groupByShard, withSharding } from '../../../../tools/testkit/sharded-nodes.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { commandFor, expectExit } from '../../../support/backups.js';
import { withSettings } from '../../../support/cluster.js';
import { fieldsOf } from '../../../support/existing-spaces.js';
import { needs } from '../../../support/needs.js';
import { bucketCount, useShardedCluster } from '../../../support/sharded-cluster.js';
import { patience } from '../project.js';
import { demandSnapshot } from './rebuilt-project.js';

const rows = Array.from({ length: 60 }, (_, index) => ({ id: index + 1, text: `Text ${index}` }));
const plain = { fields: fieldsOf('id:unsigned text:string'), rows };
const indexed = {
  sharding_key: ['id'],
  fields: fieldsOf('id:unsigned text:string', { text: { index: true } }),
};

describe('on shards, a rebuild', needs('Tarantool 3', 'vshard'), () => {
  const cluster = useShardedCluster({ spaces: { notes: { ...plain, sharding_key: ['id'] } } });
  const onShards = (chunk: string) =>
    Promise.all(cluster().shards.map((shard) => cluster().evaluate(shard, chunk)));
  const isTrueOnShards = async (chunk: string) => (await onShards(chunk)).every(Boolean);

  test('waits for a moving bucket, and buckets move afterwards', async () => {
    const completeMove = await cluster().pauseMove(2, 'shard-b', 'sending');
    const sharding = withSharding({ bucket_count: bucketCount, rebalancer_mode: 'off' });
    const settings = withSettings({ spaces: { notes: indexed }, rebuild_min_rows: 1 });
    await cluster().nodes.reconfigure((config) => {
      for (const adjust of [groupByShard, sharding, settings]) adjust(config);
    });
    const release = commandFor(cluster().nodes, ['release']);
    const isCopied = `return require('records.rebuild.copier').is_complete()`;
    await waitFor('both copies are complete', () => isTrueOnShards(isCopied), patience);
    await waitFor('both snapshots are due', () => isTrueOnShards(demandSnapshot), patience);
    expect(await cluster().trySending(3, 'shard-b')).toContain('cannot move now');

    await completeMove();
    await expectExit(release, 0);
    await cluster().moveBucket(3, 'shard-b');

    const idsByShard = await onShards(
      'return box.space.notes.index.text:pairs():map(function(row) return row.id end):totable()',
    );
    expect(idsByShard.flat().toSorted((a, b) => Number(a) - Number(b))).toEqual(rows.map(({ id }) => id));
  });
});
