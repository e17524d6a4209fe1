import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { follow } from '../../support/changes.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { existing, fieldsOf } from '../../support/existing-spaces.js';
import { type TestGateway, startGateway } from '../../support/gateway.js';
import { isTarantoolAtLeast, needs } from '../../support/needs.js';
import {
  bulkRemovals,
  declareNotes,
  fillNotes,
  rangeDeletions,
  statementKinds,
} from '../../support/statement-kinds.js';

/*
 * Each statement of another program reaches all that follows a space row by row, or is refused: the change log, which feeds history,
 * live queries and change tasks; word indexes; the copy of a rebuild; moments. test/long/admin/backup/archive-confirmed.test.ts replays them.
 */

const node = 'instance001';
const spaces = {
  notes: {
    fields: fieldsOf('id:unsigned code:unsigned text:string', { code: { unique: true } }),
    search: ['text'],
  },
  disk_notes: existing(fieldsOf('id:unsigned size:unsigned')),
};
const cluster = useCluster({ names: [node], adjust: withSettings({ spaces }) });
const lua = (chunk: string) => cluster().evaluate(node, `${declareNotes} ${chunk}`);
const selection = { one: 'note', fields: 'id code text' };

/** Returns the rows of a space as a moment sees them, or the code of its failure. */
const defineMoments = `
  local moments = require('records.moments.moments')
  rawset(_G, 'open_moment', function(name)
    local moment = moments.open({[name] = true})
    moments.lend(moment, 10)
    return function()
      local is_valid, failure = pcall(moment.check, moment)
      if not is_valid then return failure.code end
      local rows, is_former = {}, {}
      for _, row in box.space[name]:pairs() do rows[row[1]] = row end
      local change = moment.views[box.space[name].id].first
      while change.next ~= nil do
        local id = (change.previous or change.row)[1]
        if not is_former[id] then rows[id], is_former[id] = change.previous, true end
        change = change.next
      end
      return require('fun').range(9):map(function(id) return rows[id] or false end):filter(box.tuple.is):totable()
    end
  end)`;

/** Repeats the changes in another space, as a rebuild does. */
const startMirror = `
  local copy = box.schema.space.create('copy')
  copy:create_index('id')
  require('records.catalog.triggers').set_mirror('notes', function(previous, row)
    if row == nil then copy:delete(previous[1]) else copy:replace(row) end
  end)`;

let gateway: TestGateway;
beforeAll(async () => {
  await waitForSchema(cluster());
  gateway = await startGateway(cluster());
  await lua(`${defineMoments} ${startMirror}
    box.schema.space.create('disk_notes', {engine = 'vinyl'}):create_index('id')`);
});
afterAll(() => gateway.stop());

const listIds = (filter: string) => gateway.ask(`{ notes(filter: { ${filter} }) { nodes { id } } }`);

async function expectSearchToFindAll(): Promise<void> {
  for (const word of ['old', 'new'])
    expect(await listIds(`search: "${word}"`)).toEqual(await listIds(`text: { eq: "${word}" }`));
}

test.each(Object.entries(statementKinds))('%s is observed', async (_, statement) => {
  const before = await lua(`${fillNotes} return notes:select()`);
  const live = await follow([gateway], selection);

  const seen = await lua(`local read = open_moment('notes') ${statement} return read()`);

  expect(seen).toEqual(before);
  await live.expectComplete();
  await expectSearchToFindAll();
  expect(await lua('return box.space.copy:select()')).toEqual(await lua('return notes:select()'));
});

if (isTarantoolAtLeast('3.9'))
  describe('from Tarantool 3.9 on', () => {
    test.each(Object.entries(rangeDeletions))('%s is refused', async (_, statement) => {
      const before = await lua(`${fillNotes} return notes:select()`);
      await expect(lua(statement)).rejects.toThrow(
        'delete_range() is refused on notes, because its changes are recorded or indexed row by row',
      );
      expect(await lua('return notes:select()')).toEqual(before);
    });

    test.each([
      ['runs during it', 'local read = open_moment(name) space:delete_range({1}, {2})', 'TRY_AGAIN'],
      [
        'commits during it',
        `local writer = fiber.create(function() box.begin() space:delete_range({1}, {2}) fiber.yield() box.commit() end)
       writer:set_joinable(true)
       local read = open_moment(name)
       writer:wakeup()
       assert(writer:join())`,
        'TRY_AGAIN',
      ],
      [
        'ended before it',
        'space:delete_range({1}, {2}) local read = open_moment(name) space:delete(9)',
        [[2]],
      ],
    ])(
      'a moment of an unrecorded space has no wrong rows if delete_range %s',
      async (name, steps, outcome) => {
        const chunk = `
      local fiber, name = require('fiber'), '${name}'
      local space = box.schema.space.create(name)
      space:create_index('id')
      space:insert({1})
      space:insert({2})
      ${steps}
      return read()`;
        expect(await lua(chunk)).toEqual(outcome);
      },
    );
  });

