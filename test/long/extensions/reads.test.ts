import { copyFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { packageRoot } from '../../../src/base/package-root.js';
import { writeOperations } from '../../../tools/testkit/private-config.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { startWithTokens, type Caller, type GatewayWithTokens } from '../../support/callers.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { insertRows } from '../../support/insert-rows.js';
import {
  buildOperations,
  registerScript,
  runScript,
  type Script,
  type Values,
} from './own-writes/scripts.js';

const key = { name: 'id', type: 'unsigned' };
const spaces = {
  teams: { fields: [key, { name: 'title', type: 'string' }] },
  employees: {
    fields: [
      key,
      { name: 'name', type: 'string' },
      { name: 'position', type: 'string', index: true, collation: 'unicode_ci' },
      { name: 'salary', type: 'unsigned', index: true, permission: 'salaries:read' },
      { name: 'team_id', type: 'unsigned', references: 'teams' },
    ],
  },
  orders: {
    fields: [
      key,
      { name: 'placed_at', type: 'datetime', is_nullable: true, renamed_from: 'made_at' },
      { name: 'total', type: 'decimal' },
      { name: 'items', type: 'integer' },
    ],
  },
};
type Code = Script<keyof typeof spaces>;

const queries = `
import { field, query } from 'employee-gateway';
const reading = { args: declaration.args, returns: declaration.returns, permission: [] };
export const read = query(reading, run);
export const priced = query({ ...reading, cost: 600 }, run);
const returns = t.list(t.row('employees'));
export const listed = query({ ...reading, returns }, run);
export const changed = mutation({ ...declaration, returns }, run);
export const staff = field('teams', { ...reading, returns }, (teams, args, db) => teams.map(() => run(args, db)));
`;

const cluster = useCluster({ names: ['only'], adjust: withSettings({ spaces, isolation: 'serializable' }) });
let gateway: GatewayWithTokens;
let ann: Caller;
const run = (code: Code, mutation = 'serializable') => runScript(ann, code, { mutation });
const toField = (code: Code, name = 'read') => `${name}(script: "${registerScript(code)}")`;
const times = <T>(length: number, create: (index: number) => T): T[] =>
  Array.from({ length }, (_, index) => create(index));

/** Resolves to the result of a custom query, or to the name of the limit that it exceeds. */
async function read(code: Code, name = 'read'): Promise<unknown> {
  const { data, errors: [error] = [] } = await ann.post(`{ ${toField(code, name)} }`);
  return error === undefined ? data?.[name] : (error.extensions['limit'] ?? error.message);
}

beforeAll(async () => {
  const { path } = cluster().definition;
  await writeOperations(path, buildOperations(spaces) + queries);
  await copyFile(
    join(packageRoot, 'examples/operations/salaries.ts'),
    join(path, '../operations/salaries.ts'),
  );
  await waitForSchema(cluster());
  await insertRows(cluster(), { space: 'teams', first: 1, last: 100, row: `{id, 'Team'}` });
  const row = `{id, 'Person ' .. id, id % 5 == 0 and 'Developer' or 'Clerk', 10 * id, 1 + id % 100}`;
  await insertRows(cluster(), { space: 'employees', first: 1, last: 5_000, row });
  gateway = await startWithTokens(cluster(), { REQUEST_TIMEOUT_MS: '30000' });
  ann = await gateway.as({ sub: 'ann' }, 'salaries:read');
});
afterAll(() => gateway?.stop());

const readPages =
  (count: number): Code =>
  async (db) =>
    (await Promise.all(times(count, () => db.employees.find({ first: 1_000 })))).length;
const unknownName = (index: number) => ({ name: { eq: `Nobody ${index}` } });

describe('without a declared cost', () => {
  test('a mutation makes thousands of cheap reads', async () => {
    const result = await run(async ({ employees }) => {
      const rows = await Promise.all(times(3_000, (index) => employees.get(index + 1)));
      const counts = await Promise.all(times(10, (index) => employees.count({ teamId: { eq: index + 1 } })));
      let found = 0;
      for (const row of rows.slice(0, 1_000))
        found += (await employees.find({ filter: { salary: { eq: row?.['salary'] } } })).length;
      return [found, counts];
    });
    expect(result).toEqual([1_000, times(10, () => 50)]);
  });

  test('a serializable mutation makes as many reads as a query', async () => {
    const count = await run(
      async (db) => (await Promise.all(times(20_000, (index) => db.employees.get(index + 1)))).length,
    );
    expect(count).toBe(20_000);
  });

  test('a loop that starts a million reads ends at the limit', async () => {
    let started = 0;
    const result = await run((db) => Promise.all(times(1_000_000, () => db.teams.get(++started))));
    expect(result).toMatch(/^LIMIT_EXCEEDED: .* more than 50000 rows/);
    expect(started).toBe(50_001);
  });

  test('scans of uncommitted rows stop at the limit of examined rows', async () => {
    const result = await run(async ({ employees }) => {
      await employees.update(1, { name: 'Renamed' });
      const scanning = times(3_000, (index) => employees.count(unknownName(index)));
      await Promise.all(scanning);
    }, 'unisolated');
    expect(result).toMatch(/^LIMIT_EXCEEDED: .* examine more than 1000000 rows/);
  });

  test('thousands of concurrent scans stop at the limit of examined rows', async () => {
    let finished = 0;
    const result = await read((db) =>
      Promise.all(times(3_000, (index) => db.employees.count(unknownName(index)).then(() => finished++))),
    );
    expect(result).toBe('examinedRows');
    // Each scan examines 5,000 rows. If all had started together, none would have finished.
    expect(finished).toBeGreaterThan(150);
    expect(finished).toBeLessThanOrEqual(200);
  });

  test('the scans of a live query count', async () => {
    const field = toField((db) => Promise.all(times(300, (index) => db.employees.count(unknownName(index)))));
    const live = ann.subscribe(`query @live { ${field} }`);
    onTestFinished(() => live.stop());
    await waitFor('the first result', () => live.events.length > 0);
    expect(live.events[0]).toBe('LIMIT_EXCEEDED');
  });

  test('aliases share the limit of returned rows, which a declared cost replaces', async () => {
    expect(await read(readPages(30))).toBe(30);
    const { errors } = await ann.post(`{ a: ${toField(readPages(30))} b: ${toField(readPages(30))} }`);
    expect(errors?.[0]?.extensions).toMatchObject({ limit: 'returnedRows', max: 50_000 });
    expect(await read(readPages(60), 'priced')).toBe(60);
    expect(await read((db) => Promise.all(times(7, () => db.teams.count())), 'priced')).toBe('readCost');
  });

  test('a read that waits for its turn does not see later writes', async () => {
    const result = await run(({ teams }) => {
      const count = () => teams.count({ title: { eq: 'Renamed' } });
      const before = times(10, count);
      void teams.update(1, { title: 'Renamed' });
      return Promise.all([...before, count()]);
    });
    expect(result).toEqual([...times(10, () => 0), 1]);
  });
});

test('find returns 1,000 rows at most', async () => {
  expect(await read((db) => db.employees.find())).toBe('foundRows');
  expect(await read((db) => db.employees.find({ first: 1_001 }))).toBe(
    'read was refused: first must be from 1 to 1000',
  );
});

const findTooMany: Code = (db) => db.employees.find({ first: 203 });
const addAndFindTooMany: Code = (db) => db.teams.add({ title: 'Long' }).then(() => findTooMany(db));

test.each([
  ['a query', `{ ${toField(findTooMany, 'listed')} { id } }`],
  ['a computed field', `{ team(id: 1) { ${toField(findTooMany, 'staff')} { id } } }`],
  ['a mutation', `mutation { ${toField(addAndFindTooMany, 'changed')} { id } }`],
])('a list beyond its max is no internal error in %s', async (_name, query) => {
  const { errors } = await ann.post(query);
  expect(errors?.[0]?.extensions).toEqual({ code: 'LIMIT_EXCEEDED', limit: 'listItems', max: 200 });
  expect(await read((db) => db.teams.count({ title: { eq: 'Long' } }))).toBe(0);
});

test('a transaction does not scan for 1,000 rows if another index finds the few matches', async () => {
  const filter = { position: { eq: 'Clerk' }, salary: { gte: 10, lte: 20 } };
  const result = await run((db) =>
    Promise.all(times(15, async () => (await db.employees.find({ filter })).length)),
  );
  expect(result).toEqual(times(15, () => 2));
});

test('the example raises 1,000 salaries once', async () => {
  const raise =
    'mutation { raiseSalaries(position: "Developer", percent: 10, idempotencyKey: "raise") { id name position salary team { title } } }';
  const response = await ann.post(raise);
  expect(response.errors).toBeUndefined();
  expect(response.data).toMatchObject({
    raiseSalaries: times(1_000, (index) => ({ salary: 55 * (index + 1) })),
  });
  expect(await ann.post(raise)).toEqual(response);
});

test('a page of 100 rows with two counts each passes the default cost', async () => {
  const { data } = await ann.post(`{ teams(first: 100) { totalCount nodes {
    id title employees { totalCount } paid: employees(filter: { salary: { gt: 0 } }) { totalCount } } } }`);
  const nodes = times(100, () => ({ employees: { totalCount: 50 }, paid: { totalCount: 50 } }));
  expect(data).toMatchObject({ teams: { nodes } });
});

const groups = (options: Values) => run((db) => db.orders.groups(options));

describe('groups', () => {
  beforeAll(async () => {
    await run(async ({ orders }) => {
      await orders.add({ placedAt: '2026-01-10T10:00:00Z', total: '1.5', items: 1 });
      await orders.add({ placedAt: '2026-01-31T23:30:00Z', total: '2.25', items: 2 });
      await orders.add({ placedAt: '2026-02-10T10:00:00Z', total: '4', items: 5 });
      await orders.add({ total: '9', items: 1 });
    });
  });

  test('have the results of GraphQL', async () => {
    const { data } = await ann.post(`{ orders {
      groups(by: [PLACED_AT_MONTH, PLACED_AT_YEAR], timeZone: "Europe/Berlin", orderBy: { count: true, direction: DESC, thenBy: { max: TOTAL } }) {
        by { placedAtMonth placedAtYear } count sum { items } average { items total } min { total } max { items } } } }`);
    const result = await groups({
      by: ['placedAtMonth', 'placedAtYear'],
      timeZone: 'Europe/Berlin',
      sum: ['items'],
      average: ['items', 'total'],
      min: ['placedAt', 'total'],
      max: ['items'],
      orderBy: { count: true },
      descending: true,
      thenBy: [{ max: 'total' }],
    });
    expect({ orders: { groups: result } }).toMatchObject(data ?? { hasData: true });
    expect(result).toHaveProperty('0.min.placedAt', '2026-01-31T23:30:00Z');
    expect(result).toMatchObject(
      ['2026-02', '2026-01', null].map((placedAtMonth) => ({ by: { placedAtMonth } })),
    );
  });

  test('have hours, weeks and quarters', async () => {
    const by = ['placedAtHour', 'placedAtWeek', 'placedAtQuarter'];
    const filter = { placedAt: { eq: '2026-01-31T23:30:00Z' } };
    expect(await groups({ filter, by, timeZone: 'Asia/Kolkata' })).toMatchObject([
      {
        by: {
          placedAtHour: '2026-02-01T05:00:00+05:30',
          placedAtWeek: '2026-W05',
          placedAtQuarter: '2026-Q1',
        },
      },
    ]);
  });

  test('have pages, and periods of a former name', async () => {
    expect(await groups({ by: ['madeAtDay'], descending: true, offset: 1, first: 1 })).toEqual([
      { by: { madeAtDay: '2026-01-31' }, count: 1, sum: {} },
    ]);
  });

  test('are all returned without first', async () => {
    expect(await read(async (db) => (await db.employees.groups({ by: ['name'] })).length)).toBe(5_000);
  });

  test('do not see what is written while their time zone is loaded', async () => {
    const result = await run(({ orders }) => {
      const options = { filter: { items: { eq: 7 } }, by: ['placedAtYear'], timeZone: 'Asia/Tokyo' };
      const before = orders.groups(options);
      void orders.add({ placedAt: '2026-12-31T20:00:00Z', total: '1', items: 7 });
      return Promise.all([before, orders.groups(options)]);
    });
    expect(result).toEqual([[], [{ by: { placedAtYear: 2027 }, count: 1, sum: {} }]]);
  });

  test.each([
    [{ timeZone: 'Mars' }, 'timeZone must be a name'],
    [{ first: 0 }, 'first must be from 1'],
    [{ offset: 0.5 }, 'must be integers'],
    [{ by: ['totalMonth'] }, 'totalMonth is not a known field to group by'],
    [{ orderBy: 'count' }, 'option of orderBy'],
    [{ orderBy: { sum: 'placedAt' } }, 'placedAt is not a known number'],
    [{ orderBy: { by: 'items' } }, 'must be one of the fields in the argument by'],
    [{ thenBy: [{ count: true }] }, 'needs orderBy'],
  ])('refuse %j', async (options, message) => {
    expect(await read((db) => db.orders.groups(options).catch(String))).toContain(message);
  });
});
