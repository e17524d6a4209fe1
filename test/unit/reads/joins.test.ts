import { expect, test } from 'vitest';
import { FilterTooExpensiveError } from '../../../src/records/model/errors.js';
import { parseRows, type Row } from '../../../src/records/model/row.js';
import { findSpace, type Space } from '../../../src/records/model/space.js';
import { everyRow, createRowMatcher, flattenAnd, type RowFilter } from '../../../src/records/query/filter.js';
import { parseFilter } from '../../../src/records/query/parse-filter.js';
import { leaderMode } from '../../../src/records/query/read-mode.js';
import {
  createFirstRowsRead,
  type Read,
  type ReadKind,
  type ReadResults,
} from '../../../src/records/query/read.js';
import type { WriteStep } from '../../../src/records/query/write.js';
import { Join } from '../../../src/records/store/joins/join.js';
import { NodeReach } from '../../../src/records/store/joins/reach.js';
import { rewriteRulesForOneShard } from '../../../src/records/store/sharded/write-rules.js';
import { declare } from '../../support/spaces.js';

/* Which rows the gateway reads to test a relation. test/long/reads/music-shop has real nodes. */

const number = (name: string, keys = {}) => ({ name, type: 'unsigned', ...keys });
const spaces = declare({
  songs: { fields: [number('id'), number('year')] },
  sales: { sharding_key: ['id'], fields: [number('id'), number('song_id', { references: 'songs' })] },
});
const [songs, sales] = [findSpace('songs', spaces), findSpace('sales', spaces)];
const reach = new NodeReach(spaces, { isSelectOnly: false });

const rowsOf = (space: Space, length: number, valueOf: (id: number) => number) =>
  parseRows(
    space,
    Array.from({ length }, (_, at) => [at + 1, valueOf(at + 1)]),
  );

/** The year of a song is its id. The last sales have the first songs, two each. */
const stored = new Map([
  [songs, rowsOf(songs, 6_000, (id) => id)],
  [sales, rowsOf(sales, 12_000, (id) => 6_001 - Math.ceil(id / 2))],
]);

/** Serves reads in the order of the ids, and counts the rows that it sends. */
class Nodes {
  sent = 0;
  refuses = (_read: Read): boolean => false;

  read<Kind extends ReadKind>(read: Read<Kind>): Promise<ReadResults[Kind]>;
  async read(read: Read): Promise<ReadResults[ReadKind]> {
    const { space, filter, rule = everyRow } = read;
    const all = stored.get(space) ?? [];
    if (read.kind === 'row') return all[Number(read.id) - 1] ?? null;
    if (this.refuses(read))
      throw new FilterTooExpensiveError({ space: space.name, fields: [], can_index: true, is_order: false });
    const [matches, isVisible] = [createRowMatcher(space, filter), createRowMatcher(space, rule)];
    if (read.kind !== 'page') {
      const count = all.filter((row) => matches(row) && isVisible(row)).length;
      return read.kind === 'count' ? count : [{ by: [], count, sum: [], average: [], min: [], max: [] }];
    }
    const rows: Row[] = [];
    for (const row of all.slice(Number(read.after?.at(-1) ?? 0)))
      if (matches(row) && isVisible(row) && rows.push(row) === read.limit) break;
    this.sent += rows.length;
    return { rows, answeredBy: 'a1', position: null };
  }

  join(): Join {
    return new Join({
      reach,
      judge: () => async () => null,
      read: (read) => this.read(read),
      operation: { deadlineAt: Infinity },
      mode: leaderMode,
    });
  }
}

const salesWith = (filter: object) => ({
  space: sales,
  filter: parseFilter(sales, filter, spaces),
  mode: leaderMode,
});
const upTo = (lte: number) => ({ song: { year: { lte } } });
const firstIds = async (nodes: Nodes, filter: object) =>
  (await nodes.join().readPage(createFirstRowsRead(salesWith(filter), 3))).rows.map(({ id }) => id);

test('few rows look up their related rows, however many of those match', async () => {
  const nodes = new Nodes();
  expect(await nodes.join().count(salesWith({ id: { lte: 4 }, ...upTo(5_999) }))).toBe(2);
  expect(nodes.sent).toBe(5);
});

test('few related rows take the place of the relation', async () => {
  const nodes = new Nodes();
  expect(await nodes.join().count(salesWith({ not: upTo(30) }))).toBe(11_940);
  expect(nodes.sent).toBe(130);
});

test('if both sides need a scan, the join scans instead of failing', async () => {
  const nodes = new Nodes();
  nodes.refuses = ({ isTentative }) => isTentative === true;
  expect(await nodes.join().count(salesWith(upTo(30)))).toBe(60);
  // The songs are scanned once the sales were refused, and their ids take the place of the relation.
  expect(nodes.sent).toBe(30);
});

