// @module-tag tarantool-2: each version observes the writes in its own way.
import { readFile } from 'node:fs/promises';
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { existing, fieldsOf } from '../../support/existing-spaces.js';
import { patience, useProject } from '../releases/project.js';

/* A read has the result that it would have had without the writes that commit while it runs. */

const ownerCount = 200;
const itemCount = 4_000;

const ownerFields = fieldsOf('id:unsigned is_open:boolean name:string');
const itemFields = (owners: string) =>
  fieldsOf('id:unsigned owner_id:unsigned size:unsigned rank:unsigned? title:string padding:text', {
    owner_id: { references: owners },
    size: { index: true },
    rank: { index: true },
    padding: { min: 0 },
  });
const deriveTotals = (items: string) => ({
  total: { sum: `${items}.size` },
  amount: { count: items },
  best: { max: `${items}.rank` },
});

const { gateway, lua, post, send } = useProject(
  {
    owners: { fields: ownerFields, derived: deriveTotals('items') },
    items: { fields: itemFields('owners'), search: ['title'], derived: { label: { from: 'owner.name' } } },
    disk_owners: existing(ownerFields, { derived: deriveTotals('disk_items') }),
    disk_items: existing(itemFields('disk_owners'), { derived: { label: { from: 'owner.name' } } }),
    hashed_items: existing(fieldsOf('id:unsigned size:unsigned')),
  },
  { names: ['instance001'] },
);

const isServed = async () =>
  (await post('{ diskItems { totalCount } hashedItems { totalCount } }')).errors === undefined;

beforeAll(async () => {
  await lua(`
    box.schema.space.create('disk_owners', {engine = 'vinyl'}):create_index('id')
    local items = box.schema.space.create('disk_items', {engine = 'vinyl'})
    items:create_index('id')
    items:create_index('owner_id', {parts = {2, 'unsigned'}, unique = false})
    items:create_index('size', {parts = {3, 'unsigned'}, unique = false})
    items:create_index('rank', {parts = {{4, 'unsigned', is_nullable = true}}, unique = false})
    box.schema.space.create('hashed_items'):create_index('id', {type = 'HASH'})
    box.atomic(function() for id = 1, 1000 do box.space.hashed_items:insert({id, 1}) end end)`);
  await lua(await readFile(new URL('moments.lua', import.meta.url), 'utf8'), ownerCount, itemCount);
  await waitFor('the spaces are served', isServed, patience);
});

async function expectSameUnderWrites(prefix: string, read: () => Promise<unknown>): Promise<void> {
  await lua('disturbance.fill(...)', prefix);
  const quiet = await read();

  await lua('disturbance.start(...)', prefix);
  const [disturbed] = await Promise.allSettled([read()]);
  const roundCount = await lua('return disturbance.stop()');

  expect(disturbed).toEqual({ status: 'fulfilled', value: quiet });
  expect(roundCount).toBeGreaterThan(0);
}

const rows = '{ nodes { id size rank } }';
const sum = '{ groups { count sum { size rank } } }';
const reads = {
  'a sum': `ITEMS ${sum}`,
  'a sum of a range': `ITEMS(filter: { rank: { gt: 100, lt: 900 } }) ${sum}`,
  'a sum of several values': `ITEMS(filter: { size: { in: [2, 5, 9] }, title: { contains: "e" } }) ${sum}`,
  'groups by a reference':
    'ITEMS { groups(by: [OWNER_ID], first: 200) { by { ownerId } count sum { size } } }',
  'a count': 'ITEMS(filter: { title: { contains: "re" } }) { totalCount }',
  'a count through a relation': 'ITEMS(filter: { owner: { isOpen: { eq: true } } }) { totalCount }',
  'a count through a negation': 'ITEMS(filter: { not: { owner: { name: { eq: "red" } } } }) { totalCount }',
  'a count through a list': 'OWNERS(filter: { LIST: { title: { contains: "w7" } } }) { totalCount }',
  'a sparse page': `ITEMS(filter: { title: { contains: "w17" } }, first: 100) ${rows}`,
  'a page backwards in an index': `ITEMS(filter: { title: { contains: "w17" } }, orderBy: { field: RANK, direction: DESC }, first: 100) ${rows}`,
  'a page in an index with many equal values': `ITEMS(filter: { title: { contains: "w17" } }, orderBy: { field: SIZE }, first: 100) ${rows}`,
  'a page without an index': `ITEMS(orderBy: { field: TITLE }, first: 100) ${rows}`,
  'a page by a related value': `ITEMS(orderBy: { field: LABEL }, first: 100) ${rows}`,
  'a page by a related sum': 'OWNERS(orderBy: { field: TOTAL }, first: 100) { nodes { id total } }',
  'a page by a related count': 'OWNERS(orderBy: { field: AMOUNT }, first: 100) { nodes { id amount best } }',
};

describe.each([
  ['memtx', '', { ITEMS: 'items', OWNERS: 'owners', LIST: 'items' }],
  ['vinyl', 'disk_', { ITEMS: 'diskItems', OWNERS: 'diskOwners', LIST: 'diskItems' }],
])('in %s', (_, prefix, names) => {
  test.each(Object.entries(reads))('%s sees one moment', async (__, read) => {
    const query = read.replaceAll(/ITEMS|OWNERS|LIST/g, (name) => Object(names)[name]);
    await expectSameUnderWrites(prefix, () => send(`{ ${query} }`));
  });

  test.each(['ID', 'RANK'])('an export by %s sees one moment', async (field) => {
    const path = `export/${prefix}items.csv?columns=id,size,rank,label&order-by={"field":"${field}"}`;
    const download = async () => {
      const response = await fetch(new URL(`/${path}`, gateway().url));
      const text = await response.text();
      expect(response.ok ? '' : text).toBe('');
      return text;
    };
    await expectSameUnderWrites(prefix, download);
  });
});

