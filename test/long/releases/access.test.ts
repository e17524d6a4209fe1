import { beforeAll, expect, test } from 'vitest';
import { startWithTokens } from '../../support/callers.js';
import { existing, fieldsOf } from '../../support/existing-spaces.js';
import { useProject } from './project.js';

const own = { owner: { claim: 'sub' } };
const isPublic = { state: { eq: 'PUBLIC' } };
const noteFields = {
  owner: { default: { claim: 'sub' }, write: false },
  email: { permission: 'emails:read' },
  text: { read: own },
  folder_id: { references: 'folders' },
};
const noteLines = 'id:unsigned owner:string state:string email:string text:string folder_id:unsigned';
const notes = (keys: object = {}, fields: object = {}, lines = noteLines) => ({
  notes: {
    read: { or: [own, isPublic] },
    write: own,
    fields: fieldsOf(lines, { ...noteFields, ...fields }),
    ...keys,
  },
});
const plain = { fields: fieldsOf('id:unsigned') };
const cards = existing(fieldsOf('id:unsigned pin:string', { pin: { permission: 'pins:read' } }));

const { cluster, lua, plan, release, save, send } = useProject(
  {
    ...notes({}, {}, `${noteLines} fax:string?`),
    folders: plain,
    logs: { ...plain, mutations: false },
    drafts: plain,
    cards,
  },
  { names: ['instance001'], expectedErrors: /its owner has not created it/ },
);
beforeAll(async () => {
  await lua(`box.schema.space.create('cards'):create_index('primary')`);
  await release({ ...notes(), drafts: undefined });
});

async function listWidenings(changed: object): Promise<readonly string[]> {
  const { code, output } = await plan(changed);
  expect(code === 0 ? '' : output).toBe('');
  const [, section = ''] = /More users can read or write\n([^]*?)\n\n/.exec(output) ?? [];
  return section.split('\n').flatMap((line) => line.trim() || []);
}

test.each([
  [notes({}, { email: {} }), 'notes.email: reading it no longer needs emails:read'],
  [
    notes({}, { email: { permission: 'mail:read' } }),
    'notes.email: reading it no longer needs emails:read, but mail:read',
  ],
  [
    notes({}, { mail: { renamed_from: 'email' } }, noteLines.replace('email', 'mail')),
    'notes.mail: reading it no longer needs emails:read (it was email)',
  ],
  [notes({}, { text: {} }), 'notes.text: it loses its read rule'],
  [
    notes({}, { text: { read: { or: [own, isPublic] } } }),
    'notes.text: its read rule can let more users read it',
  ],
  [notes({}, { owner: { default: { claim: 'sub' } } }), 'notes.owner: it loses its write rule'],
  [notes({}, { owner: { write: false } }), 'notes.owner: new rows no longer get the claim sub in it'],
  [
    notes({}, { text: { read: own, write: true } }),
    'notes.text: its write rule can let users change it who cannot read it',
  ],
  [notes({ read: undefined }), 'notes: its rules can let more rows be read'],
  [
    notes({ read: undefined, write: undefined }),
    'notes: it loses its rules, so all rows can be read, added, updated, removed',
  ],
  [notes({ write: true, add: own }), 'notes: its rules can let more rows be updated, removed'],
  [
    notes({ read: { or: [own, { state: { in: ['PUBLIC', 'NEW'] } }] } }),
    'notes: its rules can let more rows be read',
  ],
  [notes({}, { state: { collation: 'unicode_ci' } }), 'notes: its rules can let more rows be read'],
  [
    notes({}, { folder_id: { references: 'folders', on_remove: 'cascade' } }),
    'notes.folder_id: removing a row of folders removes rows of notes, without notes:write',
  ],
  [
    notes({}, {}, `${noteLines} fax:string?`),
    'notes.fax: its stored values are not served now, and will be with notes:read',
  ],
  [
    { drafts: plain },
    'drafts: its stored rows are not served now, and will be with drafts:read and drafts:write',
  ],
  [{ logs: plain }, 'logs: it gets mutations, for logs:write'],
  [
    { logs: undefined, emails: { ...plain, mutations: false, renamed_from: 'logs' } },
    'emails: tokens with emails:read get access to it, and the permissions of logs count for emails',
  ],
  [
    notes({ renamed_from: 'memos' }),
    'notes: tokens with memos:read or memos:write get access to it, and the permissions of notes count for memos',
  ],
  [
    { cards: existing(fieldsOf('id:unsigned code:string')) },
    'cards.code: reading it no longer needs pins:read (it was pin)',
  ],
])('plan names more access: %#', async (changed, line) => {
  expect(await listWidenings(changed)).toEqual([line]);
});

test.each([
  ['a rule loses an alternative', notes({ read: own })],
  ['a rule is split by kinds', notes({ write: undefined, add: own, update: own, remove: false })],
  ['a permission has its long form', notes({}, { email: { read: { permission: 'emails:read' } } })],
  ['a space and a field are new', { ...notes({}, {}, `${noteLines} title:string?`), tags: plain }],
  [
    'a space and a field of its rule are renamed',
    {
      notes: undefined,
      memos: notes(
        { renamed_from: 'notes', read: { or: [{ status: { eq: 'PUBLIC' } }, own] } },
        { status: { renamed_from: 'state' } },
        noteLines.replace('state', 'status'),
      ).notes,
    },
  ],
])('plan names no more access if %s', async (_, changed) => {
  expect(await listWidenings(changed)).toEqual([]);
});

test('a refused removal names the referring space only to a caller that may read it', async () => {
  await save({});
  await send('mutation { addFolder(input: { id: 1 }) { __typename } }');
  await lua(`box.space.notes:insert({1, 'ann', 'NEW', 'a@b', 'text', 1})`);
  const tokens = await startWithTokens(cluster(), {
    JWT_ROLE_PERMISSIONS: 'keeper=folders:read,folders:write;reader=notes:read',
  });
  const removeAs = async (...roles: readonly string[]) => {
    const caller = await tokens.as({}, ...roles);
    return (await caller.post('mutation { removeFolder(input: { id: 1 }) { __typename } }')).errors?.[0]
      ?.message;
  };
  expect(await removeAs('keeper')).toBe('Folder 1 is in use: other rows refer to it');
  expect(await removeAs('keeper', 'reader')).toBe('Folder 1 is in use: other rows refer to it: see notes');
  await tokens.stop();
});
