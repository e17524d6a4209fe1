import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createClient } from 'graphql-sse';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { startWithTokens, type Caller, type GatewayWithTokens } from '../../support/callers.js';
import { onLeader } from '../../support/changes.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { departments, withRows } from '../rules/typical-spaces.js';

const id = { name: 'id', type: 'unsigned' };
const spaces = {
  ...withRows(departments, {
    departments: [
      [1, 'Sales'],
      [2, 'Research'],
    ],
    employees: [
      [1, 'ann', 1],
      [2, 'bob', 1],
      [3, 'cid', 2],
    ],
  }),
  notes: {
    fields: [
      id,
      { name: 'text', type: 'string', index: true },
      { name: 'stars', type: 'unsigned', default: 0 },
    ],
  },
  logs: { existing: true, fields: [id] },
};

const operations = `
import { field, OperationError, query, t } from 'employee-gateway';
export const runs = query({ returns: t.int, permission: [] }, () => (globalThis.runs = (globalThis.runs ?? 0) + 1));
export const mine = query({ returns: t.int, permission: [] }, (_args, db, { subject }) => db.notes.count({ text: { eq: subject } }));
export const flaky = query({ args: { failures: t.int }, returns: t.int, permission: [] }, async ({ failures }, db) => {
  const runs = (globalThis['flaky' + failures] = (globalThis['flaky' + failures] ?? 0) + 1);
  if (runs <= failures) throw new OperationError('NOT_YET', 'Run ' + runs);
  return db.notes.count({ text: { eq: 'flaky' } });
});
export const noteCount = field('departments', { returns: t.int, permission: [] }, (rows, _args, db) =>
  Promise.all(rows.map(({ title }) => db.notes.count({ text: { eq: title } }))));`;

const cluster = useCluster({ adjust: withSettings({ spaces }) });
let gateway: GatewayWithTokens;
let ann: Caller;

const run = (chunk: string) =>
  onLeader(cluster(), `local notes, employees = box.space.notes, box.space.employees ${chunk}`);

/** `next` resolves to each result once. */
function live(selection: string, caller = ann) {
  const subscription = caller.subscribe(`subscription { live { ${selection} } }`);
  const { events } = subscription;
  onTestFinished(() => subscription.stop());
  let taken = 0;
  const next = async () => {
    await waitFor('a result arrives', () => events.length > taken);
    return events[taken++];
  };
  return { events, next };
}

beforeAll(async () => {
  await mkdir(join(cluster().directory, 'operations'));
  await writeFile(join(cluster().directory, 'operations/own.js'), operations);
  await run(
    `box.schema.space.create('logs', {engine = 'vinyl', format = {{'id', 'unsigned'}}}):create_index('id')`,
  );
  gateway = await startWithTokens(cluster(), { INTROSPECTION: 'on' });
  ann = await gateway.as({ sub: 'ann' });
  await waitFor(
    'the spaces are served',
    async () => (await ann.codesOf('{ note(id: 1) { id } }')).length === 0,
  );
});
afterAll(() => gateway?.stop());

test('both forms send the result at once, and again when it differs, on WebSockets and event streams', async () => {
  const selection = '{ note(id: 1) { text } }';
  const client = createClient({
    url: ann.url,
    headers: { authorization: String(ann.headers['authorization']) },
  });
  onTestFinished(() => client.dispose());
  const [first, second] = [`query @live ${selection}`, `subscription { live ${selection} }`].map((query) => {
    const socket = ann.subscribe(query);
    onTestFinished(() => socket.stop());
    return { socket, stream: client.iterate({ query }) };
  });
  for (const note of [null, { text: 'new' }]) {
    if (note !== null) await run(`notes:insert({1, 'new'})`);
    expect((await first?.stream.next())?.value).toEqual({ data: { note } });
    expect((await second?.stream.next())?.value).toEqual({ data: { live: { note } } });
    await expect
      .poll(() => [first?.socket.events.at(-1), second?.socket.events.at(-1)])
      .toEqual([note, { note }]);
  }
});

test('a query runs again only for changes of its filter, its page and its fields', async () => {
  await run(`for id = 10, 19 do notes:insert({id, 'page', 0}) end`);
  const { next } = live('runs notes(filter: { text: { eq: "page" } }, first: 2) { nodes { id } }');
  const { runs } = Object(await next());
  for (const write of [`insert({9, 'other', 0})`, `delete(18)`, `update(10, {{'=', 3, 5}})`])
    await run(`notes:${write}`);
  // Its log is behind these changes when it shows the last one.
  const barrier = live('note(id: 8) { id }');
  await barrier.next();
  await run(`notes:insert({8, 'other', 0})`);
  await barrier.next();
  await run('notes:delete(10)');
  expect(await next()).toEqual({ runs: runs + 1, notes: { nodes: [{ id: '11' }, { id: '12' }] } });
});

