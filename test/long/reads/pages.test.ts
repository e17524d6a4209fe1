import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { useCluster } from '../../support/cluster.js';
import { FakeRecords, type Filter } from '../../support/fakes/fake-records.js';
import { scaleCases } from '../../support/full-size.js';
import { type NodeRead, readOnNode, readRows } from '../../support/reads.js';
import { waitForReplication } from '../../support/replication.js';
import { spaces } from '../../support/spaces.js';
import { add, remove } from '../../support/writes.js';

/*
 * Compares the read functions on real nodes with the in-memory model that other tests use. There are few distinct values, so
 * that equal ones are common. Some are outside the Basic Multilingual Plane, where UTF-8 and UTF-16 sort differently.
 */
const leader = 'only';
const cluster = useCluster({ names: [leader] });
/** Only for reads that any node serves, so that an election fails no test. */
const replicated = useCluster();
const model = new FakeRecords(spaces);
// The model returns complete pages. A node can need several calls for one.
model.examinedPerCall = Infinity;

type Row = readonly [id: number, name: string, position: string, salary: number];
type Answer = Readonly<Record<string, unknown>>;
type Value = string | number | readonly (string | number)[];

const text = fc.constantFrom(
  'a',
  'ab',
  'abc',
  'b',
  'ba',
  'Z',
  'ä',
  '日本',
  '\u{ff5e}',
  '\u{1f4bc}',
  '\u{10ffff}',
);
const salary = fc.oneof(fc.integer({ min: 0, max: 5 }), fc.constantFrom(2 ** 31 - 1));
const id = fc.oneof(fc.integer({ min: 1, max: 400 }), fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER }));
const [rows = []] = await fc.sample(
  fc.uniqueArray(fc.tuple(id, text, text, salary), {
    selector: ([key]) => key,
    minLength: 250,
    maxLength: 250,
  }),
  { numRuns: 1 },
);

/** Most often one of these alone, so that nothing else hides what it does; else any number of them. */
function someOf<T>(
  all: Readonly<Record<string, fc.Arbitrary<T>>>,
): fc.Arbitrary<Readonly<Record<string, T>>> {
  const entries = Object.entries(all).map(([name, value]) => value.map((chosen) => [name, chosen] as const));
  const alone = fc.oneof(...entries).map((entry) => [entry]);
  const any = fc.tuple(...entries.map((entry) => fc.option(entry)));
  return fc
    .oneof({ weight: 3, arbitrary: alone }, any)
    .map((chosen) => Object.fromEntries(chosen.flatMap((entry) => (entry === null ? [] : [entry]))));
}

const part = fc.oneof(text, fc.constant(''));
const textTests = someOf<Value>({
  eq: text,
  in: fc.array(text, { maxLength: 3 }),
  starts_with: part,
  contains: part,
});
// Below zero, too: no salary is, but a filter may ask for it.
const bound = fc.oneof(salary, fc.integer({ min: -2, max: -1 }));
const numberTests = someOf<Value>({
  eq: bound,
  in: fc.array(bound, { maxLength: 3 }),
  gt: bound,
  gte: bound,
  lt: bound,
  lte: bound,
});
const filters: fc.Arbitrary<Filter> = someOf({ name: textTests, position: textTests, salary: numberTests });
const orders = fc.constantFrom('id', 'name', 'position', 'salary');

beforeAll(async () => {
  for (const target of [cluster(), replicated()]) {
    const node = await target.waitForLeader();
    await remove(target, node, 1);
    await remove(target, node, 2);
    await add(target, node, rows);
  }
  for (const row of rows) model.space('employees').rows.set(row[0], row);
  await waitForReplication(replicated());
});

/** What is read of the employees: one page, or their number. */
type Read = 'pages' | 'count';

const toNodeRead = (read: Read, request: object): NodeRead => ({
  kind: read === 'pages' ? 'page' : 'count',
  space: 'employees',
  ...request,
});

const clusterOf = (node: string) => (node === leader ? cluster() : replicated());

/** Lua has no null in a table: a field that is nil is simply not there. */
const ask = async (node: string, read: Read, request: object, options = {}): Promise<Answer> => ({
  scanned_to: null,
  ...(await readOnNode(clusterOf(node), node, toNodeRead(read, request), options)),
});

