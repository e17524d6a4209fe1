import { once } from 'node:events';
import { createClient } from 'graphql-ws';
import { pino } from 'pino';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { WebSocket } from 'ws';
import { readConfiguration } from '../../../src/config/configuration.js';
import { createGateway, type Gateway } from '../../../src/gateway.js';
import { getFirstShard } from '../../../src/shards/shards.js';
import { repeatUntilAborted } from '../../../tools/testkit/repeat-until-aborted.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { run as runCommand } from '../../support/adopted.js';
import { callerOf } from '../../support/callers.js';
import { onLeader, withTextSpaces } from '../../support/changes.js';
import { useCluster } from '../../support/cluster.js';
import { GatewayProcess } from '../../support/processes/gateway-process.js';
import { openLive, patience } from './live-queries.js';

/* What chaos runs do not cause. */

const node = 'instance001';
const cluster = useCluster({ names: [node], adjust: withTextSpaces(['notes']) });
let gateway: Gateway;
let served: { readonly url: string };
beforeAll(async () => {
  const environment = { PORT: '0', CLUSTER_CONFIG: cluster().definition.path, REQUEST_TIMEOUT_MS: '1000' };
  gateway = await createGateway(await readConfiguration(environment), pino({ level: 'silent' }));
  served = await gateway.start();
});
afterAll(() => gateway?.stop());

const run = (chunk: string, ...args: readonly unknown[]) => onLeader(cluster(), chunk, ...args);
const write = (id: number, text: string) => run('box.space.notes:replace({...})', id, text);
const liveNote = (id: number, at = served) => openLive(at, `note(id: ${id}) { text }`);
const requests = () => getFirstShard(gateway.shards).replicaSet.counts.requests;

test('a change that the log has lost reaches the result', async () => {
  const live = liveNote(1);
  await live.expectLast({ note: null });
  await run(`
    local notes, log = box.space.notes, box.space['records.changes']
    box.begin()
    notes:replace({1, 'lost'})
    for _, entry in ipairs(log:select('notes')) do log:delete({'notes', entry.number}) end
    notes:replace({2, 'kept'})
    box.commit()`);
  await live.expectLast({ note: { text: 'lost' } });
});

test('bursts that overrun a small log are no error', async () => {
  await cluster().reconfigure(withTextSpaces(['notes'], { max_rows: 10 }));
  await cluster().storeDeclaration();
  const live = liveNote(1);
  for (const text of ['a', 'b', 'c']) {
    await write(1, text);
    await run(`box.atomic(function() for i = 1, 5000 do box.space.notes:replace({2, tostring(i)}) end end)`);
  }
  await live.expectLast({ note: { text: 'c' } });
});

test('a time without a leader is a pause, also beyond the request timeout and for a new query', async () => {
  const before = liveNote(3);
  await before.expectLast({ note: null });
  await cluster().kill(node);
  const during = [liveNote(3), liveNote(4)];
  const ofOtherSpace = openLive(served, 'employee(id: 404) { id }');
  for (const id of [1, 2])
    expect(await callerOf(served.url).codesOf(`{ note(id: ${id}) { id } }`)).toEqual(['CLUSTER_UNAVAILABLE']);
  await cluster().restart(node);
  for (const id of [3, 4]) await write(id, 'later');
  for (const live of [before, ...during]) await live.expectLast({ note: { text: 'later' } });
  await ofOtherSpace.expectLast({ employee: null });
});

