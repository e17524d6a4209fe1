import { afterAll, expect, test } from 'vitest';
import type { Adjust } from '../../../../tools/testkit/private-config.js';
import { repeatUntilAborted } from '../../../../tools/testkit/repeat-until-aborted.js';
import { waitForSchema } from '../../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { run } from '../../../support/adopted.js';
import { callerOf } from '../../../support/callers.js';
import { onLeader } from '../../../support/changes.js';
import { useCluster } from '../../../support/cluster.js';
import { startGateway, type TestGateway } from '../../../support/gateway.js';
import { waitForLinks } from '../../../support/replication.js';
import { expectExactIndex, fields, pageOf, searchOf, waitForIndex } from './articles.js';

/* The life of an index of words. The tests build on each other. */

/** More than a search may examine, so only the index finds the last row. */
const rowCount = 13_000;

let search: readonly string[] | undefined;
const adjust: Adjust = (config) => {
  Object(config['roles_cfg'])['roles.records'] = { spaces: { articles: { fields, search } } };
};
const cluster = useCluster({ adjust });
let gateway: TestGateway;
afterAll(() => gateway?.stop());

const command = (name: string) => run([name], { CLUSTER_CONFIG: cluster().definition.path });
const leader = () => cluster().waitForLeader();
const follower = async () => {
  const current = await leader();
  return cluster().names.find((name) => name !== current) ?? '';
};
const buildsOn = async (name: string) =>
  (await cluster().readLogs(10_000)).split('\n').filter((line) => line.includes(`Building ${name}`)).length;

async function declare(names: typeof search): Promise<void> {
  search = names;
  await cluster().reconfigure();
}

async function transferTo(to: string): Promise<void> {
  await waitFor(`${to} leads`, async () => {
    if ((await cluster().leader()) === to) return true;
    await gateway.ask('mutation ($to: String!) { transferLeadership(to: $to) { term } }', { to });
    return false;
  });
}

test('a release adds search to a filled space while clients write', async () => {
  await waitForSchema(cluster());
  const insert = `box.atomic(function(last)
    require('records.catalog.triggers').skip_transaction()
    for id = last - 249, last do box.space.articles:insert({id, 'Story n' .. id}) end
  end, ...)`;
  for (let last = 250; last <= rowCount; last += 250) await onLeader(cluster(), insert, last);
  gateway = await startGateway(cluster(), { RATE_LIMIT: '0' });
  const [client, stopped, failures] = [callerOf(gateway.url), new AbortController(), new Array<string>()];
  let count = 0;
  const write = async () => {
    const id = 1 + (((count += 1) * 7_919) % (rowCount - 10));
    failures.push(
      ...(await client.codesOf(
        `mutation { updateArticle(input: { id: ${id}, title: "Story w${count}" }) { bookmark } }`,
      )),
    );
  };
  const clients = Array.from({ length: 4 }, () => repeatUntilAborted(stopped.signal, 5, write));
  await declare(['title', 'body']);
  expect((await command('plan')).output).toMatch(
    /articles +build the full-text index +adds all rows to the full-text index: 13,000 rows/,
  );
  const released = command('release');
  await waitForIndex(cluster(), await leader());
  stopped.abort();
  await Promise.all(clients);
  await gateway.stop();
  gateway = await startGateway(cluster(), { RATE_LIMIT: '0' });
  expect(await released).toMatchObject({ code: 0 });
  expect(failures).toEqual([]);
  await expectExactIndex(cluster(), await leader());
  expect(await gateway.ask(searchOf(`blank story n${rowCount}`))).toEqual(pageOf(rowCount));
});

test('a common word fills a page, and all of its rows are counted', async () => {
  expect(await gateway.ask('{ articles(filter: { search: "story" }, first: 1) { nodes { id } } }')).toEqual({
    articles: { nodes: [{ id: '1' }] },
  });
  const scanned = await gateway.ask('{ articles(filter: { title: { contains: "tory" } }) { totalCount } }');
  expect(await gateway.ask(searchOf('story'))).toMatchObject(Object(scanned));
});