test('a search sees one moment', async () => {
  await expectSameUnderWrites('', () => send(`{ items(filter: { search: "w17" }) ${sum} }`));
});

/** Lua that defines `begin(space)`, which returns the token of a new moment, and `sum(space, token)`, which returns a sum or a refusal. */
const heldReads = `
  local function read(space, more)
    more.kind, more.space, more.groups = 'count', space, {by = {}, sum = {'size'}}
    local meters = require('records.read.meters')
    local long = meters.long
    meters.long = function(limits) local meter = long(limits) meter.stop_at_yield = math.huge return meter end
    local reply = records.pages({op = 'read', reads = {more}, timeout = 30})
    meters.long = long
    return reply
  end
  local function begin(space)
    local reply = read(space, {hold = 5})
    return assert(reply.answers, reply.message)[1].moment
  end
  local function sum(space, token)
    local reply = read(space, {moment = token})
    return reply.limit or reply.code or reply.answers[1].results[1][1][3][1][3]
  end`;

test.each(['items', 'disk_items'])(
  'a moment of %s has all or nothing of a transaction that is being committed',
  async (space) => {
    const { before, during, later, isVisibleEarly } = Object(
      await lua(
        `${heldReads}
      local name = ...
      local space = box.space[name]
      local first, second = unpack(space:select({}, {limit = 2}))
      local before = sum(name)
      local writer = require('fiber').create(box.atomic, function()
        space:update(first[1], {{'+', 3, 1}})
        space:update(second[1], {{'+', 3, 2}})
      end)
      writer:set_joinable(true)
      local moments = require('records.moments.moments')
      local token = moments.lend(moments.open({[name] = true}))
      local during = sum(name, token)
      assert(writer:join())
      -- Without MVCC, memtx shows a transaction while its commit waits for the log.
      local is_visible_early = space.engine == 'memtx' and not box.cfg.memtx_use_mvcc_engine
      return {isVisibleEarly = is_visible_early, before = before, during = during, later = sum(name, token)}`,
        space,
      ),
    );
    expect(during).toBe(isVisibleEarly ? before + 3 : before);
    expect(later).toBe(during);
  },
);

test('a scan of a hash index sees updates as of its moment, and is refused after an insertion', async () => {
  const outcomes = await lua(`${heldReads}
    local token = begin('hashed_items')
    box.space.hashed_items:update(500, {{'+', 2, 1}})
    local after_update = sum('hashed_items', token)
    box.space.hashed_items:insert({1001, 1})
    return {after_update = after_update, after_insertion = sum('hashed_items', token)}`);
  expect(outcomes).toEqual({ after_update: 1_000, after_insertion: 'NOT_AVAILABLE' });
});

test('a truncation ends a moment', async () => {
  const outcome = await lua(`${heldReads}
    local token = begin('hashed_items')
    box.space.hashed_items:truncate()
    return sum('hashed_items', token)`);
  expect(outcome).toBe('MOMENT_LOST');
});

test('a moment does not take a new space for the dropped space with its id', async () => {
  const outcome = await lua(`${heldReads}
    local id = box.space.hashed_items.id
    local function recreate()
      box.space.hashed_items:drop()
      box.schema.space.create('hashed_items', {id = id}):create_index('id', {type = 'HASH'})
      box.space.hashed_items:insert({1, 1})
    end
    recreate()
    local token = begin('hashed_items')
    recreate()
    return sum('hashed_items', token)`);
  expect(outcome).toBe('MOMENT_LOST');
});

/** Lua that changes a row of 0.5 MiB so many times. An upsert returns no row, which Lua would keep until it collects its garbage. */
const change = (count: number) => `
    for _ = 1, ${count} do
      box.atomic(function()
        require('records.catalog.triggers').skip_all()
        local padding = ('x'):rep(2 ^ 19 - 1000)
        box.space.items:upsert({1, 1, 1, 1, 'red', padding}, {{'=', 'padding', padding}})
      end)
    end`;

async function expectFailedQuery(changeCount: number): Promise<void> {
  await lua(`
    local queries = require('records.read.queries')
    local parse = queries.parse
    queries.parse = function(kind, request, ...)
      if request.after ~= nil then
        queries.parse = parse
        box.session.su('admin', function() ${change(changeCount)} end)
      end
      return parse(kind, request, ...)
    end`);

  const { errors } = await post(`{ items ${sum} }`);

  expect(errors).toMatchObject([{ extensions: { code: 'LIMIT_EXCEEDED', limit: 'changedBytes' } }]);
}

const isFreed = async () => Number(await lua('return box.slab.info().items_used')) < 32 * 2 ** 20;

describe('the memory for changed rows', () => {
  test('serves a read just below its limit, and fails only the largest read above it', async () => {
    onTestFinished(async () => void (await lua('box.space.items:delete(1)')));
    const outcomes = await lua(`${heldReads}
      ${change(1)}
      local expected = sum('items')
      local older = begin('items')
      ${change(124)}
      local below = sum('items', older)
      local newer = begin('items')
      ${change(10)}
      return {below = below == expected, older = sum('items', older), newer = sum('items', newer) == expected}`);
    expect(outcomes).toEqual({ below: true, older: 'changedBytes', newer: true });
  });

  // Few changes follow the end of the moment. They bypass the change log, whose sweeper would free what the triggers have seen of them.
  test('is freed after a query has failed', async () => {
    await expectFailedQuery(135);
    await waitFor('the former rows are freed', isFreed, patience);
  });

  test('fails a query far above its limit', () => expectFailedQuery(400));
});
