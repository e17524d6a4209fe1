// @module-tag tarantool-2: each version observes the writes in its own way.
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { writeOperations } from '../../../tools/testkit/private-config.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { callerOf, type Caller } from '../../support/callers.js';
import { onLeader } from '../../support/changes.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { startGateway, type TestGateway } from '../../support/gateway.js';
import { buildOperations, runQuery, type Script } from '../extensions/own-writes/scripts.js';

/* All reads of a query see one moment. Each transaction keeps the total of an order equal to the sum of its items. */

const orderCount = 10;

const spaces = {
  orders: { fields: fieldsOf('id:unsigned total:unsigned') },
  items: {
    fields: fieldsOf('id:unsigned order_id:unsigned price:unsigned', { order_id: { references: 'orders' } }),
  },
  notes: { fields: fieldsOf('id:unsigned body:text') },
  tags: {
    fields: fieldsOf('id:unsigned label:string', { label: { index: true, collation: 'unicode_ci' } }),
    rows: [[1, 'Red']],
  },
};

const operations = `${buildOperations(spaces)}
import { field } from 'employee-gateway';
async function sumBoth(db) {
  const [orders] = await db.orders.groups({ sum: ['total'] });
  const [items] = await db.items.groups({ sum: ['price'] });
  return [Number(orders.sum.total), Number(items.sum.price)];
}
export const sums = declareQuery({ returns: t.json, permission: [] }, (_, db) => sumBoth(db));
export const report = route({ method: 'GET', path: '/report', permission: [] }, async (_, db) => Response.json(await sumBoth(db)));
export const itemSum = field('orders', { returns: t.int, permission: [] }, (orders, _, db) =>
  orders.map(async ({ id }) => (await db.items.find({ filter: { orderId: { eq: id } } })).reduce((sum, { price }) => sum + price, 0)),
);
`;

const cluster = useCluster({ adjust: withSettings({ spaces }) });
const lua = (chunk: string, ...args: readonly unknown[]) => onLeader(cluster(), chunk, ...args);
let gateway: TestGateway;
let caller: Caller;

const raisePrice = `
  local function raise_price(id)
    box.begin()
    box.space.orders:update(id, {{'+', 2, 1}})
    box.space.items:update(id, {{'+', 3, 1}})
    require('replicaset.leadership').commit()
  end`;
const raiseFirstPrice = () => lua(`${raisePrice} raise_price(1)`);

async function send(query: string) {
  const { data, errors } = await caller.post(query);
  expect(errors).toBeUndefined();
  return Object(data);
}

beforeAll(async () => {
  await writeOperations(cluster().definition.path, operations);
  gateway = await startGateway(cluster());
  caller = callerOf(gateway.url);
  for (let id = 1; id <= orderCount; id++)
    await send(
      `mutation { addOrder(input: { id: ${id}, total: 1, items: [{ id: ${id}, price: 1 }] }) { order { id } } }`,
    );
});
afterAll(() => gateway.stop());

type Order = { total: number; itemSum: number; items: { nodes: { price: number }[] } };

const add = (numbers: readonly number[]) => numbers.reduce((sum, number) => sum + number, 0);
const sumTotals = (orders: readonly Order[]) => add(orders.map(({ total }) => total));
const sumPrices = (orders: readonly Order[]) =>
  add(orders.flatMap(({ items }) => items.nodes.map(({ price }) => price)));

async function compareWithItems(read: string): Promise<readonly number[]> {
  const { orders } = await send(`{ orders(read: ${read}) { nodes { total items { nodes { price } } } } }`);
  return [sumTotals(orders.nodes), sumPrices(orders.nodes)];
}

/** Each resolves to two numbers that are equal at any one moment. */
const comparisons: Readonly<Record<string, () => Promise<readonly number[]>>> = {
  'a list with a relation': () => compareWithItems('{}'),
  'a linearizable list with a relation': () => compareWithItems('{ consistency: LINEARIZABLE }'),
  'a list with a relation on a follower': () => compareWithItems('{ consistency: REPLICA }'),
  async 'a list on the leader, beside one on a follower'() {
    const selection = '{ answeredBy nodes { total items { nodes { price } } } }';
    const { other, orders } = await send(
      `{ other: orders(read: { consistency: REPLICA }) ${selection} orders ${selection} }`,
    );
    expect(orders.answeredBy).not.toBe(other.answeredBy);
    expect(sumPrices(other.nodes)).toBe(sumTotals(other.nodes));
    return [sumTotals(orders.nodes), sumPrices(orders.nodes)];
  },
  async 'a row with its parent'() {
    const { item } = await send('{ item(id: 1) { price order { total } } }');
    return [item.price, item.order.total];
  },
  async 'a list with its groups'() {
    const { orders } = await send('{ orders { nodes { total } groups { sum { total } } } }');
    return [sumTotals(orders.nodes), Number(orders.groups[0].sum.total)];
  },
  async 'two root fields'() {
    const { orders, items } = await send(
      '{ orders { nodes { total } } items { nodes { id } groups { sum { price } } } }',
    );
    return [sumTotals(orders.nodes), Number(items.groups[0].sum.price)];
  },
  async 'a computed field'() {
    const { orders } = await send('{ orders { nodes { total itemSum } } }');
    return [sumTotals(orders.nodes), add(orders.nodes.map(({ itemSum }: Order) => itemSum))];
  },
  'a custom query': async () => (await send('{ sums }')).sums,
  'a GET route': async () => Object(await (await fetch(new URL('/routes/report', gateway.url))).json()),
};

