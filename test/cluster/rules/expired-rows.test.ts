import { expect, onTestFinished, test } from 'vitest';
import { parse } from 'yaml';
import type { TestGateway } from '../../../src/testing/testing.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { callerOf, type Caller } from '../../support/callers.js';
import { withSettings } from '../../support/cluster.js';
import { createProject, start } from '../../support/tested-project.js';

/*
 * A rule treats an expired related row as missing. Other rows refer to the expiring rows here, so the leader cannot remove them.
 * Each test has several stages, because the start of a gateway takes longer than they do.
 */

const hourMs = 3_600_000;
const inHours = (hours: number) => new Date(Date.now() + hours * hourMs).toISOString();

const declareSpaces = (soon: string, later: string): object =>
  parse(`
projects:
  read: { shares: { user: { claim: sub } } }
  rules: { editable: { shares: { user: { claim: sub }, can_edit: { eq: true } } } }
  write: false
  fields:
    - { name: id, type: unsigned }
  rows: [[1], [2], [3]]
shares:
  expires: until
  read: true
  write: true
  fields:
    - { name: id, type: unsigned }
    - { name: project_id, type: unsigned, references: projects }
    - { name: user, type: string, index: true }
    - { name: can_edit, type: boolean }
    - { name: until, type: datetime, is_nullable: true }
  rows:
    - [1, 1, bob, true, '${soon}']
    - [2, 2, bob, false, null]
    - [3, 1, ann, true, '${soon}']
    - [4, 1, ann, true, '${later}']
    - [5, 2, bob, true, '${soon}']
documents:
  read: { project: readable }
  write: { project: editable }
  fields:
    - { name: id, type: unsigned }
    - { name: project_id, type: unsigned, references: projects }
    - { name: title, type: string }
  rows: [[1, 1, Plan], [2, 2, Notes]]
offers:
  read: true
  write: true
  fields:
    - { name: id, type: unsigned }
    - { name: project_id, type: unsigned, references: projects }
    - { name: price, type: unsigned, read: { project: readable } }
  derived: { project_number: { from: project.id } }
  rows: [[1, 1, 30], [2, 2, 20]]
forums:
  read: { not: { bans: { user: { claim: sub } } } }
  write: false
  fields:
    - { name: id, type: unsigned }
  rows: [[1], [2]]
bans:
  expires: until
  read: true
  write: false
  fields:
    - { name: id, type: unsigned }
    - { name: forum_id, type: unsigned, references: forums }
    - { name: user, type: string, index: true }
    - { name: until, type: datetime }
  rows: [[1, 1, bob, '${soon}']]
pins:
  read: true
  write: true
  fields:
    - { name: id, type: unsigned }
    - { name: share_id, type: unsigned, references: shares }
    - { name: ban_id, type: unsigned, references: bans }
  rows: [[1, 1, 1], [2, 3, 1], [3, 5, 1]]
posts:
  expires: until
  read: true
  write: true
  fields:
    - { name: id, type: unsigned }
    - { name: is_secret, type: boolean }
    - { name: until, type: datetime, is_nullable: true }
  rows: [[1, true, '${soon}'], [2, false, null]]
comments:
  read: { post: readable }
  write: true
  fields:
    - { name: id, type: unsigned }
    - { name: post_id, type: unsigned, references: posts, on_remove: cascade }
    - { name: text, type: string }
  rows: [[1, 1, First], [2, 2, Second]]
quotes:
  read: { not: { post: { is_secret: { eq: true } } } }
  write: true
  fields:
    - { name: id, type: unsigned }
    - { name: post_id, type: unsigned, references: posts }
  rows: [[1, 1], [2, 2]]
links:
  read: { not: { post: { is_secret: { eq: true } } } }
  write: true
  fields:
    - { name: id, type: unsigned }
    - { name: post_id, type: unsigned, is_nullable: true, references: posts, on_remove: set_null }
  rows: [[1, 1], [2, 2]]
folders:
  expires: until
  read: { or: [{ ancestors: { owner: { claim: sub } } }, { descendants: { guest: { claim: sub } } }] }
  write: true
  fields:
    - { name: id, type: unsigned }
    - { name: parent_id, type: unsigned, is_nullable: true, references: folders, tree: true }
    - { name: owner, type: string, index: true }
    - { name: guest, type: string, index: true }
    - { name: until, type: datetime, is_nullable: true }
  rows:
    - [1, null, bob, eve]
    - [2, 1, eve, eve, '${soon}']
    - [3, 2, eve, eve]
    - [4, 3, bob, ann]
    - [5, 4, eve, eve]
`);

