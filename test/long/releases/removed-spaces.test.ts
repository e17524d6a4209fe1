import { join } from 'node:path';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { GraphQLClient } from '../../../tools/testkit/graphql-client.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { commandFor, expectExit } from '../../support/backups.js';
import { callerOf } from '../../support/callers.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { patience, useProject } from './project.js';

/* `removed_spaces` leaves no copy of a row. The values to erase contain SECRET. Each test continues the one before. */

const faxes = {
  fields: fieldsOf('id:unsigned text:string'),
  search: ['text'],
  rows: [{ id: 1, text: 'First' }],
};
const noteFields = 'id:unsigned title:string fax_id:unsigned?';
const notes = { fields: fieldsOf(noteFields, { fax_id: { references: 'faxes' } }) };
const { cluster, gateway, lua, plan, post, release, save, send } = useProject(
  { faxes, notes },
  { names: ['n1'] },
);

const withoutFaxes = { faxes: undefined, notes: { fields: fieldsOf(noteFields) } };
const removing = (...names: string[]) => ({ removed_spaces: names });
const addFax = 'mutation { addFax(input: { text: "SECRET", idempotencyKey: "fax" }) { fax { text } } }';
const addNote = 'mutation { addNote(input: { title: "Kept", idempotencyKey: "note" }) { note { id } } }';
let cursor: string;

beforeAll(async () => {
  await send(addFax);
  await send(addNote);
  await send(`mutation @transaction {
    addNote(input: { title: "Both", faxId: 1 }) { __typename }
    addFax(input: { text: "SECRET" }) { __typename }
  }`);
  cursor = (await send('{ faxes { changesCursor } }')).faxes.changesCursor;
  await lua(`local storage, queue = require('records.tasks.storage'), require('records.tasks.queue')
    storage.create()
    box.atomic(function()
      for _, row in ipairs({{'faxes', 'SECRET'}, {'faxes', 'SECRET'}, {'notes', 'Kept'}}) do
        local lane = require('records.tasks.change_tasks').get_lane(row[1], '1')
        queue.add({kind = 'notify', bucket = 1, lane = lane, payload = {change = {space = row[1], after = {1, row[2]}}}})
      end
      storage.update_kind('notify', {{'=', 'cursors', {faxes = 1, notes = 1}}})
    end)
    box.schema.role.create('reader')
    box.schema.role.grant('reader', 'read', 'space', 'faxes')
    box.schema.role.grant('reader', 'read', 'sequence', 'fax_ids')
    box.schema.space.create('tickets')

    -- As after a rename that was reverted.
    local format = box.space.notes:format()
    format[1].space_names = {'memos'}
    box.space.notes:format(format)`);
});

test.each([
  ['tickets', {}, 'tickets belongs to another program'],
  ['requests', {}, 'requests belongs to another program'],
  ['memos', {}, 'memos is a name of the declared space notes'],
  ['notes', { notes: undefined, memos: notes }, 'notes is a name of the declared space memos'],
  ['faxes', { faxes: undefined, notes: undefined, pages: faxes }, 'notes refers to faxes'],
])('the plan refuses to drop %s', async (name, spaces, reason) => {
  expect(await plan(spaces, removing(name))).toEqual({
    code: 1,
    output: expect.stringContaining(`removed_spaces[0]: ${reason}`),
  });
});

test('the plan refuses to drop the target of a foreign key', async () => {
  await lua(
    `assert(box.execute('CREATE TABLE "covers" (id UNSIGNED PRIMARY KEY REFERENCES "faxes" ("id"))'))`,
  );
  expect((await plan(withoutFaxes, removing('faxes'))).output).toContain('covers has a foreign key to faxes');
  await lua(`assert(box.execute('DROP TABLE "covers"'))`);
});

test('spaces that refer to each other can be removed together, by any of their names', async () => {
  const spaces = { faxes: undefined, notes: undefined, pages: faxes };
  expect(await plan(spaces, removing('faxes', 'memos'))).toEqual({
    code: 0,
    output: expect.stringMatching(/memos +drop the space.*ERASES 2 rows/),
  });
});

test('a release drops the space with all copies of its rows, and warns of an unknown name', async () => {
  const output = await release(withoutFaxes, removing('faxes', 'faxs'));
  expect(output).toMatch(/faxes +drop the space.*ERASES 3 rows/);
  expect(output).toContain('removed_spaces[1]: no stored space has the name faxs');
  expect(output).not.toContain('keeps its rows');

  const findSpacesWith = `local text, names = ..., {}
    for _, space in box.space._space:pairs() do
      local rows = space.engine == 'memtx' and box.space[space.id].index[0] and box.space[space.id]:pairs():totable()
      if require('msgpack').encode(rows):lower():find(text) then table.insert(names, space.name) end
    end
    return table.concat(names, ' ')`;
  expect(await lua(findSpacesWith, 'secret')).toBe('');
  expect(await lua(findSpacesWith, 'fax_ids')).toBe('');
  // The list `removed_spaces`, the last position of the log, and the keys of the writes.
  expect(await lua(findSpacesWith, 'faxes')).toBe('_schema records.changes requests');
  expect(await lua(`return box.space._priv:count(box.space._user.index.name:get('reader').id)`)).toBe(0);
});

test('another space keeps its results and its tasks', async () => {
  expect(await send(addNote)).toEqual({ addNote: { note: { id: '1' } } });
  expect(await lua(`return require('records.tasks.storage').read_kind('notify').rows`)).toBe(1);
});

test('a later space with the name is new, and continues no earlier write or cursor', async () => {
  await release({ faxes });
  expect(JSON.stringify(await post(addFax))).toContain('RESULT_ERASED');
  await send('mutation { addFax(input: { text: "Second" }) { __typename } }');
  expect((await send('{ faxes { nodes { id text } } }')).faxes.nodes).toEqual([
    { id: '1', text: 'First' },
    { id: '2', text: 'Second' },
  ]);

  const subscription = callerOf(gateway().url).subscribe(
    `subscription { faxChanged(after: "${cursor}") { kind } }`,
  );
  await waitFor('the cursor expires', () => subscription.events.includes('CURSOR_EXPIRED'), patience);
  await subscription.stop();
});

test('backup and restore call a renamed space by its declared name', async () => {
  await release({ faxes: undefined, letters: { ...faxes, renamed_from: 'faxes' } });
  const folder = join(cluster().directory, 'backup');
  expect(await expectExit(commandFor(cluster(), ['backup', folder]), 0)).toMatch(
    /Rows\n +letters +2\n +notes +2\n/,
  );

  await save({ letters: undefined }, removing('letters'));
  const restore = commandFor(cluster(), ['restore', folder, '--erase', 'letters'], {
    DATA_DIR: `${folder}-restored`,
  });
  expect(await expectExit(restore, 0)).not.toContain('faxes');
});

test('a subscription to a dropped space ends with the release as its reason', async () => {
  const { changesCursor } = (await send('{ notes { changesCursor } }')).notes;
  const client = new GraphQLClient(gateway().url);
  onTestFinished(() => client.stop());
  const events: unknown[] = [];
  const ended = new Promise((onEnd) => {
    const query = `subscription { noteChanged(after: "${changesCursor}") { kind } }`;
    client.subscribe(query, { onEvent: (event) => events.push(event), onEnd });
  });
  await send('mutation { addNote(input: { title: "Last" }) { __typename } }');
  await waitFor('the subscription is open', () => events.length > 0, patience);

  await release({ notes: undefined }, removing('notes'));
  expect(await ended).toMatch(/^A release has removed .* "noteChanged" on type "Subscription"\.$/);
});
