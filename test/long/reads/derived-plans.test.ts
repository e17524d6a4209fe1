import { beforeAll, describe, expect, test } from 'vitest';
import { z } from 'zod';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { needs } from '../../support/needs.js';
import { useProject } from '../releases/project.js';

/*
 * How a node reads the related rows of derived fields. Channel 1 has 6,000 messages, channels 2 to 300 have 20 each, and channel 301 has
 * none. The time of a message is its id. User 1 is a member of the channels 1 and 2. Only message 1 is pinned.
 */

const inChannel = { references: 'channels' };
const nullable = { is_nullable: true };
const sampleFields = fieldsOf(
  'id:unsigned channel_id:unsigned kind:unsigned name:string word:string price:decimal score:number due:datetime',
  {
    channel_id: inChannel,
    name: { ...nullable, collation: 'unicode_ci' },
    word: nullable,
    price: nullable,
    score: nullable,
    due: nullable,
  },
);
const operands = ['name', 'word', 'price', 'score', 'due'];

const { lua, send, gateway } = useProject(
  {
    channels: {
      fields: fieldsOf('id:unsigned'),
      derived: { last_at: { max: 'messages.at' }, top_votes: { max: 'messages.votes' } },
    },
    members: {
      key: ['channel_id', 'user_id'],
      fields: fieldsOf('channel_id:unsigned user_id:unsigned', { channel_id: inChannel }),
    },
    messages: {
      indexes: [
        ['channel_id', 'at'],
        ['channel_id', 'pinned'],
        ['channel_id', 'edited_at'],
      ],
      fields: fieldsOf(
        'id:unsigned channel_id:unsigned at:unsigned votes:unsigned pinned:boolean edited_at:unsigned',
        {
          channel_id: inChannel,
          edited_at: nullable,
        },
      ),
    },
    samples: {
      indexes: operands.flatMap((name) => [
        ['channel_id', name],
        ['kind', 'channel_id', name],
      ]),
      fields: sampleFields,
    },
    plain_samples: { fields: sampleFields },
  },
  { names: ['instance001'] },
);

beforeAll(() =>
  lua(`
    local function insert(space, count, create_row)
      for first = 1, count, 500 do
        box.atomic(function()
          require('records.catalog.triggers').skip_transaction()
          for id = first, math.min(count, first + 499) do box.space[space]:insert(create_row(id)) end
        end)
      end
    end
    insert('channels', 301, function(id) return {id} end)
    insert('members', 2, function(id) return {id, 1} end)
    insert('messages', 6000 + 299 * 20, function(id)
      return {id, id <= 6000 and 1 or 2 + math.floor((id - 6001) / 20), id, id % 97, id == 1, id == 3000 and 7 or box.NULL}
    end)

    local due = require('records.catalog.spaces').catalog():find('samples').by_name.due.type
    local function pick(id, salt, values)
      return values[1 + require('digest').crc32(id .. salt) % (#values + 1)] or box.NULL
    end
    local function create_sample(id)
      local price = pick(id, 'p', {'-1', '1.5', '1.50', '20', '20.0', '3'})
      local time = pick(id, 'd', {'1969-12-31T23:59:59.5Z', '1970-01-01T00:00:00Z', '1960-01-01T00:00:00Z', '2026-01-01T00:00:00.001Z'})
      return {
        id, 1 + id % 40, id % 3, pick(id, 'n', {'ann', 'Ann', 'Ärger', 'bob', 'BOB'}), pick(id, 'w', {'a', 'ab', 'Z', 'ж'}),
        price ~= nil and require('decimal').new(price) or box.NULL, pick(id, 's', {-1.5, 0.5, 2.5, 0 / 0}), time ~= nil and due.parse(time) or box.NULL,
      }
    end
    insert('samples', 200, create_sample)
    insert('plain_samples', 200, create_sample)
    -- With this clock, no read reaches a time limit.
    local passed = 0
    require('clock').thread = function() passed = passed + 1e-7 return passed end`),
);

const answerSchema = z.object({
  results: z.array(z.unknown()),
  examined: z.number(),
  plan: z.string().optional(),
  missing_index: z.unknown().optional(),
});

async function explain(read: object, options: object = {}) {
  const chunk = 'return records.pages(...).answers[1]';
  return answerSchema.parse(await lua(chunk, { op: 'read', reads: [read], explain: true, ...options }));
}