const operations = `import { mutation, query, t, task } from 'employee-gateway';
const permission = 'documents:read';
export const countDocuments = query({ returns: t.int, permission, rows: 'visible' }, (_args, db) => db.documents.count());
export const countVisible = task({ as: 'caller', writes: ['offers'] }, async (_args, db) => {
  db.offers.update(2, { price: await db.documents.count() });
});
export const startCount = mutation({ returns: t.boolean, writes: [], permission }, (_args, db) => {
  countVisible.enqueue(db, {});
  return true;
});`;

async function startProject(): Promise<{ gateway: TestGateway; ann: Caller; bob: Caller; admin: Caller }> {
  const spaces = declareSpaces(inHours(1), inHours(100));
  const files = { 'operations/documents.ts': operations };
  const project = await createProject({ nodes: ['a1'], files, adjust: withSettings({ spaces }) });
  const gateway = await start({ project });

  const permissions = Object.keys(spaces).flatMap((name) => [`${name}:read`, `${name}:write`]);
  const logIn = async (user: Parameters<TestGateway['as']>[0]) => {
    const { authorization } = await gateway.as(user).headers();
    return callerOf(new URL(gateway.url).origin, authorization?.replace('Bearer ', ''));
  };
  return {
    gateway,
    ann: await logIn({ sub: 'ann', permissions }),
    bob: await logIn({ sub: 'bob', permissions: [...permissions, 'history:view'] }),
    admin: await logIn('unrestricted'),
  };
}

/** Resolves to the value of the only root field. */
async function ask(caller: Caller, query: string): Promise<unknown> {
  const { data, errors } = await caller.post(query);
  expect(errors).toBeUndefined();
  return Object.values(data ?? {})[0];
}

const listIds = (list: string) => `{ ${list} { nodes { id } } }`;
const ids = (...numbers: number[]) => ({ nodes: numbers.map((id) => ({ id: String(id) })) });
const prices = (...values: (number | null)[]) => ({ nodes: values.map((price) => ({ price })) });
const updates = (count: number) => ({ nodes: Array.from({ length: count }, () => ({ kind: 'UPDATED' })) });

const rename = (id: number, title: string) =>
  `mutation { updateDocument(input: { id: ${id}, title: "${title}" }) { bookmark } }`;
const setTime = (type: string, id: number, time: string) =>
  `mutation { update${type}(input: { id: ${id}, until: "${time}" }) { bookmark } }`;

/** What Bob gets before and after the time. */
const reads: Readonly<Record<string, readonly [query: string, before: unknown, after: unknown]>> = {
  'a read rule': [listIds('projects'), ids(1, 2), ids(2)],
  'an inherited rule': [listIds('documents'), ids(1, 2), ids(2)],
  'a read by id': ['{ document(id: 1) { id } }', { id: '1' }, null],
  'a count': ['{ documents { totalCount } }', { totalCount: 2 }, { totalCount: 1 }],
  'a reference': ['{ offer(id: 1) { project { id } } }', { project: { id: '1' } }, { project: null }],
  'a filter on a relation': [
    listIds('offers(filter: { project: { id: { in: [1, 2] } } })'),
    ids(1, 2),
    ids(2),
  ],
  'a field rule': ['{ offers { nodes { price } } }', prices(30, 20), prices(null, 20)],
  'an order by a field with a rule': [listIds('offers(orderBy: { field: PRICE })'), ids(2, 1), ids(1, 2)],
  'a derived field': ['{ offer(id: 1) { projectNumber } }', { projectNumber: '1' }, { projectNumber: null }],
  'a list under not': [listIds('forums'), ids(2), ids(1, 2)],
  'a required reference to a space that all can read': [listIds('comments'), ids(1, 2), ids(2)],
  'a reference under not that a removal would clear': [listIds('links'), ids(2), ids(1, 2)],
  'a reference under not that no removal would clear': [listIds('quotes'), ids(2), ids(2)],
  'a list below an expired ancestor': [listIds('folders'), ids(2, 3, 4, 5), ids(2, 5)],
  'a row below an expired ancestor': ['{ folder(id: 4) { id } }', { id: '4' }, null],
  'a custom query': ['{ countDocuments }', 2, 1],
};

