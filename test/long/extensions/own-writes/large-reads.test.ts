import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { writeOperations } from '../../../../tools/testkit/private-config.js';
import { waitForSchema } from '../../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { startWithTokens, type Caller, type GatewayWithTokens } from '../../../support/callers.js';
import { useCluster, withSettings } from '../../../support/cluster.js';
import { fieldsOf } from '../../../support/existing-spaces.js';
import { insertRows } from '../../../support/insert-rows.js';
import { alsoOnTarantool2 } from '../../../support/needs.js';
import { buildOperations, runScript, type Script } from './scripts.js';

/* Serializable code whose lists examine more rows than a transaction can repeat: write/large_reads.lua. */

const spaces = {
  shops: { fields: fieldsOf('id:unsigned city:string visits:unsigned') },
  orders: {
    fields: fieldsOf('id:unsigned shop_id:unsigned code:string amount:unsigned views:unsigned note:string', {
      shop_id: { references: 'shops' },
    }),
    derived: { doubled: { multiply: ['amount', 2] } },
    search: ['note'],
  },
  letters: {
    fields: fieldsOf('id:unsigned owner:string text:string'),
    read: { owner: { claim: 'sub' } },
    write: true,
  },
  bookings: { fields: fieldsOf('id:unsigned room:unsigned starts:unsigned ends:unsigned') },
  stocks: { existing: true, is_sync: false, fields: fieldsOf('id:unsigned count:unsigned text:text') },
  results: { fields: fieldsOf('id:unsigned value:any') },
};
type Code = Script<keyof typeof spaces>;

const rowCount = 12_000;
const cluster = useCluster({ adjust: withSettings({ spaces }) });
let gateways: readonly GatewayWithTokens[] = [];
let ann: Caller;
let annElsewhere: Caller;
const onLeader = async (lua: string) => cluster().evaluate(await cluster().waitForLeader(), lua);
const buildOrder = (id: number | string) => `{${id}, 1, 'c' .. ${id}, 1, 0, 'plain text'}`;

beforeAll(async () => {
  await writeOperations(cluster().definition.path, buildOperations(spaces));
  await waitForSchema(cluster());
  await onLeader(`
    local stocks = box.schema.space.create('stocks', {engine = 'vinyl', is_sync = box.info.election ~= nil or nil})
    stocks:create_index('primary')`);
  await insertRows(cluster(), {
    space: 'shops',
    first: 1,
    last: 2,
    row: `{id, id == 1 and 'Rome' or 'Oslo', 0}`,
  });
  await insertRows(cluster(), { space: 'orders', first: 1, last: rowCount, row: buildOrder('id') });
  await insertRows(cluster(), { space: 'letters', first: 1, last: rowCount, row: `{id, 'ann', 'Hello'}` });
  const first = await startWithTokens(cluster(), { REQUEST_TIMEOUT_MS: '30000' });
  const second = await startWithTokens(cluster(), { REQUEST_TIMEOUT_MS: '30000' });
  gateways = [first, second];
  ann = await first.as({ sub: 'ann' });
  annElsewhere = await second.as({ sub: 'ann' });
});
afterAll(() => Promise.all(gateways.map((gateway) => gateway.stop())));

/** Restores the rows that the tests change. */
afterEach(() =>
  onLeader(`
    box.begin()
    for _, name in ipairs({'orders', 'letters'}) do
        for _, row in ipairs(box.space[name]:select(${rowCount}, {iterator = 'GT'})) do box.space[name]:delete(row[1]) end
    end
    for _, id in ipairs({1, 2, 3, ${rowCount - 1}, ${rowCount}}) do box.space.orders:replace(${buildOrder('id')}) end
    box.space.shops:replace({1, 'Rome', 0})
    box.space.shops:replace({2, 'Oslo', 0})
    require('replicaset.leadership').commit()`),
);

/** The change begins when the leader has scanned the rows for a commit. It still waits for its quorum when that commit is verified. */
const changeAfterNextScan = (change: string) =>
  onLeader(`
    local reads = require('records.read.serializable_reads')
    local answer_large = reads.answer_large
    function reads.answer_large(query, deadline_at)
        local answer, end_key = answer_large(query, deadline_at)
        reads.answer_large = answer_large
        require('fiber').create(function()
            local orders, shops, letters = box.space.orders, box.space.shops, box.space.letters
            box.begin()
            ${change}
            require('replicaset.leadership').commit()
        end)
        return answer, end_key
    end`);

const lastCode = { code: { eq: `c${rowCount}` } };
const newOrder = `orders:insert({20000, 1, 'new', 5, 0, 'rare'})`;
const reads = {
  lookup: async ({ orders }) => (await orders.find({ filter: lastCode, first: 1 }))[0]?.['amount'] ?? null,
  absence: ({ orders }) => orders.count({ code: { eq: 'new' } }),
  sum: async ({ orders }) =>
    (await orders.groups({ filter: { shopId: { eq: 1 } }, sum: ['amount'] }))[0]?.['sum'],
  derivedSum: async ({ orders }) => (await orders.groups({ sum: ['doubled'] }))[0]?.['sum'],
  related: ({ orders }) => orders.count({ shop: { city: { eq: 'Rome' } }, code: { contains: 'c' } }),
  top: async ({ orders }) =>
    (await orders.find({ orderBy: 'amount', descending: true, first: 2 })).map(({ id }) => id),
  ruled: ({ letters }) => letters.count({ text: { eq: 'Hello' } }),
} satisfies Record<string, Code>;

