import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { startWithTokens, type Caller, type GatewayWithTokens } from '../../support/callers.js';
import { receiveAfterReconnect } from '../../support/clients.js';
import { useCluster, withSettings } from '../../support/cluster.js';

/* Subscriptions to children whose rule asks for their parent, and computed fields that depend on the caller. */

const id = { name: 'id', type: 'unsigned' };
const own = { owner: { claim: 'sub' } };
const spaces = {
  bills: { read: own, write: true, fields: [id, { name: 'owner', type: 'string', default: own.owner }] },
  lines: {
    read: { bill: own },
    write: true,
    fields: [id, { name: 'bill_id', type: 'unsigned', references: 'bills', on_remove: 'cascade' }],
  },
  posts: {
    fields: [id, { name: 'text', type: 'string' }, { name: 'note', type: 'string', is_nullable: true }],
  },
};
const operations = `
import { field, mutation, OperationError, t } from 'employee-gateway';
export const seenBy = field(
  'posts',
  { args: { mark: t.optional(t.string) }, returns: t.string, permission: [] },
  (posts, { mark = ':' }, _db, caller) => posts.map(({ id }) => caller.subject + mark + id + '/' + posts.length),
);
export const bills = field('posts', { returns: t.int, permission: [], rows: 'visible' }, async (posts, _args, db) => {
  const count = await db.bills.count();
  return posts.map(() => count);
});
export const secret = field('posts', { returns: t.int, permission: 'cluster:manage' }, (posts) => posts.map(() => 1));
export const failing = field('posts', { returns: t.int, permission: [] }, () => { throw new OperationError('NO', 'No'); });
export const edit = mutation(
  { args: { id: t.id, text: t.optional(t.string), note: t.optional(t.string) }, returns: t.json, writes: ['posts'], permission: [] },
  ({ id, ...changes }, db) => db.posts.update(id, changes),
  async (_written, { args, db, caller }) => [caller.subject, await db.posts.get(args.id)],
);`;

const cluster = useCluster({ names: ['a1'], adjust: withSettings({ spaces }) });
let gateway: GatewayWithTokens;
let ann: Caller;
let bob: Caller;

beforeAll(async () => {
  await mkdir(join(cluster().directory, 'operations'));
  await writeFile(join(cluster().directory, 'operations/own.js'), operations);
  gateway = await startWithTokens(cluster());
  [ann, bob] = await Promise.all([gateway.as({ sub: 'ann' }), gateway.as({ sub: 'bob' })]);
  const all = '{ bills { totalCount } lines { changesCursor } posts { totalCount } }';
  await waitFor('the spaces are served', async () => (await ann.codesOf(all)).length === 0);
});
afterAll(() => gateway.stop());

const cursorOf = async (list: string): Promise<string> =>
  Object((await ann.post(`{ list: ${list} { changesCursor } }`)).data).list.changesCursor;

function follow(caller: Caller, field: string, after: string, selection: string) {
  const { events, ...subscription } = caller.subscribe(
    `subscription { ${field}(after: "${after}") { ${selection} } }`,
    {},
  );
  onTestFinished(() => subscription.stop());
  return async (count: number) => {
    await waitFor('the events arrive', () => events.length >= count);
    return events;
  };
}

const write = async (caller: Caller, mutation: string) =>
  expect(await caller.codesOf(`mutation { ${mutation} { bookmark } }`)).toEqual([]);
const addBill = (caller: Caller, bill: number) =>
  write(caller, `addBill(input: { id: ${bill}, lines: [{ id: ${bill}1 }, { id: ${bill}2 }] })`);
const removeBill = (caller: Caller, bill: number) => write(caller, `removeBill(input: { id: ${bill} })`);

test('children come and go with their parent, also for a subscriber that resumes in between', async () => {
  const start = await cursorOf('lines');
  const live = follow(ann, 'lineChanged', start, 'kind id cursor');
  await addBill(bob, 1);
  await addBill(ann, 2);
  await live(2);
  await removeBill(bob, 1);
  await removeBill(ann, 2);
  const events = await live(4);
  const expected = ['ADDED 21', 'ADDED 22', 'REMOVED 22', 'REMOVED 21']
    .map((text) => text.split(' '))
    .map(([kind, line]) => ({ kind, id: line }));
  expect(events).toMatchObject(expected);
  expect(await follow(ann, 'lineChanged', start, 'kind id')(4)).toEqual(expected);
  expect(await follow(ann, 'lineChanged', Object(events[2]).cursor, 'kind id')(1)).toEqual(expected.slice(3));
});

test('a new parent with the id of a removed one does not reveal its children', async () => {
  const start = await cursorOf('lines');
  await addBill(bob, 3);
  await removeBill(bob, 3);
  await write(ann, 'addBill(input: { id: 3 })');
  expect(await follow(ann, 'lineChanged', start, 'id')(1)).toEqual(['CURSOR_EXPIRED']);
});

test('a computed field is called once for a page, and each subscriber gets its own value', async () => {
  const start = await cursorOf('posts');
  const subscribers = [ann, bob].map((caller) => follow(caller, 'postChanged', start, 'post { seenBy }'));
  const added = await ann.post(
    'mutation { addPosts(input: { posts: [{ text: "A", note: "N" }, { text: "B" }] }) { posts { seenBy } } }',
  );
  expect(added.data).toEqual({ addPosts: { posts: [{ seenBy: 'ann:1/2' }, { seenBy: 'ann:2/2' }] } });
  const firstEvents = await Promise.all(subscribers.map(async (events) => (await events(2))[0]));
  expect(firstEvents).toEqual([{ post: { seenBy: 'ann:1/1' } }, { post: { seenBy: 'bob:1/1' } }]);
});

test('it has arguments, reads as its caller, and fails alone', async () => {
  const query = '{ post(id: 1) { text seenBy(mark: "#") bills secret failing } }';
  const [forAnn, forBob] = await Promise.all([ann.post(query), bob.post(query)]);
  expect(forAnn.data).toEqual({
    post: { text: 'A', seenBy: 'ann#1/1', bills: 1, secret: null, failing: null },
  });
  expect(forAnn.errors?.map(({ extensions }) => extensions.code)).toEqual(['FORBIDDEN', 'NO']);
  expect(forBob.data).toMatchObject({ post: { bills: 0 } });
});

test('an optional argument that is omitted changes nothing, and the second function can read', async () => {
  const edit = async (args: string) =>
    Object((await ann.post(`mutation { edit(id: 1, ${args}) }`)).data).edit;
  expect(await edit('text: "C"')).toEqual(['ann', { id: 1, text: 'C', note: 'N' }]);
  expect(await edit('note: null')).toEqual(['ann', { id: 1, text: 'C', note: null }]);
  expect(await ann.codesOf('mutation { edit(id: 1, text: null) }')).toEqual(['BAD_USER_INPUT']);
});

test('the client module misses no child if it reconnects before its first event', async () => {
  const result = await receiveAfterReconnect('subscription { lineChanged { id } }', {
    url: new URL('/graphql', ann.url).href,
    token: ann.headers['authorization']?.replace('Bearer ', ''),
    write: () => addBill(ann, 90),
  });
  expect(result).toEqual({ data: { lineChanged: { id: '901' } } });
});
