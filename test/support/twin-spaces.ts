import { SeededRandom } from '../../tools/testkit/random.js';
import type { TestGateway } from './gateway.js';
import type { ShardedCluster } from './sharded-cluster.js';

/* The sharded `items` and the unsharded `twins` have the same rows, so every list must be the same in both. */

const fields = [
  { name: 'id', type: 'unsigned' },
  { name: 'name', type: 'string', collation: 'unicode_ci', index: true },
  { name: 'code', type: 'string', index: true },
  { name: 'rank', type: 'integer', is_nullable: true, index: true },
  { name: 'price', type: 'decimal', index: true },
  { name: 'shop_id', type: 'unsigned', is_nullable: true, references: 'shops' },
];

export const twinSpaces = {
  shops: {
    fields: [
      { name: 'id', type: 'unsigned' },
      { name: 'title', type: 'string' },
    ],
    rows: [
      [1, 'North'],
      [2, 'South'],
      [3, 'Empty'],
    ],
  },
  items: { fields, sharding_key: ['id'] },
  twins: { fields },
};

export async function addTwins(
  gateway: TestGateway,
  { count, bucketCount }: Record<'count' | 'bucketCount', number>,
): Promise<void> {
  const random = new SeededRandom(1);
  const rows = Array.from({ length: count }, (_, index) => ({
    id: index + 1,
    name: random.pick(["O'b", 'O’a', "o'a", 'O’c', 'Émile', 'emile', 'Zoe']),
    code: random.pick(['a', 'B', 'ｚ', '😀', 'é']),
    rank: random.pick([null, -1, 2, 10]),
    price: random.pick(['1.5', '1.50', '10', '-2', '9.99']),
    shopId: random.pick([null, 1, 2]),
  }));
  for (let rest = 0; rest < bucketCount; rest++) {
    const ofBucket = JSON.stringify(rows.filter(({ id }) => id % bucketCount === rest)).replaceAll(
      /"(\w+)":/g,
      '$1:',
    );
    await gateway.ask(`mutation {
      addItems(input: { items: ${ofBucket} }) { bookmark }
      addTwins(input: { twins: ${ofBucket} }) { bookmark }
    }`);
  }
}

/** All pages of a list, with their totals and cursors. */
export async function readPages(
  gateway: TestGateway,
  list: string,
  args: string,
): Promise<readonly unknown[]> {
  const [bound, hasMore, next] = args.includes('last:')
    ? (['before', 'hasPreviousPage', 'startCursor'] as const)
    : (['after', 'hasNextPage', 'endCursor'] as const);
  const query = `query ($cursor: String) { page: ${list}(${args}, ${bound}: $cursor) {
    totalCount nodes { id } pageInfo { hasNextPage hasPreviousPage startCursor endCursor }
  } }`;
  const pages = [];
  for (let cursor: unknown = null; ;) {
    const { page } = Object(await gateway.ask(query, { cursor }));
    pages.push(page);
    if (page.pageInfo[hasMore] !== true) return pages;
    cursor = page.pageInfo[next];
  }
}

/** Repeats each read while ten buckets change between the two shards. */
export async function readWhileMoving(
  cluster: ShardedCluster,
  reads: readonly (() => Promise<void>)[],
): Promise<void> {
  const moves = { areDone: false };
  const move = async () => {
    for (let bucket = 11; bucket <= 20; bucket++)
      await cluster.moveBucket(bucket, bucket <= 15 ? 'shard-b' : 'shard-a');
  };
  const repeat = async (read: () => Promise<void>) => {
    while (!moves.areDone) await read();
  };
  await Promise.all([...reads.map(repeat), move().finally(() => (moves.areDone = true))]);
}
