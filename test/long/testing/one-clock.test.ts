import { createClient } from 'graphql-ws';
import { expect, onTestFinished, test } from 'vitest';
import { WebSocket } from 'ws';
import type { TestGateway, TestGatewayOptions } from '../../../src/testing/testing.js';
import { withSettings } from '../../support/cluster.js';
import { createProject, start } from '../../support/tested-project.js';

/* docs/testing.md, "Tasks and the clock". */

const minuteMs = 60_000;
const dayMs = 86_400_000;
const id = { name: 'id', type: 'unsigned' };
const createdAt = { name: 'created_at', type: 'datetime', default: 'now' };
const updatedAt = { name: 'updated_at', type: 'datetime', default: 'now', on_update: 'now' };
const spaces = {
  holds: { expires: 'until', fields: [id, { name: 'until', type: 'datetime' }] },
  notes: { fields: [id, { name: 'text', type: 'string' }, createdAt, updatedAt] },
  sightings: { fields: [id, { name: 'source', type: 'string' }, { name: 'time', type: 'datetime' }] },
};
const operations = `import { mutation, OperationError, route, schedule, t, task } from 'employee-gateway';
const { now } = Date;
const inMs = (ms) => new Date(now() + ms).toISOString();
const writes = ['sightings'];

export const hold = mutation({ returns: t.id, writes: ['holds'] }, (_args, db) => db.holds.add({ until: inMs(${15 * minuteMs}) }));
export const postDaily = mutation({ returns: t.id, writes: ['notes'] }, async (_args, db) => {
  const recent = await db.notes.find({ filter: { createdAt: { gt: inMs(-${dayMs}) } } });
  if (recent.length > 0) throw new OperationError('DAILY_LIMIT', 'One note a day');
  return db.notes.add({ text: 'daily' });
});

export const showTime = route({ method: 'GET', path: '/time', public: true }, () => new Response(new Date().toISOString()));
export const onNote = task({ on: { space: 'notes' }, writes }, ({ at }, db) => db.sightings.add({ source: 'change', time: at }));
export const later = task({ as: 'caller', tracked: true, writes }, (_args, db) => db.sightings.add({ source: 'task', time: inMs(0) }));
export const runLater = mutation({ returns: t.id, writes }, (_args, db) => later.enqueue(db, {}, { at: inMs(${10 * minuteMs}) }));
export const minutely = schedule({ cron: '* * * * *', writes }, ({ at }, db) => db.sightings.add({ source: 'schedule', time: at }));`;
const plugins = `export default [{ requestDidStart: async () => ({
  willSendResponse: async ({ response }) => void response.http.headers.set('x-time', new Date().toISOString()),
}) }];`;

async function startProject(nodes: readonly string[], options: TestGatewayOptions): Promise<TestGateway> {
  const files = { 'operations/time.ts': operations, 'plugins.ts': plugins };
  const project = await createProject({ nodes, files, adjust: withSettings({ spaces }) });
  return start({ project, ...options });
}

/** Each request has a new token. */
const send = <Data>(gateway: TestGateway, query: string) => gateway.as('unrestricted').request<Data>(query);
/** Rounds, so that the duration of a test does not matter. */
const toDaysAhead = (time: string | Date | null) =>
  Math.abs(Math.round((new Date(time ?? NaN).getTime() - Date.now()) / dayMs));

async function list<Node>(gateway: TestGateway, field: string, selection: string): Promise<Node[]> {
  const data = await send<{ list: { nodes: Node[] } }>(
    gateway,
    `{ list: ${field} { nodes { ${selection} } } }`,
  );
  return data.list.nodes;
}

async function addNote(gateway: TestGateway, text: string): Promise<string> {
  const mutation = `mutation { addNote(input: { text: "${text}" }) { note { createdAt } } }`;
  const { addNote: payload } = await send<{ addNote: { note: { createdAt: string } } }>(gateway, mutation);
  return payload.note.createdAt;
}

/** Returns how many days ahead the present is, by each way to ask for it. */
async function readPresent(gateway: TestGateway) {
  const routeResponse = await fetch(new URL('/routes/time', gateway.url));
  const headers = { 'content-type': 'application/json', ...(await gateway.as('unrestricted').headers()) };
  const queryResponse = await fetch(gateway.url, {
    method: 'POST',
    headers,
    body: '{"query":"{ __typename }"}',
  });
  const stamp = await addNote(gateway, 'probe');
  const [change] = await list<{ at: string }>(gateway, 'noteHistory(first: 1)', 'at');
  return {
    test: toDaysAhead(await gateway.now()),
    route: toDaysAhead(await routeResponse.text()),
    plugin: toDaysAhead(queryResponse.headers.get('x-time')),
    stamp: toDaysAhead(stamp),
    history: toDaysAhead(change?.at ?? null),
  };
}

const everywhere = (days: number) => ({ test: days, route: days, plugin: days, stamp: days, history: days });

async function checkDailyLimitAndHold(gateway: TestGateway): Promise<void> {
  await send(gateway, 'mutation { postDaily }');
  await expect(send(gateway, 'mutation { postDaily }')).rejects.toMatchObject({ code: 'DAILY_LIMIT' });
  await gateway.advanceClock(dayMs);
  await send(gateway, 'mutation { postDaily }');
  await expect(send(gateway, 'mutation { postDaily }')).rejects.toMatchObject({ code: 'DAILY_LIMIT' });

  await send(gateway, 'mutation { hold }');
  await gateway.advanceClock(10 * minuteMs);
  expect(await list(gateway, 'holds', 'id')).toHaveLength(1);
  await gateway.advanceClock(5 * minuteMs);
  expect(await list(gateway, 'holds', 'id')).toHaveLength(0);
}

