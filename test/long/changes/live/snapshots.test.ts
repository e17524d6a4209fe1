import { expect, onTestFinished, test } from 'vitest';
import { z } from 'zod';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { startWithTokens } from '../../../support/callers.js';
import { TestCluster, withSettings } from '../../../support/cluster.js';
import { seed } from '../../../support/setup/seed.js';
import { delayLogs } from './late-logs.js';
import { LiveClient } from './live-client.js';

/* Under a stream of transactions, no result shows half of one, or goes back in time. RESULTS sets how many each query must get. */

const resultCount = Number(process.env['RESULTS'] ?? 10);
const [id, amount] = [
  { name: 'id', type: 'unsigned' },
  { name: 'amount', type: 'integer' },
];
const ids = Array.from({ length: 200 }, (_, at) => at + 1);

const spaces = {
  clocks: { fields: [id, amount], rows: [[1, 0]] },
  accounts: { fields: [id, amount], rows: ids.slice(0, 10).map((each) => [each, 0]) },
  banks: { fields: [id, amount], rows: [[1, 0]] },
  orders: { fields: [id, amount], rows: ids.map((each) => [each, 0]) },
  items: { fields: [id, amount, { name: 'order_id', type: 'unsigned', references: 'orders' }] },
  vaults: { read: { grants: { user: { claim: 'sub' } } }, write: true, fields: [id, amount], rows: [[1, 0]] },
  grants: {
    read: true,
    write: true,
    fields: [
      id,
      { name: 'vault_id', type: 'unsigned', references: 'vaults' },
      { name: 'user', type: 'string' },
    ],
  },
  secrets: {
    read: { vault: 'readable' },
    write: true,
    fields: [id, amount, { name: 'vault_id', type: 'unsigned', references: 'vaults' }],
    rows: [[1, 7, 1]],
  },
};

/** Ann gains and loses her access to the secret whenever the clock has advanced by this much. */
const grantTicks = 20;

/** Each transaction advances the clock. An order has the total of its items, and all accounts together owe what the bank has. */
const startWriter = `
  math.randomseed(...)
  local fiber, s = require('fiber'), box.space
  local function add(space, id, amount) space:update(id, {{'+', 2, amount}}) end
  local function transfer()
      local amount = math.random(100)
      add(s.accounts, math.random(10), -amount)
      add(s.accounts, math.random(10), amount - 1)
      add(s.banks, 1, 1)
  end
  local function add_item(order)
      local item = s.items:insert({s.items:len() + 1, math.random(100), order})
      add(s.orders, order, item[2])
  end
  local function add_order()
      local order = s.orders:insert({s.orders:len() + 1, 0})
      for _ = 1, 3 do add_item(order[1]) end
  end
  local function grant_or_revoke()
      local phase = s.clocks:get(1)[2] % (2 * ${grantTicks})
      if phase == ${grantTicks} then s.grants:insert({1, 1, 'ann'}) end
      if phase == 0 then s.grants:delete(1) end
  end
  local kinds = {transfer, add_order, function() add_item(math.random(200)) end}
  fiber.create(function()
      while true do
          box.begin()
          kinds[math.random(#kinds)]()
          add(s.clocks, 1, 1)
          grant_or_revoke()
          box.commit()
          fiber.sleep(0.002)
      end
  end)`;

const row = z.object({ amount: z.coerce.number() });
const rows = z.object({ nodes: z.array(row) });
const data = z.object({
  clock: row.optional(),
  bank: row.optional(),
  accounts: rows.optional(),
  secrets: rows.optional(),
  owed: z.object({ groups: z.tuple([z.object({ sum: row })]) }).optional(),
  orders: z.object({ nodes: z.array(row.extend({ items: rows })) }).optional(),
});
type Data = z.infer<typeof data>;

const sumOf = (list?: z.infer<typeof rows>) => list?.nodes.reduce((sum, each) => sum + each.amount, 0) ?? 0;

interface Case {
  readonly selection: string;
  readonly isWhole: (result: Data) => boolean;
  /** Grows with the transactions. */
  readonly timeOf: (result: Data) => number | undefined;
}

const ofBank = { timeOf: ({ bank }: Data) => bank?.amount };
const ofOrders = {
  isWhole: ({ orders }: Data) => orders?.nodes.every((order) => order.amount === sumOf(order.items)) === true,
  timeOf: ({ clock }: Data) => clock?.amount,
};
const withItems = '{ nodes { amount items(first: 100) { nodes { amount } } } }';

const cases: Readonly<Record<string, Case>> = {
  'a row and a revoked row': {
    selection: 'clock(id: 1) { amount } secrets { nodes { amount } }',
    isWhole: ({ clock, secrets }) =>
      secrets?.nodes.length === Math.floor((clock?.amount ?? 0) / grantTicks) % 2,
    timeOf: ({ clock }) => clock?.amount,
  },
  'a page and a row': {
    ...ofBank,
    selection: 'bank(id: 1) { amount } accounts { nodes { amount } }',
    isWhole: ({ bank, accounts }) => bank?.amount === 0 - sumOf(accounts),
  },
  'a total and a row': {
    ...ofBank,
    selection: 'bank(id: 1) { amount } owed: accounts { groups { sum { amount } } }',
    isWhole: ({ bank, owed }) => bank?.amount === 0 - (owed?.groups[0].sum.amount ?? 0),
  },
  'the newest orders with their items': {
    ...ofOrders,
    selection: `clock(id: 1) { amount } orders(last: 10) ${withItems}`,
  },
  '200 orders with their items': {
    ...ofOrders,
    selection: `orders(first: 200) ${withItems}`,
    timeOf: ({ orders }) => sumOf(orders),
  },
};

test('results under transactions are whole and in order, and keep coming', async () => {
  const cluster = await TestCluster.start({ names: ['a1'], adjust: withSettings({ spaces }) });
  onTestFinished(() => cluster.stop());
  const gateway = await startWithTokens(cluster, { MAX_COST: '1000000' });
  onTestFinished(() => gateway.stop());
  const client = new LiveClient(await gateway.as({ sub: 'ann' }));
  await waitFor(
    'the rows are served',
    async () => (await client.ask('{ order(id: 200) { id } }')).data?.['order'],
  );
  await delayLogs(cluster, ['grants']);
  await cluster.evaluate('a1', startWriter, seed);

  for (const [name, { selection, isWhole, timeOf }] of Object.entries(cases)) {
    const { results, stop } = client.live(`{ ${selection} }`);
    await waitFor(`results of ${name} arrive`, () => results.length >= resultCount || results[0]?.errors, {
      timeoutMs: 120_000,
    });
    stop();
    expect(results.flatMap(({ errors }) => errors ?? [])).toEqual([]);
    const times = results.map((result) => timeOf(data.parse(result.data)) ?? 0);
    const snapshots = results.filter(({ extensions }) => extensions?.['isSnapshot'] !== false);
    expect(times, name).toEqual(times.toSorted((a, b) => a - b));
    expect(snapshots.length, name).toBeGreaterThan(0);
    expect(
      snapshots.filter((result) => !isWhole(data.parse(result.data))),
      name,
    ).toEqual([]);
  }
});
