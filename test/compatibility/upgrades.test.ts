import { cp, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { bundledApplicationDir } from '../../src/node-setup/node-command.js';
import { waitForSchema } from '../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../tools/testkit/wait-for.js';
import { commandFor, expectExit } from '../support/backups.js';
import { follow, textsOf, waitForList } from '../support/changes.js';
import { TestCluster, withSettings } from '../support/cluster.js';
import { fieldsOf } from '../support/existing-spaces.js';
import { startGateway } from '../support/gateway.js';
import { findTestTarantool } from '../support/tarantool.js';
import { type Recorded, readReleased, releasedFile, withConfigOf } from './releases.js';
import { node } from './stage.js';

/* The numbered upgrades of stored data: records/upgrades. */

const { engine } = await findTestTarantool();
const notes = { fields: fieldsOf('id:unsigned text:string'), search: ['text'], rows: [[1, 'Aardvark']] };
const withNotes = withSettings({ spaces: { notes } });

async function prepare(adjust = withNotes): Promise<TestCluster> {
  const cluster = await TestCluster.prepare({ names: [node], adjust });
  onTestFinished(() => cluster.stop());
  return cluster;
}

async function start(cluster: TestCluster): Promise<void> {
  await cluster.restart(node);
  await waitForSchema(cluster);
}

async function restart(cluster: TestCluster): Promise<void> {
  await cluster.kill(node, 'SIGTERM');
  await start(cluster);
}

async function serve(cluster: TestCluster) {
  const gateway = await startGateway(cluster);
  onTestFinished(() => gateway.stop());
  return gateway;
}

const commit = (cluster: TestCluster, statements: string) =>
  cluster.evaluate(node, `box.begin() ${statements} require('replicaset.leadership').commit()`);

const waitForWordIndex = (cluster: TestCluster) =>
  waitFor('the word index is complete', () =>
    cluster.evaluate(
      node,
      `local word_indexes = require('records.catalog.word_indexes')
      return word_indexes.is_complete(word_indexes.names()[1] or '')`,
    ),
  );

/** Leaves the data as releases before 0.4.0 do, whose leaders neither claim a space, nor record a change, nor index its words. */
async function writeAsFormerLeader(cluster: TestCluster): Promise<void> {
  await waitForWordIndex(cluster);
  await cluster.evaluate(node, `box.schema.sequence.create('worker_ids', {max = 2 ^ 53 - 1}):set(400)`);
  await cluster.evaluate(node, 'box.sequence.note_ids:drop()');
  await commit(
    cluster,
    `require('records.catalog.triggers').skip_all()
    box.space.notes:insert({2, 'Okapi'})
    for _, key in ipairs({'records_upgrades', 'records_owns_notes', 'notes_sequence'}) do box.space._schema:delete(key) end
    box.space._schema:replace({'records_older_leaders', {{box.info.id, 0}}})
    box.space._schema:replace({'records_words_term', -1})`,
  );
}

async function expectRepaired(cluster: TestCluster): Promise<void> {
  await waitForWordIndex(cluster);
  const gateway = await serve(cluster);
  expect(await gateway.ask('{ notes(filter: { search: "okapi" }) { nodes { id } } }')).toEqual({
    notes: { nodes: [{ id: '2' }] },
  });
  const added = await gateway.ask('mutation { addNote(input: { text: "New" }) { note { id } } }');
  expect(Number(Object(added).addNote.note.id)).toBeGreaterThan(400);
}

test('the spaces, the change log and the word indexes of a former leader are repaired', async () => {
  const cluster = await prepare();
  await start(cluster);
  const gateway = await serve(cluster);
  const list = await waitForList(gateway.url, textsOf('note'));
  await writeAsFormerLeader(cluster);
  await restart(cluster);

  await expectRepaired(cluster);
  const subscription = await follow([gateway], textsOf('note'), list);
  await subscription.expectFailure('CURSOR_EXPIRED');
});

test('a restored backup gets the upgrades that it lacks', async () => {
  const original = await prepare();
  await start(original);
  await writeAsFormerLeader(original);
  const folder = join(original.directory, 'backup');
  await expectExit(commandFor(original, ['backup', folder]), 0);

  const restored = await prepare();
  await expectExit(commandFor(restored, ['restore', folder]), 0);
  await start(restored);
  await expectRepaired(restored);
  await restart(original);
});

const withStorage = (chunk: string) => `local storage = require('records.tasks.storage') ${chunk}`;

test('the bytes of failed tasks are counted, and no upgrade runs twice', async () => {
  const cluster = await prepare(withConfigOf('0.6.0', engine));
  await cp(releasedFile('0.6.0', engine, 'tasks/data'), cluster.dataDirectory(node), { recursive: true });
  await start(cluster);
  const findTask = withStorage(`
    local task = storage.tasks():pairs():filter(function(task) return task.kind ~= '' end):nth(1)
    return {task.id, task.kind, task.size}`);
  const [id, kind, size] = Object(await cluster.evaluate(node, findTask));
  const failUncounted = withStorage(`
    storage.tasks():update('${id}', {{'=', 'state', 'failed'}, {'=', 'due_at', 2 ^ 50}})
    storage.set_extra('${kind}', 'failed_bytes', nil)
    box.space._schema:delete('records_upgrades')`);
  await commit(cluster, failUncounted);
  await restart(cluster);

  const readBytes = () =>
    cluster.evaluate(node, withStorage('return storage.get_failed_bytes(storage.read_kind(...))'), kind);
  expect(await readBytes()).toBe(size);

  await commit(cluster, withStorage(`storage.set_extra('${kind}', 'failed_bytes', 1)`));
  await restart(cluster);
  expect(await readBytes()).toBe(1);
});

/** Copies the application, and lets the first upgrade hang between the sequence and the claim of its second space. */
async function createHangingApplication(cluster: TestCluster): Promise<string> {
  const folder = join(cluster.directory, 'hanging');
  await cp(bundledApplicationDir, folder, { recursive: true });
  const path = join(folder, 'records/catalog/ownership.lua');
  const hang = `
    rawset(_G, 'claims', (rawget(_G, 'claims') or 0) + 1)
    while claims == 2 do require('fiber').sleep(1) end`;
  const source = await readFile(path, 'utf8');
  await writeFile(path, source.replace('function ownership.claim(name)', `$&${hang}`));
  return folder;
}

test('a node serves no rows during an urgent upgrade, which resumes after a kill', async () => {
  const cluster = await prepare(withConfigOf('0.3.0', engine));
  await cp(releasedFile('0.3.0', engine, 'data'), cluster.dataDirectory(node), { recursive: true });
  cluster.setApplication(await createHangingApplication(cluster));
  await cluster.restart(node);
  await waitFor('the upgrade hangs', () => cluster.evaluate(node, `return rawget(_G, 'claims') == 2`));
  expect(await cluster.evaluate(node, `return require('records.releases.refusals').check()`)).toMatchObject({
    code: 'TRY_AGAIN',
  });

  await cluster.kill(node);
  cluster.setApplication(bundledApplicationDir);
  await start(cluster);
  const gateway = await serve(cluster);
  const recorded: readonly Recorded[] = JSON.parse(readReleased('0.3.0', engine, 'operations.json'));
  for (const { query, variables, data } of recorded)
    expect(await gateway.ask(query, variables)).toEqual(data);
  const isExisting = `local is_existing = require('records.catalog.ownership').is_existing
    return {is_existing({name = 'employees'}), is_existing({name = 'samples'})}`;
  expect(await cluster.evaluate(node, isExisting)).toEqual([false, false]);
});
