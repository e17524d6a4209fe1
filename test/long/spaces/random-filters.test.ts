import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { useCluster } from '../../support/cluster.js';
import { type TestGateway, startGateway } from '../../support/gateway.js';
import { insertRows } from '../../support/insert-rows.js';

/* Filters and orders from GraphQL to real nodes, compared with predicates over the same rows. */

const teams = ['a', 'b:1', 'c', 'd'].map((code, at) => ({ id: code, floor: at % 3 || null }));
const seats = Array.from({ length: 24 }, (_, at) => {
  const [room, place] = [`r${at % 3}`, at >> 1];
  const team = at % 4 === 3 ? undefined : teams[at % 4];
  return { id: `${room}:${place}`, room, place, size: at % 5 || null, zone: 1, height: at % 2, team };
});
type Seat = (typeof seats)[number];

const number = (name: string, keys = {}) => ({ name, type: 'unsigned', ...keys });
const cluster = useCluster({
  names: ['instance001'],
  adjust: (config) =>
    void Object.assign(Object(config['roles_cfg'])['roles.records'].spaces, {
      teams: {
        fields: [{ name: 'code', type: 'string' }, number('floor', { is_nullable: true })],
        rows: teams.map(({ id, floor }) => [id, floor]),
      },
      seats: {
        key: ['room', 'place'],
        indexes: [['zone', 'height']],
        fields: [
          { name: 'room', type: 'string' },
          number('place'),
          number('size', { is_nullable: true, index: true }),
          number('zone'),
          number('height'),
          { name: 'team_id', type: 'string', is_nullable: true, references: 'teams' },
        ],
        rows: seats.map(({ room, place, size, zone, height, team }) => [
          room,
          place,
          size,
          zone,
          height,
          team?.id ?? null,
        ]),
      },
      ticks: {
        fields: [
          number('id'),
          number('kind', { index: true }),
          number('rank', { index: true }),
          number('level'),
        ],
      },
    }),
});
let gateway: TestGateway;
beforeAll(async () => {
  gateway = await startGateway(cluster());
});
afterAll(() => gateway?.stop());

const ask = async (query: string, variables = {}) => Object(await gateway.ask(query, variables));

type Case = readonly [filter: object, matches: (seat: Seat) => boolean];

const conditions = fc.constantFrom<Case>(
  [{}, () => true],
  [{ size: { ne: 2 } }, ({ size }) => size !== 2],
  [{ size: { eq: 3 } }, ({ size }) => size === 3],
  [{ size: { in: [1, 3] } }, ({ size }) => size === 1 || size === 3],
  [{ size: { isNull: true } }, ({ size }) => size === null],
  [{ size: { gt: 1 }, height: { eq: 0 } }, ({ size, height }) => Number(size) > 1 && height === 0],
  [{ room: { gte: 'r1' } }, ({ room }) => room >= 'r1'],
  [{ id: { in: ['r0:0', 'r1:2', 'x:1'] } }, ({ id }) => id === 'r0:0' || id === 'r1:2'],
  [{ id: { ne: 'r0:0' } }, ({ id }) => id !== 'r0:0'],
  [{ team: {} }, ({ team }) => team !== undefined],
  [{ team: { id: { gte: 'b:1' } } }, ({ team }) => team !== undefined && team.id !== 'a'],
  [{ team: { floor: { ne: 1 } } }, ({ team }) => team !== undefined && team.floor !== 1],
  [{ team: { seats: { id: { eq: 'r0:0' }, team: {} } } }, ({ team }) => team?.id === 'a'],
);

function filtersUpTo(depth: number): fc.Arbitrary<Case> {
  if (depth === 0) return conditions;
  const inner = filtersUpTo(depth - 1);
  const lists = fc.array(inner, { maxLength: 3 });
  return fc.oneof(
    conditions,
    inner.map(([not, matches]): Case => [{ not }, (seat) => !matches(seat)]),
    lists.map((all): Case => [{ and: all.map(([one]) => one) }, (seat) => all.every(([, has]) => has(seat))]),
    lists.map((all): Case => [{ or: all.map(([one]) => one) }, (seat) => all.some(([, has]) => has(seat))]),
  );
}

