import { afterAll, beforeAll, expect, test } from 'vitest';
import { z } from 'zod';
import { metricPrefix } from '../../../../src/observability/prometheus.js';
import { findFreePorts } from '../../../../tools/testkit/free-ports.js';
import { waitForSchema } from '../../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { startWithTokens, type GatewayWithTokens } from '../../../support/callers.js';
import { onLeader } from '../../../support/changes.js';
import { useCluster, withSettings } from '../../../support/cluster.js';
import { LiveClient } from './live-client.js';

/* What a write costs open queries and subscriptions: the runs in the metrics, and the reads that reach the leader. */

const id = { name: 'id', type: 'unsigned' };
const text = (name: string) => ({ name, type: 'string' });
const reference = (name: string, references: string) => ({ name, type: 'unsigned', references });
const users = Array.from({ length: 20 }, (_, index) => `user${index}`);
const [team, others, crowd] = [1, 2, 3];

const spaces = {
  channels: {
    read: { memberships: { user: { claim: 'sub' } } },
    write: true,
    fields: [id],
    rows: [[team], [others], [crowd]],
  },
  memberships: {
    key: ['channel_id', 'user'],
    read: true,
    write: true,
    fields: [reference('channel_id', 'channels'), text('user')],
    rows: [...users.map((user) => [team, user]), [others, 'stranger']],
  },
  messages: {
    read: { channel: 'readable' },
    write: true,
    fields: [id, reference('channel_id', 'channels'), text('body')],
    rows: [1, 2, 3].map((each) => [each, team, 'first']),
  },
  reactions: {
    read: { message: 'readable' },
    write: true,
    fields: [id, reference('message_id', 'messages')],
  },
  tags: { existing: true, fields: [text('id')], derived: { use_count: { count: 'uses' } } },
  uses: { existing: true, fields: [id, { ...text('tag_id'), references: 'tags' }] },
  notes: { read: { owner: { claim: 'sub' } }, write: true, fields: [id, text('owner')] },
};

const createExistingSpaces = `
  local function create(name, format) return box.schema.space.create(name, {is_sync = true, format = format}) end
  local tags = create('tags', {{'id', 'string'}})
  tags:create_index('id', {parts = {{1, 'string', collation = 'unicode_ci'}}})
  tags:insert({'Red'})
  local uses = create('uses', {{'id', 'unsigned'}, {'tag_id', 'string'}})
  uses:create_index('id')
  uses:create_index('tag_id', {unique = false, parts = {{2, 'string', collation = 'unicode_ci'}}})`;

/** Records the space and the number of keys of each read in a batch, and each request for the end of a change log. */
const recordReads = `
  rawset(_G, 'seen_reads', {})
  local pages, get = records.pages, records.get
  records.pages = function(batch)
      for _, request in ipairs(batch.reads) do
          local keys = request.ids or request.each and request.each.values or {true}
          table.insert(seen_reads, request.space .. ' ' .. #keys)
      end
      return pages(batch)
  end
  records.get = function(request, ...)
      if request.op == 'read_changes' and request.from == nil then table.insert(seen_reads, 'end of ' .. request.space) end
      return get(request, ...)
  end`;

const cluster = useCluster({ adjust: withSettings({ spaces }) });
let gateway: GatewayWithTokens;
let metricsUrl: string;

const write = (chunk: string) => onLeader(cluster(), `local s = box.space ${chunk}`);
const takeReads = () => onLeader(cluster(), `local reads = seen_reads; seen_reads = {}; return reads`);

beforeAll(async () => {
  await onLeader(cluster(), createExistingSpaces);
  await waitForSchema(cluster());
  await onLeader(cluster(), recordReads);
  const address = `127.0.0.1:${(await findFreePorts(1))[0]}`;
  metricsUrl = `http://${address}/metrics`;
  gateway = await startWithTokens(cluster(), { METRICS_ADDRESS: address });
});
afterAll(() => gateway?.stop());

/** Resolves to the sum of the series that begin with this text. */
async function readMetric(start: string): Promise<number> {
  const lines = (await (await fetch(metricsUrl)).text()).split('\n');
  const series = lines.filter((line) => line.startsWith(`${metricPrefix}${start}`));
  return series.reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0);
}

const countRuns = () => readMetric('live_query_runs_total');

/** Opens a live query, and resolves to its results once it has the first. */
async function open(sub: string, selection: string) {
  const { results } = new LiveClient(await gateway.as({ sub })).live(selection);
  await waitFor('the first result', () => results.length > 0);
  return results;
}

const feed = '{ messages { nodes { id body reactions { nodes { id } } } } }';

test('opening a page takes one run, although its rules read further spaces', async () => {
  const runsBefore = await countRuns();
  await open('user0', feed);
  expect(await countRuns()).toBe(runsBefore + 1);
});

