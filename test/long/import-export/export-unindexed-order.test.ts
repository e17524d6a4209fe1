// @module-tag tarantool-2: each version observes the writes in its own way.
import { beforeAll, expect, test } from 'vitest';
import { fieldsOf } from '../../support/existing-spaces.js';
import { insertRows } from '../../support/insert-rows.js';
import { useProject } from '../releases/project.js';

/* An export in an order that no index has takes many pages from one scan. */

const rowCount = 60_000;
const { cluster, gateway, lua } = useProject(
  {
    owners: { fields: fieldsOf('id:unsigned name:string') },
    items: {
      fields: fieldsOf('id:unsigned owner_id:unsigned size:unsigned? title:string', {
        owner_id: { references: 'owners' },
        title: { collation: 'unicode_ci' },
      }),
      derived: { label: { from: 'owner.name' } },
    },
  },
  { names: ['instance001'] },
);

const ids = Array.from({ length: rowCount }, (_, index) => index + 1);
const sizeOf = (id: number) => (id % 7 === 0 ? -1 : (id * 7919) % 5003);
const titleOf = (id: number) => (id * 31) % 1009;
const labelOf = (id: number) => 99 - (id % 50);
const sortIds = (valueOf: (id: number) => number) => ids.toSorted((a, b) => valueOf(a) - valueOf(b) || a - b);

beforeAll(async () => {
  await insertRows(cluster(), { space: 'owners', first: 1, last: 50, row: `{id, tostring(100 - id)}` });
  const size = 'id % 7 == 0 and box.NULL or id * 7919 % 5003';
  const title = `(id % 2 == 0 and 'a%04d' or 'A%04d'):format(id * 31 % 1009)`;
  const row = `{id, id % 50 + 1, ${size}, ${title}}`;
  await insertRows(cluster(), { space: 'items', first: 1, last: rowCount, row });
  await lua(`
    local sorted_runs = require('records.read.sorted_runs')
    local new = sorted_runs.new
    sorted_runs.new = function(query, meter)
      if meter.kind == 'long' then
        scan_count = scan_count + 1
        before_scan()
      end
      return new(query, meter)
    end`);
}, 60_000);

async function exportIds(orderBy: object): Promise<number[]> {
  const path = `/export/items.csv?columns=id&order-by=${JSON.stringify(orderBy)}`;
  const response = await fetch(new URL(path, gateway().url));
  const lines = (await response.text()).trim().split('\r\n');
  return lines.slice(1).map(Number);
}

const countScans = (beforeScan = '') =>
  lua(`rawset(_G, 'scan_count', 0) rawset(_G, 'before_scan', function() ${beforeScan} end)`);

test.each([
  ['a nullable number', { field: 'SIZE' }, sortIds(sizeOf)],
  ['a nullable number, descending', { field: 'SIZE', direction: 'DESC' }, sortIds(sizeOf).toReversed()],
  ['a collated text', { field: 'TITLE' }, sortIds(titleOf)],
  ['a derived field', { field: 'LABEL' }, sortIds(labelOf)],
])('an export by %s needs a few scans', async (_, orderBy, expected) => {
  await countScans();
  expect(await exportIds(orderBy)).toEqual(expected);
  expect(await lua('return scan_count')).toBeLessThan(10);
});

test('exports that run together each have all rows', async () => {
  await countScans();
  const fields = ['SIZE', 'SIZE', 'SIZE', 'TITLE'];
  const exported = await Promise.all(fields.map((field) => exportIds({ field })));
  expect(exported).toEqual([sizeOf, sizeOf, sizeOf, titleOf].map(sortIds));
});

test('writes between the scans do not change an export', async () => {
  await countScans(`
    if scan_count < 2 then return end
    box.session.su('admin', box.atomic, function()
      box.space.items:delete(scan_count)
      box.space.items:update(1000 + scan_count, {{'=', 'size', 9999}})
      box.space.items:insert({${rowCount} + scan_count, 1, 5000, 'new'})
    end)`);
  expect(await exportIds({ field: 'SIZE' })).toEqual(sortIds(sizeOf));
  expect(await lua('return box.space.items:get(2) == nil')).toBe(true);
});
