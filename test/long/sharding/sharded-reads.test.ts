import { beforeAll, expect, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { bucketCount, useShardedCluster, useShardedGateway } from '../../support/sharded-cluster.js';
import { addTwins, readPages, readWhileMoving, twinSpaces } from '../../support/twin-spaces.js';

const cluster = useShardedCluster({ spaces: twinSpaces, nodesPerShard: 3 });
const gateway = useShardedGateway(cluster, { REQUEST_TIMEOUT_MS: '30000' });
const ask = async (query: string) => Object(await gateway().ask(query));
const count = 1500;

beforeAll(async () => {
  await addTwins(gateway(), { count, bucketCount });
  await waitForFollowers();
});

async function waitForFollowers(): Promise<void> {
  const signature =
    'local sum = 0 for id, lsn in pairs(box.info.vclock) do sum = sum + (id > 0 and lsn or 0) end return sum';
  for (const shard of cluster().shards) {
    const wanted = Number(await cluster().evaluate(shard, signature));
    for (const node of await followersOf(shard)) {
      await waitFor(
        `${node} has caught up`,
        async () => Number(await cluster().nodes.evaluate(node, signature)) >= wanted,
      );
    }
  }
}

async function followersOf(shard: string): Promise<readonly string[]> {
  const leader = await cluster().leaderOf(shard);
  return cluster().nodes.names.filter((name) => name !== leader && name[0] === leader[0]);
}

test('a named node answers for its shard, and leaders for the others', async () => {
  const [leader, [node]] = [await cluster().leaderOf('shard-a'), await followersOf('shard-b')];
  const read = `read: { node: "${node}" }`;
  expect(await ask(`{ items(${read}) { answeredBy } shops(${read}) { answeredBy } }`)).toEqual({
    items: { answeredBy: `${leader}, ${node}` },
    shops: { answeredBy: leader },
  });
});

test('lists and totals stay complete while buckets move', async () => {
  const lists = [
    'first: 200, orderBy: { field: NAME }',
    'last: 200, filter: { code: { contains: "B" } }',
    'first: 200, orderBy: { field: PRICE, thenBy: { field: CODE } }, filter: { rank: { ne: 2 } }',
  ];
  const reads = lists.map(async (args) => {
    const expected = await readPages(gateway(), 'twins', args);
    return async () => {
      expect(await readPages(gateway(), 'items', args)).toEqual(expected);
      expect(await readPages(gateway(), 'items', `${args}, read: { consistency: REPLICA }`)).toEqual(
        expected,
      );
    };
  });
  await readWhileMoving(cluster(), await Promise.all(reads));
});

test.each([
  ['shard-a', 3],
  ['shard-b', 4],
])('leaders answer if the followers of %s have missed a move', async (shard, bucket) => {
  const onFollowers = async (chunk: string) => {
    for (const node of await followersOf(shard))
      await cluster().nodes.evaluate(node, `local buckets = require('records.catalog.buckets') ${chunk}`);
  };
  await waitForFollowers();
  // They keep the state in the middle of the move.
  await onFollowers(`
    local old = table.copy(buckets.readable())
    old.strays = old.has[${bucket}] and old.strays or {${bucket}, unpack(old.strays)}
    buckets.current, buckets.readable = buckets.readable, function() return old end`);
  await cluster().moveBucket(bucket, 'shard-b');
  await waitForFollowers();
  const expected = await readPages(gateway(), 'twins', 'first: 200');
  expect(await readPages(gateway(), 'items', 'first: 200')).toEqual(expected);
  expect(await readPages(gateway(), 'items', 'first: 200, read: { consistency: REPLICA }')).toEqual(expected);
  await onFollowers('buckets.readable = buckets.current');
});

test('a bookmark is served by a follower of its shard, and by the leader after a move', async () => {
  const { updateItem } = await ask('mutation { updateItem(input: { id: 4, code: "new" }) { bookmark } }');
  const readOn = async (node = '') =>
    (
      await ask(
        `{ items(filter: { id: { eq: 4 } }, read: { node: "${node}", bookmark: "${updateItem.bookmark}" }) { answeredBy nodes { code } } }`,
      )
    ).items;
  const [[ofA], [ofB], nodes] = [
    await followersOf('shard-a'),
    await followersOf('shard-b'),
    [{ code: 'new' }],
  ];
  expect(await readOn(ofA)).toEqual({ answeredBy: ofA, nodes });
  await cluster().moveBucket(5, 'shard-b');
  expect(await readOn(ofB)).toEqual({ answeredBy: await cluster().leaderOf('shard-b'), nodes });
});