interface Total {
  readonly take: string;
  readonly field?: string;
  readonly space?: string;
  readonly filter?: object;
  readonly access?: object;
}

/** The definition of the field `total` of a channel. */
const defineTotal = ({ take, field, space = 'messages', ...conditions }: Total) => ({
  space: 'channels',
  name: 'total',
  kind: 'related',
  type: 'integer',
  take,
  ...(field !== undefined && { field }),
  relation: { space, by: 'channel_id', is_list: true, ...conditions },
});
const readTotals = (ids: readonly number[], ...derived: readonly object[]) => ({
  kind: 'rows',
  space: 'channels',
  ids,
  select: ['total'],
  derived,
});

const hasMember = (user: number) => ({
  $related: [{ space: 'members', by: 'channel_id', is_list: true, filter: { user_id: { eq: user } } }],
});
const inChannelOf = (user: number) => ({
  $related: [{ space: 'channels', by: 'channel_id', filter: hasMember(user) }],
});
const lastTime = { take: 'max', field: 'at' };

test.each([
  {
    name: 'a maximum reads one entry',
    total: lastTime,
    plan: 'seek messages by [channel_id = each, at, id]',
    totals: [6000, 6040, null],
    maxSteps: 8,
  },
  {
    name: 'a minimum skips the nulls without reading them',
    total: { take: 'min', field: 'edited_at' },
    plan: 'seek messages by [channel_id = each, edited_at range, id]',
    totals: [7, null, null],
    maxSteps: 7,
  },
  {
    name: 'a rule that depends on the join is tested once',
    total: { ...lastTime, access: inChannelOf(1) },
    plan: 'test related channels for each parent, seek messages by [channel_id = each, at, id]',
    totals: [6000, null, null],
    maxSteps: 18,
  },
  {
    name: 'a maximum begins at the bound of its filter',
    total: { ...lastTime, filter: { at: { lt: 100 } } },
    plan: 'seek messages by [channel_id = each, at range, id], test at',
    totals: [99, null, null],
    maxSteps: 7,
  },
  {
    name: 'a maximum with another filter ends at its first match',
    total: { ...lastTime, filter: { votes: { gt: 90 } } },
    plan: 'seek messages by [channel_id = each, at, id], test votes',
    totals: [5916, null, null],
    maxSteps: 115,
  },
  {
    name: 'a seek ends when a better index for its filter has no further row',
    total: { ...lastTime, filter: { pinned: { eq: true } } },
    plan: 'seek messages by [channel_id = each, at, id], test pinned',
    totals: [1, null, null],
    maxSteps: 10,
  },
])('$name', async ({ total, plan, totals, maxSteps }) => {
  const answer = await explain(readTotals([1, 3, 301], defineTotal(total)));
  expect(answer.results.flat()).toEqual(totals);
  expect(answer.examined).toBeLessThanOrEqual(maxSteps);
  expect(answer.plan).toBe(`for total: ${plan}`);
});

test('a maximum passes only the values that a rule of the field hides', async () => {
  const masked = {
    space: 'messages',
    name: 'seen',
    kind: 'visible',
    field: 'at',
    rule: { id: { lte: 5990 } },
  };
  const answer = await explain(readTotals([1], masked, defineTotal({ take: 'max', field: 'seen' })));
  expect(answer).toMatchObject({ results: [[5990]], examined: 13 });
});

test('an index counts under a rule that depends on the join', needs('Tarantool 3'), async () => {
  const answer = await explain(readTotals([1, 3], defineTotal({ take: 'count', access: inChannelOf(1) })));
  expect(answer.results).toEqual([[6000], [0]]);
  expect(answer.examined).toBeLessThan(20);
});

test('a relation that several rules of a request have is evaluated once for each value', async () => {
  const read = readTotals([1], defineTotal({ ...lastTime, access: inChannelOf(1) }));
  const withOneRule = await explain(read);
  const withTwoRules = await explain({ ...read, access: hasMember(1) });
  expect(withTwoRules).toMatchObject({ results: [[6000]], examined: withOneRule.examined });
});

test('relations of rules that differ in one value share no results', async () => {
  const read = readTotals([1], defineTotal({ ...lastTime, access: inChannelOf(2) }));
  expect(await explain({ ...read, access: hasMember(1) })).toMatchObject({ results: [[null]] });
});