function askModel(read: Read, request: object): Answer {
  const [{ results }] = Object(model.call({ op: 'read', reads: [toNodeRead(read, request)] }, 0)).answers;
  return { [read === 'pages' ? 'rows' : 'count']: results[0], scanned_to: null };
}

/** Returns the sort key of a row. */
function findSortKey(order: string, row: unknown): readonly unknown[] {
  const [key, name, position, pay] = Object(row);
  return [...({ name: [name], position: [position], salary: [pay] }[order] ?? []), key];
}

const readLinearizably = (read: Read, request: object): Promise<Answer> =>
  ask(leader, read, request, { consistency: 'linearizable' });

type Ask = (read: Read, request: object) => Promise<Answer> | Answer;

interface Question {
  readonly order: string;
  readonly descending: boolean;
  readonly after: unknown;
  readonly limit: number;
  readonly filter: Filter;
}

/** A scan stops at 5,000 rows. Before that, it can change to sorting up to 8,000 candidates of another index. */
const mostExaminedPerCall = 13_000;

/** Reads all pages from `after` on. Like the gateway, repeats the call until a page is full. */
async function readPages(askFor: Ask, question: Question): Promise<readonly (readonly unknown[])[]> {
  const pages: unknown[][] = [];
  let { after } = question;
  do {
    const page: unknown[] = [];
    do {
      const limit = question.limit - page.length;
      const answer = await askFor('pages', { ...question, after, limit });
      page.push(...Object(answer['rows']));
      after = answer['scanned_to'];
    } while (after !== null && page.length < question.limit);
    expect(page.length).toBeLessThanOrEqual(question.limit);
    pages.push(page);
    if (page.length === question.limit) after = findSortKey(question.order, page.at(-1));
  } while (after !== null);
  return pages;
}

const queryNode =
  (node: string): Ask =>
  async (read, request) => {
    const answer = await ask(node, read, request);
    expect(answer['examined']).toBeLessThanOrEqual(mostExaminedPerCall);
    return answer;
  };

// Whether the last page is followed by an empty one depends on where the last call stopped.
const withoutEmpty = (pages: readonly (readonly unknown[])[]) => pages.filter((page) => page.length > 0);

async function expectSamePages(node: string, question: Question): Promise<void> {
  const [found, expected] = [await readPages(queryNode(node), question), await readPages(askModel, question)];
  expect(withoutEmpty(found)).toEqual(withoutEmpty(expected));
}

/** Counts the matching rows, in as many calls as necessary. */
async function countAll(askFor: Ask, filter: Filter): Promise<number> {
  let sum = 0;
  let after: unknown = null;
  do {
    const answer = await askFor('count', { filter, after });
    sum += Number(answer['count']);
    after = answer['scanned_to'];
  } while (after !== null);
  return sum;
}

