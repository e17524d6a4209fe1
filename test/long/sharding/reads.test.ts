import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { decodeList } from '../../../src/records/query/cursor.js';
import { computeBucket } from '../../../src/records/store/sharded/row-buckets.js';
import { SeededRandom } from '../../../tools/testkit/random.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { startGateway } from '../../support/gateway.js';
import { bucketCount, useShardedCluster, useShardedGateway } from '../../support/sharded-cluster.js';
import { addTwins, readPages, twinSpaces } from '../../support/twin-spaces.js';
import { fieldWith } from '../../unit/spaces/declared.js';

const notes = {
  sharding_key: ['id'],
  fields: [
    { name: 'id', type: 'unsigned' },
    { name: 'text', type: 'string', max: 500_000 },
  ],
};
const parts = {
  key: ['item_id', 'line'],
  sharding_key: ['item_id'],
  fields: [
    { name: 'item_id', type: 'unsigned', references: 'items' },
    { name: 'line', type: 'unsigned' },
  ],
};
const cluster = useShardedCluster({ spaces: { ...twinSpaces, notes, parts } });
const gateway = useShardedGateway(cluster, { REQUEST_TIMEOUT_MS: '30000' });
const ask = async (query: string) => Object(await gateway().ask(query));
// More than a shard examines in one call.
beforeAll(() => addTwins(gateway(), { count: 1200, bucketCount }));

async function expectSamePages(args: string): Promise<void> {
  expect(await readPages(gateway(), 'items', args)).toEqual(await readPages(gateway(), 'twins', args));
}

test.each([
  'orderBy: { field: ID, direction: DESC }',
  'orderBy: { field: NAME }',
  'orderBy: { field: CODE }',
  'orderBy: { field: RANK, direction: DESC }',
  'orderBy: { field: PRICE, thenBy: { field: RANK, direction: DESC } }',
  'orderBy: { field: RANK, thenBy: { field: NAME, direction: DESC } }',
  'orderBy: { field: NAME, direction: DESC }, filter: { code: { contains: "B" } }',
  'filter: { or: [{ shop: { title: { eq: "North" } } }, { rank: { eq: 2 } }] }',
])('pages, totals and cursors are as without sharding: %s', async (args) => {
  await expectSamePages(`first: 190, ${args}`);
  await expectSamePages(`last: 190, ${args}`);
});

test('an export is as without sharding', async () => {
  const order = 'order-by={"field":"NAME","direction":"DESC"}';
  const download = async (space: string) =>
    (await fetch(`${gateway().url}/export/${space}.csv?${order}`)).text();
  const text = await download('items');
  expect(text.trimEnd().split('\r\n')).toHaveLength(1201);
  expect(text).toBe(await download('twins'));
});

test('a relation within a bucket can match any number of rows', async () => {
  for (const id of [1, 2, 20])
    await ask(`mutation { addPart(input: { itemId: ${id}, line: ${id} }) { bookmark } }`);
  expect(
    await ask(`{
    parts(filter: { item: { id: { gt: 1 } } }) { totalCount nodes { line } }
    items(filter: { parts: { line: { ne: 2 } } }) { totalCount nodes { id } }
  }`),
  ).toEqual({
    parts: { totalCount: 2, nodes: [{ line: 2 }, { line: 20 }] },
    items: { totalCount: 2, nodes: [{ id: '1' }, { id: '20' }] },
  });
});

test('a relation reads only the rows that a condition on the id leaves', async () => {
  const items = 'items: { id: { gt: 1 } }';
  expect(
    await ask(`{
      with: shops(filter: { id: { eq: 1 }, ${items} }) { nodes { title } }
      without: shops(filter: { id: { in: [2, 3] }, not: { ${items} } }) { nodes { title } }
    }`),
  ).toEqual({ with: { nodes: [{ title: 'North' }] }, without: { nodes: [{ title: 'Empty' }] } });
});

