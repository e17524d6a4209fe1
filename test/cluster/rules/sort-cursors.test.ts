import { afterAll, beforeAll, expect, test } from 'vitest';
import { decodeList } from '../../../src/records/query/cursor.js';
import { startWithTokens, type Caller, type GatewayWithTokens } from '../../support/callers.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { fieldsOf } from '../../support/existing-spaces.js';

/* The cursor of a page has the values by which its row is sorted. These must be values that the caller can read. */

const workers = {
  indexes: [
    ['grade', 'salary'],
    ['level', 'bonus'],
    ['login', 'age', 'salary'],
  ],
  fields: fieldsOf(
    'id:unsigned login:string grade:unsigned level:unsigned age:unsigned salary:unsigned bonus:unsigned',
    {
      salary: { permission: 'salaries:read', index: true },
      bonus: { read: { login: { claim: 'sub' } }, index: true },
    },
  ),
  rows: [
    [1, 'ann', 5, 6, 40, 9000, 900],
    [2, 'bob', 5, 6, 40, 7000, 700],
    [3, 'eve', 5, 6, 40, 8000, 800],
  ],
};
const cluster = useCluster({ names: ['a1'], adjust: withSettings({ spaces: { workers } }) });

let gateway: GatewayWithTokens;
let bob: Caller;
beforeAll(async () => {
  gateway = await startWithTokens(cluster());
  bob = await gateway.as({ sub: 'bob' });
});
afterAll(() => gateway.stop());

/** Reads a list row by row, and resolves to the sort key in each cursor. */
async function readSortKeys(caller: Caller, list: string, after: string | null = null): Promise<unknown[]> {
  const { data, errors } = await caller.post<{ workers: { pageInfo: { endCursor: string | null } } }>(
    `query ($after: String) { workers(first: 1, after: $after, ${list}) { pageInfo { endCursor } } }`,
    { after },
  );
  expect(errors).toBeUndefined();
  const cursor = data?.workers.pageInfo.endCursor ?? null;
  return cursor === null ? [] : [decodeList(cursor).slice(2), ...(await readSortKeys(caller, list, cursor))];
}

test('an order needs the permission of its field', async () => {
  const query = '{ workers(orderBy: { field: SALARY }) { pageInfo { endCursor } } }';
  expect(await bob.codesOf(query)).toEqual(['FORBIDDEN']);
});

test('a cursor has null for a value that a rule hides, also if the value only breaks ties', async () => {
  expect(await readSortKeys(bob, 'orderBy: { field: BONUS }')).toEqual([
    [null, 1],
    [null, 3],
    [700, 2],
  ]);
  expect(await readSortKeys(bob, 'orderBy: { field: LEVEL }')).toEqual([
    [6, null, 1],
    [6, null, 3],
    [6, 700, 2],
  ]);
});

test('a private field of an index breaks ties only for callers with its permission', async () => {
  expect(await readSortKeys(bob, 'orderBy: { field: GRADE }')).toEqual([
    [5, 1],
    [5, 2],
    [5, 3],
  ]);
  expect(await readSortKeys(bob, 'orderBy: { field: AGE }')).toEqual([
    [40, 1],
    [40, 2],
    [40, 3],
  ]);
  expect(await readSortKeys(bob, 'orderBy: { field: AGE }, filter: { login: { eq: "ann" } }')).toEqual([
    [40, 1],
  ]);

  const clerk = await gateway.as({ sub: 'cem' }, 'salaries:read');
  expect(await readSortKeys(clerk, 'orderBy: { field: GRADE }')).toEqual([
    [5, 7000, 2],
    [5, 8000, 3],
    [5, 9000, 1],
  ]);
});