describe('pages, counts and rows by id are the same as in the model, on the leader and on followers', () => {
  test('pages with any filter, order and size, in both directions', async () => {
    const questions = fc.record({
      node: fc.constantFrom(...replicated().names),
      order: orders,
      limit: fc.oneof(fc.integer({ min: 5, max: 60 }), fc.constant(1001)),
      filter: filters,
    });
    const property = fc.property(questions, async ({ node, ...request }) => {
      await expectSamePages(node, { ...request, descending: false, after: null });
      await expectSamePages(node, { ...request, descending: true, after: null });
    });
    await fc.assert(property, { numRuns: scaleCases(300, 75) });
  });

  test('pages after any row, existing or removed', async () => {
    const questions = fc.record({
      order: orders,
      descending: fc.boolean(),
      row: fc.tuple(id, text, text, salary),
    });
    const property = fc.property(questions, async ({ order, descending, row }) => {
      const request = { order, descending, after: findSortKey(order, row), limit: 100, filter: {} };
      await expectSamePages(leader, request);
    });
    await fc.assert(property, { numRuns: scaleCases(300, 75) });
  });

  test('counts with any filter', async () => {
    const questions = fc.record({ node: fc.constantFrom(...replicated().names), filter: filters });
    const property = fc.property(questions, async ({ node, filter }) => {
      expect(await countAll(queryNode(node), filter)).toBe(await countAll(askModel, filter));
    });
    await fc.assert(property, { numRuns: scaleCases(300, 75) });
  });

  test('several pages in one call', async () => {
    const request = fc.record({
      kind: fc.constant('page'),
      space: fc.constant('employees'),
      order: orders,
      descending: fc.boolean(),
      after: fc.constant(null),
      limit: fc.integer({ min: 1, max: 60 }),
      filter: filters,
    });
    const requests = fc.array(request, { minLength: 2, maxLength: 10 });
    const property = fc.property(requests, async (several) => {
      const batch = { op: 'read', reads: several, consistency: 'linearizable', timeout: 10 } as const;
      const { answers } = Object(await cluster().call(leader, 'records.pages', batch));
      // A call that runs out of time answers only the first pages.
      const expected = Object(model.call(batch, 0)).answers.slice(0, Math.max(1, answers.length));
      expect(answers).toMatchObject(expected.map(({ results }: Answer) => ({ results })));
    });
    await fc.assert(property, { numRuns: 100 });
  });

  test('employees by id', async () => {
    const ids = [...rows.slice(0, 50).map(([key]) => key), 401, 402, Number.MAX_SAFE_INTEGER];
    const expected = ids.map((key) => model.findRow('employees', key)).filter((row) => row !== null);
    for (const node of replicated().names) expect(await readRows(replicated(), node, ids)).toEqual(expected);
    expect(await readRows(cluster(), leader, [])).toEqual([]);
  });
});

/** Replaces the thread CPU clock of a node: each reading is greater than the last by this amount. */
async function letTimePass(node: string, secondsPerLook: number): Promise<void> {
  await cluster().evaluate(
    node,
    `local clock, passed = require('clock'), 0
     real_thread_time = real_thread_time or clock.thread
     local per_look = ...
     function clock.thread() passed = passed + per_look return passed end`,
    secondsPerLook,
  );
}

async function letTimePassAsItDoes(node: string): Promise<void> {
  await cluster().evaluate(node, `require('clock').thread = real_thread_time`);
}

