// @module-tag tarantool-2: each version observes the writes in its own way.
import { readFile } from 'node:fs/promises';
import { beforeAll, beforeEach, describe, expect, test } from 'vitest';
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
    lines: {
      key: ['list', 'number'],
      fields: fieldsOf('number:unsigned list:unsigned size:unsigned rank:unsigned title:string padding:text'),
    },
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

async function expectSameUnderWrites(
  prefix: string,
  read: () => Promise<unknown>,
  start: 'start' | 'start_at_marks' | 'start_on_all_rows' = 'start',
): Promise<void> {
  await lua('disturbance.fill(...)', prefix);
  const quiet = await read();

  await lua(`disturbance.${start}(...)`, prefix);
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

/** These end in one call, in which an index counts or skips the rows. */
const shortReads = {
  'a count of all rows': 'ITEMS { totalCount }',
  'a count of one value': 'ITEMS(filter: { size: { eq: 3 } }) { totalCount }',
  'a count of a range': 'ITEMS(filter: { rank: { gt: 100, lt: 900 } }) { totalCount }',
  'counted groups': 'ITEMS { groups(by: [SIZE]) { by { size } count } }',
  'counted groups of a range':
    'ITEMS(filter: { rank: { gt: 950 } }) { groups(by: [RANK], first: 200) { by { rank } count } }',
  'a page after an offset': `ITEMS(offset: 2000) ${rows}`,
  'nested lists, backwards': 'OWNERS(last: 20) { nodes { LIST(last: 50) { nodes { id size } } } }',
  'nested lists':
    'OWNERS(first: 20) { nodes { total amount LIST(first: 5) { totalCount nodes { id size owner { name } } } } }',
};

describe.each([
  ['memtx', '', { ITEMS: 'items', OWNERS: 'owners', LIST: 'items' }],
  ['vinyl', 'disk_', { ITEMS: 'diskItems', OWNERS: 'diskOwners', LIST: 'diskItems' }],
])('in %s', (_, prefix, names) => {
  const sendRead = (read: string) =>
    send(`{ ${read.replaceAll(/ITEMS|OWNERS|LIST/g, (name) => Object(names)[name])} }`);

  test.each(Object.entries(reads))('%s sees one moment', (__, read) =>
    expectSameUnderWrites(prefix, () => sendRead(read)),
  );

  test.each(Object.entries({ ...reads, ...shortReads }))(
    '%s sees the earlier moment of its query',
    (__, read) =>
      // A query has its moment once it has seen a row.
      expectSameUnderWrites(prefix, () => sendRead(`first: owner(id: 1) { id } ${read}`), 'start_at_marks'),
  );

  test.each([
    ['ID', 'ASC'],
    ['ID', 'DESC'],
    ['RANK', 'ASC'],
    ['RANK', 'DESC'],
  ])('an export by %s %s sees one moment', async (field, direction) => {
    const path = `export/${prefix}items.csv?columns=id,size,rank,label&order-by=${JSON.stringify({ field, direction })}`;
    const download = async () => {
      const response = await fetch(new URL(`/${path}`, gateway().url));
      const text = await response.text();
      expect(response.ok ? '' : text).toBe('');
      return text;
    };
    await expectSameUnderWrites(prefix, download);
    await expectSameUnderWrites(prefix, download, 'start_on_all_rows');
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
  local function begin(space, hold)
    local reply = read(space, {hold = hold or 5})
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

/** Lua that defines `take_mark()`, which returns a token, and `count(request)`, which returns the answer. */
const markedReads = `
  local function send(request)
    request.kind = 'count'
    local reply = records.pages({op = 'read', reads = {request}, hold = 5})
    return assert(reply.answers, reply.message or reply.code)[1], reply.mark
  end
  local function take_mark() return (select(2, send({space = 'hashed_items', mark = true}))) end
  local function count(request) return (send(request)) end`;

test('a short scan of a hash index sees an earlier mark', async () => {
  const counts = await lua(`${markedReads}
    local function count_at(mark) return count({space = 'hashed_items', filter = {size = {gt = 0}}, mark = mark}).results[1] end
    for id = 11, 1001 do box.space.hashed_items:delete(id) end
    local mark = take_mark()
    box.space.hashed_items:delete(1)
    box.space.hashed_items:update(2, {{'=', 2, 0}})
    box.space.hashed_items:insert({2001, 1})
    return {at_mark = count_at(mark), now = count_at(nil)}`);
  expect(counts).toEqual({ at_mark: 10, now: 9 });
});

test('a write after its mark does not make a count read the rows', async () => {
  const answers = await lua(`${markedReads}
    local mark = take_mark()
    local length = box.space.items:len()
    box.space.items:insert({9001, 1, 1, 1, 'red', ''})
    local answer = count({space = 'items', mark = mark})
    return {difference = answer.results[1] - length, is_cheap = answer.examined < 10}`);
  expect(answers).toEqual({ difference: 0, is_cheap: true });
});

test('a mark does not outlast the commit of a transaction in vinyl that was open when it was taken', async () => {
  const counts = await lua(`${markedReads}
    local function count_at(mark) return count({space = 'disk_items', filter = {id = {eq = 9001}}, mark = mark}).results[1] end
    local gate = require('fiber').channel()
    local writer = require('fiber').new(box.atomic, function()
      box.space.disk_items:insert({9001, 1, 1, 1, 'red', ''})
      gate:get()
      gate:get()
    end)
    writer:set_joinable(true)
    gate:put(true)
    local during = take_mark()
    gate:put(true)
    assert(writer:join())
    return {during = count_at(during), later = count_at(take_mark())}`);
  expect(counts).toEqual({ during: 0, later: 1 });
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

const largeRowCount = 20;

/** Lua that writes large rows so many times, in turns. An upsert returns no row, which Lua would keep until it collects its garbage. */
const change = (
  count: number,
  { space = 'items', firstId = 1, rowCount = largeRowCount, bytes = 2 ** 19 - 1_000 } = {},
) => `
    for i = 1, ${count} do
      box.atomic(function()
        require('records.catalog.triggers').skip_all()
        local padding = ('x'):rep(${bytes})
        local size = math.random(10)
        box.space.${space}:upsert({${firstId} + (i - 1) % ${rowCount}, 1, size, 1, 'red', padding}, {{'=', 3, size}, {'=', 6, padding}})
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

const measureRows = async () => Number(await lua('return box.slab.info().items_used'));

describe('the memory for changed rows', () => {
  beforeAll(async () => {
    const maxBytes = await lua(`
      local moments = require('records.moments.moments')
      local max_bytes = moments.MAX_BYTES
      moments.MAX_BYTES = 16 * 2 ^ 20
      return max_bytes`);
    expect(maxBytes).toBe(128 * 2 ** 20);
  });

  beforeEach(async () => {
    const endMoments = `
      local kept = require('records.moments.moments').get_kept()
      for moment in pairs(kept) do moment.expires_at = 0 end
      return next(kept) == nil`;
    await waitFor('the earlier moments have ended', async () => (await lua(endMoments)) === true, patience);
  });

  test.each(['items', 'disk_items', 'lines'])(
    'has one former version of a row of %s for each moment, however often it changes',
    async (space) => {
      const sums = await lua(`${heldReads}
      local function sum_by_size(token)
        local reply = read('${space}', {moment = token, filter = {size = {['in'] = {1, 2, 3, 4, 5}}}})
        return reply.limit or reply.code or reply.answers[1].results[1][1][3][1][3]
      end
      local tokens, expected, actual = {}, {}, {}
      for number = 1, 2 do
        ${change(5, { space, rowCount: 5, bytes: 1 })}
        expected[number] = {sum('${space}'), sum_by_size()}
        tokens[number] = begin('${space}', 60)
      end
      ${change(300, { space, rowCount: 5, bytes: 50_000 })}
      for number, token in ipairs(tokens) do actual[number] = {sum('${space}', token), sum_by_size(token)} end
      return {expected = expected, actual = actual}`);
      expect(Object(sums).actual).toEqual(Object(sums).expected);
    },
  );

  test('serves a read just below its limit, and fails only the largest read above it', async () => {
    const outcomes = await lua(`${heldReads}
      ${change(largeRowCount)}
      local older = begin('items')
      ${change(15)}
      local below = sum('items', older)
      local newer = begin('items')
      ${change(3, { firstId: 16 })}
      return {below = below, older = sum('items', older), newer = sum('items', newer)}`);
    expect(outcomes).toEqual({ below: expect.any(Number), older: 'changedBytes', newer: expect.any(Number) });
  });

  // The changes bypass the change log, whose sweeper would free what the triggers have seen of them.
  test('is freed after a query has failed', async () => {
    await lua('collectgarbage() collectgarbage()');
    const bytesBefore = await measureRows();
    await expectFailedQuery(100);
    const isFreed = async () => (await measureRows()) < bytesBefore + 6 * 2 ** 20;
    await waitFor('the former rows are freed', isFreed, patience);
  });
});