const ranks = {
  ID: ({ room, place }: Seat) => 100 * Number(room[1]) + place,
  ROOM: ({ room }: Seat) => Number(room[1]),
  SIZE: ({ size }: Seat) => size ?? -1,
  HEIGHT: ({ height }: Seat) => height,
};
const orders = fc.uniqueArray(
  fc.record({
    field: fc.constantFrom('ID', 'ROOM', 'SIZE', 'HEIGHT'),
    direction: fc.constantFrom('ASC', 'DESC'),
  }),
  { selector: ({ field }) => field, minLength: 1, maxLength: 4 },
);

async function walk(from: 'first' | 'last', variables: object) {
  const [bound, info] =
    from === 'first'
      ? ['after', 'more: hasNextPage next: endCursor']
      : ['before', 'more: hasPreviousPage next: startCursor'];
  const query = `query ($filter: SeatFilter, $orderBy: SeatOrder, $next: String) {
    seats(${from}: 5, ${bound}: $next, filter: $filter, orderBy: $orderBy) { nodes { id } totalCount pageInfo { ${info} } } }`;
  const ids: string[] = [];
  for (let next = null; ;) {
    const data = await ask(query, { ...variables, next });
    const { nodes, totalCount, pageInfo } = data.seats;
    ids[from === 'first' ? 'push' : 'unshift'](...nodes.map(({ id }: Seat) => id));
    if (!pageInfo.more || ids.length > seats.length) return { ids, totalCount };
    next = pageInfo.next;
  }
}

test('pages have each matching row once, in the order, from either end', async () => {
  const ends = fc.constantFrom('first', 'last');
  await fc.assert(
    fc.property(filtersUpTo(3), orders, ends, async ([given, matches], steps, from) => {
      const all = [...steps, { ...steps[0], field: 'ID' } as const];
      const compare = (a: Seat, b: Seat): number =>
        all.reduce(
          (found, { field, direction }) =>
            found || (direction === 'ASC' ? 1 : -1) * (ranks[field](a) - ranks[field](b)),
          0,
        );
      const ids = seats
        .filter(matches)
        .toSorted(compare)
        .map(({ id }) => id);
      const filter = steps[0]?.field === 'HEIGHT' ? { and: [{ zone: { eq: 1 } }, given] } : given;
      const orderBy = steps.reduceRight<object | null>((thenBy, step) => ({ ...step, thenBy }), null);
      expect(await walk(from, { filter, orderBy })).toEqual({ ids, totalCount: ids.length });
    }),
    { numRuns: 60 },
  );
});

test('the nodes accept the largest filter of the gateway', async () => {
  const ids = Array.from({ length: 100 }, (_, place) => `r0:${place}`);
  const filter = { or: Array.from({ length: 10 }, () => ({ id: { in: ids } })) };
  expect(await walk('first', { filter })).toMatchObject({ totalCount: 8 });
});

const list = (args: string) => ask(`{ ticks(${args}) { totalCount nodes { id } } }`);

test('a filter or an order without an index scans all rows', async () => {
  await insertRows(cluster(), { space: 'ticks', first: 1, last: 30_000, row: `{id, 1, id % 2, 1}` });
  expect((await list('filter: {or: [{kind: {eq: 2}}, {level: {eq: 2}}]}')).ticks.totalCount).toBe(0);
  expect((await list('filter: {level: {eq: 2}}')).ticks.totalCount).toBe(0);
  expect((await list('filter: {id: {gt: 10}, kind: {ne: 2}}')).ticks.totalCount).toBe(29_990);
  const sorted = list('orderBy: {field: KIND, thenBy: {field: RANK, direction: DESC}}');
  expect((await sorted).ticks.nodes).toHaveLength(20);
});