/** Each of these subscriptions of Bob ends when the time passes. */
const changedLists = {
  documents: 'document',
  offers: 'offer',
  forums: 'forum',
  comments: 'comment',
  folders: 'folder',
};

function subscribe(caller: Caller, query: string): readonly unknown[] {
  const { events, ...subscription } = caller.subscribe(query);
  onTestFinished(() => subscription.stop());
  return events;
}

const readCursor = async (caller: Caller, list: string): Promise<string> =>
  Object(await ask(caller, `{ ${list} { changesCursor } }`)).changesCursor;

const follow = (caller: Caller, one: string, cursor: string) =>
  subscribe(caller, `subscription { ${one}Changed(after: "${cursor}") { kind id } }`);

const patience = { timeout: 10_000 };

async function exportDocuments({ url, headers }: Caller): Promise<string> {
  const response = await fetch(new URL('/export/documents.csv?columns=id', url), { headers });
  return (await response.text()).trim().split(/\s+/).slice(1).join();
}

test('reads and writes lose access at the time, and regain it when the time is moved', async () => {
  const { gateway, ann, bob, admin } = await startProject();
  const expectReads = async (stage: 1 | 2) => {
    for (const [name, row] of Object.entries(reads))
      expect.soft(await ask(bob, row[0]), name).toEqual(row[stage]);
  };
  const history = '{ documentHistory(id: 1, first: 1) { nodes { kind } } }';
  const addDocument = 'mutation { addDocument(input: { projectId: 2, title: "New" }) { bookmark } }';
  const renameOnce = () =>
    gateway
      .as({ sub: 'bob' })
      .request(rename(1, 'Draft'), {}, { headers: { 'idempotency-key': 'rename-the-first-document' } });

  await expectReads(1);
  const firstResult = await renameOnce();
  await ask(bob, rename(2, 'Minutes'));
  await ask(bob, 'mutation { startCount }');
  expect(await ask(bob, history)).toEqual(updates(1));
  expect(await exportDocuments(bob)).toBe('1,2');
  expect(await ask(ann, listIds('folders'))).toEqual(ids(1, 2, 3));

  await gateway.advanceClock(2 * hourMs);
  expect(await ask(admin, listIds('shares'))).toEqual(ids(1, 2, 3, 4, 5));
  await expectReads(2);
  expect(await ask(bob, history)).toEqual(updates(0));
  expect(await exportDocuments(bob)).toBe('2');
  expect(await ask(ann, listIds('folders'))).toEqual(ids(2, 3));
  expect(await bob.codesOf(rename(1, 'Late'))).toEqual(['DOCUMENT_NOT_FOUND']);
  expect(await bob.codesOf(rename(2, 'Late'))).toEqual(['DOCUMENT_FORBIDDEN']);
  expect(await bob.codesOf(addDocument)).toEqual(['DOCUMENT_FORBIDDEN']);
  expect(await bob.codesOf('mutation { removeDocument(input: { id: 2 }) { bookmark } }')).toEqual([
    'DOCUMENT_FORBIDDEN',
  ]);
  expect(await renameOnce()).toEqual(firstResult);
  await ask(ann, rename(1, 'By another share'));

  await gateway.runTasks();
  expect(await ask(admin, '{ offer(id: 2) { price } }')).toEqual({ price: 1 });

  await ask(admin, setTime('Share', 1, inHours(50)));
  expect(await ask(bob, listIds('documents'))).toEqual(ids(1, 2));
  await ask(admin, setTime('Share', 1, (await gateway.now()).toISOString()));
  await expect.poll(() => ask(bob, listIds('documents')), patience).toEqual(ids(2));
});

