import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { writeOperations } from '../../../tools/testkit/private-config.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { run } from '../../support/adopted.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { startGateway, type TestGateway } from '../../support/gateway.js';
import { probeSource, TaskProbe } from '../../support/task-probe.js';
import { isKindIdle, setClockOffset } from './project.js';

/* How imports, undos and releases meet tasks with `on`, and expiry. */

const spaces = {
  users: { fields: fieldsOf('id:unsigned name:string is_welcomed:boolean?') },
  mails: { fields: fieldsOf('id:unsigned user_id:unsigned', { user_id: { references: 'users' } }) },
  orders: {
    fields: fieldsOf('id:unsigned state:string total:number', { state: { values: ['NEW', 'LOST'] } }),
  },
  carts: { expires: 'ends_at', fields: fieldsOf('id:unsigned ends_at:datetime?') },
  items: {
    fields: fieldsOf('id:unsigned cart_id:unsigned', {
      cart_id: { references: 'carts', on_remove: 'cascade' },
    }),
  },
};
const operations = `
import { t, task } from 'employee-gateway';
${probeSource}
export const welcome = task({ on: { space: 'users', kinds: ['ADDED'] }, writes: ['users', 'mails'] }, async ({ after }, db, run) => {
  await probe('welcome', after, run);
  db.users.update(after.id, { isWelcomed: true });
  db.mails.add({ userId: after.id });
});
export const signUp = task({ args: { id: t.id }, writes: ['users'] }, ({ id }, db) => void db.users.add({ id, name: 'Later' }));
export const backfill = task({ args: { id: t.id }, writes: ['users'], retryForMs: 0 }, async ({ id }, db, run) => {
  await probe('backfill', { id }, run);
  db.users.add({ id, name: 'Filled' });
  signUp.enqueue(db, { id: id + 1 });
});
export const onOrder = task({ on: { space: 'orders' } }, (change, _db, run) => probe('onOrder', JSON.parse(JSON.stringify(change)), run));
`;

const cluster = useCluster({ names: ['a1'], adjust: withSettings({ spaces }) });
let gateway: TestGateway;
let probe = TaskProbe.install();

const lua = (chunk: string, ...args: unknown[]) => cluster().evaluate('a1', chunk, ...args);
const command = (line: string) => run(line.split(' '), { CLUSTER_CONFIG: cluster().definition.path });
const mutate = (name: string, input: string) =>
  gateway.ask(`mutation { ${name}(input: { ${input} }) { bookmark } }`);
const setPause = (action: 'begin' | 'finish') => lua(`require('records.tasks.pause').${action}()`);

async function listInputs(kind: string) {
  await waitFor(`${kind} is idle`, () => lua(isKindIdle, kind));
  return probe.listCalls(kind).map(({ input }) => input);
}

async function importUsers(lines: string, flags = '') {
  const path = join(cluster().directory, `${crypto.randomUUID()}.csv`);
  await writeFile(path, `id,name\n${lines}\n`);
  return command(`import users ${path}${flags}`);
}

beforeAll(async () => {
  await writeOperations(cluster().definition.path, operations);
  await waitForSchema(cluster());
  gateway = await startGateway(cluster());
  await listInputs('welcome');
});
beforeEach(() => {
  probe = TaskProbe.install();
});
afterAll(() => gateway?.stop());

test('an import names its tasks, and can be undone together with their writes', async () => {
  expect((await importUsers('1,Ann\n2,Bob')).output).toContain('Causes up to 2 tasks of welcome');
  expect(await listInputs('welcome')).toHaveLength(2);
  await mutate('updateUser', 'id: 2, name: "Robert"');

  const undo = 'undo users --since 1h --operation import';
  expect((await command(undo)).output).toContain(
    'in 1 transaction. To revert those too, add --with-task-writes',
  );
  // Bob's row keeps the whole import, and with it the writes of its tasks.
  expect((await command(`${undo} --with-task-writes --apply`)).output).toContain('Nothing to put back');
  expect((await command(`${undo} --with-task-writes --partial --apply`)).output).toContain(
    'Put back 2 rows, and left 1 alone',
  );
  expect(await lua('return {box.space.users:select(), box.space.mails:len()}')).toEqual([
    [[2, 'Robert', true]],
    1,
  ]);
});

test("an undo of a row keeps the writes of its task while the row's own transaction stays", async () => {
  await importUsers('11,Cy\n12,Di');
  await listInputs('welcome');
  await mutate('updateUser', 'id: 12, name: "Diana"');

  expect((await command('undo users 11 --since 1h --apply')).output).toContain('Nothing to put back');
  expect(await lua('return box.space.users:get(11).is_welcomed')).toBe(true);
});

