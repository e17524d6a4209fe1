import { createClient } from 'graphql-ws';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { WebSocket } from 'ws';
import { z } from 'zod';
import { followMessages, type Message } from '../../../../examples/clients/endless-list.js';
import { createSocket } from '../../../../src/client/client.js';
import { metricPrefix } from '../../../../src/observability/prometheus.js';
import { findFreePorts } from '../../../../tools/testkit/free-ports.js';
import { waitForSchema } from '../../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { startWithTokens, type GatewayWithTokens } from '../../../support/callers.js';
import { onLeader } from '../../../support/changes.js';
import { useCluster, withSettings } from '../../../support/cluster.js';
import { insertRows } from '../../../support/insert-rows.js';

/* The endless list of docs/clients.md, with the default limits of production. The tests share one list, and run in order. */

const id = { name: 'id', type: 'unsigned' };
const text = (name: string) => ({ name, type: 'string' });
const reference = (name: string, references: string) => ({ name, type: 'unsigned', references });

const spaces = {
  users: { fields: [id, text('name')], rows: [[1, 'Bob']] },
  channels: {
    read: { memberships: { user: { claim: 'sub' } } },
    write: true,
    fields: [id],
    rows: [[1], [2]],
  },
  memberships: {
    key: ['channel_id', 'user'],
    read: true,
    write: true,
    fields: [reference('channel_id', 'channels'), text('user')],
    rows: [[1, 'ann']],
  },
  messages: {
    read: { channel: 'readable' },
    write: true,
    fields: [id, reference('channel_id', 'channels'), reference('author_id', 'users'), text('body')],
    derived: { like_count: { count: 'likes' } },
  },
  likes: { read: { message: 'readable' }, write: true, fields: [id, reference('message_id', 'messages')] },
};

/** The first 10,000 messages have the ids 10, 20 and so on, which leaves room for inserts between them. */
const newestId = 100_000;
/** No test removes a message whose id is a multiple of this. */
const landmarkStep = 100;
const patience = { timeoutMs: 60_000 };

const cluster = useCluster({ adjust: withSettings({ spaces }) });
let gateway: GatewayWithTokens;
let metricsUrl: string;
let socket: ReturnType<typeof createClient>;
let list: ReturnType<typeof followMessages>;
let whileOffline = async (): Promise<unknown> => null;
let shown: { rows: readonly Message[]; hasMore: boolean } = { rows: [], hasMore: true };
/** The errors, and the faults of all that the list has ever shown. */
const problems: unknown[] = [];

const write = (chunk: string) => onLeader(cluster(), `local s = box.space ${chunk}`);
const print = () => shown.rows.map((row) => `${row.id} ${row.body}`).join();
const retryWait = async () => void (await whileOffline());
const addMessages = (first: number, last: number, messageId = 'id') =>
  insertRows(cluster(), { space: 'messages', first, last, row: `{${messageId}, 1, 1, 'text'}` });

function show(rows: readonly Message[], hasMore: boolean): void {
  shown = { rows, hasMore };
  const ids = rows.map((row) => Number(row.id));
  if (ids.some((each, index) => each >= (ids[index - 1] ?? Infinity)))
    problems.push('A duplicate or disorder');
  const landmarks = ids.filter((each) => each <= newestId && each % landmarkStep === 0);
  if (landmarks.some((each, index) => each !== newestId - index * landmarkStep)) problems.push('A gap');
}

async function expectCurrent(): Promise<void> {
  const stored = await write(`
    local rows = {}
    for _, row in s.messages:pairs(nil, {iterator = 'REQ'}) do
        if row[2] == 1 then table.insert(rows, row[1] .. ' ' .. row[4]) end
    end
    return table.concat(rows, ',')`);
  await waitFor('the list equals the space', () => problems.length > 0 || print() === stored, patience);
  expect(problems).toEqual([]);
}

async function countRuns(): Promise<number> {
  const lines = (await (await fetch(metricsUrl)).text()).split('\n');
  const series = lines.filter((line) => line.startsWith(`${metricPrefix}live_query_runs_total`));
  return series.reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0);
}