async function checkTasks(gateway: TestGateway): Promise<void> {
  const runNames = async () => (await gateway.runTasks()).map(({ name }) => name);
  const listDays = async (source: string) => {
    const field = `sightings(filter: { source: { eq: "${source}" } })`;
    const sightings = await list<{ time: string }>(gateway, field, 'time');
    return sightings.map(({ time }) => toDaysAhead(time));
  };

  // The move exceeds the lifetimes of the change log and of a caller's rights.
  await addNote(gateway, 'before');
  await gateway.advanceClock(30 * dayMs);
  await addNote(gateway, 'after');
  const ann = gateway.as({ sub: 'ann' });
  const { runLater } = await ann.request<{ runLater: string }>('mutation { runLater }');
  expect(await runNames()).not.toContain('later');
  await gateway.advanceClock(10 * minuteMs);
  expect(await runNames()).toContain('later');

  const status = await ann.request(`{ backgroundTask(id: "${runLater}") { state } }`);
  expect(status).toEqual({ backgroundTask: { state: 'FINISHED' } });
  expect(await listDays('task')).toEqual([30]);
  expect((await listDays('change')).toSorted((a, b) => a - b)).toEqual([0, 30]);
  expect((await listDays('schedule')).at(-1)).toBe(30);
}

async function checkChanges(gateway: TestGateway): Promise<void> {
  const url = gateway.url.replace('http', 'ws');
  const connectionParams = await gateway.as('unrestricted').headers();
  const socket = createClient({ url, webSocketImpl: WebSocket, connectionParams, retryAttempts: 0 });
  onTestFinished(() => socket.dispose());
  const { notes } = await send<{ notes: { changesCursor: string } }>(gateway, '{ notes { changesCursor } }');
  const query = `subscription { noteChanged(after: "${notes.changesCursor}") { at } }`;
  const events = socket.iterate<{ noteChanged: { at: string } }>({ query });
  const readEventDays = async () => toDaysAhead((await events.next()).value.data.noteChanged.at);
  const listTexts = (period: string) => list(gateway, `noteHistory(first: 1, ${period})`, 'after { text }');
  const tomorrow = new Date(Date.now() + dayMs).toISOString();

  await addNote(gateway, 'before');
  await gateway.advanceClock(2 * dayMs);
  const update = 'mutation { updateNote(input: { id: 1, text: "after" }) { note { updatedAt } } }';
  const { updateNote } = await send<{ updateNote: { note: { updatedAt: string } } }>(gateway, update);
  expect(toDaysAhead(updateNote.note.updatedAt)).toBe(2);
  expect([await readEventDays(), await readEventDays()]).toEqual([0, 2]);
  expect(await listTexts(`until: "${tomorrow}"`)).toEqual([{ after: { text: 'before' } }]);
  expect(await listTexts(`since: "${tomorrow}"`)).toEqual([{ after: { text: 'after' } }]);

  // The subscription survives, and the next test finds no change in its future.
  await gateway.reset();
  expect(await readEventDays()).toBe(0);
  expect(await listTexts(`since: "${tomorrow}"`)).toEqual([]);
}

async function checkImport(gateway: TestGateway): Promise<void> {
  await gateway.advanceClock(2 * dayMs);
  const headers = { 'content-type': 'text/csv', ...(await gateway.as('unrestricted').headers()) };
  const body = `until\n${new Date(Date.now() + dayMs).toISOString()}\n`;
  const response = await fetch(new URL('/import/holds.csv', gateway.url), { method: 'POST', headers, body });
  expect(await response.text()).toContain('1 of the rows will expire at once');
}

async function checkRealTimesAndFailovers(gateway: TestGateway): Promise<void> {
  const ann = gateway.as({ sub: 'ann' });
  const addOnce = () =>
    ann.request(
      'mutation { addNote(input: { text: "once" }) { note { id } } }',
      {},
      { headers: { 'idempotency-key': 'once' } },
    );
  const firstResult = await addOnce();
  await gateway.advanceClock(400 * dayMs);
  expect(await addOnce()).toEqual(firstResult);

  const { authorization = '' } = await gateway.as({ sub: 'bob' }).headers();
  const claims = JSON.parse(Buffer.from(authorization.split('.')[1] ?? '', 'base64url').toString());
  const tokenLifetimeDays = 30;
  expect(toDaysAhead(new Date(1000 * claims.exp))).toBe(tokenLifetimeDays);

  // Until a node leads that has been restarted since the move.
  const restartedNodes = new Set<string>();
  for (;;) {
    expect(await readPresent(gateway)).toEqual(everywhere(400));
    const leader = await gateway.killLeader();
    if (restartedNodes.has(leader)) break;
    restartedNodes.add(leader);
  }
}

test('a project has one present, while tokens and stored results keep the real time', async () => {
  const gateway = await startProject(['a1', 'a2', 'a3'], {});
  const checks = [checkDailyLimitAndHold, checkTasks, checkChanges, checkImport, checkRealTimesAndFailovers];
  for (const check of checks) {
    await check(gateway);
    await gateway.reset();
  }
  expect(await readPresent(gateway)).toEqual(everywhere(0));
});
