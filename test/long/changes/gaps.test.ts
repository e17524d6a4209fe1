// @module-tag tarantool-2: that version records changes without synchronous spaces.
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import {
  employees,
  follow,
  type LiveList,
  onLeader,
  summaryOf,
  textsOf,
  withTextSpaces,
} from '../../support/changes.js';
import { withConfigOf } from '../../compatibility/releases.js';
import { startStage } from '../../compatibility/stage.js';
import { useCluster } from '../../support/cluster.js';
import { type TestGateway, startGateway } from '../../support/gateway.js';
import { needs } from '../../support/needs.js';

/* Changes of the schema and of the configuration. A subscriber never passes a write that is not recorded. */

const node = 'instance001';
const cluster = useCluster({ names: [node], adjust: withTextSpaces(['notes']) });
const notes = textsOf('note');
let gateway: TestGateway;
beforeAll(async () => {
  gateway = await startGateway(cluster());
});
afterAll(() => gateway?.stop());

const run = (chunk: string) =>
  onLeader(
    cluster(),
    `local notes = box.space.notes
     local format = notes:format()
     local function create(engine) box.schema.space.create('notes', {format = format, engine = engine}):create_index('id') end
     ${chunk}`,
  );
const addNote = () => run(`notes:auto_increment({'new'})`);

async function restart(): Promise<void> {
  await cluster().kill(node);
  await cluster().restart(node);
  await cluster().waitForLeader();
}

/** Resolves when a new list has received its first event. */
async function followNotes(): Promise<LiveList> {
  const live = await follow([gateway], notes);
  await addNote();
  expect(await live.expectComplete()).toHaveLength(1);
  return live;
}

test('a cluster with the config.yaml of version 0.3.0 has changes, and its cursors expire on another cluster', async () => {
  const other = await startStage(withConfigOf('0.3.0', cluster().tarantool.engine));
  onTestFinished(() => other.stop());
  const live = await follow([other.gateway], employees);
  await other.gateway.ask('mutation { updateEmployee(input: {id: 1, salary: 7}) { employee { id } } }');
  expect(summaryOf(await live.expectComplete())).toBe('UPDATED 1');
  await (await follow([gateway], employees, live.list)).expectFailure('CURSOR_EXPIRED');
});

test.each([
  'notes:truncate()',
  'notes:format({}) notes:format(format)',
  'notes:drop() create()',
  `notes.index.id:drop() notes:create_index('id')`,
  `notes:rename('away') notes:auto_increment({'unseen'}) notes:rename('notes')`,
])('%s expires the cursors of that space only', async (chunk) => {
  const [live, other] = [await followNotes(), await follow([gateway], employees)];
  await run(`${chunk} box.space.employees:update(1, {{'+', 4, 1}})`);
  await live.expectFailure('CURSOR_EXPIRED');
  await followNotes();
  expect(await other.expectComplete()).toHaveLength(1);
});

test('the rows of a former space with the same name are no events: they can have other fields', async () => {
  const former = await followNotes();
  await former.subscriber.stop();
  await run(`notes:rename('archive') create()`);
  const live = await follow([gateway], notes);
  await run(`box.space.archive:replace({7, 'archived'}) notes:insert({1, 'new'})`);
  expect(summaryOf(await live.expectComplete())).toBe('ADDED 1');
  const late = await follow([gateway], notes, former.list);
  await late.expectFailure('CURSOR_EXPIRED');
  expect(late.subscriber.changes).toEqual([]);
});

test('the log can be emptied by hand', async () => {
  const live = await followNotes();
  await restart();
  await run(`box.space['records.changes']:truncate() notes:auto_increment({'first'})`);
  await live.expectFailure('CURSOR_EXPIRED');
  await followNotes();
});

test('a subscription to a dropped space ends', async () => {
  const live = await followNotes();
  await run('notes:drop()');
  await live.expectFailure('CURSOR_EXPIRED');
  await restart();
  await followNotes();
});

test.each([
  ['start', restart],
  ['release', () => cluster().storeDeclaration()],
])('a %s with `changes: false` ends subscriptions, and their cursors stay expired', async (_, apply) => {
  const live = await followNotes();
  await cluster().reconfigure(withTextSpaces(['notes'], false));
  await apply();
  await addNote();
  await live.expectFailure('CHANGES_NOT_RECORDED');
  expect(await gateway.ask('{ notes { changesCursor } }')).toEqual({ notes: { changesCursor: null } });
  await cluster().reconfigure(withTextSpaces(['notes']));
  await apply();
  await (await follow([gateway], notes, live.list)).expectFailure('CURSOR_EXPIRED');
  await followNotes();
});

// Tarantool 2.6 never stops a role.
test(
  'writes are recorded while a shutdown stops the role, as Tarantool 3.4 and later do',
  needs('Tarantool 3'),
  async () => {
    const live = await followNotes();
    // Without roles.failover, the leader stays writable.
    await run(`
    require('roles.failover').stop()
    box.ctl.on_shutdown(function()
      require('roles.records').stop()
      notes:auto_increment({'last'})
    end)`);
    await cluster().kill(node, 'SIGTERM');
    await cluster().restart(node);
    await addNote();
    expect((await live.expectComplete()).map(({ row }) => row?.['text'])).toEqual(['new', 'last', 'new']);
  },
);

test('a role that is stopped without a shutdown ends the recording', async () => {
  const live = await followNotes();
  await run(`require('roles.records').stop()`);
  await live.expectFailure('CHANGES_NOT_RECORDED');
  await restart();
  await followNotes();
});

test('no cursor precedes a reset that is being committed', async () => {
  const live = await followNotes();
  const isBeforeReset = await run(`
    local log, recorder = require('records.changes.log'), require('records.changes.recorder')
    log.invalidate('notes')
    require('fiber').create(recorder.mark_spaces)
    return (recorder.last_number('notes') or math.huge) < log.reset_number('notes')`);
  expect(isBeforeReset).toBe(false);
  await live.expectFailure('CURSOR_EXPIRED');
  await followNotes();
});

test('subscriptions go on when a field is appended, and older entries have its default', async () => {
  const live = await followNotes();
  await cluster().reconfigure((config) => {
    withTextSpaces(['notes'])(config);
    const { fields } = Object(config['roles_cfg'])['roles.records'].spaces.notes;
    fields.push({ name: 'price', type: 'decimal', default: '1.5', index: true });
  });
  await restart();
  await expect.poll(() => run('return #format'), { timeout: 10_000 }).toBe(3);
  const newer = await startGateway(cluster());
  onTestFinished(() => newer.stop());
  await newer.ask('mutation { addNote(input: {text: "priced", price: "2"}) { note { id } } }');
  expect(await live.expectComplete()).toHaveLength(2);
  const rows = live.list.rows.map((row) => ({ ...row, price: '1.5' }));
  const priced = await follow([newer], { ...notes, fields: 'id text price' }, { ...live.list, rows });
  expect((await priced.expectComplete()).map(({ row }) => row?.['price'])).toEqual(['1.5', '2']);
});

test('a vinyl space is written as before, and not recorded', async () => {
  const { list } = await followNotes();
  await run(`notes:drop() create('vinyl')`);
  await run(`notes:insert({1, 'a'}) notes:truncate() box.atomic(notes.replace, notes, {2, 'b'})`);
  expect(await gateway.ask('{ notes { nodes { id } changesCursor } }')).toEqual({
    notes: { nodes: [{ id: '2' }], changesCursor: null },
  });
  await (await follow([gateway], notes, list)).expectFailure('CHANGES_NOT_RECORDED');
});
