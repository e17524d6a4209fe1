// @module-tag tarantool-2: the indexes of that version have no ranks.
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { repeatUntilAborted } from '../../../tools/testkit/repeat-until-aborted.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { callerOf } from '../../support/callers.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { needs } from '../../support/needs.js';
import { GatewayProcess } from '../../support/processes/gateway-process.js';
import { readOnNode } from '../../support/reads.js';
import { findTestTarantool } from '../../support/tarantool.js';

/* Counts, offsets and sums as a space grows. With FULL_SIZE, it prints its times. */

const isFullSize = process.env['FULL_SIZE'] !== undefined;
const sizes = isFullSize ? [1_000, 100_000, 1_000_000] : [1_000, 12_000];
const hasRanks = (await findTestTarantool()).engine !== 'tarantool2';

const fields = [
  { name: 'id', type: 'unsigned' },
  { name: 'shop', type: 'unsigned', index: true },
  { name: 'desk', type: 'unsigned' },
  { name: 'serial', type: 'unsigned', index: true },
  { name: 'total', type: 'decimal' },
  { name: 'at', type: 'datetime', index: true },
  { name: 'buyer_id', type: 'unsigned', references: 'buyers' },
];
const spaces = { sales: { fields }, buyers: { fields: [fields[0]] } };
const cluster = useCluster({
  // Only the figures need followers. With them, the large transactions can cause an election.
  names: isFullSize ? ['a1', 'a2', 'a3'] : ['a1'],
  adjust: (config) => {
    withSettings({ spaces })(config);
    config['memtx'] = { memory: 2 ** 30 };
  },
});
let [leader, stored] = ['', 0];
let gateway: GatewayProcess;

beforeAll(async () => {
  leader = await cluster().waitForLeader();
  await waitForSchema(cluster());
  await cluster().evaluate(leader, 'box.space.buyers:insert({1})');
  gateway = await GatewayProcess.start(cluster().definition.path, { RATE_LIMIT: '0' });
});
afterAll(() => gateway.end('SIGKILL'));

// A sale a minute from 2026 on. A buyer has 20 of them.
const insert = `box.atomic(function(last)
  require('records.catalog.triggers').skip_transaction()
  local time = require('records.catalog.spaces').catalog():find('sales').by_name.at.type
  for id = last - 999, last do
    local total, at = require('decimal').new(id % 1000) / 100, time.at(1767225600000 + 60000 * (id - 1))
    box.space.sales:insert({id, id % 10, id % 10, id, total, at, id * 7919 % math.ceil(last / 20) + 1})
  end
end, ...)`;

const tenGroups = (size: number) => ({ groups: Array.from({ length: 10 }, () => ({ count: size / 10 })) });
const skipped = (size: number) => Math.min(size / 20, 10_000);

/** The list, and what it must have for a number of rows. */
const reads: Record<string, (size: number) => readonly [list: string, result: object]> = {
  'count by an index': (size) => ['(filter: { shop: { eq: 3 } }) { totalCount }', { totalCount: size / 10 }],
  'count of the later half': (size) => [
    `(filter: { at: { gte: "${new Date(Date.UTC(2026, 0, 1, 0, size / 2)).toISOString()}" } }) { totalCount }`,
    { totalCount: size / 2 },
  ],
  'count without one': (size) => ['(filter: { desk: { eq: 3 } }) { totalCount }', { totalCount: size / 10 }],
  'ten groups by an index': (size) => ['{ groups(by: [SHOP]) { count } }', tenGroups(size)],
  'ten groups without one': (size) => ['{ groups(by: [DESK]) { count } }', tenGroups(size)],
  'offset by an index': (size) => {
    const offset = hasRanks ? size / 2 : skipped(size);
    return [`(offset: ${offset}, first: 1) { nodes { serial } }`, { nodes: [{ serial: offset + 1 }] }];
  },
  'offset without one': (size) => [
    `(filter: { desk: { eq: 3 } }, offset: ${skipped(size)}, first: 1) { nodes { serial } }`,
    { nodes: [{ serial: 10 * skipped(size) + 3 }] },
  ],
  'sum of integers': (size) => [
    '{ groups { sum { serial } } }',
    { groups: [{ sum: { serial: String((size * (size + 1)) / 2) } }] },
  ],
  'sums of decimals in ten groups': (size) => [
    '{ groups(by: [DESK], first: 1) { sum { total } } }',
    { groups: [{ sum: { total: expect.stringMatching(`^${(size * 495) / 1_000}(\\.0+)?$`) } }] },
  ],
  'sums by month in a zone': (size) => [
    '{ groups(by: [AT_MONTH], timeZone: "Europe/Berlin", first: 1) { count sum { total } } }',
    { groups: [{ count: Math.min(size, 31 * 1_440 - 60) }] },
  ],
  'top five by a reference': () => [
    '{ groups(by: [BUYER_ID], orderBy: { sum: TOTAL, direction: DESC }, first: 5) { count } }',
    { groups: Array.from({ length: 5 }, () => ({ count: expect.any(Number) })) },
  ],
};

