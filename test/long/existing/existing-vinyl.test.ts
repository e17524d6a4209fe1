// @module-tag tarantool-2: vinyl differs between the versions.
import { beforeAll, expect, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { callsTo, existing, fieldsOf } from '../../support/existing-spaces.js';
import { writeRequest } from '../../support/writes.js';

/* No transaction spans memtx and vinyl. The tests build on each other. */

const spaces = {
  users: { fields: fieldsOf('id:unsigned'), rows: [[1]] },
  posts: existing(
    fieldsOf('id:unsigned user_id:unsigned likes:unsigned', { user_id: { references: 'users' } }),
  ),
  pins: { fields: fieldsOf('id:unsigned post_id:unsigned', { post_id: { references: 'posts' } }) },
};
// The sweeper can meet the failures that two tests put into a trigger.
const cluster = useCluster({ adjust: withSettings({ spaces }), expectedErrors: /the (leader|copy) fails/ });
let leader: string;
const { add, call, read, run, write } = callsTo(cluster, () => leader);
const newPost = () => writeRequest('add', { rows: [[null, 1, 0]] }, { space: 'posts' });
const journal = `box.space['records.vinyl_requests']`;

beforeAll(async () => {
  leader = await cluster().waitForLeader();
  await run(`local posts = box.schema.space.create('posts', {engine = 'vinyl'})
    posts:create_index('primary', {sequence = true})
    posts:create_index('user', {unique = false, parts = {{2, 'unsigned'}}})`);
});

test('concurrent attempts add one row, and so does a retry after the journal is swept', async () => {
  const request = newPost();
  const replies = await Promise.all(Array.from({ length: 10 }, () => call('records.write', request)));
  await waitFor('the journal is empty', () => run(`return ${journal}:count() == 0`));
  const last = await call('records.write', request);
  expect(last).toMatchObject({ rows: [[1, 1, 0]] });
  expect(replies).toEqual(replies.map(() => last));
  const other = { ...request, arguments: { rows: [[null, 1, 5]] } };
  expect(await call('records.write', other)).toMatchObject({ code: 'IDEMPOTENCY_KEY_REUSED' });
});

test('of concurrent updates that expect a value on disk, one succeeds', async () => {
  await run('box.snapshot()');
  const update = { id: 1, changes: { likes: 1 }, expected: { likes: 0 } };
  const replies = await Promise.all(Array.from({ length: 10 }, () => write('update', 'posts', update)));
  expect(replies.filter(({ code }) => code !== 'POST_CHANGED')).toMatchObject([{ rows: [[1, 1, 1]] }]);
});

test('references hold between the engines; a batch cannot write to both', async () => {
  expect(await add('posts', [null, 9, 0])).toMatchObject({ code: 'USER_NOT_FOUND' });
  expect(await add('pins', [null, 9])).toMatchObject({ code: 'POST_NOT_FOUND' });
  expect(await add('pins', [5, 1])).toMatchObject({ status: 'ok' });
  expect(await write('remove', 'users', { id: 1 })).toMatchObject({ code: 'USER_IN_USE' });
  expect(await write('remove', 'posts', { id: 1 })).toMatchObject({ code: 'POST_IN_USE' });
  const writes = ['pins', 'posts'].map((space) => ({ space, operation: 'remove', arguments: { id: 5 } }));
  const batch = { ...writeRequest('remove', { writes }), operation: 'batch', space: undefined };
  expect(await call('records.write', batch)).toMatchObject({ code: 'NOT_AVAILABLE' });
});

test('the next leader has the outcome if the last one has failed between the two transactions', async () => {
  const request = newPost();
  await run(`box.space.requests:on_replace(function() error('the leader fails') end)`);
  await expect(call('records.write', request)).rejects.toMatchObject({ code: 'QUORUM_UNCONFIRMED' });
  await cluster().kill(leader);
  leader = await cluster().waitForLeader({ not: leader });
  const retry = { ...request, expires_at: newPost().expires_at };
  expect(await call('records.write', retry)).toMatchObject({ rows: [[2, 1, 0]] });
  expect(await read({ kind: 'count', space: 'posts' })).toMatchObject({ count: 2 });
});

const send = (operation: string, items: object[]) =>
  call('records.write', { ...writeRequest('update', { items }, { space: 'posts' }), operation });

test('many rows are changed together, or not at all', async () => {
  expect(await send('remove_many', [{ id: 2 }, { id: 1 }])).toMatchObject({ code: 'POST_IN_USE', place: 1 });
  const items = [2, 1].map((id) => ({ id, changes: { likes: 7 } }));
  expect(await send('update_many', items)).toMatchObject({ rows: items.map(({ id }) => [id, 1, 7]) });
});

test('a retry waits for the outcome that the sweeper is copying', async () => {
  const request = newPost();
  await run(`rawset(_G, 'fail', box.space.requests:on_replace(function() error('the copy fails') end))`);
  await expect(call('records.write', request)).rejects.toMatchObject({ code: 'QUORUM_UNCONFIRMED' });
  const retry = `box.space.requests:on_replace(nil, fail)
    require('fiber').create(require('records.write.vinyl_writes').sweep)
    return records.write(...)`;
  expect(await cluster().evaluate(leader, retry, request)).toMatchObject({ status: 'ok', rows: [[3, 1, 0]] });
});

test('a sweep that meets an unconfirmed copy of the same outcome does not fail', async () => {
  const request = newPost();
  await run(`rawset(_G, 'fail', box.space.requests:on_replace(function() error('the copy fails') end))`);
  await expect(call('records.write', request)).rejects.toMatchObject({ code: 'QUORUM_UNCONFIRMED' });
  const sweepTogether = `box.space.requests:on_replace(nil, fail)
    local sweep = require('records.write.vinyl_writes').sweep
    local function count_failures()
      local total = 0
      for _, failure in ipairs(require('replicaset.fibers').failures()) do total = total + failure.count end
      return total
    end
    local before, sweeps = count_failures(), {}
    for i = 1, 3 do
      sweeps[i] = require('fiber').new(sweep)
      sweeps[i]:set_joinable(true)
    end
    for _, each in ipairs(sweeps) do each:join() end
    return count_failures() == before`;
  expect(await run(sweepTogether)).toBe(true);
  await waitFor('the journal is empty', () => run(`return ${journal}:count() == 0`));
  expect(await call('records.write', request)).toMatchObject({ status: 'ok', rows: [[4, 1, 0]] });
});
