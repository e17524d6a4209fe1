import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { startWithTokens, type Caller, type GatewayWithTokens } from '../../support/callers.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { salaries, withRows } from './typical-spaces.js';

/* A rule on the field of a salary, and rules between memtx and vinyl. */

const ofEmployee = { name: 'employee_id', type: 'unsigned', references: 'employees' };
const spaces = {
  ...withRows(salaries, {
    employees: [
      [1, 'ann', null, 900],
      [2, 'bob', 1, 500],
      [3, 'cid', 2, 300],
      [4, 'dan', 1, 400],
    ],
  }),
  reviews: {
    existing: true,
    is_sync: false,
    read: { employee: { login: { claim: 'sub' } } },
    write: true,
    fields: [{ name: 'id', type: 'unsigned' }, ofEmployee],
  },
  replies: {
    mutations: false,
    read: true,
    write: true,
    fields: [
      { name: 'id', type: 'unsigned' },
      { name: 'review_id', type: 'unsigned', references: 'reviews' },
    ],
  },
};

const operations = `
import { mutation, query, t } from 'employee-gateway';
const total = async (_args, db) => (await db.employees.find()).reduce((sum, { salary }) => sum + salary, 0);
export const ownTotal = query({ returns: t.int, permission: [] }, total);
export const allTotal = query({ returns: t.int, permission: [], rows: 'all' }, total);
const top = (_args, db) => db.employees.find({ filter: { salary: { gte: 500 } } });
export const ownTop = query({ returns: t.list(t.row('employees')), permission: [] }, top);
export const allTop = query({ returns: t.list(t.row('employees')), permission: [], rows: 'all' }, top);
export const reply = mutation(
  { args: { reviewId: t.string }, returns: t.boolean, writes: ['replies'], permission: [] },
  (args, db) => db.replies.add(args),
  () => true,
);`;

const cluster = useCluster({ names: ['a1'], adjust: withSettings({ spaces }) });
let gateway: GatewayWithTokens;
let bob: Caller;

beforeAll(async () => {
  await mkdir(join(cluster().directory, 'operations'));
  await writeFile(join(cluster().directory, 'operations/own.js'), operations);
  gateway = await startWithTokens(cluster());
  bob = await gateway.as({ sub: 'bob' });
  await waitFor(
    'the spaces are served',
    async () => (await bob.codesOf('{ employee(id: 1) { id } }')).length === 0,
  );
  await cluster().evaluate(
    'a1',
    `local s = box.schema.space.create('reviews', {engine = 'vinyl', format = {{'id', 'unsigned'}, {'employee_id', 'unsigned'}}})
    s:create_index('primary') s:create_index('employee', {parts = {'employee_id'}, unique = false})
    s:insert({1, 1}) s:insert({2, 2})`,
  );
  await waitFor(
    'reviews is served',
    async () => (await bob.codesOf('{ review(id: 1) { id } }')).length === 0,
  );
});
afterAll(() => gateway.stop());

const salariesOf = (...all: readonly (number | null)[]) => all.map((salary) => ({ salary }));

test('a token sees its own salary, and of those it manages; a permission sees and sets all', async () => {
  const list = '{ employees { nodes { salary } } }';
  expect(await bob.post(list)).toEqual({ data: { employees: { nodes: salariesOf(null, 500, 300, null) } } });
  const hr = await gateway.as({ sub: 'hr' }, 'salaries:read', 'salaries:write');
  expect(await hr.post(list)).toEqual({ data: { employees: { nodes: salariesOf(900, 500, 300, 400) } } });
  for (const request of [
    '{ employees(filter: { manager: { salary: { gt: 1 } } }) { totalCount } }',
    'mutation { updateEmployee(input: { id: 2, salary: 500 }) { bookmark } }',
    'mutation { removeEmployee(input: { id: 1, expected: { salary: 1 } }) { bookmark } }',
  ])
    expect(await bob.codesOf(request)).toEqual(['FORBIDDEN']);
  expect(await hr.codesOf('mutation { updateEmployee(input: { id: 2, salary: 500 }) { bookmark } }')).toEqual(
    [],
  );
});

test("an own operation has the fields of its caller; with rows: 'all' it reads all, and its rows still hide them", async () => {
  expect(await bob.post('{ ownTotal allTotal allTop { salary } }')).toEqual({
    data: { ownTotal: 800, allTotal: 2100, allTop: salariesOf(null, 500) },
  });
  expect(await bob.codesOf('{ ownTop { id } }')).toEqual(['FORBIDDEN']);
});

test('a rule and a reference lead from one engine to the other', async () => {
  expect(await bob.post('{ reviews { totalCount nodes { id } } review(id: 1) { id } }')).toEqual({
    data: { reviews: { totalCount: 1, nodes: [{ id: '2' }] }, review: null },
  });
  const codes = await bob.codesOf(`mutation {
    own: addReview(input: { id: 3, employeeId: 2 }) { bookmark }
    other: addReview(input: { id: 4, employeeId: 1 }) { bookmark }
    moved: updateReview(input: { id: 3, employeeId: 1 }) { bookmark }
    hidden: removeReview(input: { id: 1 }) { bookmark }
    toOwn: reply(reviewId: "2")
    toHidden: reply(reviewId: "1")
    removed: removeReview(input: { id: 3 }) { bookmark }
  }`);
  expect(codes).toEqual(['REVIEW_FORBIDDEN', 'REVIEW_FORBIDDEN', 'REVIEW_NOT_FOUND', 'REVIEW_NOT_FOUND']);
});

test('mutations: false leaves no generated mutation', async () => {
  expect(await bob.codesOf('mutation { addReply(input: { reviewId: 2 }) { bookmark } }')).toEqual([
    'GRAPHQL_VALIDATION_FAILED',
  ]);
});

test('a change of hidden fields is no event, and a related row that reveals a field ends the subscription', async () => {
  const { data } = await bob.post<{ employees: { changesCursor: string } }>(
    '{ employees { changesCursor } }',
  );
  const { events, ...subscription } = bob.subscribe(
    'subscription ($after: String) { employeeChanged(after: $after) { id employee { salary } previous { salary } } }',
    { after: data?.employees.changesCursor },
  );
  onTestFinished(() => subscription.stop());
  await cluster().evaluate(
    'a1',
    "local s = box.space.employees s:replace({4, 'dan', 1, 410}) s:replace({3, 'cid', 2, 310}) s:replace({3, 'cid', 1, 320})",
  );
  await waitFor('the events arrive', () => events.length === 2);
  await cluster().evaluate(
    'a1',
    "local s = box.space.employees s:replace({2, 'rob', 1, 500}) s:replace({1, 'bob', box.NULL, 900})",
  );
  await waitFor('the subscription ends', () => events.includes('CURSOR_EXPIRED'));
  expect(events.slice(0, 2)).toEqual([
    { id: '3', employee: { salary: 310 }, previous: { salary: 300 } },
    { id: '3', employee: { salary: null }, previous: { salary: 310 } },
  ]);
});
