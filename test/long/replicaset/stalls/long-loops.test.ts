import { beforeAll, describe, expect, test } from 'vitest';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { fieldsOf } from '../../../support/existing-spaces.js';
import { needs } from '../../../support/needs.js';
import { useProject } from '../../releases/project.js';

/* Loops end by the clock. The tests make single steps slow, and count the steps between two yields. */

const rowCount = 30_000;
const { lua, send } = useProject(
  { items: { fields: fieldsOf('id:unsigned kind:unsigned name:string', { kind: { index: true } }) } },
  { names: ['instance001'] },
);
beforeAll(async () => {
  const insert = `box.atomic(function(last)
    require('records.catalog.triggers').skip_transaction()
    for id = last - 999, last do box.space.items:replace({id, id % 500, 'Item'}) end
  end, ...)`;
  for (let last = 1_000; last <= rowCount; last += 1_000) await lua(insert, last);
});

/** Runs `chunk` while each call of a function takes a slice and more. The chunk can read the number of `calls`. */
const withSlow = (owner: string, name: string, chunk: string) =>
  lua(`
    local clock, owner, calls = require('clock'), ${owner}, 0
    local original = owner.${name}
    owner.${name} = function(...)
      local ends_at = clock.thread() + 0.011
      repeat until clock.thread() > ends_at
      calls = calls + 1
      return original(...)
    end
    return require('replicaset.fibers').finally(function() owner.${name} = original end, function() ${chunk} end)`);

/** Lua for the most `calls` that `work` makes without a yield. */
const mostCalls = (work: string) => `
  local fiber, most, seen, is_running = require('fiber'), 0, 0, true
  local function note() most, seen = math.max(most, calls - seen), calls end
  fiber.create(function() while is_running do fiber.yield() note() end end)
  ${work}
  is_running = false
  note()
  return {most = most, calls = calls}`;

const conditions = `require('records.read.conditions')`;

const readInLua = (read: string, options = '') =>
  `records.pages({op = 'read', reads = {{${read}}}, ${options}})`;

test('a scan stops after one slow row', async () => {
  const count = `return ${readInLua(`kind = 'count', space = 'items', filter = {name = {contains = 'x'}}`)}.answers[1].examined`;
  expect(await withSlow(conditions, 'matches', count)).toBe(1);
});

test('a sort yields after each slow row', async () => {
  const sort = readInLua(
    `kind = 'page', space = 'items', order = 'name', limit = 10, filter = {id = {lte = 5}, name = {ne = 'x'}}`,
    'timeout = 10',
  );
  // Each of the five rows has two conditions.
  expect(await withSlow(conditions, 'matches', mostCalls(sort))).toEqual({ most: 2, calls: 10 });
});

test('a backfill commits after each slow row', async () => {
  const rewrite = `
    local space = require('records.catalog.spaces').declared().items
    require('records.storage.backfill').rewrite(space, 3, function() return calls < 4 and 'New' or nil end)`;
  expect(await withSlow(`require('records.catalog.spaces')`, 'change', mostCalls(rewrite))).toEqual({
    most: 1,
    calls: 4,
  });
});

test('a check of all rows yields after each slow row', async () => {
  const check = `
    local space = require('records.catalog.spaces').declared().items
    require('records.schema.contradictions').find_rows(space, function(row) return row.id <= 4 and require('digest').md5_hex('') end)`;
  expect(await withSlow(`require('digest')`, 'md5_hex', mostCalls(check))).toEqual({ most: 1, calls: 4 });
});

test('the set of digests agrees with a table, also when it is full', async () => {
  const compare = `
    math.randomseed(52)
    local add, is_seen, size, differences = require('records.values.digest_set').new(3000), {}, 0, 0
    for _ = 1, 20000 do
      local text = 'text ' .. math.random(5000)
      if add(text) ~= (is_seen[text] == true) then differences = differences + 1 end
      if not is_seen[text] and size < 3000 then is_seen[text], size = true, size + 1 end
    end
    return {size = size, differences = differences}`;
  expect(await lua(compare)).toEqual({ size: 3_000, differences: 0 });
});

const countKinds = async () => {
  const { items } = await send('{ items { totalCount groups(by: [KIND], first: 500) { count } } }');
  expect(items).toEqual({
    totalCount: rowCount,
    groups: Array.from({ length: 500 }, () => ({ count: 60 })),
  });
};

describe('row versions', needs('Tarantool 3'), () => {
  const versions = `require('records.storage.row_versions')`;
  const groups = `${readInLua(`kind = 'count', space = 'items', groups = {by = {{field = 'kind'}}}`)}.answers[1]`;

  test('are freed after a large transaction, without further writes', async () => {
    const left = await lua(`
      box.atomic(function() for id = 1, 11000 do box.space.items:update(id, {{'=', 3, 'Changed'}}) end end)
      return ${versions}.count()`);
    expect(left).toBeGreaterThan(1_000);
    await waitFor('few versions are left', () => lua(`return ${versions}.count() < 100`));
    await countKinds();
  });

  test('a count of groups stops after one slow group', async () => {
    const count = `local reply = ${groups} return {#reply.results[1], reply.scanned_to ~= nil}`;
    expect(await withSlow(`require('records.values.wire')`, 'parse_key', count)).toEqual([1, true]);
  });

  test('while a transaction keeps many, counts read rows, and a linearizable one is to be retried', async () => {
    await lua(`
      rawset(_G, 'ended', require('fiber').channel())
      require('fiber').create(box.atomic, function() box.space.items:select({}, {fullscan = true}) ended:get() end)`);
    await waitFor('the node has noticed them', () =>
      lua(`return ${versions}.are_many(box.space.items.index[0])`),
    );
    expect(await lua(`return ${groups}.examined`)).toBeGreaterThan(0);
    await countKinds();
    const linearizable = `return ${readInLua(`kind = 'count', space = 'items'`, `consistency = 'linearizable', timeout = 10`)}`;
    expect(await lua(linearizable)).toMatchObject({ code: 'TRY_AGAIN' });
    await lua('ended:put(true)');
    await waitFor('the versions are freed', () =>
      lua(`return not ${versions}.are_many(box.space.items.index[0])`),
    );
    expect(await lua(linearizable)).toMatchObject({ answers: [{ results: [rowCount] }] });
  });
});