describe('a commit verifies a large read', alsoOnTarantool2, () => {
  test.each<[read: keyof typeof reads, change: string, runs: number, result: unknown]>([
    ['lookup', `orders:update(${rowCount}, {{'=', 4, 7}})`, 2, 7],
    ['lookup', `orders:delete(${rowCount})`, 2, null],
    ['lookup', `orders:update(1, {{'=', 3, 'c${rowCount}'}, {'=', 4, 9}})`, 2, 9],
    ['lookup', `orders:update(${rowCount}, {{'+', 5, 1}})`, 1, 1],
    ['lookup', `orders:update(1, {{'=', 4, 7}})`, 1, 1],
    ['absence', newOrder, 2, 1],
    ['absence', `orders:insert({20000, 1, 'other', 5, 0, ''})`, 1, 0],
    ['related', `shops:update(1, {{'=', 2, 'Bern'}})`, 2, 0],
    ['related', `orders:update(1, {{'=', 2, 2}})`, 2, rowCount - 1],
    ['related', `shops:update(1, {{'+', 3, 1}})`, 1, rowCount],
    ['related', `shops:update(2, {{'=', 2, 'Bern'}})`, 1, rowCount],
    ['related', `orders:insert({20000, 2, 'c', 5, 0, ''})`, 1, rowCount],
    ['top', `orders:update(1, {{'=', 4, 7}})`, 2, [1, rowCount]],
    ['top', `orders:update(1, {{'=', 4, 0}})`, 1, [rowCount, rowCount - 1]],
    ['ruled', `letters:insert({20000, 'ann', 'Hello'})`, 2, rowCount + 1],
    ['ruled', `letters:insert({20000, 'bob', 'Hello'})`, 1, rowCount],
  ])('%s, and then %s: the code runs %d times', async (read, change, expectedRuns, expected) => {
    await changeAfterNextScan(change);
    let runs = 0;
    const result = await runScript<keyof typeof spaces>(ann, async (db) => {
      runs += 1;
      const value = await reads[read](db);
      await db.results.add({ value: [value] });
      return value;
    });
    expect(result).toEqual(expected);
    // A further run can come before the quorum of the change.
    expect(Math.min(runs, 2)).toBe(expectedRuns);
  });

  test.each<[read: 'sum' | 'derivedSum', change: string, runs: number, result: object]>([
    ['sum', newOrder, 2, { amount: rowCount + 5 }],
    ['sum', `orders:update(1, {{'+', 4, 1}})`, 2, { amount: rowCount + 1 }],
    ['sum', `orders:update(1, {{'+', 5, 1}})`, 1, { amount: rowCount }],
    ['sum', `orders:insert({20000, 2, 'new', 5, 0, ''})`, 1, { amount: rowCount }],
    ['derivedSum', `orders:update(1, {{'+', 4, 1}})`, 2, { doubled: 2 * rowCount + 2 }],
    ['derivedSum', `orders:update(1, {{'+', 5, 1}})`, 1, { doubled: 2 * rowCount }],
  ])('%s, and then %s: the code runs %d times', async (read, change, expectedRuns, expected) => {
    let runs = 0;
    const result = await runScript<keyof typeof spaces>(ann, async (db) => {
      const value = await reads[read](db);
      // The leader has scanned the groups for the code as well.
      if (++runs === 1) await changeAfterNextScan(change);
      await db.results.add({ value });
      return Object.fromEntries(Object.entries(Object(value)).map(([name, sum]) => [name, Number(sum)]));
    });
    expect(result).toEqual(expected);
    expect(Math.min(runs, 2)).toBe(expectedRuns);
  });

  test('a change between the read and the commit', async () => {
    const seen: unknown[] = [];
    await runScript<keyof typeof spaces>(ann, async (db) => {
      seen.push(await reads.absence(db));
      if (seen.length === 1)
        await onLeader(`box.begin() box.space.${newOrder} require('replicaset.leadership').commit()`);
      await db.results.add({ value: seen });
    });
    expect(seen).toEqual([0, 1]);
  });

  test('a step that is refused only because the read is outdated', async () => {
    await changeAfterNextScan(newOrder);
    const result = await runScript<keyof typeof spaces>(ann, async (db) => {
      const count = await reads.absence(db);
      if (count === 0)
        await db.orders.add({ id: 20_000, shopId: 1, code: 'new', amount: 1, views: 0, note: 'text' });
      await db.results.add({ value: await db.orders.count({ amount: { eq: 5 } }) });
      return count;
    });
    expect(result).toBe(1);
  });
});

const addUpToFive: Code = async ({ orders }) => {
  if ((await orders.count({ code: { eq: 'scarce' } })) >= 5) return false;
  await orders.add({ shopId: 2, code: 'scarce', amount: 1, views: 0, note: 'text' });
  return true;
};