test('pages from both ends have the rows of a scan, for beginnings of few and of many words', async () => {
  const titles = await onLeader(
    cluster(),
    'return box.space.articles:pairs():map(function(row) return row[2] end):totable()',
  );
  for (const [text, from] of [
    ['story n12', 'first'],
    ['story n12', 'last'],
    ['n129', 'first'],
    ['blank n77', 'last'],
  ] as const) {
    const beginning = ` ${text.split(' ').at(-1)}`;
    const wanted = [titles]
      .flat()
      .flatMap((title, at) => (String(title).includes(beginning) ? String(at + 1) : []));
    const [argument, end] = from === 'first' ? ['after', 'endCursor'] : ['before', 'startCursor'];
    const query = `query ($cursor: String) { articles(filter: { search: "${text}" }, ${from}: 40, ${argument}: $cursor) { nodes { id } pageInfo { cursor: ${end} } } }`;
    const pages: string[][] = [];
    let cursor: unknown = null;
    do {
      const { nodes, pageInfo } = Object(await gateway.ask(query, { cursor })).articles;
      pages.push(nodes.map(({ id }: { id: string }) => id));
      cursor = pageInfo.cursor;
    } while (pages.at(-1)?.length === 40);
    expect((from === 'first' ? pages : pages.toReversed()).flat()).toEqual(wanted);
  }
});

test('the index and a subscription follow direct writes, but not what is rolled back', async () => {
  const list = await gateway.ask('{ articles(first: 1) { changesCursor } }');
  const events = gateway.subscribe(
    `subscription { articleChanged(after: "${Object(list).articles.changesCursor}", filter: { search: "níght TRA" }) { kind id } }`,
  );
  await onLeader(
    cluster(),
    `local articles = box.space.articles
    articles:insert({20001, 'Night', 'Trains'})
    box.begin()
    articles:insert({20002, 'Night tram'})
    local before = box.savepoint()
    articles:replace({20002, 'Undone'})
    box.rollback_to_savepoint(before)
    articles:insert({20003, 'Nightly train'})
    box.commit()
    articles:upsert({20001, 'Unused'}, {{'=', 3, 'Buses'}})
    articles:update(20003, {{'=', 2, 'Night track'}})
    articles:delete(20002)`,
  );
  await waitFor('all events', () => events.length >= 5);
  expect(events.map((event) => Object.values(Object(event)).join(' '))).toEqual([
    'ADDED 20001',
    'ADDED 20002',
    'REMOVED 20001',
    'ADDED 20003',
    'REMOVED 20002',
  ]);
  expect(await gateway.ask(searchOf('night tra'))).toEqual(pageOf(20003));
  await expectExactIndex(cluster(), await leader());
});

/** Half of its words change in each round. */
const textOf = (round: number, id: number) =>
  Array.from({ length: 1_500 }, (_, at) => `t${at + 700 * round}x${id}`).join(' ');

test('long texts are found at once, and their words are entered later, also while they change', async () => {
  const ids = [30_001, 30_002, 30_003];
  for (const round of [0, 1, 2, 1]) {
    const rows = ids.map((id) => [id, 'Long', textOf(round, id)]);
    const postponed = await onLeader(
      cluster(),
      `local rows, word_indexes = ..., require('records.catalog.word_indexes')
      box.begin()
      for _, row in ipairs(rows) do box.space.articles:replace(row) end
      box.commit()
      return word_indexes.has_pending(word_indexes.all().articles[1])`,
      rows,
    );
    expect(postponed).toBe(true);
    expect(await gateway.ask(searchOf(`t${1_499 + 700 * round}x30003 long`))).toEqual(pageOf(30_003));
  }
  await onLeader(cluster(), 'box.space.articles:delete(30002)');
  await expectExactIndex(cluster(), await leader());
  expect(await gateway.ask(searchOf('long t700x30001 t701x'))).toEqual(pageOf(30_001));
});

test('the index stays through a failover, also to a node whose file lacks the key', async () => {
  const [first, name] = [await leader(), String(await waitForIndex(cluster(), await leader()))];
  await cluster().kill(first);
  await cluster().waitForLeader({ not: first });
  await declare(undefined);
  await cluster().restart(first);
  await waitForLinks(cluster());
  await declare(['title', 'body']);
  await transferTo(first);
  await gateway.ask('mutation { updateArticle(input: { id: 20003, body: "zebra" }) { bookmark } }');
  expect(await gateway.ask(searchOf('zebra'))).toEqual(pageOf(20003));
  await expectExactIndex(cluster(), await follower());
  expect(await buildsOn(name)).toBe(1);
});

test('a truncation empties it, other fields replace it, and it goes with the key', async () => {
  await gateway.stop();
  await onLeader(cluster(), "box.space.articles:truncate() box.space.articles:insert({1, 'Fresh', 'start'})");
  await expectExactIndex(cluster(), await leader());
  await declare(['title']);
  expect(await command('release')).toMatchObject({ code: 0 });
  await expectExactIndex(cluster(), await leader(), [2]);
  await declare(undefined);
  expect((await command('plan')).output).toContain('drop the former full-text index');
  expect(await command('release')).toMatchObject({ code: 0 });
  const count = "return #require('records.catalog.word_indexes').names()";
  await waitFor('the index is dropped', async () => (await onLeader(cluster(), count)) === 0);
});
