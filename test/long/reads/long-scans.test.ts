import { beforeAll, expect, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { useProject } from '../releases/project.js';

/* What happens around a scan that takes several calls, or that yields. */

const rowCount = 120_000;
const ownerCount = 3_000;
const { lua, post, release, send } = useProject(
  {
    owners: {
      fields: fieldsOf('id:unsigned is_open:boolean name:string', {
        name: { index: true, collation: 'unicode_ci' },
      }),
    },
    items: {
      fields: fieldsOf('id:unsigned owner_id:unsigned size:unsigned rank:unsigned code:string', {
        owner_id: { references: 'owners' },
        size: { index: true },
        rank: { index: true },
        code: { index: true },
      }),
    },
  },
  { names: ['instance001'] },
);
beforeAll(async () => {
  const insert = `box.atomic(function(last)
    require('records.catalog.triggers').skip_transaction()
    for id = last - 999, last do
      if id <= ${ownerCount} then box.space.owners:replace({id, true, 'm'}) end
      box.space.items:replace({id, 1 + (id - 1) % ${ownerCount}, 1 + id % 10, id, 'c' .. id})
    end
  end, ...)`;
  for (let last = 1_000; last <= rowCount; last += 1_000) await lua(insert, last);
});

/** Lua that runs `action` once, before a call of a module's function for which `condition` holds. Both can read its `args`. */
const beforeCall = (target: string, { condition, action }: { condition: string; action: string }) => {
  const [module, name] = target.split('.');
  return `
    local module = require('records.read.${module}')
    local original = module.${name}
    module.${name} = function(...)
      local args = {...}
      if ${condition} then module.${name} = original ${action} end
      return original(...)
    end`;
};

test('a scan is compiled although LuaJIT has given up on its loops before', async () => {
  // The interpreter allocates hundreds of bytes for each row, and compiled code allocates nothing.
  const bytesPerRow = await lua(`
    local function sum()
      local read = {kind = 'count', space = 'items', groups = {by = {{field = 'size'}}, sum = {'rank'}}}
      return records.pages({op = 'read', reads = {read}, timeout = 30}).answers[1]
    end
    jit.flush()
    local blocks, columns = require('records.blocks.blocks'), require('records.blocks.columns')
    local block, field = blocks.acquire(), require('records.catalog.spaces').catalog():find('items').by_name.size
    blocks.append(block, box.space.items:get(1))
    blocks.select_all(block)
    -- Each attempt to compile the loop fails.
    jit.opt.start('maxrecord=10')
    for _ = 1, 200000 do columns.locate(block, block.selection, field) end
    jit.opt.start('maxrecord=4000')
    blocks.release(block)
    -- Tarantool 3 ends a fiber that has not yielded for a second.
    require('fiber').yield()
    sum()
    collectgarbage('collect')
    local garbage = require('records.storage.garbage')
    local collect_after = garbage.collect_after
    garbage.collect_after = function() end
    collectgarbage('stop')
    local before = collectgarbage('count')
    local examined = sum().examined
    local bytes = 1024 * (collectgarbage('count') - before)
    collectgarbage('restart')
    garbage.collect_after = collect_after
    return bytes / examined`);
  expect(bytesPerRow).toBeLessThan(20);
});

test('the groups of a reference in a large space are complete', async () => {
  const { items } = await send(`{ items {
    groups(by: [OWNER_ID], orderBy: { sum: RANK, direction: DESC }, first: 2) { by { ownerId } count sum { rank } }
  } }`);
  expect(items.groups).toEqual([
    { by: { ownerId: '3000' }, count: 40, sum: { rank: '2460000' } },
    { by: { ownerId: '2999' }, count: 40, sum: { rank: '2459960' } },
  ]);
});

const askTopGroup = (filter: string) =>
  `{ items(filter: ${filter}) { groups(by: [CODE], orderBy: { sum: RANK, direction: DESC }, first: 1) { by { code } sum { rank size } } } }`;

test('the top of as many groups as the limit allows is found by their sums, and more groups are refused', async () => {
  const { items } = await send(askTopGroup('{ id: { lte: 100000 } }'));
  const { errors } = await post(askTopGroup('{}'));

  expect(items.groups).toEqual([{ by: { code: 'c100000' }, sum: { rank: '100000', size: '1' } }]);
  expect(errors).toMatchObject([{ extensions: { code: 'LIMIT_EXCEEDED', limit: 'formedGroups' } }]);
});

test('groups that outgrow one reply are read by the index of their reference', async () => {
  const action = 'args[1].grouping.bytes = 2 ^ 30';
  const plan = await lua(`
    ${beforeCall('groups.add_block', { condition: 'true', action })}
    local read = {kind = 'count', space = 'items', groups = {by = {{field = 'owner_id'}}, sum = {'size'}}}
    local function explain() return records.pages({op = 'read', reads = {read}, timeout = 30, explain = true}).answers[1].plan end
    return {too_large = explain(), usual = explain()}`);
  expect(plan).toEqual({ too_large: expect.stringContaining('[owner_id'), usual: 'scan items by [id]' });
});

test.each([
  ['the order by id', ''],
  ['an index of the same type', 'rank: { gt: 0 }'],
  ['an index of another type', 'code: { gt: "a" }'],
])('a sum begins again if its index is dropped, and %s remains', async (_, condition) => {
  const hideIndex = `
    local space = args[3]:find('items')
    local all = space.indexes
    space.indexes = require('fun').filter(function(index) return index.columns[1].field.name ~= 'size' end, all):totable()
    rawset(_G, 'show_index', function() space.indexes = all rawset(_G, 'show_index', nil) end)`;
  // The first call ends after one row.
  await lua(beforeCall('groups.add', { condition: 'true', action: 'original(...) return true' }));
  await lua(beforeCall('queries.parse', { condition: 'args[2].after ~= nil', action: hideIndex }));

  const { items } = await send(
    `{ items(filter: { size: { gt: 0 } ${condition} }) { groups { count sum { size } } } }`,
  );

  await lua('show_index()');
  expect(items.groups).toEqual([{ count: rowCount, sum: { size: String(5.5 * rowCount) } }]);
});

test('rows count although their related row moves in an index while the relation is listed', async () => {
  const action = `box.space.owners:replace({${ownerCount}, true, 'c'})`;
  const isLongRead = `args[2].space.name == 'owners' and args[3].kind == 'long'`;
  await lua(beforeCall('block_filters.keep_matches', { condition: isLongRead, action }));

  const { items } = await send(
    '{ items(filter: { owner: { name: { gt: "b" } } }) { groups { count sum { size } } } }',
  );

  expect(await lua(`return box.space.owners:get(${ownerCount}).name`)).toBe('c');
  expect(items.groups[0].count).toBe(rowCount);
});

test('a row that is added with its related row during a scan does not match the negation of their relation', async () => {
  const hasListed = `args[2].space.name == 'owners' and select(2, next(args[3].relation_states)).list ~= nil`;
  const action = `box.atomic(function()
    box.space.owners:insert({9000, true, 'm'})
    box.space.items:insert({2e6, 9000, 1, 1, 'c'})
  end)`;
  await lua(beforeCall('block_filters.keep_matches', { condition: hasListed, action }));

  const { owners } = await send(
    '{ owners(filter: { not: { items: { code: { contains: "c" }, not: { rank: { gt: 1, lt: 60000 } } } } }) { totalCount } }',
  );

  expect(await lua('return box.space.owners:get(9000) ~= nil')).toBe(true);
  expect(owners.totalCount).toBe(0);
});

test('a scan that forgets its caches does not list a relation again', async () => {
  const listings = await lua(`
    local related_values, count = require('records.read.related_values'), 0
    local new = related_values.new
    related_values.new = function(...) count = count + 1 return new(...) end
    ${beforeCall('block_filters.keep_matches', { condition: `args[2].space.name == 'owners'`, action: 'args[3].caches = {}' })}
    local filter = {['$related'] = {{space = 'owners', by = 'owner_id', filter = {is_open = {eq = true}}}}}
    records.pages({op = 'read', reads = {{kind = 'count', space = 'items', filter = filter, groups = {by = {}, sum = {'size'}}}}, timeout = 30})
    related_values.new = new
    return count`);
  expect(listings).toBe(1);
});

test('the rows of a block outlive their removal, and a failed scan gives them back', async () => {
  const action = `
    block = args[1]
    local blocks = require('records.blocks.blocks')
    local id = blocks.get_row(block, 2)[1]
    box.space.items:delete(id)
    collectgarbage('collect')
    box.space.items:insert({1e6, 1, 1, 1, 'other'})
    is_intact = blocks.get_row(block, 2)[5] == 'c' .. id
    error({is_timed_out = true}, 0)`;
  const result = await lua(`
    local block, is_intact
    ${beforeCall('block_filters.keep_matches', { condition: 'true', action })}
    records.pages({op = 'read', reads = {{kind = 'count', space = 'items', filter = {code = {contains = 'x'}}}}, timeout = 30})
    return {is_intact = is_intact, held_rows = block.count}`);
  expect(result).toEqual({ is_intact: true, held_rows: 0 });
});

test('a scan goes on after a release has removed the declaration with which it began', async () => {
  const hash = await lua(`return require('records.releases.active').hash`);
  await release({ notes: { fields: fieldsOf('id:unsigned body:string') } });
  const isRemoved = `
    require('records.catalog.spaces').follow_stored(function() end)
    return not require('records.releases.stored').has(...)`;
  await waitFor('the declaration is removed', async () => (await lua(isRemoved, hash)) === true);

  const reply = await lua(
    `return records.pages({op = 'read', reads = {{kind = 'rows', space = 'owners', ids = {1}}}, hash = ...})`,
    hash,
  );

  expect(reply).toMatchObject({ status: 'ok', answers: [{ results: [[1, true, 'm']] }] });
});