describe('beside a writer', () => {
  beforeAll(async () => {
    await waitFor('the followers have all rows', async () => {
      const lengths = cluster().names.map((name) => cluster().evaluate(name, 'return box.space.items:len()'));
      return (await Promise.all(lengths)).every((length) => length === orderCount);
    });
    await lua(`${raisePrice}
      rawset(_G, 'is_writing', true)
      rawset(_G, 'writer', require('fiber').new(function() while is_writing do raise_price(math.random(2)) end end))
      writer:set_joinable(true)`);
    return () => lua('is_writing = false assert(writer:join())');
  });

  test.each(Object.entries(comparisons))('%s sees one moment', async (_, compare) => {
    const seen = new Set<number | undefined>();
    while (seen.size < 15) {
      for (const [first, second] of await Promise.all(Array.from({ length: 4 }, compare))) {
        expect(second).toBe(first);
        seen.add(first);
      }
    }
  });
});

/** Runs a query that reads an order and then its item, and is disturbed between the two in its first run. */
async function readAround(disturb: () => Promise<unknown>, options = {}) {
  let runs = 0;
  const script: Script<'orders' | 'items'> = async ({ orders, items }) => {
    runs += 1;
    const order = await orders.get(1);
    if (runs === 1) await disturb();
    // The query must run again even if it hides the error.
    const item = await items.get(1, options).catch(() => null);
    return Number(item?.['price']) - Number(order?.['total']);
  };
  return { difference: await runQuery(caller, script, 'plainQuery'), runs };
}

test('a query runs once, whatever is written meanwhile', async () => {
  expect(await readAround(raiseFirstPrice)).toEqual({ difference: 0, runs: 1 });
});

test('a read without isolation sees the latest rows', async () => {
  expect(await readAround(raiseFirstPrice, { isolation: 'none' })).toEqual({ difference: 1, runs: 1 });
});

test.each([
  ['orders', 2],
  ['items', 3],
])('a count through a relation keeps its moment if only %s have changed', async (space, field) => {
  const change = (amount: number) =>
    lua(
      `box.begin() box.space.${space}:update(9, {{'+', ${field}, ${amount}}}) require('replicaset.leadership').commit()`,
    );
  const filter = { id: { eq: 9 }, total: { eq: 1 }, items: { price: { eq: 1 } } };
  const script: Script<'orders'> = async ({ orders }) => {
    await orders.get(1);
    await change(1);
    return orders.count(filter);
  };
  onTestFinished(async () => void (await change(-1)));
  expect(await runQuery(caller, script, 'plainQuery')).toBe(1);
});

test('a query finds a row of its moment by another spelling of a collated value', async () => {
  const filter = { label: { eq: 'RED' } };
  const script: Script<'orders' | 'tags'> = async ({ orders, tags }) => {
    await orders.get(1);
    await send('mutation { removeTag(input: { id: 1 }) { bookmark } }');
    return [await tags.count(filter), await tags.find({ filter })];
  };
  expect(await runQuery(caller, script, 'plainQuery')).toMatchObject([1, [{ label: 'Red' }]]);
});

test('the cursor of a nested list has the changes since the moment of its query', async () => {
  await lua(`${raisePrice}
    local queries = require('records.read.queries')
    local parse = queries.parse
    queries.parse = function(kind, request, ...)
      if request.space == 'items' then
        queries.parse = parse
        box.session.su('admin', raise_price, 1)
      end
      return parse(kind, request, ...)
    end`);
  const { orders } = await send('{ orders(first: 1) { nodes { items { changesCursor nodes { price } } } } }');
  const { changesCursor, nodes } = orders.nodes[0].items;

  const subscription = caller.subscribe(
    `subscription { itemChanged(after: "${changesCursor}") { item { price } } }`,
  );
  onTestFinished(() => subscription.stop());
  await waitFor('the change arrives', () => subscription.events.length > 0);
  expect(subscription.events).toEqual([{ item: { price: nodes[0].price + 1 } }]);
});

describe('with more changes than a node keeps', () => {
  beforeAll(async () => {
    const maxBytes = await lua(`
      local marks = require('records.moments.marks')
      local max_bytes = marks.MAX_BYTES
      marks.MAX_BYTES = 10000
      return max_bytes`);
    expect(maxBytes).toBe(16 * 2 ** 20);
    return () => lua(`require('records.moments.marks').MAX_BYTES = ...`, maxBytes);
  });

  test('those of another space do not disturb a query', async () => {
    const addNote = `mutation { addNote(input: { body: "${'x'.repeat(20_000)}" }) { note { id } } }`;
    const disturb = () => raiseFirstPrice().then(() => send(addNote));
    expect(await readAround(disturb)).toEqual({ difference: 0, runs: 1 });
  });

  test('a query runs again if it needs the forgotten changes', async () => {
    const outcome = await readAround(() => lua(`${raisePrice} for _ = 1, 40 do raise_price(1) end`));
    expect(outcome).toEqual({ difference: 0, runs: 2 });
  });
});

test('a query runs again after a truncation', async () => {
  await send('mutation { addNote(input: { body: "a" }) { note { id } } }');
  let runs = 0;
  const script: Script<'notes'> = async ({ notes }) => {
    const before = await notes.count();
    runs += 1;
    if (runs === 1) await lua('box.space.notes:truncate()');
    return [before, await notes.count()];
  };
  expect(await runQuery(caller, script, 'plainQuery')).toEqual([0, 0]);
});

test('a query keeps its moment through a change of the schema', async () => {
  const outcome = await readAround(() =>
    lua(`${raisePrice} raise_price(1) box.schema.space.create('unrelated')`),
  );
  expect(outcome).toEqual({ difference: 0, runs: 1 });
});

test('a query sees one moment through a failover', async () => {
  const outcome = await readAround(async () => {
    await cluster().kill(await cluster().waitForLeader());
    await raiseFirstPrice();
  });
  expect(outcome).toEqual({ difference: 0, runs: 2 });
});
