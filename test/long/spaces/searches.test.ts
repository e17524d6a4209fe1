import * as fc from 'fast-check';
import { beforeAll, describe, expect, test } from 'vitest';
import { existing, fieldsOf, useExistingSpaces } from '../../support/existing-spaces.js';

/* Filters with clauses, orders by several fields, and the budget, on a real node. */

type Value = string | number | null;
type Row = readonly Value[];
interface Case {
  readonly filter: object;
  readonly matches: (row: Row) => boolean;
}

const names = ['id', 'status', 'title', 'rank', 'note', 'parent_id'];
const declared = (space: string) =>
  fieldsOf('id:unsigned status:string title:string rank:integer? note:unsigned? parent_id:unsigned?', {
    status: { index: true },
    title: { index: true },
    parent_id: { references: space },
  });
const indexes = [['status', 'rank']];
const taskAt = (id: number): Row => [
  id,
  `s${id % 3}`,
  `t${(id * 37) % 211}`,
  id % 7 === 0 ? null : (id % 11) - 5,
  id % 5 === 0 ? null : id % 13,
  id % 4 === 0 ? null : 1 + ((id * id) % 701),
];
const tasks = Array.from({ length: 600 }, (_, i) => taskAt(i + 1));

const {
  read: readOne,
  page,
  run,
} = useExistingSpaces(
  {
    own_tasks: { fields: declared('own_tasks'), indexes },
    many_tasks: { fields: declared('many_tasks'), indexes },
    memtx_tasks: existing(declared('memtx_tasks'), { indexes }),
    // For writes, the leader would create a journal, and a change of the schema interrupts a search.
    vinyl_tasks: existing(declared('vinyl_tasks'), { indexes, read_only: true }),
  },
  `for _, engine in ipairs({'memtx', 'vinyl'}) do
       local tasks = box.schema.space.create(engine .. '_tasks', {engine = engine})
       tasks:create_index('id')
       tasks:create_index('status', {unique = false, parts = {{2, 'string'}}})
       tasks:create_index('title', {unique = false, parts = {{3, 'string'}}})
       tasks:create_index('rank', {unique = false, parts = {{2, 'string'}, {4, 'integer', is_nullable = true}}})
       tasks:create_index('parent', {unique = false, parts = {{6, 'unsigned', is_nullable = true}}})
   end`,
);

const fill = (space: string, rows: readonly Row[]) =>
  run(
    `local name, rows = ... box.atomic(function() for _, row in ipairs(rows) do box.space[name]:insert(row) end end)`,
    space,
    rows,
  );
const related = (space: string, isList: boolean, filter: object) => ({
  $related: [{ space, by: 'parent_id', is_list: isList, filter }],
});
const valueOf = (row: Row, name: string): Value => row[names.indexOf(name)] ?? null;
const compare = (a: Value, b: Value) => (a === b ? 0 : a === null || (b !== null && a < b) ? -1 : 1);

const anyTask = fc.constantFrom(...tasks);
const anyName = fc.constantFrom(...names);
const condition = fc.tuple(anyName, anyTask, anyTask).chain(([name, one, other]) => {
  const [a, b] = [valueOf(one, name) ?? 0, valueOf(other, name) ?? 0];
  const of = (operands: object, accepts: (value: Value) => boolean): Case => ({
    filter: { [name]: operands },
    matches: (row) => accepts(valueOf(row, name)),
  });
  const start = String(a).slice(0, 2);
  return fc.constantFrom(
    of({ eq: a }, (value) => value === a),
    of({ ne: a }, (value) => value !== a),
    of({ in: [a, b] }, (value) => value === a || value === b),
    of({ gt: a }, (value) => value !== null && value > a),
    of({ lte: a }, (value) => value !== null && value <= a),
    typeof a === 'string'
      ? of({ starts_with: start }, (value) => String(value).startsWith(start))
      : of({ is_null: true }, (value) => value === null),
  );
});

