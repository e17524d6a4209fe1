import { expect, test } from 'vitest';
import { existing, fieldsOf, useExistingSpaces } from '../../support/existing-spaces.js';
import { needs } from '../../support/needs.js';
import { findTestTarantool } from '../../support/tarantool.js';

/* Writes to the spaces of another program, which has rules of its own. */

const isTarantool3 = (await findTestTarantool()).engine === 'tarantool3';
const keys = {
  string: ' e\u0301: ',
  unsigned: 0,
  integer: -5,
  number: 1.5,
  double: 2,
  boolean: false,
  decimal: '1.50',
  uuid: '6a8f5a1e-52a4-4f8b-a0a1-d80c9f7b1234',
  varbinary: '/wA=',
  scalar: '"a"',
  ...(isTarantool3 && { datetime: '2026-01-31T12:00:00Z' }),
};
const byType = Object.keys(keys).map((type) => [
  `by_${type}`,
  existing(fieldsOf(`data:any key:${type}`), { key: ['key'] }),
]);

const { add, call, page, problems, read, run, write } = useExistingSpaces(
  {
    ...Object.fromEntries(byType),
    users: existing(fieldsOf('id:unsigned email:string')),
    orders: existing(fieldsOf('id:unsigned user_id:unsigned', { user_id: { references: 'users' } })),
    files: existing(fieldsOf('id:unsigned bytes:varbinary')),
    'склад-1': existing(fieldsOf('id:unsigned'), { singular: 'item', plural: 'items' }),
    requests: existing(fieldsOf('id:string')),
    caches: existing(fieldsOf('id:unsigned')),
    shards: existing(fieldsOf('id:unsigned bucket_id:unsigned')),
    members: { fields: fieldsOf('id:unsigned team:unsigned name:string'), unique: [['team', 'name']] },
  },
  `local function create(name, options, primary)
       local space = box.schema.space.create(name, options)
       space:create_index('primary', primary)
       return space
   end
   for name in ('${Object.keys(keys).join(' ')}'):gmatch('%S+') do create('by_' .. name, {}, {parts = {{2, name}}}) end
   create('users', {}, {sequence = true}):create_index('login', {parts = {{2, 'string', collation = 'unicode_ci'}}})
   box.space.users:insert({nil, 'ann@shop'})
   box.space.users:insert({nil, 'bob@shop'})
   create('orders'):insert({7, 1})
   create('files', {format = {{'id', 'unsigned'}, {'bytes', 'varbinary'}, {'weight', 'double'}}})
   box.execute([[INSERT INTO "files" VALUES (1, X'41', 2e0)]])
   create('склад-1')
   create('caches', {temporary = true})
   create('shards'):create_index('bucket_id', {unique = false, parts = {{2, 'unsigned'}}})`,
);

test.each(Object.entries(keys))(
  'a key of type %s adds, finds, changes and removes a row',
  async (type, id) => {
    const space = `by_${type}`;
    expect(await add(space, ['{"b":1,"a":[]}', id])).toMatchObject({ rows: [['{"a":[],"b":1}', id]] });
    expect(await add(space, ['1', id])).toMatchObject({ code: `BY_${type.toUpperCase()}_EXISTS`, id });
    const update = { id, changes: { data: 'false' }, expected: { data: '{"b":1, "a":[]}' } };
    const rows = [['false', id]];
    expect(await write('update', space, update)).toMatchObject({ rows });
    expect(await write('update', space, update)).toMatchObject({ code: expect.stringMatching(/_CHANGED$/) });
    expect(await read({ kind: 'rows', space, ids: [id] })).toMatchObject({ rows });
    expect(await page({ space, order: 'key', filter: { key: { eq: id } } })).toMatchObject({ rows });
    expect(await page({ space, order: 'key', after: [id] })).toMatchObject({ rows: [] });
    expect(await write('remove', space, { id })).toMatchObject({ rows });
  },
);

test.each([
  [{}],
  [[]],
  [[null, {}, [], null]],
  [{ a: null, 1: '/\0😀' }],
  [[1e20, -1e19, 2 ** 64, 1e300, 2 ** 53 - 1, 5e-324]],
  ['100000000000000000000'],
])('the JSON value %j is added and updated without a change', async (value) => {
  const data = JSON.stringify(value);
  const [[added, id]] = (await add('by_uuid', [data, null])).rows;
  const [[updated]] = (await write('update', 'by_uuid', { id, changes: { data } })).rows;
  expect([JSON.parse(added), JSON.parse(updated)]).toEqual([value, value]);
});

test.each([
  ['{ids = {1, -9007199254740993LL}}', 'an integer beyond 2^53'],
  ['{cart = {[5000] = 1}}', 'a key that is no string'],
  [`{require('decimal').new(1)}`, 'a decimal'],
  [`require('uuid').new()`, 'a uuid'],
])('the value %s is not overwritten by its JSON', async (id, part) => {
  await run(`box.space.by_string:insert({${id}, ...})`, id);
  const [[data]] = (await read({ kind: 'rows', space: 'by_string', ids: [id] })).rows;
  expect(await write('update', 'by_string', { id, changes: { data }, expected: { data } })).toMatchObject({
    code: 'INVALID_WRITE',
    message: expect.stringContaining(part),
  });
});

