import { fieldsOf } from '../../../support/existing-spaces.js';
import { probeSource } from '../../../support/task-probe.js';

/* A CRM with workspaces. Members see the contacts of their workspace, editors change them, and each note is private to its author. */

const own = { claim: 'sub' };
const inWorkspace = { workspace: { members: { login: own } } };
const asEditor = { workspace: { members: { login: own, can_edit: { eq: true } } } };
const workspaceId = { references: 'workspaces', immutable: true };

export const spaces = {
  workspaces: { fields: fieldsOf('id:unsigned') },
  members: {
    fields: fieldsOf('id:unsigned workspace_id:unsigned login:string can_edit:boolean', {
      workspace_id: workspaceId,
    }),
  },
  contacts: {
    read: inWorkspace,
    write: asEditor,
    remove: { is_locked: { eq: false } },
    fields: fieldsOf(
      'id:unsigned workspace_id:unsigned is_locked:boolean tag:string? phone:string? editor:string? edited_at:datetime?',
      {
        workspace_id: workspaceId,
        phone: { read: asEditor },
        editor: { on_update: own },
        edited_at: { on_update: 'now' },
      },
    ),
    derived: { note_count: { count: 'notes' } },
  },
  notes: {
    read: { author: own },
    write: { author: own },
    fields: fieldsOf('id:unsigned contact_id:unsigned? author:string edited_at:datetime?', {
      contact_id: { references: 'contacts', on_remove: 'set_null' },
      edited_at: { on_update: 'now' },
    }),
  },
  replies: {
    read: { note: 'readable' },
    write: true,
    fields: fieldsOf('id:unsigned note_id:unsigned', { note_id: { references: 'notes' } }),
  },
  labels: {
    key: ['contact_id', 'name'],
    unique: [['contact_id', 'rank']],
    read: { login: own },
    write: true,
    fields: fieldsOf('contact_id:unsigned name:string rank:unsigned login:string', {
      contact_id: { references: 'contacts', on_remove: 'cascade' },
      login: { default: own },
    }),
  },
  notices: {
    read: { login: own },
    write: true,
    fields: fieldsOf('id:unsigned login:string text:string', { login: { default: own } }),
  },
};

export const operations = `
import { mutation, query, t, task } from 'employee-gateway';
${probeSource}
const args = { filter: t.filter('contacts'), action: t.string };
const ofContacts = { space: 'contacts', filter: ({ filter }) => filter };
const permission = 'contacts:write';
const returns = t.boolean;
const enqueue = (kind) => (given, db) => {
  kind.enqueue(db, given);
  return true;
};

export const tagOne = task({ as: 'caller', args: { id: t.id }, writes: ['contacts'], retryForMs: 0 }, ({ id }, db) =>
  db.contacts.update(id, { tag: 'nested' }),
);
const createChangeTask = (options) => task(
  {
    ...options,
    args,
    as: 'caller',
    each: { ...ofContacts, derived: ['noteCount'] },
    writes: ['contacts', 'notices'],
    async onDone({ args, done, failed }, db, run) {
      db.notices.add({ text: args.action + ' ' + done + ' ' + failed });
      await probe('onDone', args, run);
    },
  },
  async ({ row, args }, db, run) => {
    await probe('changeEach', row, run);
    if (args.action === 'remove') db.contacts.remove(row.id);
    else if (args.action === 'nest') tagOne.enqueue(db, { id: row.id });
    else db.contacts.update(row.id, { tag: row.phone + ' ' + row.noteCount });
  },
);
export const changeEach = createChangeTask({});
export const changeEachBypassing = createChangeTask({ rows: { all: ['notices', 'replies'] } });
export const changeInBypassingTask = mutation({ args, returns, writes: [], permission }, enqueue(changeEachBypassing));
export const changeSelection = mutation({ args, returns, writes: [], permission }, enqueue(changeEach));
export const changeBypassing = mutation({ args, returns, writes: [], permission, rows: { all: ['notes'] } }, enqueue(changeEach));
export const changeByDefault = mutation({ args, returns, writes: [] }, enqueue(changeEach));
export const tagAsAdmin = mutation({ args: { id: t.id }, returns, writes: [], permission, rows: 'all' }, enqueue(tagOne));
export const tagNextWeek = mutation({ returns, writes: [], permission }, (_args, db) =>
  tagOne.enqueue(db, { id: 1 }, { at: new Date(Date.now() + 7 * 86_400_000) }),
);
export const countSelection = query({ args: { filter: args.filter }, returns: t.int, permission: [] }, ({ filter }, db) =>
  db.contacts.count(filter),
);

export const moveNotes = mutation(
  { args: { from: t.id, to: t.id }, returns: t.int, writes: ['notes'], permission, rows: { all: ['notes'] } },
  async ({ from, to }, db) => {
    if ((await db.contacts.get(from)) === null) return 0;
    const notes = await db.notes.find({ filter: { contactId: { eq: from } } });
    for (const { id } of notes) await db.notes.update(id, { contactId: to });
    return notes.length;
  },
);
export const mergeEach = task(
  { args, as: 'caller', rows: { all: ['notes'] }, each: ofContacts, writes: ['contacts', 'notes'] },
  async ({ row }, db) => {
    if (row.id === 2) return;
    for (const { id } of await db.notes.find({ filter: { contactId: { eq: row.id } } })) db.notes.update(id, { contactId: 2 });
    db.contacts.remove(row.id);
  },
);
export const mergeSelection = mutation({ args, returns, writes: [], permission }, enqueue(mergeEach));
export const mergeByDefault = mutation({ args, returns, writes: [] }, enqueue(mergeEach));
export const countBypassing = query({ returns: t.json, permission: [], rows: { all: ['notes'] } }, (_args, db) =>
  Promise.all([db.contacts.count(), db.notes.count(), db.replies.count()]),
);

export const backfill = task({ as: 'task', each: { space: 'contacts' }, writes: ['contacts'], touch: false, readOwnWrites: true }, async ({ row }, db) => {
  await db.contacts.update(row.id, { tag: 'filled' });
  if ((await db.contacts.get(row.id)).isLocked) await db.contacts.remove(row.id);
});
export const startBackfill = mutation({ returns, writes: [], permission }, enqueue(backfill));
export const withoutCaller = task({ as: 'task', retryForMs: 0 }, (_args, db) => tagOne.enqueue(db, { id: 1 }));
export const startWithoutCaller = mutation({ returns, writes: [], permission }, enqueue(withoutCaller));
`;