test.each([
  ['bucket_count: 30', 'bucket_count: 20', 'The nodes have 30 buckets, but CLUSTER_CONFIG has 20'],
  [
    /(?<=sharding_key:\s+- )item_id/,
    'line',
    'parts has sharding_key [item_id] (a generated id) on the nodes',
  ],
])(
  'a gateway with other sharding than the nodes refuses, and misses no row: %s',
  async (old, wrong, text) => {
    const path = join(cluster().nodes.directory, 'wrong.yaml');
    await writeFile(path, (await readFile(cluster().nodes.definition.path, 'utf8')).replace(old, wrong));
    const log: string[] = [];
    const logOutput = { write: (line: string) => log.push(line) };
    const other = await startGateway(
      cluster().nodes,
      { CLUSTER_CONFIG: path, LOG_LEVEL: 'warn' },
      { logOutput },
    );
    onTestFinished(() => other.stop());
    const { parts: stored } = await ask('{ parts(filter: { line: { eq: 20 } }) { nodes { id } } }');
    const id = JSON.stringify(stored.nodes[0].id);
    for (const query of [
      `{ part(id: ${id}) { line } }`,
      '{ parts(filter: { line: { eq: 20 } }) { totalCount } }',
      `mutation { removePart(input: { id: ${id} }) { bookmark } }`,
    ]) {
      const refusal = { extensions: { code: 'NOT_AVAILABLE' } };
      await expect(other.ask(query)).rejects.toMatchObject(refusal);
    }
    expect(log.find((line) => line.includes('A request has failed'))).toContain(text);
  },
);

test('a relation can match any number of rows of other shards', async () => {
  const { shops, same } = await ask(`{
    shops(filter: { items: { id: { gt: 1 } } }) { totalCount nodes { id } }
    same: shops(filter: { twins: { id: { gt: 1 } } }) { totalCount nodes { id } }
  }`);
  expect(shops).toEqual(same);
  expect(shops.totalCount).toBeGreaterThan(0);
});

test('a changesCursor has all shards, also if its list has asked one', async () => {
  const { one, all } = await ask(`{
    one: items(filter: { id: { eq: 20 } }) { changesCursor }
    all: items { changesCursor }
  }`);
  expect(JSON.stringify(decodeList(all.changesCursor))).toMatch(/(shard-.*){2}/);
  expect(JSON.stringify(decodeList(one.changesCursor))).toMatch(/(shard-.*){2}/);
});

test.each([
  ['sending', 3],
  ['arrived', 4],
] as const)('rows that two shards have are read once: %s', async (stage, bucket) => {
  const finish = await cluster().pauseMove(bucket, 'shard-b', stage);
  const { item } = await ask(`{ item(id: ${bucket - 1}, read: { consistency: LINEARIZABLE }) { id } }`);
  expect(item).toEqual({ id: String(bucket - 1) });
  await expectSamePages('first: 200');
  await expectSamePages('first: 200, filter: { rank: { ne: 2 } }');
  await finish();
});

test('reads wait for a bucket that is between two shards', async () => {
  const finish = await cluster().pauseMove(5, 'shard-b', 'sent');
  const waiting = Promise.all([ask('{ item(id: 4) { id } }'), expectSamePages('first: 200')]);
  expect(await ask('{ item(id: 5) { id } }')).toEqual({ item: { id: '5' } });
  await finish();
  expect((await waiting)[0]).toEqual({ item: { id: '4' } });
});