test.each(Object.entries(bulkRemovals))('%s ends subscriptions and moments', async (_, statement) => {
  await lua(fillNotes);
  const live = await follow([gateway], selection);

  expect(await lua(`local read = open_moment('notes') ${statement} return read()`)).toBe('TRY_AGAIN');

  await live.expectFailure('CURSOR_EXPIRED');
  await expect
    .poll(() => gateway.ask('{ notes(filter: { search: "old" }) { totalCount } }'))
    .toEqual({
      notes: { totalCount: 0 },
    });
});

const listenToEnd = `
  local events = {}
  box.begin()
  require('replicaset.transaction_end').listen({
    on_commit = function() table.insert(events, 'commit') end,
    on_rollback = function() table.insert(events, 'rollback') end,
  })`;

test.each([
  ['a yield has aborted it', `box.space._schema:replace({'x'}) require('fiber').yield() pcall(box.commit)`],
  ['its fiber has ended', 'box.space.copy:replace({7})'],
])('a transaction ends once after %s', async (_, steps) => {
  const events = await lua(`
    local result
    local writer = require('fiber').new(function() ${listenToEnd} result = events ${steps} end)
    writer:set_joinable(true)
    writer:join()
    return result`);
  expect(events).toEqual(['rollback']);
});

const rollBackToSavepoint = (statement: string) =>
  `local savepoint = box.savepoint() ${statement} box.rollback_to_savepoint(savepoint)`;

describe('a rollback to a savepoint', () => {
  test.each(['commit', 'rollback'])('does not end a transaction, and its %s does', async (end) => {
    const events = await lua(`
      ${listenToEnd}
      box.space.copy:replace({7})
      ${rollBackToSavepoint('box.space.copy:replace({8})')}
      ${rollBackToSavepoint('')}
      table.insert(events, 'open')
      box.${end}()
      return events`);
    expect(events).toEqual(['open', end]);
  });

  test('does not end a transaction that has a conflict, whose commit still raises that error', async () => {
    const events = await lua(`
      local space = box.space.disk_notes
      space:replace({1, 1})
      ${listenToEnd}
      space:update(1, {{'+', 2, 1}})
      local savepoint = box.savepoint()
      space:replace({2, 2})
      local other = require('fiber').new(space.replace, space, {1, 5})
      other:set_joinable(true)
      other:join()
      pcall(box.rollback_to_savepoint, savepoint)
      table.insert(events, 'open')
      local _, err = pcall(box.commit)
      table.insert(events, err.code == box.error.TRANSACTION_CONFLICT and 'conflict' or tostring(err))
      return events`);
    expect(events).toEqual(['open', 'rollback', 'conflict']);
  });

  test('shows no uncommitted row of vinyl to a moment', async () => {
    const former = await lua(`
      local fiber, space = require('fiber'), box.space.disk_notes
      require('records.changes.journals').prepare(space)
      space:replace({1, 10})
      local has_written = fiber.channel()
      local writer = fiber.new(function()
        box.begin()
        space:replace({1, 666})
        ${rollBackToSavepoint('space:replace({2, 20})')}
        space:replace({1, 667})
        has_written:put(true)
        fiber.sleep(60)
      end)
      has_written:get()
      local former = {}
      for _, change in ipairs(require('records.changes.vinyl_statements').list_uncommitted(space.id)) do
        if change.row[1] == 1 then table.insert(former, change.previous[2]) end
      end
      writer:cancel()
      return former`);
    expect(former).toEqual([10, 10]);
  });

  test('leaves the states of the buckets as the space has them', async () => {
    const states = await lua(`
      local bucket_states = require('records.catalog.bucket_states')
      local space = box.schema.space.create('_bucket')
      space:create_index('id')
      space:insert({1, 'active'})
      space:insert({2, 'active'})
      bucket_states.get()
      box.begin()
      space:replace({1, 'pinned'})
      ${rollBackToSavepoint(`space:replace({2, 'garbage'})`)}
      box.commit()
      local states = table.copy((bucket_states.get()))
      space:drop()
      return states`);
    expect(states).toEqual(['pinned', 'active']);
  });

  test('does not end the pause of writes for a registration', needs('Tarantool 3'), async () => {
    const hasWaited = await lua(`
      local fiber = require('fiber')
      local function waits()
        local writer = fiber.create(require('replicaset.joins.admission').wait)
        return writer:status() ~= 'dead'
      end
      local function register()
        box.begin()
        box.space._cluster:insert({9, require('uuid').str()})
      end
      register()
      ${rollBackToSavepoint('box.space.copy:replace({8})')}
      box.rollback()
      -- A second end of that registration would cancel the pause of this one.
      register()
      local has_waited = waits()
      box.rollback()
      return {has_waited, waits()}`);
    expect(hasWaited).toEqual([true, false]);
  });
});
