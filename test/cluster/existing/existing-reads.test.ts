import { describe, expect, test } from 'vitest';
import { existing, fieldsOf, useExistingSpaces } from '../../support/existing-spaces.js';

/* How a node uses the indexes of another program. The lists themselves are in the table of cases. */

const fields = fieldsOf('city:string? shop:string number:unsigned total:integer code:unsigned?', {
  city: { index: true },
  code: { unique: true },
});
const keys = { key: ['shop', 'number'], indexes: [['city', 'total']] };
type Sale = readonly [city: string | null, shop: string, number: number, total: number, code: number | null];
const sales = Array.from({ length: 60 }, (_, i): Sale => [
  ['Riga', 'Oslo', 'Bern'][i % 4] ?? null,
  `s${i % 3}`,
  Math.floor(i / 3),
  (i % 7) - 3,
  i % 2 === 0 ? 100 - i : null,
]);

const { read, page, run } = useExistingSpaces(
  {
    memtx_sales: existing(fields, keys),
    vinyl_sales: existing(fields, { ...keys, read_only: true }),
    own_sales: { fields, ...keys, rows: sales },
    sessions: existing(fieldsOf('token:string user:unsigned')),
    words: existing(fieldsOf('id:unsigned word:string')),
    things: existing(fieldsOf('id:unsigned size:integer? data:map?')),
  },
  `for _, engine in ipairs({'memtx', 'vinyl'}) do
       local sales = box.schema.space.create(engine .. '_sales', {engine = engine})
       sales:create_index('a', {parts = {{2, 'string'}, {3, 'unsigned'}}})
       sales:create_index('city', {unique = false, parts = {{1, 'string', is_nullable = true}, {4, 'integer'}}})
       sales:create_index('c', {unique = false, parts = {{1, 'string', is_nullable = true}}})
       sales:create_index('d', {parts = {{5, 'unsigned', is_nullable = true}}})
       for _, row in ipairs(box.space.own_sales:select()) do sales:insert(row) end
   end
   local sessions = box.schema.space.create('sessions')
   sessions:create_index('a', {type = 'hash', parts = {{1, 'string'}}})
   sessions:create_index('b', {unique = false, parts = {{2, 'unsigned'}}})
   for i = 0, 9 do sessions:insert({'t' .. i, i % 2}) end
   local words = box.schema.space.create('words')
   words:create_index('a')
   words:create_index('b', {unique = false, parts = {{2, 'string', collation = 'unicode_ci'}}})
   for id, word in ipairs({'b', 'A', 'Bc', 'a', 'B', 'A'}) do words:insert({id, word}) end
   local things = box.schema.space.create('things')
   things:create_index('a')
   for _, row in ipairs({{0}, {1, 5, {b = 0.1 + 0.2, a = {}}, 'private'}, {2, 'big', '{}'}, {3, {1}, {a = 1 / 0}}}) do
       things:insert(row)
   end`,
);

const swapReplyBytes = `local calls = require('records.read.calls')
  local former = calls.BYTES
  calls.BYTES = ...
  return former`;

/** All rows of a scan. Each call has room for only one row, so the node continues the scan from the key of each row. */
async function list(scan: object): Promise<readonly (readonly unknown[])[]> {
  const usualBytes = await run(swapReplyBytes, 1);
  const rows: (readonly unknown[])[] = [];
  let after: unknown;
  do {
    const reply = await page({ ...scan, after });
    expect(reply).toMatchObject({ status: 'ok' });
    rows.push(...reply.rows);
    after = reply.scanned_to;
  } while (after !== undefined);
  await run(swapReplyBytes, usualBytes);
  return rows;
}
const idsOf = async (scan: object) => (await list(scan)).map(([id]) => id);

describe.each(['memtx_sales', 'vinyl_sales', 'own_sales'])('%s', (space) => {
  test('is listed by the second field of its key, with eq on the first', async () => {
    const scan = { space, order: 'number', filter: { shop: { eq: 's1' } } };
    const expected = sales.filter(([, shop]) => shop === 's1');
    expect(await list(scan)).toEqual(expected);
    expect(await list({ ...scan, descending: true })).toEqual(expected.toReversed());
  });

  test('reads only the rows that the index has for a filter', async () => {
    const answer = await page({
      space,
      order: 'total',
      filter: { city: { eq: 'Riga' }, total: { gte: 3 } },
    });
    expect(answer).toMatchObject({ examined: 2 });
  });

  test('finds rows by a composite id', async () => {
    const ids = [['s1', 0], ['s1', 99], ['s1'], [1, 's1']];
    expect(await read({ kind: 'rows', space, ids })).toMatchObject({ rows: [sales[1]] });
  });
});

test('an index with a collation decides the order, but filters stay exact', async () => {
  expect(await idsOf({ space: 'words', order: 'word' })).toEqual([2, 4, 6, 1, 5, 3]);
  expect(await idsOf({ space: 'words', order: 'id', filter: { word: { in: ['a', 'A', 'b'] } } })).toEqual([
    1, 2, 4, 6,
  ]);
  expect(await idsOf({ space: 'words', order: 'word', filter: { word: { starts_with: 'B' } } })).toEqual([
    5, 3,
  ]);
  expect(await idsOf({ space: 'words', order: 'word', filter: { word: { gt: 'Bc' } } })).toEqual([4, 1]);
});

test('a hash index lists forwards; the refusal of the rest has the line that makes it work', async () => {
  const scan = { space: 'sessions', order: 'token' };
  expect(await list(scan)).toEqual(await run(`return box.space.sessions:select({}, {iterator = 'ALL'})`));
  expect(await idsOf({ ...scan, filter: { user: { eq: 1 } } })).toEqual(['t1', 't3', 't5', 't7', 't9']);
  const filter = { $or: [{ token: { eq: 't2' } }, { user: { eq: 1 } }] };
  expect(await list({ ...scan, filter })).toHaveLength(6);
  expect(await read({ kind: 'count', space: 'sessions', filter })).toMatchObject({ count: 6 });
  expect(await page({ ...scan, after: ['removed'] })).toMatchObject({ code: 'NOT_AVAILABLE' });
  const { message } = await page({ ...scan, descending: true });
  await run(message.replace('reading backwards needs an index: ', ''));
  expect(await idsOf({ ...scan, descending: true, before: ['t6'] })).toEqual(['t9', 't8', 't7']);
});

test('values of another type fail no list and match no comparison; undeclared values are not sent', async () => {
  expect(await list({ space: 'things', order: 'id' })).toEqual([
    [0, null, null],
    [1, 5, '{"a":[],"b":0.30000000000000004}'],
    [2, 'big', {}],
    [3, {}, {}],
  ]);
  expect(await idsOf({ space: 'things', order: 'id', filter: { size: { gte: 0 } } })).toEqual([1]);
  expect(await idsOf({ space: 'things', order: 'id', filter: { size: { is_null: false } } })).toEqual([
    1, 2, 3,
  ]);
});

test('selected values of another type are sent as in a whole row', async () => {
  const wholeRows = await list({ space: 'things', order: 'id' });
  const { rows } = await page({ space: 'things', order: 'id', select: ['size', 'data'] });
  expect(rows).toEqual(wholeRows.map((row) => row.slice(1)));
});