test('a unique index of the owner rejects a duplicate, and the sequence loses no id', async () => {
  const exists = { code: 'USER_EXISTS', id: 1, field: 'email' };
  expect(await add('users', [null, 'ANN@shop'])).toMatchObject(exists);
  expect(await write('update', 'users', { id: 2, changes: { email: 'Ann@shop' } })).toMatchObject(exists);
  expect(await write('update', 'users', { id: 1, changes: { email: 'Ann@shop' } })).toMatchObject({
    status: 'ok',
  });
  expect(await add('users', ['9223372036854775807', 'max@shop'])).toMatchObject({ code: 'INVALID_WRITE' });
  const replies = await Promise.all(Array.from({ length: 10 }, () => add('users', [null, 'cid@shop'])));
  expect(replies.filter(({ code }) => code !== 'USER_EXISTS')).toMatchObject([{ rows: [[3, 'cid@shop']] }]);
  expect(await add('users', [null, 'dee@shop'])).toMatchObject({ rows: [[4, 'dee@shop']] });
});

test('so do a unique key over several fields, and an index that is no longer declared', async () => {
  await add('members', [1, 1, 'Ann'], [2, 2, 'Ann']);
  expect(await add('members', [3, 1, 'Ann'])).toMatchObject({
    code: 'MEMBER_EXISTS',
    id: 1,
    field: ['team', 'name'],
  });
  await run(`box.space.members:create_index('team_unique', {parts = {'team'}})`);
  expect(await add('members', [3, 2, 'Bob'])).toMatchObject({ code: 'MEMBER_EXISTS', id: 2, field: 'team' });
});

test('the refusals for a missing sequence and a missing index have the lines that end them', async () => {
  const refusals = [await add('orders', [null, 1]), await write('remove', 'users', { id: 1 })];
  expect(refusals).toMatchObject([{ code: 'NOT_AVAILABLE' }, { code: 'NOT_AVAILABLE' }]);
  for (const { message } of refusals) await run(message.replace(/^.*?: /, ''));
  expect(await add('orders', [null, 1])).toMatchObject({ rows: [[8, 1]] });
  expect(await add('orders', [null, 99])).toMatchObject({ code: 'USER_NOT_FOUND', id: 99 });
  expect(await write('remove', 'users', { id: 1 })).toMatchObject({ code: 'USER_IN_USE' });
});

test('such a line also runs for a name that is no identifier', async () => {
  await run((await add('склад-1', [null])).message.replace(/^.*?: /, ''));
  expect(await add('склад-1', [null])).toMatchObject({ rows: [[1]] });
});

test('the outcomes of writes cannot be declared as an existing space', async () => {
  expect(await page({ space: 'requests', order: 'id' })).toMatchObject({ code: 'NOT_AVAILABLE' });
  expect(await problems()).toContain('spaces.requests: the role keeps the outcomes of writes in it');
});

test('a required field that is not declared prevents new rows, and survives an update', async () => {
  const message = 'a new row of files needs fields that are not declared: {name: weight, type: double}';
  expect(await add('files', [2, 'AA=='])).toMatchObject({ code: 'NOT_AVAILABLE', message });
  expect(await problems()).toContain(`spaces.files: ${message}`);
  expect(await write('update', 'files', { id: 1, changes: { bytes: '/w==' } })).toMatchObject({
    rows: [[1, '/w==']],
  });
  expect(await run('return box.space.files:get(1).weight')).toBe(2);
});

test('a trigger that refuses or skips a row rejects the whole write, here in a temporary space', async () => {
  await run(`box.space.caches:before_replace(function(old, new)
      if new == nil or new[1] == 2 then return old end
      if new[1] == 3 then error('not three') end
  end)`);
  expect(await add('caches', [1], [3])).toMatchObject({
    code: 'INVALID_WRITE',
    message: 'not three',
    place: 1,
  });
  expect(await add('caches', [2])).toMatchObject({ code: 'INVALID_WRITE' });
  expect(await add('caches', [1])).toMatchObject({ rows: [[1]] });
  expect(await write('remove', 'caches', { id: 1 })).toMatchObject({ code: 'INVALID_WRITE' });
});

test('a foreign key of the owner holds in both directions', needs('Tarantool 3'), async () => {
  await run(
    `box.space.shards:format({{'id', 'unsigned', foreign_key = {user = {space = 'users', field = 1}}}})`,
  );
  expect(await add('shards', [99, 1])).toMatchObject({
    code: 'INVALID_WRITE',
    message: expect.stringContaining('Foreign key'),
  });
  await add('shards', [2, 1]);
  expect(await write('remove', 'users', { id: 2 })).toMatchObject({ code: 'USER_IN_USE', id: 2 });
});

test('a space with bucket_id is read only on a storage of vshard', async () => {
  expect(await add('shards', [1, 1])).toMatchObject({ status: 'ok' });
  await run(`box.schema.space.create('_bucket')`);
  expect(await write('remove', 'shards', { id: 1 })).toMatchObject({ code: 'NOT_AVAILABLE' });
  expect(await read({ kind: 'rows', space: 'shards', ids: [1] })).toMatchObject({ rows: [[1, 1]] });
});

const readChanges = (range = {}) => call('records.get', { op: 'read_changes', space: 'orders', ...range });

test('a space is recorded only while it is synchronous', needs('Tarantool 3'), async () => {
  expect(
    await run(
      `return box.space['records.changes']:pairs('orders'):any(function(e) return e.kind == 'change' end)`,
    ),
  ).toBe(false);
  const synchronize = (await readChanges()).message.replace(/^.*?: /, '');
  await run(synchronize);
  await expect.poll(() => readChanges(), { timeout: 10_000 }).toMatchObject({ status: 'ok' });
  const { start } = await readChanges();
  await run(`box.space.orders:insert({20, 1, 'private'})`);
  expect((await readChanges({ from: start[0] })).entries[0].slice(3, 6)).toEqual(['change', null, [20, 1]]);
  await run(`box.space.orders:alter({is_sync = false}) box.space.orders:delete(20) ${synchronize}`);
  await expect.poll(() => readChanges(), { timeout: 10_000 }).toMatchObject({ status: 'ok' });
  expect((await readChanges({ from: start[0] })).start).not.toEqual(start);
});