describe('a large read', alsoOnTarantool2, () => {
  test.each(['serializable', 'unisolated'])('sees the earlier writes of %s code', async (mutation) => {
    const result = await runScript<keyof typeof spaces>(
      ann,
      async (db) => {
        const { orders } = db;
        const readAll = async () => [
          Number(Object(await reads.sum(db)).amount),
          await reads.related(db),
          await reads.top(db),
          await orders.count({ search: 'text', amount: { gt: 1 } }),
        ];
        const row = { shopId: 1, code: 'c', views: 0, note: 'text' };
        await orders.add({ ...row, id: 20_000, amount: 100 });
        await orders.update(1, { amount: 30 });
        await orders.update(1, { amount: 50 });
        await orders.remove(2);
        const first = await readAll();
        await orders.remove(20_000);
        await orders.add({ ...row, id: 2, amount: 70 });
        await orders.update(3, { shopId: 2 });
        const second = await readAll();
        await db.shops.update(1, { city: 'Bern' });
        return [first, second, await reads.related(db)];
      },
      { mutation },
    );
    expect(result).toEqual([
      [rowCount + 148, rowCount, [20_000, 1], 2],
      [rowCount + 117, rowCount - 1, [2, 1], 2],
      0,
    ]);
  });

  test('follows each write of a loop', async () => {
    const counts = await runScript<keyof typeof spaces>(ann, async ({ orders }) => {
      const seen = [];
      for (let added = 0; added < 40; added += 1) {
        await orders.add({ shopId: 2, code: 'loop', amount: 1, views: 0, note: 'text' });
        seen.push(await orders.count({ code: { eq: 'loop' } }));
      }
      return seen;
    });
    expect(counts).toEqual(Array.from({ length: 40 }, (_, index) => index + 1));
  });

  test('guards a limit against the calls of two gateways', async () => {
    const calls = Array.from({ length: 16 }, (_, index) =>
      runScript(index % 2 === 0 ? ann : annElsewhere, addUpToFive),
    );
    const results = await Promise.all(calls);
    expect(Object.groupBy(results, String)).toEqual({
      true: Array(5).fill(true),
      false: Array(11).fill(false),
    });
  });
});

test(
  'many small reads examine more rows together than a transaction can repeat',
  alsoOnTarantool2,
  async () => {
    await insertRows(cluster(), { space: 'bookings', first: 1, last: 120, row: '{id, 1, id, id + 1}' });
    const booked = await runScript<keyof typeof spaces>(ann, async ({ bookings, shops }) => {
      for (let week = 0; week < 104; week += 1) {
        const starts = 1_000 + 7 * week;
        await shops.get(1);
        const overlaps = { room: { eq: 1 }, starts: { lt: starts + 1 }, ends: { gt: starts } };
        if ((await bookings.count(overlaps)) === 0) await bookings.add({ room: 1, starts, ends: starts + 1 });
      }
      return bookings.count({ starts: { gte: 1_000 } });
    });
    expect(booked).toBe(104);
  },
);

test('code sums more rows of vinyl than fit into a reply, and guards a limit', alsoOnTarantool2, async () => {
  const row = `{id, 1, ('x'):rep(400)}`;
  await insertRows(cluster(), { space: 'stocks', first: 1, last: rowCount, row });
  const takeOneOfTwo = (id: number) =>
    runScript<keyof typeof spaces>(ann, async ({ stocks }) => {
      const [total] = await stocks.groups({ sum: ['count'] });
      if (Number(Object(total?.['sum']).count) <= rowCount - 2) return 'none';
      await stocks.update(id, { count: 0 });
      return 'taken';
    });
  const results = await Promise.all([1, 2, 3, 4].map(takeOneOfTwo));
  expect(results.map(String).toSorted()).toEqual(['none', 'none', 'taken', 'taken']);
});

test('a refusal names the reads that have examined the most rows', async () => {
  let message = '';
  await runScript<keyof typeof spaces>(ann, async ({ orders, shops }) => {
    await shops.count({ city: { eq: 'Rome' } });
    try {
      for (let round = 0; round < 100; round += 1) await orders.count({ code: { eq: `x${round}` } });
    } catch (error) {
      message = String(error);
    }
  });
  expect(message).toMatch(
    /Most are examined by db.orders.count by code eq \(100\d{4} rows\), db.shops.count/,
  );
});

test('a call whose leader dies during its large read is applied once', async () => {
  const leader = await cluster().waitForLeader();
  await onLeader(`
    require('records.read.serializable_reads').answer_large = function()
        rawset(_G, 'is_scanning', true)
        require('fiber').sleep(60)
    end`);
  const calling = runScript<keyof typeof spaces>(ann, async (db) => {
    await db.results.add({ id: 900, value: [await reads.absence(db)] });
    return 'added';
  });
  await waitFor('the scan has begun', () => onLeader(`return rawget(_G, 'is_scanning') == true`));
  await cluster().kill(leader);
  expect(await calling).toBe('added');
  await cluster().restart(leader);
});
