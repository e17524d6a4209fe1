import { copyFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { writeOperations } from '../../../tools/testkit/private-config.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { launch } from '../../support/adopted.js';
import { callerOf } from '../../support/callers.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { GatewayProcess } from '../../support/processes/gateway-process.js';
import { waitForLinks } from '../../support/replication.js';
import { patience, useProject } from './project.js';

/* The clients are visitors, to whom rules apply. A late gateway has its own copy of config.yaml, as on another host. */

const rows = [
  [1, 'PUBLIC'],
  [2, 'DRAFT'],
];
const declareNotes = (read: unknown, fields = 'id:unsigned state:string') => ({
  notes: { fields: fieldsOf(fields), read, write: true, rows },
});
const wide = declareNotes({ state: { in: ['PUBLIC', 'DRAFT'] } });
const narrow = declareNotes({ state: { eq: 'PUBLIC' } });
const { cluster, command, lua, release, save } = useProject(wide);
const settings = { ANONYMOUS_PERMISSIONS: 'notes:read,notes:write', RATE_LIMIT: '0' };
const list = '{ notes(filter: { id: { lte: 2 } }) { nodes { id } } }';
const allNotes = { data: { notes: { nodes: [{ id: '1' }, { id: '2' }] } } };
const publicNotes = { data: { notes: { nodes: [{ id: '1' }] } } };
const unavailable = 'CLUSTER_UNAVAILABLE';

beforeAll(() =>
  writeOperations(
    cluster().definition.path,
    `import { mutation, route, t, task } from 'employee-gateway';
    export const ping = route({ method: 'GET', path: '/ping', public: true }, () => new Response('pong'));
    export const remind = task({ args: {}, as: 'caller' }, () => {});
    export const ask = mutation({ args: {}, returns: t.boolean, writes: [], isolation: 'none' }, (_args, db) => { remind.enqueue(db, {}); return true; });`,
  ),
);

async function startLateGateway() {
  const path = join(cluster().directory, `${crypto.randomUUID()}.yaml`);
  const receiveFile = () => copyFile(cluster().definition.path, path);
  await receiveFile();
  const gateway = await GatewayProcess.start(path, settings);
  onTestFinished(async () => void (await gateway.end('SIGKILL')));
  const visitor = callerOf(gateway.url);
  await visitor.post(list);

  const readStatus = async (route: string) => (await fetch(gateway.url + route)).status;
  const waitForStatus = (status: number) =>
    waitFor(
      `the status is ${status}`,
      async () => (await readStatus('/readyz/accepting')) === status,
      patience,
    );
  async function whileFrozen<Result>(work: () => Promise<Result>): Promise<Result> {
    gateway.signal('SIGSTOP');
    return work().finally(() => gateway.signal('SIGCONT'));
  }
  return { visitor, path, receiveFile, readStatus, waitForStatus, whileFrozen };
}

/** Resolves to the names of the nodes that refuse a read with a declaration. */
async function listRefusingNodes(hash: string): Promise<readonly string[]> {
  const read = `return records.pages({op = 'read', reads = {}, hash = ...}).code == 'RULES_REPLACED'`;
  const refusals = await Promise.all(cluster().names.map((name) => cluster().evaluate(name, read, hash)));
  return cluster().names.filter((_name, index) => refusals[index] === true);
}

const readHash = async () => String(await lua(`return require('records.releases.active').hash`));

async function restartNodes(...names: readonly string[]): Promise<void> {
  for (const name of names) {
    await cluster().kill(name, 'SIGTERM');
    await cluster().restart(name);
    await waitForLinks(cluster());
  }
}

test('a gateway that has missed a narrower rule serves nothing until it has the file', async () => {
  const late = await startLateGateway();
  const { visitor } = late;
  const cursorQuery = '{ notes { changesCursor } }';
  const after = (await visitor.post<{ notes: { changesCursor: string } }>(cursorQuery)).data?.notes
    .changesCursor;
  const changes = visitor.subscribe(`subscription { noteChanged(after: "${after}") { id } }`);
  const live = visitor.subscribe('query @live { notes { totalCount } }');
  onTestFinished(async () => void (await Promise.all([changes.stop(), live.stop()])));
  await lua(`box.space.notes:insert({3, 'DRAFT'})`);
  await waitFor('both follow', () => changes.events.length === 1 && live.events.length > 0, patience);
  await waitFor('the count is current', () => JSON.stringify(live.events).includes('3'), patience);

  const wideHash = await readHash();
  const { output, pending } = await late.whileFrozen(async () => {
    const released = await release(narrow);
    await lua(`box.space.notes:insert({4, 'DRAFT'})`);
    const write = 'mutation { removeNote(input: { id: 2 }) { note { id } } }';
    return {
      output: released,
      pending: [list, write, 'mutation { ask }'].map((query) => visitor.codesOf(query)),
    };
  });
  expect(output).toMatch(
    /A gateway on 127.0.0.1 does not respond.* The nodes refuse it .*\nReleased \w+, but/,
  );
  expect(await Promise.all(pending)).toEqual([[unavailable], [unavailable], [unavailable]]);
  expect(await listRefusingNodes(wideHash)).toEqual(cluster().names);

  await late.waitForStatus(503);
  for (const route of ['/readyz', '/routes/ping', '/export/notes.csv'])
    expect(await late.readStatus(route), route).toBe(503);
  await waitFor(
    'both have ended',
    () => [changes, live].every(({ events }) => events.at(-1) === unavailable),
    patience,
  );
  expect(changes.events).toEqual([{ id: '3' }, unavailable]);
  expect(live.events.at(-2)).toEqual({ totalCount: 3 });

  await late.receiveFile();
  await late.waitForStatus(200);
  expect(await visitor.post(list)).toEqual(publicNotes);
});

test('the former file can be released again, and a subscription follows a release that it has slept through', async () => {
  const late = await startLateGateway();
  const live = late.visitor.subscribe(`query @live ${list}`);
  onTestFinished(() => live.stop());
  await waitFor('the first result', () => live.events.length === 1, patience);

  await late.whileFrozen(async () => {
    await release(wide);
    await late.receiveFile();
  });
  await waitFor('the next result', () => live.events.length === 2, patience);
  expect(live.events).toEqual([publicNotes.data.notes, allNotes.data.notes]);
  expect(await late.visitor.post(list)).toEqual(allNotes);
});

test('a gateway that has missed only a new field is served, until a later release changes a rule', async () => {
  const late = await startLateGateway();
  const wideWithTitle = declareNotes(wide.notes.read, 'id:unsigned state:string title:string?');
  expect(await late.whileFrozen(() => release(wideWithTitle))).toContain('with the same rules');
  expect(await late.visitor.post(list)).toEqual(allNotes);

  await late.whileFrozen(() => release(narrow));
  expect(await late.visitor.codesOf(list)).toEqual([unavailable]);
});

test('a command finishes with the replaced file, which no gateway may use meanwhile', async () => {
  await release(wide);
  const late = await startLateGateway();
  const file = join(cluster().directory, 'notes.csv');
  await writeFile(file, 'id,state\n10,DRAFT\n');
  // Stands in for the polls of a long command, which keep its declaration stored.
  await lua(
    `local poll = {hash = ..., version = require('records.releases.version'), is_command = true}
    rawset(_G, 'command', require('fiber').create(function()
      while true do require('records.releases.gateways').note_poll(poll) require('fiber').sleep(0.1) end
    end))`,
    await readHash(),
  );
  onTestFinished(async () => void (await lua(`rawget(_G, 'command'):cancel()`)));

  await late.whileFrozen(() => release(narrow));
  expect(await late.visitor.codesOf(list)).toEqual([unavailable]);
  const importing = launch(['import', 'notes', file], { CLUSTER_CONFIG: late.path });
  expect(await importing.exit(), importing.output).toBe(0);
});

test('a restart of all nodes with the former file does not bring it back, but a release does', async () => {
  await release(wide);
  const wideHash = await readHash();
  await release(narrow);
  const narrowHash = await readHash();
  const late = await startLateGateway();

  await save(wide);
  await restartNodes(...cluster().names);
  await waitForSchema(cluster());
  expect(await listRefusingNodes(wideHash)).toEqual(cluster().names);
  expect(await late.visitor.post(list)).toEqual(publicNotes);

  await late.whileFrozen(async () => {
    expect(await command('release')).toMatchObject({ code: 0 });
    expect(await listRefusingNodes(narrowHash)).toEqual(cluster().names);
    expect(await listRefusingNodes(wideHash)).toEqual([]);
  });
});