test('own queries and computed fields follow what they read, for each caller', async () => {
  const selection = 'mine department(id: 1) { noteCount }';
  const [ofAnn, ofBob] = [live(selection), live(selection, await gateway.as({ sub: 'bob' }))];
  await Promise.all([ofAnn.next(), ofBob.next()]);
  await run(`box.atomic(function() notes:insert({20, 'ann'}) notes:insert({21, 'Sales'}) end)`);
  expect(await ofAnn.next()).toEqual({ mine: 1, department: { noteCount: 1 } });
  expect(await ofBob.next()).toEqual({ mine: 0, department: { noteCount: 1 } });
});

test('a custom query that has failed before its first read recovers without a write, and follows the next', async () => {
  const { next } = live('flaky(failures: 1)');
  expect(await next()).toBe('NOT_YET');
  expect(await next()).toEqual({ flaky: 0 });
  await run(`notes:insert({22, 'flaky'})`);
  expect(await next()).toEqual({ flaky: 1 });
});

test('two pages whose ends are equal when joined by a comma each get their changes', async () => {
  await run(
    `for index, text in ipairs({'a', 'a,a', 'a,a,b', 'a,b'}) do notes:insert({50 + index, text}) end`,
  );
  const list = 'notes(filter: { text: { gte: "a" } }, first: 2, orderBy: { field: TEXT }';
  const { data } = await ann.post(`{ ${list}) { edges { cursor } } }`);
  const [afterA, afterAa] = Object(data).notes.edges.map(({ cursor }: { cursor: string }) => cursor);
  await live(`${list}, after: "${afterAa}") { nodes { text } }`).next();
  const { next } = live(`${list}, after: "${afterA}") { nodes { text } }`);
  await next();

  await run(`notes:insert({55, 'a b'})`);
  expect(await next()).toEqual({ notes: { nodes: [{ text: 'a b' }, { text: 'a,a' }] } });
});

test('a right that a related row withdraws removes the rows', async () => {
  const { next } = live('employee(id: 2) { login } employees { totalCount }');
  expect(await next()).toEqual({ employee: { login: 'bob' }, employees: { totalCount: 2 } });
  await run(`employees:update(1, {{'=', 3, box.NULL}})`);
  expect(await next()).toEqual({ employee: null, employees: { totalCount: 1 } });
});

test('a truncated space, whose log has a gap, is no error', async () => {
  await run(`notes:replace({30, 'soon gone'})`);
  const { next } = live('note(id: 30) { id }');
  await next();
  await run('notes:truncate()');
  expect(await next()).toEqual({ note: null });
});

describe('refusals', () => {
  const manyRoots = Array.from({ length: 201 }, (_, at) => `n${at}: note(id: 1) { id }`).join(' ');

  test.for([
    ['the topology', 'topology { term }', 'NOT_AVAILABLE'],
    ['introspection', '__schema { types { name } }', 'NOT_AVAILABLE'],
    ['vinyl', 'logs { totalCount }', 'CHANGES_NOT_RECORDED'],
    ['another read mode', 'note(id: 1, read: { consistency: LINEARIZABLE }) { id }', 'BAD_USER_INPUT'],
    ['too many root fields', manyRoots, 'LIMIT_EXCEEDED'],
  ])('of %s', async ([, selection = '', code]) => expect(await live(selection).next()).toBe(code));

  test('fields below live need the permissions of root fields', async () => {
    const limited = await startWithTokens(cluster(), { JWT_ROLE_PERMISSIONS: 'notes:read=notes:read' });
    onTestFinished(() => limited.stop());
    const caller = await limited.as({ sub: 'eve' });
    expect(await live('note(id: 404) { id }', caller).next()).toEqual({ note: null });
    expect(await live('... on Query { departments { totalCount } }', caller).next()).toBe('FORBIDDEN');
  });

  test.for([
    '{ live { notes { totalCount } } }',
    '{ notes @live { totalCount } }',
    'query @live Notes { notes { totalCount } }',
    'subscription { notes { totalCount } }',
  ])('the error of %s shows both forms', async (query) => {
    expect((await ann.post(query)).errors?.[0]?.message).toMatch(/@live \{ … \}, or subscription \{ live/);
  });

  test('a request for JSON cannot be live', async () => {
    expect(await ann.codesOf('query @live { note(id: 1) { id } }')).toEqual(['METHOD_NOT_ALLOWED']);
  });
});

test('a failover is a pause', async () => {
  const { events, next } = live('note(id: 40) { text }');
  await next();
  const leader = await cluster().waitForLeader();
  await cluster().kill(leader);
  expect(await ann.codesOf('mutation { addNote(input: { id: 40, text: "later" }) { note { id } } }')).toEqual(
    [],
  );
  await next();
  expect(events).toEqual([{ note: null }, { note: { text: 'later' } }]);
  await cluster().restart(leader);
});