test('live queries and subscriptions notice the time without any change of a row', async () => {
  const { gateway, ann, bob, admin } = await startProject();
  const liveQueries = Object.entries(reads).map(([name, [query, before, after]]) => ({
    name,
    before,
    after,
    results: subscribe(bob, `query @live ${query}`),
  }));
  const subscriptions = await Promise.all(
    Object.entries(changedLists).map(async ([list, one]) => {
      const cursor = await readCursor(bob, list);
      return { one, cursor, events: follow(bob, one, cursor) };
    }),
  );
  // An event proves that this subscription is open before the time passes.
  const openEvents = follow(bob, 'document', await readCursor(bob, 'documents'));
  await ask(admin, 'mutation { addDocument(input: { id: 9, projectId: 3, title: "Hidden" }) { bookmark } }');
  await ask(admin, rename(2, 'Open'));
  await expect.poll(() => openEvents, patience).toEqual([{ kind: 'UPDATED', id: '2' }]);

  const cursorOfAnn = await readCursor(ann, 'documents');
  const eventsOfAnn = follow(ann, 'document', cursorOfAnn);
  for (const { name, results, before } of liveQueries)
    await expect.poll(() => results, { ...patience, message: name }).toEqual([before]);

  await gateway.advanceClock(2 * hourMs);
  for (const { name, results, after } of liveQueries)
    await expect.poll(() => results.at(-1), { ...patience, message: name }).toEqual(after);
  for (const { one, events } of subscriptions)
    await expect.poll(() => events.at(-1), { ...patience, message: one }).toBe('CURSOR_EXPIRED');
  await expect.poll(() => openEvents.slice(1), patience).toEqual(['CURSOR_EXPIRED']);

  // Ann has a second share, so nothing has changed for her.
  await ask(admin, rename(1, 'Secret'));
  for (const events of [eventsOfAnn, follow(ann, 'document', cursorOfAnn)])
    await expect.poll(() => events, patience).toEqual([{ kind: 'UPDATED', id: '1' }]);

  for (const { one, cursor } of subscriptions) {
    const resumed = follow(bob, one, cursor);
    await expect.poll(() => resumed, { ...patience, message: one }).toEqual(['CURSOR_EXPIRED']);
  }

  const reloaded = follow(bob, 'document', await readCursor(bob, 'documents'));
  const reloadedFolders = follow(bob, 'folder', await readCursor(bob, 'folders'));
  await ask(admin, rename(1, 'More secret'));
  await ask(admin, rename(2, 'Public'));
  await expect.poll(() => reloaded, patience).toEqual([{ kind: 'UPDATED', id: '2' }]);

  await ask(admin, setTime('Share', 1, inHours(50)));
  await ask(admin, setTime('Folder', 2, inHours(50)));
  await waitFor('the renewals end the subscriptions', () =>
    [reloaded, reloadedFolders].every((events) => events.includes('CURSOR_EXPIRED')),
  );
  for (const { name, results, before } of liveQueries) {
    if (name === 'an inherited rule' || name === 'a list below an expired ancestor')
      await expect.poll(() => results.at(-1), { ...patience, message: name }).toEqual(before);
  }
});

test('a resumed subscription gets no change from between the expiry of a parent and its removal', async () => {
  const { gateway, bob, admin } = await startProject();
  const removeQuote = 'mutation { removeQuote(input: { id: 1 }) { bookmark } }';
  const removePost = async () => {
    await ask(admin, removeQuote);
    await gateway.advanceClock(0);
    expect(await ask(admin, listIds('posts'))).toEqual(ids(2));
  };

  const cursor = await readCursor(bob, 'comments');
  await gateway.advanceClock(2 * hourMs);
  await ask(admin, 'mutation { updateComment(input: { id: 1, text: "Late" }) { bookmark } }');
  await removePost();
  const events = follow(bob, 'comment', cursor);
  await expect.poll(() => events, patience).toEqual(['CURSOR_EXPIRED']);

  await gateway.reset();
  const cursorAfterReset = await readCursor(bob, 'comments');
  await gateway.advanceClock(2 * hourMs);
  await removePost();
  const removals = follow(bob, 'comment', cursorAfterReset);
  await expect.poll(() => removals, patience).toEqual([{ kind: 'REMOVED', id: '1' }]);
});
