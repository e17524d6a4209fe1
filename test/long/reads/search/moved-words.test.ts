import { expect, test } from 'vitest';
import { bucketCount, useShardedCluster, useShardedGateway } from '../../../support/sharded-cluster.js';
import { expectExactIndex, fields, pageOf, searchOf, waitForIndex } from './articles.js';

const keyTypes = {
  name: 'string',
  code: 'uuid',
  bytes: 'varbinary',
  price: 'decimal',
  at: 'datetime',
  ratio: 'double',
};
const cluster = useShardedCluster({
  spaces: {
    articles: { fields, sharding_key: ['id'], search: ['title', 'body'] },
    labels: {
      key: Object.keys(keyTypes),
      search: ['text'],
      fields: Object.entries({ ...keyTypes, text: 'string' }).map(([name, type]) => ({ name, type })),
    },
  },
});
const gateway = useShardedGateway(cluster);

test('words move with their bucket, and each stage of the move finds a row once', async () => {
  const insert = `for n = 0, 599 do box.space.articles:insert({4 + n * ${bucketCount}, 'Story n' .. n, box.NULL, 5}) end`;
  await cluster().evaluate('shard-a', insert);
  for (const [to, stage] of [
    ['shard-b', 'sending'],
    ['shard-a', 'sent'],
    ['shard-b', 'arrived'],
  ] as const) {
    const finish = await cluster().pauseMove(5, to, stage);
    if (stage !== 'sent')
      expect(await gateway().ask(searchOf('story n599'))).toEqual(pageOf(4 + 599 * bucketCount));
    await finish();
    expect(await gateway().ask(searchOf('story n599'))).toEqual(pageOf(4 + 599 * bucketCount));
    for (const node of cluster().nodes.names) await expectExactIndex(cluster().nodes, node);
  }
});

test('the index takes a key of any type', async () => {
  const name = await waitForIndex(cluster().nodes, 'a1', 'labels');
  const key = `name: "a", code: "${crypto.randomUUID()}", bytes: "AP8=", price: "1.50", at: "2026-01-31T12:00:00Z", ratio: 2`;
  await gateway().ask(`mutation { addLabel(input: { ${key}, text: "red shoes" }) { bookmark } }`);
  const found = await gateway().ask('{ labels(filter: { search: "shoes red" }) { nodes { id text } } }');
  expect(found).toMatchObject({ labels: { nodes: [{ text: 'red shoes' }] } });
  await cluster().evaluate(
    'shard-a',
    "local row = box.space.labels:select()[1] box.space.labels:replace(row:update({{'=', 7, ('blue '):rep(3000)}}))",
  );
  expect(await gateway().ask('{ labels(filter: { search: "blue" }) { totalCount } }')).toEqual({
    labels: { totalCount: 1 },
  });
  await gateway().ask(
    'mutation ($id: ID!) { removeLabel(input: { id: $id }) { bookmark } }',
    Object(found).labels.nodes[0],
  );
  await waitForIndex(cluster().nodes, 'a1', 'labels');
  expect(await cluster().evaluate('shard-a', 'return box.space[...]:count()', name)).toBe(0);
});

test.each([
  ['is removed', 'labels:delete(key)', []],
  ['gets a short text', `labels:update(key, {{'=', 7, 'kept fourth'}})`, ['fourth', 'kept']],
])('no former word stays if a row %s while its former texts exceed a tuple', async (_, write, words) => {
  const name = await waitForIndex(cluster().nodes, 'a1', 'labels');
  const key = `name: "b", code: "${crypto.randomUUID()}", bytes: "AP8=", price: "1.50", at: "2026-01-31T12:00:00Z", ratio: 2`;
  await gateway().ask(`mutation { addLabel(input: { ${key}, text: "first" }) { bookmark } }`);
  const onShard = (chunk: string) =>
    cluster().evaluate(
      'shard-a',
      `local labels, entries = box.space.labels, box.space[...]
      local row = labels:select()[1]
      local key = row and require('records.catalog.indexes').definition_of(labels.index[0]):extract_key(row)
      local function pad(text) return text .. (' '):rep(600000) end
      ${chunk}`,
      name,
    );
  // These take more than one transaction to remove.
  const manyWords = Array.from({ length: 1_200 }, (__, at) => `secret${at}`).join(' ');
  await onShard(`labels:update(key, {{'=', 7, pad('kept ${manyWords}')}})`);
  await waitForIndex(cluster().nodes, 'a1', 'labels');

  await onShard(`box.atomic(function()
    labels:update(key, {{'=', 7, pad('second')}})
    labels:update(key, {{'=', 7, pad('third')}})
    ${write}
  end)`);

  await waitForIndex(cluster().nodes, 'a1', 'labels');
  expect(
    await onShard('return entries:pairs():map(function(entry) return entry[1] end):take(5):totable()'),
  ).toEqual(words);
});
