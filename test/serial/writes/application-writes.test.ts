// @module-tag tarantool-2: there, our own code elects leaders and confirms writes.
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { startGateway, type TestGateway } from '../../support/gateway.js';

/* Counters, upserts, children and cascades with many clients, in own operations, and through a failover. */

const id = { name: 'id', type: 'unsigned' };
const spaces = {
  counters: {
    fields: [id, { name: 'count', type: 'unsigned' }],
    rows: [
      [1, 0],
      [2, 50],
      [3, 0],
    ],
  },
  topics: { fields: [id, { name: 'title', type: 'string', unique: true }] },
  posts: {
    fields: [
      id,
      { name: 'topic_id', type: 'unsigned', references: 'topics', on_remove: 'cascade' },
      { name: 'text', type: 'string', max: 100_000 },
    ],
  },
};
const operations = `
import { mutation, t } from 'employee-gateway';
export const take = mutation(
  { args: { count: t.int }, returns: t.nullable(t.int), writes: ['counters'] },
  ({ count }, db) => db.counters.update(2, {}, { increment: { count: -count } }),
  ({ counters }) => counters[0].count,
);
export const open = mutation(
  { args: { title: t.string, text: t.string }, returns: t.nullable(t.row('posts')), writes: ['topics', 'posts'] },
  ({ title, text }, db) => {
    db.topics.upsert({ title: 'All' }, { by: 'title' });
    db.topics.add({ title, posts: [{ text }] });
  },
  ({ posts }) => posts[0],
);
export const rewrite = mutation(
  { args: { topic: t.id, post: t.id }, returns: t.nullable(t.int), writes: ['topics', 'posts'] },
  ({ topic, post }, db) => db.topics.update(topic, { posts: { remove: [{ id: post }], add: [{ text: 'New' }] } }),
  ({ posts }) => posts.length,
);`;

const cluster = useCluster({ adjust: withSettings({ spaces }) });
let gateway: TestGateway;

beforeAll(async () => {
  await mkdir(join(cluster().directory, 'operations'));
  await writeFile(join(cluster().directory, 'operations/own.js'), operations);
  gateway = await startGateway(cluster(), { RATE_LIMIT: '0' });
  await waitFor('the spaces are served', () => gateway.ask('{ counter(id: 1) { id } posts { totalCount } }'));
});
afterAll(() => gateway.stop());

const ask = async (query: string) => Object(await gateway.ask(query));

async function addOne(counter: number): Promise<number> {
  const query = `mutation { updateCounter(input: { id: ${counter}, increment: { count: 1 } }) { counter { count } } }`;
  return (await ask(query)).updateCounter.counter.count;
}

const upTo = (last: number) => Array.from({ length: last }, (_, at) => at + 1);
const ascending = (numbers: readonly number[]) => numbers.toSorted((a, b) => a - b);

test('200 clients that add 1 all succeed, each with a sum of its own', async () => {
  expect(ascending(await Promise.all(upTo(200).map(() => addOne(1))))).toEqual(upTo(200));
});

test('an own operation takes no more than there is', async () => {
  const results = await Promise.allSettled(upTo(80).map(() => gateway.ask('mutation { take(count: 1) }')));
  const refusals = results.flatMap((result) =>
    result.status === 'rejected' ? result.reason.extensions : [],
  );
  expect(refusals).toMatchObject(upTo(30).map(() => ({ code: 'COUNTER_OUT_OF_RANGE', field: 'count' })));
  expect(await gateway.ask('{ counter(id: 2) { count } }')).toEqual({ counter: { count: 0 } });
});

const upsert = async (title: string): Promise<{ topic: { id: string }; wasAdded: boolean }> =>
  (await ask(`mutation { upsertTopic(input: { by: TITLE, title: "${title}" }) { topic { id } wasAdded } }`))
    .upsertTopic;

async function expectOneRow(title: string): Promise<void> {
  const results = await Promise.all(upTo(40).map(() => upsert(title)));
  expect(new Set(results.map(({ topic }) => topic.id)).size).toBe(1);
  expect(results.filter(({ wasAdded }) => wasAdded)).toHaveLength(1);
}

