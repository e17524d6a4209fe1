import { parse } from 'yaml';

/* A project in which Ann has access to each protected thing, and Bob to none. Both have the permissions of all spaces. */

export const secretAmount = 424242;

export const spaces: object = parse(`
teams:
  read: true
  write: true
  fields:
    - { name: id, type: unsigned }
    - { name: title, type: string, is_nullable: true }
  rows: [[1]]
notes:
  rules:
    kept: { keeper: { claim: sub } }
  read: { or: [kept, { is_shared: { eq: true } }] }
  write: { or: [kept, { is_shared: { eq: true } }] }
  search: [text]
  fields:
    - { name: id, type: unsigned }
    - { name: keeper, type: string, default: ann }
    - { name: is_shared, type: boolean, default: true }
    - { name: text, type: string, default: plain }
    - { name: diary, type: string, is_nullable: true, read: { or: [kept, { permission: 'diaries:read' }] }, write: kept }
    - { name: pin, type: string, is_nullable: true, permission: 'pins:read' }
    - { name: author, type: string, is_nullable: true, default: { claim: sub } }
    - { name: views, type: unsigned, default: 0 }
    - { name: team_id, type: unsigned, is_nullable: true, references: teams }
    - { name: parent_id, type: unsigned, is_nullable: true, references: notes, tree: true, on_remove: set_null }
    # These numbers are protected like the fields in their names.
    - { name: text_amount, type: unsigned, is_nullable: true }
    - { name: diary_amount, type: unsigned, is_nullable: true, read: kept }
    - { name: pin_amount, type: unsigned, is_nullable: true, permission: 'pins:read' }
  rows:
    - { id: 1, team_id: 1, is_shared: false, text: zsecretrow, text_amount: ${secretAmount} }
    - { id: 2, team_id: 1, diary: zsecretdiary, pin: zsecretpin, diary_amount: ${secretAmount}, pin_amount: ${secretAmount} }
    - { id: 3, team_id: 1, is_shared: false, text: secretpast }
    - { id: 4, team_id: 1, diary: plain, pin: plain }
    - { id: 11, parent_id: 1 }
    - { id: 12, parent_id: 2 }
links:
  read: true
  write: true
  fields:
    - { name: id, type: unsigned }
    - { name: note_id, type: unsigned, is_nullable: true, references: notes, on_remove: set_null }
    - { name: label, type: text, is_nullable: true }
  derived:
    note_text: { from: note.text }
    note_diary: { from: note.diary }
    note_pin: { from: note.pin }
  rows: [[1, 1], [2, 2]]
`);

/** The children of the notes 1 and 2 have these ids plus this number. */
export const childIdOffset = 10;

/** Lua that changes each note once, and shares note 3 with another text. The change of note 4 comes last. */
export const makeHistory = `
  local notes = box.space.notes
  notes:update(3, {{'=', 'is_shared', true}, {'=', 'text', 'plain'}})
  for _, id in ipairs({1, 2, 4}) do notes:update(id, {{'+', 'views', 1}}) end`;

/** A value in the field of a note. */
export interface Thing {
  readonly name: string;
  readonly id: number;
  readonly field: 'text' | 'diary' | 'pin' | 'author';
  /** What Ann can read. It sorts after the other values of its field. */
  readonly secret: string;
  /** What Ann can write. */
  readonly value: string;
}

export const row: Thing = { name: 'a row', id: 1, field: 'text', secret: 'zsecretrow', value: 'new' };
export const ruledField: Thing = {
  name: 'a field with a rule',
  id: 2,
  field: 'diary',
  secret: 'zsecretdiary',
  value: 'new',
};
export const privateField: Thing = {
  name: 'a private field',
  id: 2,
  field: 'pin',
  secret: 'zsecretpin',
  value: 'new',
};
/** Only its writes are protected. */
export const preset: Thing = { name: 'a preset', id: 2, field: 'author', secret: '', value: 'ann' };
/** No client can write it. */
export const pastVersion: Thing = {
  name: 'a past version',
  id: 3,
  field: 'text',
  secret: 'secretpast',
  value: '',
};

/** Each kind of custom code runs the call of `db` that it is given, and hands out the result. */
export const operations = `
import { field, mutation, query, route, t, task } from 'employee-gateway';

async function run({ space, method, args, property }, db) {
  const result = await db[space][method](...args);
  return { result: (property === undefined ? result : result?.[property]) ?? null };
}

const reading = { args: { call: t.json }, returns: t.json, permission: [] };
const writing = { ...reading, writes: ['notes', 'links'] };

export const customQuery = query(reading, ({ call }, db) => run(call, db));
export const customMutation = mutation(writing, ({ call }, db) => run(call, db));
export const customField = field('teams', reading, (teams, { call }, db) => Promise.all(teams.map(() => run(call, db))));
export const copy = field('notes', { returns: t.json, permission: [] }, (notes) => notes.map((note) => ({ ...note })));

export const customRow = query(
  { args: { id: t.id }, returns: t.nullable(t.row('notes')), permission: [] },
  ({ id }, db) => db.notes.get(id),
);
export const customCount = query(
  { args: { filter: t.filter('notes') }, returns: t.int, permission: [] },
  ({ filter }, db) => db.notes.count(filter),
);

export const customRoute = route(
  { method: 'POST', path: '/call', permission: [], writes: ['notes', 'links'] },
  async (request, db) => Response.json(await run(await request.json(), db)),
);

const asCaller = { as: 'caller', tracked: true, retryForMs: 0, writes: ['notes', 'links'] };
export const callingTask = task({ ...asCaller, args: { call: t.json } }, async ({ call }, db) => {
  await db.links.add({ label: JSON.stringify(await run(call, db)) });
});
export const copyingTask = task({ ...asCaller, args: {}, each: { space: 'notes' } }, async ({ row }, db) => {
  await db.links.add({ label: JSON.stringify(row) });
});
export const enqueueCall = mutation({ ...writing, returns: t.id }, (args, db) => callingTask.enqueue(db, args));
export const enqueueCopies = mutation({ ...writing, args: {}, returns: t.id }, (_, db) => copyingTask.enqueue(db, {}));

export const listMethods = query({ returns: t.json, permission: [] }, (_, db) => Object.keys(db.notes));`;
