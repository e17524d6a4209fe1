import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { useCluster } from '../../support/cluster.js';
import { startGateway, type TestGateway } from '../../support/gateway.js';
import { insertRows } from '../../support/insert-rows.js';

/* Reads that work on a few rows also work on many or large rows. */

const number = (name: string) => ({ name, type: 'unsigned' });
const spaces = {
  orders: { fields: [number('id'), { name: 'status', type: 'string' }, number('total')] },
  bookings: { indexes: [['host', 'ends']], fields: ['id', 'host', 'starts', 'ends'].map(number) },
  attachments: {
    fields: [
      number('id'),
      { name: 'file_name', type: 'string' },
      { name: 'content', type: 'string', max: 1_000_000 },
    ],
  },
};
const operations = `
import { mutation, OperationError, t } from 'employee-gateway';
export const book = mutation(
  { args: { starts: t.int, ends: t.int }, returns: t.int, writes: ['bookings'] },
  async ({ starts, ends }, db) => {
    const filter = { host: { eq: 1 }, starts: { lt: ends }, ends: { gt: starts } };
    const overlapping = await db.bookings.find({ filter, first: 1 });
    if (overlapping.length > 0) throw new OperationError('TAKEN', 'The host is booked');
    db.bookings.add({ id: starts, host: 1, starts, ends });
  },
  ({ bookings }) => bookings[0].starts,
);
export const countOpen = mutation(
  { returns: t.int, writes: ['orders'] },
  async (_args, db) => void (await db.orders.count({ status: { ne: 'canceled' } })),
  () => 0,
);`;

const cluster = useCluster({
  names: ['instance001'],
  adjust: (config) => void Object.assign(Object(config['roles_cfg'])['roles.records'].spaces, spaces),
});
let gateway: TestGateway;

/** Inserts rows. `row` is a Lua expression of `id`. */
const fill = (space: string, last: number, row: string) =>
  insertRows(cluster(), { space, first: 1, last, row });

beforeAll(async () => {
  await mkdir(join(cluster().directory, 'operations'));
  await writeFile(join(cluster().directory, 'operations/own.js'), operations);
  gateway = await startGateway(cluster());
  await fill('orders', 30_000, `{id, id % 3 == 0 and 'canceled' or 'paid', 2}`);
});
afterAll(() => gateway?.stop());

test.each(['ne: "canceled"', 'eq: "paid"'])('a sum with %s covers 30,000 rows', async (condition) => {
  const data = await gateway.ask(
    `{ orders(filter: { status: { ${condition} } }) { groups { sum { total } } } }`,
  );
  expect(Number(Object(data).orders.groups[0].sum.total)).toBe(40_000);
});

test('a serializable mutation counts 30,000 rows by a complex filter', async () => {
  expect(await gateway.ask('mutation { countOpen }')).toEqual({ countOpen: 0 });
});

test('a serializable mutation finds a free time after 10,100 past bookings', async () => {
  await fill('bookings', 10_100, '{id, 1, id, id + 1}');
  expect(await gateway.ask('mutation { book(starts: 20000, ends: 20010) }')).toEqual({ book: 20_000 });
  await expect(gateway.ask('mutation { book(starts: 20005, ends: 20015) }')).rejects.toMatchObject({
    codes: ['TAKEN'],
  });
});

test('the names of 50 rows of 900 kB are one page, and their contents exceed the limit', async () => {
  await fill('attachments', 50, `{id, 'file ' .. id, string.rep('x', 900000)}`);
  const nodes = Array.from({ length: 50 }, (_, index) => ({ fileName: `file ${index + 1}` }));
  expect(await gateway.ask('{ attachments(first: 50) { nodes { fileName } } }')).toEqual({
    attachments: { nodes },
  });
  await expect(gateway.ask('{ attachments(first: 50) { nodes { content } } }')).rejects.toMatchObject({
    extensions: { limit: 'responseBytes' },
  });
});
