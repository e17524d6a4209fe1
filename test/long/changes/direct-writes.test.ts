// @module-tag tarantool-2: both versions must pass these tests.
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest';
import { follow, onLeader, summaryOf, textsOf, withTextSpaces } from '../../support/changes.js';
import { useCluster } from '../../support/cluster.js';
import { type TestGateway, startGateway } from '../../support/gateway.js';
import { needs } from '../../support/needs.js';
import { waitForReplication } from '../../support/replication.js';

/* What other programs write to Tarantool. */

const cluster = useCluster({ adjust: withTextSpaces(['notes', 'tags']) });
const notes = textsOf('note');
let gateway: TestGateway;

/** `connect()` logs in as a user with privileges on `notes` only. */
const run = (chunk: string) =>
  onLeader(
    cluster(),
    `local fiber, notes, tags = require('fiber'), box.space.notes, box.space.tags
     local function connect() return require('net.box').connect(box.info.listen, {user = 'script', password = 'script'}) end
     ${chunk}`,
  );

beforeAll(async () => {
  gateway = await startGateway(cluster());
  await run(`box.schema.user.create('script', {password = 'script'})
             box.schema.user.grant('script', 'read,write', 'space', 'notes')
             for _, space in box.space._space:pairs() do
               if space.engine == 'sysview' then box.schema.user.grant('script', 'read', 'space', space.name) end
             end`);
});
beforeEach(async () => void (await run('notes:truncate()')));
afterAll(() => gateway?.stop());

test('each kind of statement is an event, from a user without privileges on the log', async () => {
  const live = await follow([gateway], notes);
  const seesLog = await run(`
    local spaces = connect().space
    spaces.notes:insert({1, 'inserted'})
    for _ = 1, 2 do spaces.notes:replace({1, 'replaced'}) end
    for _ = 1, 2 do spaces.notes:upsert({2, 'new'}, {{'=', 2, 'upserted'}}) end
    for _, id in ipairs({404, 1}) do spaces.notes:update(id, {{'=', 2, 'updated'}}) spaces.notes:delete(id) end
    return spaces['records.changes'] ~= nil`);
  expect(summaryOf(await live.expectComplete())).toBe(
    'ADDED 1, UPDATED 1, ADDED 2, UPDATED 2, UPDATED 1, REMOVED 1',
  );
  expect(seesLog).toBe(false);
});

test('a rollback, a rollback to a savepoint, a failed statement and a failed entry are no events', async () => {
  const live = await follow([gateway], notes);
  await run(`
    box.begin() notes:insert({1, 'rolled back'}) box.rollback()
    local log = box.space['records.changes']
    local fail = log:on_replace(function() error('No entry') end)
    assert(not pcall(notes.insert, notes, {2, 'without an entry'}))
    log:on_replace(nil, fail)
    box.begin()
    notes:insert({3, 'kept'})
    local savepoint = box.savepoint()
    notes:replace({3, 'undone'})
    box.rollback_to_savepoint(savepoint)
    assert(not pcall(notes.insert, notes, {3, 'duplicate'}))
    notes:insert({4, 'kept'})
    box.commit()`);
  expect(summaryOf(await live.expectComplete())).toBe('ADDED 3, ADDED 4');
});

test('a transaction that is left open, as in a console, delays neither lists nor events', async () => {
  const live = await follow([gateway], notes);
  const id = await run(`
    local console = fiber.create(function() box.begin() notes:insert({1, 'open'}) fiber.sleep(60) end)
    notes:insert({2, 'committed'})
    return console:id()`);
  onTestFinished(async () => void (await run(`fiber.kill(${Number(id)})`)));
  expect(summaryOf(await live.expectComplete())).toBe('ADDED 2');
});

test('100 writers on few rows, with conflicts and rollbacks: an event for each commit', async () => {
  const live = await follow([gateway], notes);
  const outcomes = await run(`
    local outcomes, done = {acknowledged = {}, rejected = {}}, fiber.channel(100)
    for writer = 1, 100 do
      fiber.create(function()
        for round = 1, 10 do
          local text = writer .. ' ' .. round
          local is_committed = pcall(box.atomic, function()
            notes:replace({1 + writer * round % 30, text})
            if (writer + round) % 3 == 0 then fiber.yield() end
            assert(round ~= 5)
          end)
          table.insert(is_committed and outcomes.acknowledged or outcomes.rejected, text)
        end
        done:put(true)
      end)
    end
    for _ = 1, 100 do done:get() end
    return outcomes`);
  const { acknowledged, rejected } = Object(outcomes);
  expect(Math.min(acknowledged.length, rejected.length)).toBeGreaterThan(100);
  await live.expectComplete({ writes: { field: 'text', acknowledged, rejected } });
});

