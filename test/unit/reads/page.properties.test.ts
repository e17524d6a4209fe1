import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { seed } from '../../support/setup/seed.js';
import { readConnection } from '../../../src/records/api/connection.js';
import { parsePageRequest, type PageArgs } from '../../../src/records/api/page.js';
import { compareValues, FakeRecords, type Row } from '../../support/fakes/fake-records.js';
import { FakeReplicaSet } from '../../support/fakes/fake-replica-set.js';
import { ManualClock } from '../../support/fakes/manual-clock.js';
import { leaderMode } from '../../support/read-modes.js';
import { storesOn } from '../../support/store.js';
import { spaceWith } from '../spaces/declared.js';

/*
 * For any data, filter, order, page size and number of rows that a node examines at once: all pages together are one sorted list.
 * There are few distinct values, so that equal ones and empty pages are common. Some are beyond the first plane of Unicode, where UTF-8
 * and UTF-16 sort differently.
 */
const things = spaceWith(
  { name: 'name', type: 'string', index: true },
  { name: 'size', type: 'unsigned', index: true, is_nullable: true },
  { name: 'colour', type: 'string', index: true, is_nullable: true },
);
const names = things.fields.map(({ name }) => name);

const text = fc.constantFrom('a', 'b', 'ab', 'ba', 'Z', '\u{ff5e}', '\u{1f4bc}');
const size = fc.integer({ min: 0, max: 4 });
const rows = fc.uniqueArray(
  fc.tuple(fc.integer({ min: 1, max: 40 }), text, fc.option(size), fc.option(text)),
  { selector: ([id]) => id, maxLength: 25 },
);
const textTests = { eq: text, in: fc.array(text, { maxLength: 3 }), startsWith: text, contains: text };
const sizeTests = {
  eq: size,
  in: fc.array(size, { maxLength: 3 }),
  gt: size,
  gte: size,
  lt: size,
  lte: size,
};
const isNull = fc.boolean();
const filtersOfOneTest = Object.entries({
  name: textTests,
  size: { ...sizeTests, isNull },
  colour: { ...textTests, isNull },
}).flatMap(([field, own]) =>
  Object.entries<fc.Arbitrary<unknown>>(own).map(([name, argument]) =>
    argument.map((value) => ({ [field]: { [name]: value } })),
  ),
);
// Two tests at most: with more, no row is left.
const filters = fc
  .array(fc.oneof(...filtersOfOneTest), { maxLength: 2 })
  .map(([one, other]): Record<string, object> => ({ ...one, ...other }));
const orders = fc.record({
  field: fc.constantFrom('ID', 'NAME', 'SIZE', 'COLOUR'),
  direction: fc.constantFrom('ASC', 'DESC'),
});

function passes(value: Row[number], tests: object): boolean {
  return Object.entries(tests).every(([name, wanted]) => {
    if (name === 'isNull') return (value === null) === wanted;
    if (value === null) return false;
    switch (name) {
      case 'eq':
        return value === wanted;
      case 'in':
        return wanted.includes(value);
      case 'startsWith':
        return String(value).startsWith(wanted);
      case 'contains':
        return String(value).includes(wanted);
      case 'gt':
        return value > wanted;
      case 'gte':
        return value >= wanted;
      case 'lt':
        return value < wanted;
      default:
        return value <= wanted;
    }
  });
}

function expectedIds(all: readonly Row[], { filter, orderBy }: PageArgs): readonly number[] {
  const column = names.indexOf(orderBy?.field.toLowerCase() ?? 'id');
  const ids = all
    .filter((row) =>
      Object.entries(filter ?? {}).every(([field, tests]) =>
        passes(row[names.indexOf(field)] ?? null, tests),
      ),
    )
    .toSorted((a, b) => compareValues(a[column] ?? null, b[column] ?? null) || Number(a[0]) - Number(b[0]))
    .map(([id]) => Number(id));
  return orderBy?.direction === 'DESC' ? ids.toReversed() : ids;
}

function readerOf(all: readonly Row[], examinedPerCall = 500) {
  const clock = new ManualClock();
  const records = new FakeRecords([things], { things: all });
  records.examinedPerCall = examinedPerCall;
  const open = storesOn(new FakeReplicaSet(clock, records), clock);
  return (args: PageArgs) =>
    readConnection(parsePageRequest(things, args), open({ deadlineAt: clock.now() + 1 }), leaderMode);
}

const pageSize = fc.integer({ min: 1, max: 7 });

test.each([0, 1, 2, 3])(
  'all pages forwards, and all pages backwards, are the sorted list: %i',
  async (part) => {
    const world = fc.record({
      all: rows,
      list: fc.record({ filter: filters, orderBy: orders }),
      size: pageSize,
      examinedPerCall: fc.integer({ min: 1, max: 9 }),
    });
    let withRows = 0;
    await fc.assert(
      fc.property(world, async ({ all, list, size: first, examinedPerCall }) => {
        const read = readerOf(all, examinedPerCall);
        const expected = expectedIds(all, list);
        if (expected.length > 1) withRows += 1;

        const forwards: number[] = [];
        for (let after: string | null = null, hasNext = true; hasNext;) {
          const page: Awaited<ReturnType<typeof read>> = await read({ ...list, first, after });
          expect(await page.pageInfo.hasPreviousPage()).toBe(forwards.length > 0);
          expect(await page.totalCount()).toBe(expected.length);
          forwards.push(...page.nodes.map(({ id }) => Number(id)));
          hasNext = await page.pageInfo.hasNextPage();
          expect(hasNext).toBe(forwards.length < expected.length);
          after = page.pageInfo.endCursor;
        }
        expect(forwards).toEqual(expected);

        const backwards: number[] = [];
        for (let before: string | null = null, hasPrevious = true; hasPrevious;) {
          const page: Awaited<ReturnType<typeof read>> = await read({ ...list, last: first, before });
          expect(await page.pageInfo.hasNextPage()).toBe(backwards.length > 0);
          backwards.unshift(...page.nodes.map(({ id }) => Number(id)));
          hasPrevious = await page.pageInfo.hasPreviousPage();
          before = page.pageInfo.startCursor;
        }
        expect(backwards).toEqual(expected);
      }),
      { numRuns: 75, seed: seed + part },
    );
    expect(withRows).toBeGreaterThan(25);
  },
);

test('a page between any two cursors is the slice between them', async () => {
  const world = fc.record({ all: rows, orderBy: orders, size: pageSize, cut: fc.tuple(fc.nat(), fc.nat()) });
  await fc.assert(
    fc.property(world, async ({ all, orderBy, size: first, cut }) => {
      fc.pre(all.length > 0);
      const read = readerOf(all);
      const whole = (await read({ first: 200, orderBy })).edges();
      const [a, b] = [cut[0] % all.length, cut[1] % all.length];
      const bounds = { orderBy, after: whole[a]?.cursor ?? '', before: whole[b]?.cursor ?? '' };
      const between = whole.slice(a + 1, Math.max(a + 1, b)).map(({ node }) => node.id);

      const head = await read({ ...bounds, first });
      expect(head.nodes.map(({ id }) => id)).toEqual(between.slice(0, first));
      expect(await head.pageInfo.hasNextPage()).toBe(between.length > first);

      const tail = await read({ ...bounds, last: first });
      expect(tail.nodes.map(({ id }) => id)).toEqual(between.slice(-first));
      expect(await tail.pageInfo.hasPreviousPage()).toBe(between.length > first);
    }),
    { numRuns: 300 },
  );
});