test('a lookup of ids does not list all related rows, even if a busy node refuses tentative reads', async () => {
  const nodes = new Nodes();
  nodes.refuses = ({ isTentative }) => isTentative === true;
  expect(await firstIds(nodes, { id: { in: [3, 4] }, ...upTo(5_999) })).toEqual([3, 4]);
  expect(nodes.sent).toBe(3);
});

test('a count uses the related rows as soon as all of them are listed', async () => {
  const nodes = new Nodes();
  expect(await nodes.join().count(salesWith(upTo(2_000)))).toBe(4_000);
  expect(nodes.sent).toBeLessThan(3_000);
});

/** Has as many songs as sales, and each song has its id as its year. Creates only the rows that it sends, and tests only ids. */
class LargeNodes extends Nodes {
  readonly #length: number;

  constructor(length: number) {
    super();
    this.#length = length;
  }

  override read<Kind extends ReadKind>(read: Read<Kind>): Promise<ReadResults[Kind]>;
  override async read(read: Read): Promise<ReadResults[ReadKind]> {
    const listed = flattenAnd(read.filter).flatMap((part) => (part['id'] ?? part['song_id'])?.['in'] ?? []);
    if (read.kind !== 'page') return listed.length;
    const after = Number(read.after?.at(-1) ?? 0);
    const following = Array.from(
      { length: Math.min(read.limit, this.#length - after) },
      (_, at) => after + at + 1,
    );
    const ids =
      listed.length > 0 ? listed.filter((id) => Number(id) > after).slice(0, read.limit) : following;
    this.sent += ids.length;
    return {
      rows: parseRows(
        read.space,
        ids.map((id) => [id, id]),
      ),
      answeredBy: 'a1',
      position: null,
    };
  }
}

const countSales = (nodes: Nodes) => nodes.join().count(salesWith(upTo(1e9)));

test('a join reads up to 250,000 rows of a space, and stops there', async () => {
  expect(await countSales(new LargeNodes(249_000))).toBe(249_000);

  const nodes = new LargeNodes(1e9);
  await expect(countSales(nodes)).rejects.toMatchObject({ details: { limit: 'relatedRows', max: 250_000 } });
  expect(nodes.sent).toBeLessThan(510_000);
});

test('a page ends when it is full', async () => {
  const nodes = new Nodes();
  expect(await firstIds(nodes, upTo(5_999))).toEqual([3, 4, 5]);
  expect(nodes.sent).toBeLessThan(300);
});

test('more related rows than a filter can list are used in parts, and the page has the first of all parts', async () => {
  const [forPage, forCount] = [new Nodes(), new Nodes()];
  const filter = { song: { or: [{ year: { lte: 1_100 } }, { year: { eq: 1_500 } }] } };
  expect(await firstIds(forPage, filter)).toEqual([9_001, 9_002, 9_801]);
  expect(await forCount.join().count(salesWith(filter))).toBe(2_202);
  expect(Math.max(forPage.sent, forCount.sent)).toBeLessThan(9_000);
});

test('inside or, that many are tested row by row', async () => {
  expect(await new Nodes().join().count(salesWith({ or: [upTo(1_100), { id: { in: [1, 12_000] } }] }))).toBe(
    2_201,
  );
});

test.each([30, 1_100, 5_000])('groups have each row once, with %i related rows', async (count) => {
  const grouping = { by: [], sum: [], min: [], max: [], offsets: [] };
  const join = new Nodes().join();
  expect(await join.readGroups({ ...salesWith(upTo(count)), kind: 'groups', grouping })).toMatchObject([
    { count: 2 * count },
  ]);
});

test.each([
  { side: sales, field: 'song_id' },
  { side: songs, field: 'id' },
])('if $side.name cannot be read alone, the other side leads', async ({ side, field }) => {
  const nodes = new Nodes();
  nodes.refuses = ({ space, filter }) => space === side && !JSON.stringify(filter).includes(`"${field}"`);
  expect(await nodes.join().count(salesWith(upTo(1_100)))).toBe(2_200);
});

test('if neither can, the refusal of the list is the result', async () => {
  const nodes = new Nodes();
  nodes.refuses = () => true;
  await expect(nodes.join().count(salesWith(upTo(1)))).rejects.toThrow('too many rows of sales');
});

test.each([upTo(6_000), { not: upTo(10) }])(
  'the rule %j of a write denies a row whose reference has changed since',
  async (given) => {
    const nodes = new Nodes();
    const step: WriteStep = { kind: 'remove', space: sales, path: 'input', id: 1, expected: {} };
    const rule: RowFilter = parseFilter(sales, given, spaces);
    const { write } = await rewriteRulesForOneShard({ read: {}, cases: [], write: [[rule]] }, [step], {
      spaces,
      reach,
      join: nodes.join(),
      store: nodes,
    });
    const matches = createRowMatcher(sales, write[0]?.[0] ?? everyRow);
    expect(
      parseRows(sales, [
        [1, 6_000],
        [1, 5],
        [1, 500],
      ]).map((row) => matches(row)),
    ).toEqual([true, false, false]);
  },
);