function anyCase(space: string, depth: number): fc.Arbitrary<Case> {
  if (depth === 0) return condition;
  const inner = anyCase(space, depth - 1);
  const joined = (key: string, method: 'every' | 'some') =>
    fc.array(inner, { maxLength: 3 }).map((cases): Case => ({
      filter: { [key]: cases.map(({ filter }) => filter) },
      matches: (row) => cases[method](({ matches }) => matches(row)),
    }));
  const negated = inner.map(({ filter, matches }): Case => ({
    filter: { $not: filter },
    matches: (row) => !matches(row),
  }));
  const byRelation = fc.tuple(inner, fc.boolean()).map(([{ filter, matches }, isList]): Case => {
    const values = new Set(tasks.filter(matches).map((row) => valueOf(row, isList ? 'parent_id' : 'id')));
    return {
      filter: related(space, isList, filter),
      matches: (row) => values.has(valueOf(row, isList ? 'id' : 'parent_id')),
    };
  });
  return fc.oneof(condition, joined('$and', 'every'), joined('$or', 'some'), negated, byRelation);
}

const direction = fc.boolean();
const anyScan = fc.record({
  first: fc.record({ field: fc.constantFrom('id', 'status', 'title', 'parent_id'), descending: direction }),
  thenBy: fc.array(fc.record({ field: fc.oneof(anyName, fc.constant('rank')), descending: direction }), {
    maxLength: 3,
  }),
  after: fc.option(anyTask, { freq: 2 }),
  before: fc.option(anyTask, { freq: 2 }),
  limit: fc.constantFrom(1, 7, 200),
});

/** Reads a page or a count in as many calls as the node needs, like a gateway, and returns the reply of each call. */
async function readInSteps(request: Record<string, unknown>) {
  const replies = [];
  let next = request;
  while (true) {
    const reply = 'limit' in next ? await page(next) : await readOne({ kind: 'count', ...next });
    replies.push(reply);
    const rowsLeft = Number(next['limit']) - reply.rows?.length;
    if (reply.scanned_to === undefined || rowsLeft === 0) return replies;

    next = { ...next, after: reply.scanned_to };
    if ('limit' in next) next['limit'] = rowsLeft;
    if ('budget' in next) next['budget'] = Number(next['budget']) - reply.spent;
  }
}

const countInSteps = async (request: Record<string, unknown>) =>
  (await readInSteps(request)).reduce((sum, { count }) => sum + count, 0);

test.each(['own_tasks', 'memtx_tasks', 'vinyl_tasks'])(
  'pages and counts of %s equal those of a model',
  async (space) => {
    await fill(space, tasks);
    const property = fc.property(anyCase(space, 3), anyScan, async ({ filter, matches }, scan) => {
      const { first, thenBy, after, before, limit } = scan;
      const key = { field: 'id', descending: first.descending };
      const parts = first.field === 'id' && thenBy.length === 0 ? [key] : [first, ...thenBy, key];
      const order = (a: Row, b: Row) =>
        parts
          .map(
            ({ field, descending }) => compare(valueOf(a, field), valueOf(b, field)) * (descending ? -1 : 1),
          )
          .find(Boolean) ?? 0;
      const keyOf = (row: Row | null) => row && parts.map(({ field }) => valueOf(row, field));
      const all = tasks.filter(matches).toSorted(order);
      const rows = all.filter(
        (row) => (!after || order(after, row) < 0) && (!before || order(row, before) < 0),
      );
      const search = { space, filter, budget: 1e6 };
      const request = { ...search, order: first.field, descending: first.descending, then_by: thenBy, limit };

      const pages = await readInSteps({ ...request, after: keyOf(after), before: keyOf(before) });

      expect(pages.flatMap((reply) => reply.rows)).toEqual(rows.slice(0, limit));
      expect(pages.at(-1)).not.toHaveProperty('scanned_to');
      expect(await countInSteps(search)).toBe(all.length);
    });
    await fc.assert(property, { numRuns: 150 });
  },
);