test('an import and an undo cause no tasks with --skip-tasks', async () => {
  expect((await importUsers('3,Cid', ' --skip-tasks')).output).toContain('Skips up to 1 task of welcome');
  await mutate('removeUser', 'id: 3');
  const undo = 'undo users 3 --since 1h --kind removed';
  expect((await command(undo)).output).toContain('Causes up to 1 task of welcome');
  expect((await command(`${undo} --skip-tasks --apply`)).output).toContain('Put back 1 row');
  await mutate('addUser', 'id: 4, name: "Dan"');
  expect(await listInputs('welcome')).toMatchObject([{ id: 4 }]);
});

test('tasks run causes no tasks with --skip-tasks, also in a retry and in the tasks that it enqueues', async () => {
  probe.behave = ({ attempt, input }) =>
    input['id'] === 510 && attempt === 1 && Promise.reject(new Error('Busy'));
  const skipped = await command('tasks run backfill --args {"id":500} --skip-tasks');
  expect(skipped.output).toMatch(/^Skips the tasks of welcome$[^]+^Finished backfill$/m);
  expect((await command('tasks run backfill --args {"id":510} --skip-tasks')).output).toContain('has failed');
  await command('tasks retry --kind backfill');
  expect((await command('tasks run backfill --args {"id":520}')).output).toContain('add --skip-tasks');

  await waitFor('all users exist', () => lua(`return box.space.users:count(500, {iterator = 'GE'}) == 6`));
  expect(await listInputs('welcome')).toMatchObject([{ id: 520 }, { id: 521 }]);
});

test('an undo leaves rows alone that would expire at once, unless expiry is paused', async () => {
  const endsAt = new Date(Date.now() + 3_600_000).toISOString();
  for (const id of [1, 2]) await mutate('addCart', `id: ${id}, endsAt: "${endsAt}"`);
  await mutate('addItem', 'id: 1, cartId: 2');
  await gateway.ask(`mutation @transaction {
    updateCart(input: { id: 1, endsAt: null }) { bookmark }
    removeCart(input: { id: 2 }) { bookmark }
  }`);
  await lua(setClockOffset, 7_200_000);

  const undo = 'undo carts --since 1h --kind updated --apply';
  const { code, output } = await command(undo);
  for (const id of [1, 2])
    expect(output).toContain(`carts ${id} stays: its former ends_at, ${endsAt.slice(0, 19)}`);
  expect(output).toContain('items 1 stays: it would refer to a row of carts that stays removed');
  expect(code).toBe(1);

  await setPause('begin');
  expect((await command(undo)).output).toMatch(/Will expire at tasks resume.*: 2 rows.*Put back 3 rows/s);
  await setPause('finish');
});

test('a release causes no tasks for a default, and waiting tasks get the values that it has made invalid', async () => {
  await setPause('begin');
  await mutate('addOrder', 'id: 1, state: LOST, total: 1.5');
  await mutate('updateOrder', 'id: 1, state: NEW, total: 2');
  const fields = fieldsOf('id:unsigned state:string total:unsigned rank:unsigned seen_at:datetime', {
    state: { values: ['NEW'] },
    rank: { default: 3, index: true },
    seen_at: { default: 'now' },
  });
  await cluster().reconfigure(withSettings({ spaces: { ...spaces, orders: { fields } } }));
  expect(await command('release')).toEqual({ code: 0, output: expect.not.stringContaining('backlog') });
  await setPause('finish');
  expect(await listInputs('onOrder')).toMatchObject([
    { after: { state: 'LOST', total: 1.5, rank: 3, seenAt: null } },
    { after: { state: 'NEW', total: 2 } },
  ]);
});

test('plan names the backlog of a kind that returns, and tasks skip drops it', async () => {
  await gateway.stop();
  await lua(`box.space.users:insert({5, 'Eve'})`);
  expect((await command('plan')).output).toMatch(
    /welcome returns .* 1 change of users .* tasks skip --kind welcome/,
  );
  expect((await command('tasks skip --kind welcome')).output).toContain('welcome skips 1 change');
  await lua(`box.space.users:insert({6, 'Fay'})`);

  gateway = await startGateway(cluster());
  await mutate('addUser', 'id: 7, name: "Gus"');
  expect(await listInputs('welcome')).toMatchObject([{ id: 7 }]);
});