async function timesOf(
  request: () => Promise<unknown>,
  isEnough: (count: number) => boolean,
): Promise<number[]> {
  const times: number[] = [];
  do {
    const startedAt = performance.now();
    await request();
    times.push(performance.now() - startedAt);
  } while (!isEnough(times.length));
  return times.toSorted((a, b) => a - b);
}

const print = (name: string, times: readonly number[]) => {
  const [p50, p99, max] = [0.5, 0.99, 1].map((share) =>
    times[Math.floor(share * (times.length - 1))]?.toFixed(1),
  );
  if (isFullSize) process.stdout.write(`${stored} rows, ${name}: p50 ${p50}, p99 ${p99}, max ${max} ms\n`);
};

const areEnoughWrites = (count: number) => count >= (isFullSize ? 1_000 : 20);
const limitOf = async (list: string) =>
  (await callerOf(gateway.url).post(`{ sales ${list} }`)).errors?.[0]?.extensions;
const countOnNode = (request: object) =>
  readOnNode(cluster(), leader, { kind: 'count', space: 'sales', ...request });

describe.for(sizes)('with %i rows', (size) => {
  beforeAll(async () => {
    while (stored < size) await cluster().evaluate(leader, insert, (stored += 1_000));
  }, 120_000);

  test.for(Object.entries(reads))('%s', async ([name, readOf]) => {
    const [[list, sales], client] = [readOf(size), callerOf(gateway.url)];
    const endAt = performance.now() + (isFullSize ? 500 : 0);
    const read = async () =>
      expect(await client.post(`{ sales ${list} }`)).toMatchObject({ data: { sales } });
    print(name, await timesOf(read, (count) => !isFullSize || (count >= 3 && performance.now() > endAt)));
  });
});

test('writes go on beside sums', async () => {
  const [client, stopped] = [callerOf(gateway.url), new AbortController()];
  const codes: string[] = [];
  const send = async (query: string) => void codes.push(...(await client.codesOf(query)));
  const write = () => send('mutation { updateSale(input: { id: 1, buyerId: 1 }) { bookmark } }');
  print('a write alone', await timesOf(write, areEnoughWrites));
  const sums = repeatUntilAborted(stopped.signal, 0, () =>
    send('{ sales { groups(by: [DESK]) { sum { total } } } }'),
  );
  print('a write beside sums', await timesOf(write, areEnoughWrites));
  stopped.abort();
  await sums;
  expect(codes).toEqual([]);
});

test('the groups of an index take several calls if they are many', async () => {
  const query =
    '{ sales(filter: { serial: { gt: 100, lte: 1900 } }) { groups(by: [SERIAL]) { by { serial } count } } }';
  const groups = Array.from({ length: 1_800 }, (_, at) => ({ by: { serial: at + 101 }, count: 1 }));
  expect(await callerOf(gateway.url).post(query)).toEqual({ data: { sales: { groups } } });
});

test('an offset that needs a scan is limited, and so is a list of all groups', async () => {
  expect(await limitOf('(filter: { desk: { lt: 9 } }, offset: 10001) { nodes { id } }')).toMatchObject({
    limit: 'offset',
  });
  expect(await limitOf('(filter: { id: { lte: 2001 } }) { groups(by: [SERIAL]) { count } }')).toMatchObject({
    limit: 'groups',
  });
});

describe('the ranks of an index', needs('Tarantool 3'), () => {
  test('examine no row', async () => {
    const at = { gte: '2026-01-01T01:00:00Z', lt: '2026-01-01T02:00:00Z' };
    expect(await countOnNode({ filter: { at } })).toMatchObject({ count: 60, examined: 0 });
    expect(await countOnNode({ filter: { shop: { in: [1, 2] } } })).toMatchObject({
      count: stored / 5,
      examined: 0,
    });
    expect(await countOnNode({ groups: { by: [{ field: 'shop' }] } })).toMatchObject({ examined: 0 });
  });

  test.each(['{ gte: 1 }', '{ in: [1, 2] }'])(
    'skip the rows of %s in the order that the refusal advises',
    async (condition) => {
      const list = (order: string) =>
        callerOf(gateway.url).post(
          `{ sales(filter: { shop: ${condition} }, orderBy: { field: ${order} }, offset: 10001) { nodes { id } } }`,
        );
      expect(JSON.stringify(await list('ID'))).toContain('sort by shop');
      expect((await list('SHOP')).errors).toBeUndefined();
    },
  );

  test('do not count the changes of an open transaction', async () => {
    const open = `rawset(_G, 'release', require('fiber').channel())
      require('fiber').create(function()
        box.begin()
        box.space.sales:delete(3)
        box.space.sales:delete(13)
        box.space.sales:update(4, {{'=', 2, 3}})
        release:get(30)
        box.rollback()
      end)`;
    await cluster().evaluate(leader, open);
    const query = `{ sales(filter: { shop: { eq: 3 } }, offset: 2, first: 1) { nodes { id } totalCount }
      all: sales { groups(by: [SHOP]) { count } } }`;
    const response = await callerOf(gateway.url).post(query);
    await cluster().evaluate(leader, 'release:put(true)');
    expect(response).toEqual({
      data: { sales: { nodes: [{ id: '23' }], totalCount: stored / 10 }, all: tenGroups(stored) },
    });
  });
});