describe('with many rows', () => {
  const many: readonly Row[] = Array.from({ length: 12_000 }, (_, index) => [
    1_000_000 + index,
    index % 1_000 === 0 ? `needle ${index}` : `straw ${index % 7}`,
    index % 2_000 === 1 ? 'Chief' : `Hay ${index % 10}`,
    10_000 + (index % 3_000),
  ]);
  const asked = { order: 'id', descending: false, after: null, limit: 21, filter: {} };

  beforeAll(async () => {
    await add(cluster(), leader, many);
    for (const row of many) model.space('employees').rows.set(row[0], row);
    // Calls also end at a CPU time limit. With this clock they never reach it, so the number of examined rows is constant.
    await letTimePass(leader, 1e-6);
  });
  afterAll(() => letTimePassAsItDoes(leader));

  test.each<[what: string, question: Partial<Question>, count: number, besides: number]>([
    ['the first page', {}, 21, 0],
    ['a page behind 11,000 rows', { after: [1_011_000] }, 21, 0],
    ['a page behind them by name', { order: 'name', after: ['straw 5', 1_005_000] }, 21, 0],
    ['a value, by id', { filter: { position: { eq: 'Chief' } } }, 6, 0],
    [
      'a value, by itself, downwards',
      { order: 'name', descending: true, filter: { name: { eq: 'straw 3' } } },
      21,
      0,
    ],
    ['two values, by id: one more of each', { filter: { position: { in: ['Hay 1', 'Hay 9'] } } }, 21, 2],
    [
      'two values that are far apart, by themselves',
      { order: 'salary', filter: { salary: { in: [10_000, 12_999] } } },
      8,
      0,
    ],
    [
      'a hundred values, by id',
      { filter: { salary: { in: Array.from({ length: 100 }, (_, n) => 10_000 + 29 * n) } } },
      21,
      100,
    ],
    [
      'the beginning of a text, by itself',
      { order: 'name', filter: { name: { starts_with: 'needle' } } },
      12,
      1,
    ],
    [
      'a range, by itself: one more beyond it',
      { order: 'salary', filter: { salary: { gte: 12_998, lt: 13_000 } } },
      8,
      1,
    ],
    [
      'two ranges',
      { order: 'salary', filter: { salary: { gte: 12_900 }, name: { eq: 'needle 5000' } } },
      0,
      2,
    ],
    [
      'few, by another order: one lookup more',
      { order: 'name', filter: { position: { eq: 'Chief' } } },
      6,
      1,
    ],
    ['few of a range, by another order', { filter: { salary: { gt: 12_990, lt: 13_000 } } }, 21, 16],
    [
      'few at the beginning of a text, by another order',
      { order: 'salary', filter: { name: { starts_with: 'needle' } } },
      12,
      1,
    ],
  ])('an index serves %s', async (_, question, count, besides) => {
    const answer = await ask(leader, 'pages', { ...asked, ...question });
    expect(answer['rows']).toHaveLength(count);
    expect(answer['examined']).toBeLessThanOrEqual(count + besides);
    const { rows: expected } = Object(askModel('pages', { ...asked, ...question }));
    expect(answer['rows']).toEqual(expected);
  });

  test.each(['id', 'name', 'position', 'salary'])(
    'a filter that no index serves is scanned in several calls, ordered by %s',
    async (order) => {
      for (const descending of [false, true]) {
        await expectSamePages(leader, {
          ...asked,
          order,
          descending,
          filter: { name: { contains: 'needle' } },
        });
      }
    },
  );

  test('one call examines 5,000 rows and returns its position', async () => {
    const answer = await ask(leader, 'pages', {
      ...asked,
      after: [999_999],
      filter: { name: { contains: 'x' } },
    });
    expect(answer).toMatchObject({ rows: [], scanned_to: [1_004_999], examined: 5_000 });
  });

  describe('a linearizable read is complete after one call', () => {
    const needles = { name: { contains: 'needle' }, salary: { lt: 12_000 } };

    test.each<[order: string, descending: boolean, after: unknown]>([
      ['id', false, [1_003_000]],
      ['id', true, [1_008_000]],
      ['salary', false, null],
      ['salary', true, null],
    ])('a page by %s, downwards: %s', async (order, descending, after) => {
      const question = { ...asked, order, descending, after, limit: 5, filter: needles };
      const { rows: expected } = Object(askModel('pages', question));
      expect(expected).toHaveLength(5);
      expect(await readLinearizably('pages', question)).toMatchObject({ rows: expected });
    });

    test('a count', async () => {
      const count = await countAll(askModel, needles);
      expect(await readLinearizably('count', { filter: needles })).toMatchObject({ count });
    });

    test('a page with an end position; no row after it is examined', async () => {
      const question = { ...asked, after: [999_999], filter: { name: { contains: 'absent' } } };
      const answer = await readLinearizably('pages', { ...question, before: [1_005_000] });
      expect(answer).toMatchObject({ rows: [] });
      expect(Object(answer).examined).toBeLessThanOrEqual(5_500);
      await expect(readLinearizably('pages', question)).resolves.toMatchObject({
        results: [],
        exceeded: 'rows',
        max: 10_000,
      });
    });
  });

  test.each<[what: string, filter: Filter, examined: number]>([
    ['all: the space can tell', {}, 0],
    ['a value', { position: { eq: 'Chief' } }, 6],
    ['a hundred values', { salary: { in: Array.from({ length: 100 }, (_, n) => 10_000 + 29 * n) } }, 400],
    ['few of a range', { salary: { gte: 12_990, lt: 13_000 } }, 41],
    ['few of many', { name: { starts_with: 'straw' }, position: { eq: 'Chief' } }, 6],
    ['few of two ranges', { name: { starts_with: 'straw' }, salary: { gte: 12_990, lt: 13_000 } }, 41],
  ])('a count examines no more than it must: %s', async (_, filter, examined) => {
    const answer = await ask(leader, 'count', { filter });
    expect(answer).toMatchObject({ count: await countAll(askModel, filter), scanned_to: null });
    expect(answer['examined']).toBeLessThanOrEqual(examined);
  });

  test('a count of many rows is the sum of several calls', async () => {
    expect(await countAll(queryNode(leader), { name: { starts_with: 'straw' } })).toBe(11_988);
    expect(
      await countAll(queryNode(leader), { salary: { gte: 10_001 }, position: { starts_with: 'Hay' } }),
    ).toBe(await countAll(askModel, { salary: { gte: 10_001 }, position: { starts_with: 'Hay' } }));
  });

  describe('when the CPU clock advances by 1 ms per reading', () => {
    beforeAll(() => letTimePass(leader, 1e-3));
    afterAll(() => letTimePass(leader, 1e-6));

    test('a call ends at its time limit and returns its position', async () => {
      const question = { ...asked, after: [999_999], filter: { name: { contains: 'x' } } };
      // Only the first look is certain: a slice with time left skips the next ones by the monotonic clock.
      await letTimePass(leader, 2.5e-3);
      const page = await ask(leader, 'pages', question);
      // A call with a filter looks at the clock after each row, and always examines one.
      expect(page).toMatchObject({
        rows: [],
        scanned_to: [1_000_000],
        examined: 1,
        moment: expect.any(String),
      });
      const count = await ask(leader, 'count', { filter: { name: { contains: 'straw' } } });
      expect(count['examined']).toBe(1);
      expect(count['scanned_to']).not.toBeNull();
    });

    test('a call for several pages returns as many of the first as its time allows', async () => {
      const several = Array.from({ length: 5 }, () => toNodeRead('pages', asked));
      const pagesIn = async () =>
        Object(await cluster().call(leader, 'records.pages', { op: 'read', reads: several })).answers;
      // A call has 3 ms, and a page reads the clock at least twice.
      await letTimePass(leader, 1.5e-3);
      expect(await pagesIn()).toHaveLength(1);
      await letTimePass(leader, 1e-6);
      expect(await pagesIn()).toHaveLength(5);
      await letTimePass(leader, 1e-3);
    });

    const hundred = Array.from({ length: 100 }, (_, n) => 10_000 + 29 * n);
    test.each<[what: string, question: Partial<Question>]>([
      ['a part of a text', { filter: { name: { contains: 'needle' } } }],
      ['a hundred values, by id', { filter: { salary: { in: hundred } } }],
      ['a hundred values, by id, downwards', { descending: true, filter: { salary: { in: hundred } } }],
      ['a hundred values, by themselves', { order: 'salary', filter: { salary: { in: hundred } } }],
      ['few, by another order', { order: 'name', filter: { position: { eq: 'Chief' } } }],
    ])('the pages are the same: %s', async (_, question) => {
      await expectSamePages(leader, { ...asked, ...question });
    });

    test('the counts are the same', async () => {
      for (const filter of [{ salary: { in: hundred } }, { name: { contains: '9' } }]) {
        expect(await countAll(queryNode(leader), filter)).toBe(await countAll(askModel, filter));
      }
    });
  });

  test('a filter list or an id list above the maximum length is rejected', async () => {
    const filter = { salary: { in: Array.from({ length: 1001 }, (_, n) => n) } };
    await expect(ask(leader, 'pages', { ...asked, filter })).rejects.toThrow(
      'a list of 1001 values in a filter: 1000 are the most',
    );
    await expect(
      readRows(
        cluster(),
        leader,
        Array.from({ length: 501 }, (_, n) => n),
      ),
    ).rejects.toThrow('a read of 501 ids: 500 are the most');
  });
});

const reader = (key: number, name: string): Row => [key, name, 'Reader', 1];

test('rows added or removed between two pages neither shift nor repeat rows on the next page', async () => {
  const page = (after: unknown) =>
    ask(leader, 'pages', {
      order: 'name',
      descending: false,
      limit: 2,
      filter: { position: { eq: 'Reader' } },
      after,
    });
  await add(cluster(), leader, [reader(5_000_001, 'b'), reader(5_000_002, 'd'), reader(5_000_003, 'f')]);
  const first = await page(null);
  expect(first).toMatchObject({
    rows: [reader(5_000_001, 'b'), reader(5_000_002, 'd')],
  });
  await add(cluster(), leader, [
    reader(5_000_004, 'a'),
    reader(5_000_005, 'd'),
    reader(5_000_000, 'd'),
    reader(5_000_006, 'e'),
  ]);
  await remove(cluster(), leader, 5_000_002);
  expect(await page(['d', 5_000_002])).toMatchObject({
    rows: [reader(5_000_005, 'd'), reader(5_000_006, 'e')],
  });
});