beforeAll(async () => {
  await waitForSchema(cluster());
  await addMessages(1, 10_000, '10 * id');
  const address = `127.0.0.1:${(await findFreePorts(1))[0]}`;
  metricsUrl = `http://${address}/metrics`;
  gateway = await startWithTokens(cluster(), { METRICS_ADDRESS: address, RATE_LIMIT: '100' });

  const { url, headers } = await gateway.as({ sub: 'ann' });
  const token = z.string().parse(headers['authorization']).replace('Bearer ', '');
  socket = createSocket((options) => createClient({ ...options, webSocketImpl: WebSocket, retryWait }), {
    url,
    getToken: () => token,
  });
  list = followMessages(socket, '1', { show, fail: (error) => problems.push(error) });
});

afterAll(async () => {
  list?.stop();
  await socket?.dispose();
  await gateway?.stop();
});

test('a user scrolls back through 10,000 rows on one socket, while rows arrive', async () => {
  await waitFor('the first page', () => shown.rows.length === 200, patience);
  for (let step = 1; shown.hasMore; step += 1) {
    const lastId = shown.rows.at(-1)?.id;
    list.loadMore();
    list.loadMore(); // As a scroll handler does.
    if (step % 10 === 0) await addMessages(newestId + step, newestId + step);
    await waitFor('the next page', () => problems.length > 0 || shown.rows.at(-1)?.id !== lastId, patience);
    expect(problems).toEqual([]);
  }
  await expectCurrent();
  expect(shown.rows).toHaveLength(10_005);
});

test('a change runs only its own page, also at the edge of a page', async () => {
  // Each page has 180 of the first rows.
  const [lastOfPage, firstOfNext] = [newestId - 10 * (20 * 180 - 1), newestId - 10 * 20 * 180];
  const changes = [
    `s.messages:update(${lastOfPage}, {{'=', 4, 'edited'}})`,
    `s.messages:update(${firstOfNext}, {{'=', 4, 'edited'}})`,
    `s.likes:insert({1, ${lastOfPage}})`,
    `s.messages:insert({5005, 1, 1, 'late'})`,
    `s.messages:delete(7010)`,
    `s.messages:insert({7015, 2, 1, 'hidden'}) s.messages:insert({${newestId + 100}, 1, 1, 'new'})`,
  ];
  const runsBefore = await countRuns();
  for (const change of changes) {
    const before = shown;
    await write(change);
    await waitFor('the change is shown', () => shown !== before, patience);
  }
  await expectCurrent();
  expect(shown.rows.find((row) => row.id === String(lastOfPage))).toMatchObject({ likeCount: 1 });
  expect(await countRuns()).toBe(runsBefore + changes.length);
});

test('many inserts and removals in old pages, and between two pages, leave no gap and no duplicate', async () => {
  await addMessages(5_000, 5_499, '10 * id + 3');
  await write(`box.atomic(function()
    for id = 20010, 25000, 10 do if id % ${landmarkStep} ~= 0 then s.messages:delete(id) end end
  end)`);
  await expectCurrent();
});

test('a reconnect brings more than a page of new rows, and the changes of old pages', async () => {
  whileOffline = async () => {
    whileOffline = async () => null;
    await addMessages(newestId + 1_001, newestId + 1_450);
    await write(`s.messages:delete(30) s.messages:update(40000, {{'=', 4, 'offline'}})`);
  };
  socket.terminate();
  await waitFor('the newest row', () => shown.rows[0]?.id === String(newestId + 1_450), patience);
  await expectCurrent();
});

test('a failover loses nothing', async () => {
  const leader = await cluster().waitForLeader();
  await write(`s.messages:update(50, {{'=', 4, 'before'}})`);
  await cluster().kill(leader);
  await cluster().waitForLeader({ not: leader });
  await write(`s.messages:update(60000, {{'=', 4, 'after'}})`);
  await expectCurrent();
});

test('all rows disappear when the user leaves the channel', async () => {
  await write(`s.memberships:delete({1, 'ann'})`);
  await waitFor('the list is empty', () => shown.rows.length === 0, patience);
  // The pages empty one after another.
  expect(problems.filter((problem) => problem !== 'A gap')).toEqual([]);
});
