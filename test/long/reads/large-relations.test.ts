import { beforeAll, expect, test } from 'vitest';
import { fieldsOf } from '../../support/existing-spaces.js';
import { useProject } from '../releases/project.js';

/** More rows than a read lists as values. */
const customerCount = 520_000;
const orderCount = 200_000;

const { lua, send } = useProject(
  {
    customers: { fields: fieldsOf('id:unsigned region:unsigned') },
    orders: {
      fields: fieldsOf('id:unsigned customer_id:unsigned?', { customer_id: { references: 'customers' } }),
    },
  },
  { names: ['instance001'] },
);

beforeAll(async () => {
  // Each tenth order has no customer. The others have one each, up to the last customer.
  const insert = `box.atomic(function(last)
    require('records.catalog.triggers').skip_transaction()
    for id = last - 4999, last do
      box.space.customers:insert({id, id % 4})
      if id > ${customerCount - orderCount} then box.space.orders:insert({id, id % 10 > 0 and id or box.NULL}) end
    end
  end, ...)`;
  for (let last = 5_000; last <= customerCount; last += 5_000) await lua(insert, last);
  await lua(`
    rawset(_G, 'lookup_count', 0)
    local relations = require('records.read.relations')
    local has_match = relations.has_match
    local clock = require('clock')
    -- Lookups as slow as on a weak machine, on which a call would stop before they have paid for a scan.
    relations.has_match = function(...)
      lookup_count = lookup_count + 1
      local ends_at = clock.thread() + 10e-6
      while clock.thread() < ends_at do end
      return has_match(...)
    end`);
});

test.each([
  ['{ customer: { region: { ne: 1 } } }', 130_000],
  ['{ not: { customer: { region: { ne: 1 } } } }', 70_000],
])('a count through a relation to a large space looks up few of its rows: %s', async (filter, expected) => {
  await lua(`rawset(_G, 'lookup_count', 0)`);
  const { orders } = await send(`{ orders(filter: ${filter}) { totalCount } }`);
  expect(orders.totalCount).toBe(expected);
  expect(await lua('return lookup_count')).toBeLessThan(orderCount / 4);
});