test('a client that stops reading gets what its socket holds, and then only the newest result', async () => {
  const [rounds, selection] = [
    40,
    'note(id: 5) { text } large: note(id: 6) { text } again: note(id: 6) { text }',
  ];
  await run(`box.space.notes:replace({6, ('x'):rep(5e5)})`);
  await write(5, '0');
  const query = `query @live { ${selection} }`;
  const fast = openLive<{ note: { text: string } }>(served, selection);
  const url = `${served.url}/graphql`;
  const client = createClient({ url: url.replace('http', 'ws'), webSocketImpl: WebSocket });
  onTestFinished(() => client.dispose());
  const connected = new Promise<unknown>((resolve) => client.on('connected', resolve));
  const ofSocket: string[] = [];
  const next = ({ data }: { data?: unknown }) => ofSocket.push(Object(data).note.text);
  client.subscribe({ query }, { next, error: () => {}, complete: () => {} });
  const socket: WebSocket = Object(await connected);
  await once(socket, 'message');
  socket.pause();
  const stream = await fetch(url, {
    method: 'POST',
    headers: { 'content-type': 'application/json', accept: 'text/event-stream' },
    body: JSON.stringify({ query }),
  });
  for (let round = 1; round <= rounds; round++) {
    await write(5, String(round));
    await waitFor('the fast client has it', () => fast.events.at(-1)?.data.note.text === String(round));
  }
  socket.resume();
  await expect.poll(() => ofSocket.at(-1), patience).toBe(String(rounds));
  let text = '';
  for await (const chunk of stream.body ?? [])
    if ((text += Buffer.from(chunk).toString().replace(/x{9,}/g, '')).includes(`"${rounds}"`)) break;
  // Each result has 1 MB.
  expect(ofSocket.length).toBeLessThan(rounds / 2);
  expect(text.match(/"note":/g)?.length).toBeLessThan(rounds / 2);
});

test('after the last query has closed, a write causes no call', async () => {
  const live = liveNote(7);
  await live.expectLast({ note: null });
  await live.stop();
  // A read that waits for changes outlasts its last subscriber.
  await waitFor('all calls have ended', () =>
    write(7, String(Math.random())).then(() => requests().inFlight === 0),
  );
  const { accepted } = requests();
  await write(7, 'unseen');
  await callerOf(served.url).post('{ note(id: 7) { id } }');
  expect(requests()).toMatchObject({ accepted: accepted + 1, inFlight: 0 });
});

test('a gateway exits on SIGTERM with open queries, also with some that wait for a leader', async () => {
  const other = await GatewayProcess.start(cluster().definition.path);
  onTestFinished(async () => void (await other.end('SIGKILL')));
  const open = liveNote(8, other);
  await open.expectLast({ note: null });
  await cluster().kill(node);
  onTestFinished(() => cluster().restart(node));
  const waiting = [liveNote(9, other), openLive(other, 'employees { totalCount }')];
  await callerOf(other.url).post('{ topology { term } }');
  expect(await other.end('SIGTERM'), other.output).toBe(0);
  expect([open, ...waiting].map(({ failure }) => failure)).toEqual([null, null, null]);
  expect(other.output).not.toMatch(/"level":(50|60|"error")|ERROR/);
});

async function release(space: object): Promise<void> {
  await cluster().reconfigure((config) => {
    Object(config['roles_cfg'])['roles.records'].spaces.memos = space;
  });
  expect(await runCommand(['release'], { CLUSTER_CONFIG: cluster().definition.path })).toMatchObject({
    code: 0,
  });
}

test('queries go on through a release under writes, until they are invalid', async () => {
  const id = { name: 'id', type: 'unsigned' };
  const [byName, byId] = [liveNote(12), openLive(served, 'notes(filter: { id: { eq: 13 } }) { totalCount }')];
  const quiet = openLive(served, 'employee(id: 404) { name }');
  await byId.expectLast({ notes: { totalCount: 0 } });
  const ended = new AbortController();
  const writing = repeatUntilAborted(
    ended.signal,
    20,
    async () => void (await write(12, String(Math.random()))),
  );
  await release({
    renamed_from: 'notes',
    fields: [id, { name: 'body', type: 'string', renamed_from: 'text' }],
  });
  ended.abort();
  await writing;
  for (const each of [12, 13]) await write(each, 'renamed');
  await byName.expectLast({ note: { text: 'renamed' } });
  await byId.expectLast({ notes: { totalCount: 1 } });
  await release({ renamed_from: 'notes', fields: [id, { name: 'body', type: 'string' }] });
  await write(12, 'without the former name');
  await byName.expectLast('GRAPHQL_VALIDATION_FAILED');
  await run('box.space.notes:delete(13)');
  await byId.expectLast({ notes: { totalCount: 0 } });
  await run(`box.space.employees:insert({404, 'Ann', 'Clerk', 1})`);
  await quiet.expectLast({ employee: { name: 'Ann' } });
});