/** Runs Lua while each short read is deferred. */
const runWithLongReads = (chunk: string, request: object) =>
  run(
    `local request = ...
      request.kind = 'count'
      local function count() return records.pages({op = 'read', reads = {request}, timeout = 10}).answers[1] end
      ${chunk}`,
    request,
  );

describe('of 30,000 rows', () => {
  const space = 'many_tasks';
  const many = Array.from({ length: 30_000 }, (_, i) => taskAt(i + 1));
  const readPage = (scan: object) => readInSteps({ space, order: 'id', limit: 20, ...scan });
  const lastReply = async (scan: object) => (await readPage(scan)).at(-1);
  const countAtOnce = (filter: object) =>
    readOne({ kind: 'count', space, filter }, { consistency: 'linearizable' });
  const [title, note, part] = [{ title: { eq: 't7' } }, { note: { eq: 99 } }, { title: { contains: 'x' } }];
  beforeAll(async () => {
    for (let start = 0; start < many.length; start += 2_000)
      await fill(space, many.slice(start, start + 2_000));
  });

  test.each([
    { filter: { $and: [note, title] } },
    { filter: { $or: [{ title: { starts_with: 't77' } }, { id: { in: [5, 29_000] } }] } },
    { filter: related(space, false, { id: { eq: 2 } }) },
    { filter: related(space, true, title), descending: true },
    { order: 'status', then_by: [{ field: 'rank', descending: true }] },
    { order: 'status', then_by: [{ field: 'note' }], filter: title },
  ])('indexes serve %j', async (scan) => {
    const replies = await readPage(scan);
    expect(replies.reduce((sum, { examined }) => sum + examined, 0)).toBeLessThan(600);
  });

  test.each([
    [{ filter: { $or: [note, { title: { eq: 'x' } }] } }, { fields: ['note'], can_index: true }],
    [{ filter: related(space, true, note) }, { fields: ['note'], can_index: true }],
    [{ filter: { $or: [note, part] } }, { fields: ['title'], can_index: false }],
    [{ filter: { $not: { note: { ne: 99 } } } }, { fields: ['note'], can_index: false }],
    [
      { order: 'status', then_by: [{ field: 'note' }] },
      { fields: ['status', 'note'], can_index: true, is_order: true },
    ],
  ])('%j is refused with %j', async (scan, advice) => {
    expect(await lastReply({ ...scan, budget: 1_000 })).toHaveProperty('too_expensive', { space, ...advice });
  });

  test('a filter of indexed fields is not refused, and continues in another call', async () => {
    const search = { space, filter: { $not: { status: { eq: 's0' } } }, budget: 1 };

    expect(await readOne({ kind: 'count', ...search })).toMatchObject({
      spent: 0,
      scanned_to: expect.any(Array),
    });
    expect(await countInSteps(search)).toBe(20_000);
  });

  test('a count advances although the rows of a relation were read in vain', async () => {
    const filter = { $or: [related(space, false, {}), { $not: note }] };

    expect(await countInSteps({ space, filter })).toBe(many.length);
  });

  test('a long search lets other fibers run', async () => {
    const chunk = `local fiber, passes = require('fiber'), 0
      fiber.new(function() while passes < 3 do passes = passes + 1 fiber.sleep(0) end end)
      count()
      return passes`;

    expect(await runWithLongReads(chunk, { space, filter: { $not: note } })).toBe(3);
  });

  test('refused long searches leave their turn to others', async () => {
    const chunk = 'for _ = 1, 70 do count() end return count()';

    expect(await runWithLongReads(chunk, { space, filter: note, budget: 100 })).toHaveProperty(
      'too_expensive',
    );
  });

  test('a linearizable search is complete or rejected', async () => {
    expect(await countAtOnce({ $or: [{ id: { lte: 600 } }, { id: { eq: 700 } }] })).toMatchObject({
      count: 601,
    });
    expect(await countAtOnce({ $not: note })).toMatchObject({ exceeded: 'rows' });
  });
});
