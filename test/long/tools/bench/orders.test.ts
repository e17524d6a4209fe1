import { join } from 'node:path';
import { expect, test } from 'vitest';
import { printSpaceTypes } from '../../../../src/extensions/space-types.js';
import { createLedger, findBrokenConditions } from '../../../../tools/bench/orders/conditions.js';
import { type FirstRow, generateTables } from '../../../../tools/bench/orders/dataset.js';
import { ordersFolder, readSpaces } from '../../../../tools/bench/orders/spaces.js';
import { declare } from '../../../support/spaces.js';

const tables = generateTables();

test('the operations of the benchmark of orders are checked against the types of its spaces', async () => {
  const types = printSpaceTypes(declare(await readSpaces()));
  await expect(types).toMatchFileSnapshot(join(ordersFolder, 'operations/spaces.d.ts'));
});

test('the generated rows have their values in the declared order', async () => {
  for (const [space, { fields }] of Object.entries(await readSpaces()))
    expect(Object.keys(tables.get(space)?.[0] ?? {})).toEqual(fields.map(({ name }) => name));
});

test('wrong rows and a lost payment break exactly their consistency conditions', async () => {
  const mistakes: Record<string, FirstRow> = {
    warehouses: { ytd: '1.00' },
    stocks: { order_count: 1 },
    order_lines: { delivered_at: null },
  };
  async function readTable(table: string) {
    const rows = tables.get(table) ?? [];
    return rows.with(0, { ...rows[0], ...mistakes[table] });
  }
  expect(await findBrokenConditions(readTable, { ...createLedger(), payments: ['1 1 500'] })).toEqual([
    '1: total of the districts',
    '8: payments of the warehouse',
    '7: delivery of a line',
    'orders of a stock',
    'acknowledged payments',
  ]);
});