test.each([
  ['pages', 6],
  ['count', 7],
])('a bucket that leaves while a search yields is read on its new shard: %s', async (kind, bucket) => {
  const onA = (chunk: string) => cluster().evaluate('shard-a', chunk);
  // Holds the search at its 100th row. A page of one row needs fewer, so there it holds the count.
  await onA(`
    local filter, rows = require('records.read.filter'), 0
    local examine = filter.examine
    rawset(_G, 'gate', require('fiber').channel())
    filter.examine = function(...)
        -- Only a long read may yield.
        if select(3, ...).kind == 'short' then require('records.read.meters').defer() end
        rows = rows + 1
        if rows == 100 then filter.examine = examine gate:get(30) end
        return examine(...)
    end`);
  const read = (list: string) =>
    ask(
      `{ list: ${list}(first: ${kind === 'pages' ? 200 : 1}, filter: { rank: { ne: 2 } }) { totalCount nodes { id } } }`,
    );
  const reading = read('items');
  await waitFor('the search yields', async () => (await onA('return gate:has_readers()')) === true);
  await cluster().moveBucket(bucket, 'shard-b');
  await onA('gate:put(true)');
  expect(await reading).toEqual(await read('twins'));
});

test('the limit of bytes is for all shards together, and a page reads little more than it has', async () => {
  const fill = `
    for id = 1, 90 do
        if (box.space._bucket:get(id % 30 + 1) or {}).status == 'active' then
            box.space.notes:insert({id, ('x'):rep(4e5), id % 30 + 1})
        end
    end`;
  for (const shard of cluster().shards) await cluster().evaluate(shard, fill);
  expect((await ask('{ notes(first: 58) { nodes { text } } }')).notes.nodes).toHaveLength(58);
  await expect(ask('{ notes(first: 90) { nodes { text } } }')).rejects.toMatchObject({
    extensions: { limit: 'responseBytes' },
  });
});

test('gateway and nodes hash each type of key as vshard hashes the fields of a tuple', async () => {
  const random = new SeededRandom(2);
  const digits = (count: number) => Array.from({ length: count }, () => random.between(1, 8)).join('');
  const whole = (sign = '') => {
    const text = sign + digits(random.between(1, 19));
    return Number.isSafeInteger(Number(text)) ? Number(text) : text;
  };
  const draw = {
    unsigned: () => random.pick([whole(), whole(), 0, 1e14, 1e14 - 1]),
    integer: () => random.pick([whole(), whole('-'), -1e14]),
    number: () => random.pick([whole('-'), (random.next() - 0.5) * 10 ** random.between(-9, 15), 1e30]),
    string: () => random.pick(['', 'é', '😀']) + whole(),
    uuid: () => `${digits(8)}-ABCD-4${digits(3)}-8abc-${digits(12)}`,
  };
  const hash = `
    local name, keys = ...
    local field_type, found = require('records.values.types')[name], {{}, {}}
    local parse = (field_type.verbatim or field_type).parse
    local space = {bucket_rule = {fields = {{number = 1}, {number = 2}}, count = 1e6}}
    for i, key in ipairs(keys) do
        local row = {parse(key[1]), parse(key[2])}
        local tuple = box.tuple.new(row)
        found[1][i] = require('digest').crc32(tostring(tuple[1]) .. tostring(tuple[2])) % 1e6 + 1
        found[2][i] = require('records.catalog.buckets').of_row(space, row)
    end
    return found`;
  for (const [type, next] of Object.entries(draw)) {
    const [field, keys] = [fieldWith({ type }), Array.from({ length: 300 }, () => [next(), next()])];
    const buckets = keys.map((key) => computeBucket([field, field], key, 1e6));
    expect({ [type]: await cluster().evaluate('shard-a', hash, type, keys) }).toEqual({
      [type]: [buckets, buckets],
    });
  }
});

test('a shard that is down delays no read of another', async () => {
  await cluster().nodes.kill('b1');
  const waiting = ask('{ item(id: 20) { id } }');
  expect(
    await ask('{ item(id: 1) { id } items(filter: { id: { eq: 1 } }) { totalCount } shops { totalCount } }'),
  ).toEqual({
    item: { id: '1' },
    items: { totalCount: 1 },
    shops: { totalCount: 3 },
  });
  await cluster().nodes.restart('b1');
  expect(await waiting).toEqual({ item: { id: '20' } });
});