test.each(['best-effort', 'read-committed', 'read-confirmed'])(
  'streams with the isolation %s have the order of their commits, and conflict only on the same row',
  needs('Tarantool 3'),
  async (isolation) => {
    const live = await follow([gateway], notes);
    const commits = await run(`
      local connection, streams, commits = connect(), {}, {}
      for i, id in ipairs({1, 1, 2, 3}) do
        streams[i] = connection:new_stream()
        streams[i]:begin({txn_isolation = '${isolation}'})
        streams[i].space.notes:replace({id, 'stream ' .. i})
      end
      for i = 4, 1, -1 do commits[i] = streams[i]:commit({is_async = true}) end
      for i = 1, 4 do commits[i] = select(2, commits[i]:wait_result()) == nil end
      return commits`);
    expect(commits).toEqual([false, true, true, true]);
    expect(summaryOf(await live.expectComplete())).toBe('ADDED 3, ADDED 2, ADDED 1');
  },
);

test('followers survive a transaction over two spaces with a statement that a trigger skips', async () => {
  const lives = [await follow([gateway], notes), await follow([gateway], textsOf('tag'))];
  await run(`
    local skip = notes:before_replace(function(old, new) if new[2] == 'skipped' then return old end end)
    box.atomic(function() notes:insert({1, 'a'}) notes:replace({1, 'skipped'}) tags:insert({1, 'b'}) end)
    notes:before_replace(nil, skip)
    box.atomic(function() notes:delete(1) tags:delete(1) box.space.employees:delete(1) end)`);
  for (const live of lives) expect(summaryOf(await live.expectComplete())).toBe('ADDED 1, REMOVED 1');
  await waitForReplication(cluster());
  expect(cluster().deaths).toEqual([]);
});

test('a row that enters a filter is added, and one that leaves it is removed', async () => {
  const live = await follow([gateway], { ...notes, filter: '{text: {startsWith: "in"}}' });
  await run(`
    for _, text in ipairs({'out', 'outside', 'in', 'inside', 'out'}) do notes:replace({1, text}) end
    notes:delete(1)
    box.atomic(function() for _, text in ipairs({'out', 'in', 'out'}) do notes:replace({2, text}) end end)`);
  const changes = await live.expectComplete({ matches: ({ text }) => String(text).startsWith('in') });
  expect(summaryOf(changes)).toBe('ADDED 1, UPDATED 1, REMOVED 1, ADDED 2, REMOVED 2');
});

test('a transaction that is longer than a reply can be continued after any of its events', async () => {
  const live = await follow([gateway], notes);
  const commitTriggers = await run(`return box.atomic(function()
    for id = 1, 600 do notes:insert({id, 'bulk'}) end
    return #box.on_commit()
  end)`);
  // With one for each row, the time is quadratic.
  expect(commitTriggers).toBeLessThanOrEqual(1);
  const changes = await live.expectComplete();
  const other = await startGateway(cluster());
  for (const count of [1, 500, 599]) {
    const rows = changes.slice(0, count).flatMap(({ row }) => row ?? []);
    const late = await follow([other], notes, {
      rows,
      cursor: changes[count - 1]?.cursor ?? '',
      isSnapshot: true,
    });
    expect(await late.expectComplete()).toEqual(changes.slice(count));
  }
  await other.stop();
});

test('a list of several pages that is loaded during writes converges', async () => {
  await run(`
    box.atomic(function() for id = 1, 500 do notes:insert({id, 'first'}) end end)
    rawset(_G, 'writer', fiber.new(function()
      local count = 0
      while rawget(_G, 'writer') do
        count = count + 1
        notes:delete(1 + count * 211 % 500)
        notes:replace({1 + count * 137 % 500, tostring(count)})
        fiber.sleep(0.001)
      end
    end))
    writer:set_joinable(true)`);
  const live = await follow([gateway], notes);
  await run(`local last = writer rawset(_G, 'writer', nil) assert(last:join())`);
  expect(live.list.isSnapshot).toBe(false);
  await live.expectComplete();
});

test('rows of almost 1 MiB, of which an entry cannot hold two, arrive whole', async () => {
  const live = await follow([gateway], notes);
  await run(`for _, char in ipairs({'ä', 'ö'}) do notes:replace({1, char:rep(2 ^ 19 - 50)}) end`);
  await live.expectComplete();
  await run('notes:delete(1)');
  expect(summaryOf(await live.expectComplete())).toBe('ADDED 1, UPDATED 1, REMOVED 1');
  await (await follow([gateway], notes, live.list)).expectComplete();
});