test('a long read that sorts by a maximum does not scan the related space', async () => {
  const page = {
    kind: 'page',
    space: 'channels',
    order: 'total',
    descending: true,
    limit: 1,
    select: ['id'],
  };
  const answer = await explain({ ...page, derived: [defineTotal(lastTime)] }, { timeout: 30 });
  expect(answer.results).toEqual([[[300]]]);
  expect(answer.examined).toBeLessThan(1_000);
});

test('a long read looks up the totals of one page, and scans for those of a sort', async () => {
  const derived = [defineTotal({ take: 'sum', field: 'at' })];
  const list = { kind: 'page', space: 'channels', descending: true, limit: 50, select: ['total'], derived };
  const page = await explain({ ...list, order: 'id' }, { timeout: 30 });
  const sorted = await explain({ ...list, order: 'total' }, { timeout: 30 });
  expect(page.examined).toBeLessThan(1_200);
  expect(sorted.plan).toContain('scan all messages');
});

test('a page lists no related rows if most rows match', async () => {
  const filter = { $related: [{ space: 'channels', by: 'channel_id', filter: { id: { ne: 301 } } }] };
  const page = { kind: 'page', space: 'messages', order: 'id', descending: true, limit: 400, filter };
  const answer = await explain(page, { timeout: 30 });
  expect(answer.results.flat()).toHaveLength(400);
  expect(answer.examined).toBeLessThan(600);
});

test('the advice for a total with a filter has the fields of that filter', async () => {
  const total = defineTotal({ take: 'sum', field: 'at', filter: { votes: { eq: 1 } } });
  expect(await explain(readTotals([1], total), { timeout: 30 })).toMatchObject({
    missing_index: { space: 'messages', fields: ['channel_id', 'votes'] },
  });
});

test.each([
  ['ById', 'channel(id: 1) { topVotes }'],
  ['Sorted', 'channels(orderBy: { field: TOP_VOTES }) { nodes { id } }'],
])('the log of the query %s names the scanned space and its missing index', async (name, selection) => {
  await send(`query ${name} { ${selection} }`);
  const [line] = await gateway().waitForOutput(new RegExp(`.*"operation":"${name}".*Expensive read.*`));
  expect(JSON.parse(line)).toMatchObject({
    space: 'channels',
    plan: expect.stringMatching(/for top_votes: scan (all )?messages/),
    missingIndex: { space: 'messages', declare: 'indexes: [[channel_id, votes]]' },
  });
});

describe.each(['min', 'max'])('the %s from an index equals that of a scan', (take) => {
  const ids = Array.from({ length: 41 }, (_, index) => index + 1);
  const indexedFilters = [
    { kind: { in: [0, 2] } },
    { word: { starts_with: 'a' } },
    { name: { gte: 'B' }, price: { lte: '3' } },
    { score: { in: [0.5, 2.5] }, channel_id: { lt: 30 } },
  ];

  test.each(operands)('for %s', async (field) => {
    const filters: object[] = [{}, { kind: { eq: 1 } }, { id: { gt: 150 } }, { [field]: { is_null: true } }];
    // Which spelling of equal values wins depends on the index that serves these filters.
    if (field !== 'name' && field !== 'price') filters.push(...indexedFilters);

    for (const filter of filters) {
      const read = (space: string) => explain(readTotals(ids, defineTotal({ take, field, space, filter })));
      const [seek, scan] = [await read('samples'), await read('plain_samples')];
      expect([seek.plan, scan.plan]).toEqual([
        expect.stringContaining('seek'),
        expect.stringContaining('scan'),
      ]);
      expect(seek.results, JSON.stringify(filter)).toEqual(scan.results);
    }
  });
});

test('the stamp of a read that has yielded has the write that came meanwhile', async () => {
  const readDuringWrite = `local answers = require('records.read.answers')
    local build = answers.build
    answers.build = function(...)
      answers.build = build
      box.space.members:insert({3, 9})
      return build(...)
    end
    local stamp = records.pages({op = 'read', reads = {...}, logs = {'members'}}).stamp
    return stamp.last[1] - stamp.first[1]`;
  await waitFor('the changes are recorded', () =>
    lua(`return require('records.changes.recorder').position('members') ~= nil`),
  );
  expect(await lua(readDuringWrite, readTotals([1], defineTotal(lastTime)))).toBe(1);
});
