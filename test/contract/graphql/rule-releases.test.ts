import { expect, onTestFinished, test } from 'vitest';
import { z } from 'zod';
import { encodeList } from '../../../src/records/query/cursor.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { FakeRecords } from '../../support/fakes/fake-records.js';
import { identityWith } from '../../support/fakes/identities.js';
import { declare } from '../../support/spaces.js';
import { startGateway } from '../http/gateway-under-test.js';
import { overSocket, type Result } from '../http/transports.js';

/* Subscriptions to changes across releases that change row-level rules. */

const own = { owner: { claim: 'sub' } };
const shared = { is_shared: { eq: true } };
const ownOrShared = { or: [{ permission: 'notes:all' }, own, shared] };
const onlyOwn = { or: [{ permission: 'notes:all' }, own] };

const declareNotes = (options: object, text: object = {}) =>
  declare({
    notes: {
      ...options,
      fields: [
        { name: 'id', type: 'unsigned' },
        { name: 'owner', type: 'string' },
        { name: 'is_shared', type: 'boolean' },
        { name: 'text', type: 'string', ...text },
      ],
    },
  });

const listResponse = z.object({ notes: z.object({ changesCursor: z.string() }) });

async function start(spaces: ReturnType<typeof declare>, ...permissions: readonly string[]) {
  const rows = new FakeRecords(spaces, { notes: [[1, 'ann', true, 'a']] });
  const identity = { ...identityWith('notes:read', ...permissions), claims: { sub: 'bob' } };
  const gateway = await startGateway({ spaces, rows, authenticator: { identify: () => identity } });
  const transport = overSocket(gateway);
  onTestFinished(() => {
    transport.dispose();
    return gateway.stop();
  });
  const { log } = rows.space('notes');
  const { body } = await gateway.post('{ notes { changesCursor } }');
  let lastId = 1;

  return {
    log,
    cursor: listResponse.parse(body.data).notes.changesCursor,
    release: (released: typeof spaces) => gateway.server.api.replace({ spaces: released }, async () => {}),
    subscribe: (after: string, selection = 'id') =>
      transport.listen({ query: `subscription { noteChanged(after: "${after}") { ${selection} } }` }).results,
    /** Adds a note of Bob, and resolves to the next result as JSON. */
    addNote: async (results: readonly Result[]) => {
      const index = results.length;
      lastId += 1;
      log.append(null, [lastId, 'bob', false, 'b']);
      return JSON.stringify(await waitFor('a result arrives', () => results[index]));
    },
  };
}

test.for([
  ['narrows the rule', { read: ownOrShared }, { read: onlyOwn }],
  ['widens the rule', { read: onlyOwn }, { read: ownOrShared }],
] as const)('a release that %s ends open subscriptions, and expires cursors', async ([, before, after]) => {
  const { cursor, subscribe, release, addNote } = await start(declareNotes(before));
  const open = subscribe(cursor, 'cursor');
  const { data } = JSON.parse(await addNote(open));
  await release(declareNotes(after));

  expect(await addNote(open)).toContain('CURSOR_EXPIRED');
  expect(await addNote(subscribe(cursor))).toContain('CURSOR_EXPIRED');
  expect(await addNote(subscribe(data.noteChanged.cursor))).toContain('CURSOR_EXPIRED');
});

test('the first rule of a space ends its open subscriptions, and expires cursors', async () => {
  const { cursor, subscribe, release, addNote } = await start(declareNotes({}));
  const open = subscribe(cursor);
  await addNote(open);
  await release(declareNotes({ read: own }));
  expect(await addNote(open)).toContain('CURSOR_EXPIRED');
  expect(await addNote(subscribe(cursor))).toContain('CURSOR_EXPIRED');
});

test('a subscription continues if a release changes only the parts of a rule for other callers', async () => {
  const { cursor, subscribe, release, addNote } = await start(
    declareNotes({ read: ownOrShared }),
    'notes:all',
  );
  const open = subscribe(cursor);
  await addNote(open);
  await release(declareNotes({ read: onlyOwn, write: own }));

  expect(await addNote(open)).toContain('"id":"3"');
  expect(await addNote(subscribe(cursor))).toContain('"id":"2"');
});

test('a new rule of a field ends only the subscriptions that select the field', async () => {
  const { cursor, subscribe, release, addNote } = await start(declareNotes({ read: ownOrShared }));
  await release(declareNotes({ read: ownOrShared }, { read: own }));

  expect(await addNote(subscribe(cursor, 'id note { text }'))).toContain('CURSOR_EXPIRED');
  expect(await addNote(subscribe(cursor, 'id note { owner }'))).toContain('"id":"2"');
});

test('a cursor of version 0.9.0 stays valid, and its subscription notices the next release', async () => {
  const spaces = declareNotes({ read: ownOrShared });
  const { log, subscribe, release, addNote } = await start(spaces);
  const [number, at] = log.position;
  const open = subscribe(encodeList(['notes', [number, at]]));
  expect(await addNote(open)).toContain('"id":"2"');

  await release(declareNotes({ read: onlyOwn }));
  expect(await addNote(open)).toContain('CURSOR_EXPIRED');
});