test('a reaction makes a page read only the reactions of its message again', async () => {
  const results = await open('user0', feed);
  await takeReads();
  await write('s.reactions:insert({1, 2})');
  await waitFor('the reaction is shown', () => results.length === 2);
  // The first two find the members who can see the reaction.
  expect(await takeReads()).toEqual(['messages 1', 'memberships 1', 'reactions 1']);
});

test('a message of other users costs one read, whatever the number of queries and subscriptions', async () => {
  const events: unknown[] = [];
  for (const sub of users) {
    await open(sub, '{ messages { totalCount } }');
    const client = new LiveClient(await gateway.as({ sub }));
    client.open('subscription { messageChanged { id } }', (event) => events.push(event));
  }
  const results = await open('stranger', '{ messages { totalCount } }');
  // A subscriber falls asleep without a sign. Until then, each message makes it ask for the ends of its logs.
  let messageId = 100;
  async function sendToOthers(): Promise<unknown> {
    await takeReads();
    const resultCount = results.length;
    await write(`s.messages:insert({${(messageId += 1)}, ${others}, 'hidden'})`);
    await waitFor('the stranger has the message', () => results.length > resultCount);
    return takeReads();
  }
  const runsBefore = await countRuns();
  const readsOfStranger = ['messages 1'];
  await expect.poll(sendToOthers, { timeout: 30_000 }).toEqual(['memberships 1', ...readsOfStranger]);
  expect(await countRuns()).toBe(runsBefore + messageId - 100);
  expect(events).toEqual([]);

  await write(`s.messages:insert({10, ${team}, 'for all'})`);
  await waitFor('all subscribers have woken', () => events.length === users.length);
  expect(events).toEqual(users.map(() => ({ data: { messageChanged: { id: '10' } } })));
});

const isOwn = (noteId: number) => noteId % 7 === 1 || noteId % 10 === 0;

test('a subscriber under a rule without relations gets each of its rows once, between those of others', async () => {
  const client = new LiveClient(await gateway.as({ sub: 'ann' }));
  const list = await client.ask('{ notes { changesCursor } }');
  const { notes } = z.object({ notes: z.object({ changesCursor: z.string() }) }).parse(list.data);
  const events: unknown[] = [];
  client.open(`subscription { noteChanged(after: "${notes.changesCursor}") { id } }`, ({ data }) =>
    events.push(data),
  );

  const ids = Array.from({ length: 120 }, (_, index) => index + 1);
  for (const noteId of ids) await write(`s.notes:insert({${noteId}, '${isOwn(noteId) ? 'ann' : 'bob'}'})`);
  const expected = ids.filter(isOwn).map((noteId) => ({ noteChanged: { id: String(noteId) } }));
  await waitFor('the last note arrives', () => events.length >= expected.length);
  expect(events).toEqual(expected);
});

test('a change runs other queries only if it is linked to more than 1,000 rows, and that is counted', async () => {
  await write(
    `box.atomic(function() for i = 1, 1000 do s.memberships:insert({${crowd}, 'fan' .. i}) end end)`,
  );
  const results = await open('fan1', '{ messages { totalCount } }');
  await open('user0', '{ messages { totalCount } }');
  await write(`s.messages:insert({20, ${crowd}, 'to 1,000'})`);
  await waitFor('a fan has the message', () => results.length === 2);
  expect(await readMetric('live_query_wide_watches_total')).toBe(0);

  const unchanged = 'live_query_runs_total{result="unchanged"}';
  const unchangedBefore = await readMetric(unchanged);
  await write(`s.memberships:insert({${crowd}, 'fan1001'}) s.messages:insert({21, ${crowd}, 'to more'})`);
  await expect.poll(() => readMetric(unchanged), { timeout: 30_000 }).toBe(unchangedBefore + 1);
  expect(await readMetric('live_query_wide_watches_total{space="messages",reason="many_rows"}')).toBe(2);
});

test('a reference in another spelling of a collated key is noticed, and its query is listed with the space', async () => {
  const results = await open('user0', '{ tag(id: "Red") { useCount } }');
  await write(`s.uses:insert({1, 'RED'})`);
  await waitFor('the use is counted', () => results.length === 2);
  expect(results.at(-1)).toEqual({ data: { tag: { useCount: 1 } } });
  expect(await readMetric('live_query_wide_watches_total{space="uses",reason="collation"}')).toBe(1);

  const { url, headers } = await gateway.as({ sub: 'ops' }, 'cluster:manage');
  const response = await fetch(new URL('/operations.json', url), { headers });
  const { operations } = z.object({ operations: z.array(z.unknown()) }).parse(await response.json());
  expect(operations).toContainEqual(
    expect.objectContaining({
      signature: expect.stringContaining('useCount'),
      live: expect.objectContaining({
        runs: 2,
        needlessRuns: 0,
        runsBySpace: { uses: 1 },
        needlessRunsBySpace: {},
      }),
    }),
  );
});