test('simultaneous upserts of one value make one row', async () => {
  for (const round of upTo(10)) await expectOneRow(`Round ${round}`);
});

test('an own operation upserts, and writes children', async () => {
  const { open } = await ask('mutation { open(title: "Own", text: "Hello") { id topic { id title } } }');
  expect(open.topic.title).toBe('Own');
  await expect(ask('mutation { open(title: "Blank", text: "") { id } }')).rejects.toMatchObject({
    extensions: { code: 'BAD_USER_INPUT', field: 'text' },
  });
  const all = await upsert('All');
  expect(all.wasAdded).toBe(false);
  await expect(ask(`mutation { rewrite(topic: ${all.topic.id}, post: ${open.id}) }`)).rejects.toMatchObject({
    extensions: { code: 'POST_NOT_FOUND' },
  });
  expect(await ask(`mutation { rewrite(topic: ${open.topic.id}, post: ${open.id}) }`)).toEqual({
    rewrite: 2,
  });
});

function addTenTopics(postCount: number): Promise<unknown> {
  const posts = upTo(postCount).map(() => ({ text: 'A' }));
  const topics = upTo(10).map((at) => ({ title: `${postCount} ${at}`, posts }));
  return gateway.ask(
    'mutation ($topics: [NewTopicInput!]!) { addTopics(input: { topics: $topics }) { bookmark } }',
    { topics },
  );
}

test('a mutation has up to 1,000 rows', async () => {
  await addTenTopics(99);
  await expect(addTenTopics(100)).rejects.toThrow('input would change more than 1000 rows');
});

describe('a cascade', () => {
  const insertPosts = `
    local topic, count, length = ...
    for first = 1, count, 500 do
        box.begin()
        for number = first, math.min(count, first + 499) do
            box.space.posts:insert({topic * 100000 + number, topic, ('x'):rep(length)})
        end
        require('replicaset.leadership').commit()
    end`;

  async function addTopic(count: number, length: number) {
    const { topic } = await upsert(`${count} of ${length}`);
    await cluster().evaluate(await cluster().waitForLeader(), insertPosts, Number(topic.id), count, length);
    const posts = `posts(filter: { topicId: { eq: ${topic.id} } })`;
    return {
      remove: () => ask(`mutation { removeTopic(input: { id: ${topic.id} }) { bookmark } }`),
      count: async () => (await ask(`{ ${posts} { totalCount } }`)).posts.totalCount,
    };
  }

  test('takes 10,000 rows in one step, without an election, and the log has each', async () => {
    const [topic, leader] = [await addTopic(10_000, 100), await cluster().waitForLeader()];
    const logged = async () =>
      Number(await cluster().evaluate(leader, `return require('records.changes.log').last('posts').number`));
    const [{ term }, before] = [await cluster().status(leader), await logged()];
    await topic.remove();
    expect([await topic.count(), await logged()]).toEqual([0, before + 10_000]);
    expect(await cluster().status(leader)).toMatchObject({ role: 'leader', term });
  });

  test.each([
    ['dependentRows', 12_001, 1],
    ['dependentBytes', 50, 90_000],
  ])('removes nothing above its limit of %s', async (limit, count, length) => {
    const topic = await addTopic(count, length);
    await expect(topic.remove()).rejects.toMatchObject({
      message: expect.stringContaining('Nothing was removed'),
      extensions: { code: 'LIMIT_EXCEEDED', limit },
    });
    expect(await topic.count()).toBe(count);
  });
});

test('no amount is lost or added twice when the leader dies', async () => {
  const leader = await cluster().waitForLeader();
  const sums: number[] = [];
  const clients = upTo(20).map(async () => {
    for (const _ of upTo(20)) if (sums.push(await addOne(3)) === 100) await cluster().kill(leader, 'SIGKILL');
  });
  await Promise.all(clients);
  expect(ascending(sums)).toEqual(upTo(400));
});
