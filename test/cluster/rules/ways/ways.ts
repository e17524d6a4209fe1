import {
  childIdOffset,
  pastVersion,
  preset,
  privateField,
  row,
  ruledField,
  secretAmount,
  type Thing,
} from './project.js';

/* The columns of the table: each way by which a client reads or writes rows. */

export type Request =
  /** A query also runs as a live query. */
  | { readonly kind: 'query' | 'mutation'; readonly text: string }
  /** A query that cannot be live. */
  | { readonly kind: 'plain query'; readonly text: string }
  /** Resumes from `$after`, before the first change. */
  | { readonly kind: 'subscription'; readonly text: string }
  /** A mutation that returns the id of a task, which leaves its results in `links`. */
  | { readonly kind: 'task'; readonly text: string }
  | { readonly kind: 'http'; readonly path: string; readonly body?: object };

export interface Way {
  readonly name: string;
  readonly things: readonly Thing[];
  readonly request: (thing: Thing) => Request;
  /** What a response contains if it reveals the thing. Default: its secret. */
  readonly shows?: (thing: Thing) => string;
}

const values = [row, ruledField, privateField];
const versions = [...values, pastVersion];
const writable = [...values, preset];

const query = (text: string): Request => ({ kind: 'query', text: `{ ${text} }` });
const plainQuery = (text: string): Request => ({ kind: 'plain query', text: `{ ${text} }` });
const mutation = (text: string, directive = ''): Request => ({
  kind: 'mutation',
  text: `mutation ${directive} { ${text} }`,
});
const subscription = (text: string): Request => ({
  kind: 'subscription',
  text: `subscription ($after: String) { ${text} }`,
});
const task = (text: string): Request => ({ kind: 'task', text: `mutation { id: ${text} }` });

const toLiteral = (value: unknown): string => JSON.stringify(value).replaceAll(/"(\w+)":/g, '$1: ');
const guess = ({ field, secret }: Thing) => ({ [field]: { eq: secret } });
const toDerived = ({ field }: Thing) => `note${field.charAt(0).toUpperCase()}${field.slice(1)}`;
const toChanges = ({ field, value }: Thing) => ({ [field]: value });
const toUpdate = (thing: Thing) => ({ id: thing.id, ...toChanges(thing) });
const toNewRow = (thing: Thing) => ({ id: 99, isShared: thing !== row, ...toChanges(thing) });
/** An update that needs no access to a protected field. */
const touch = ({ id }: Thing) => ({ id, views: 7 });
const showsOne = () => '"totalCount":1}';
const showsId = ({ id }: Thing) => `"id":"${id}"`;

const way = (name: string, request: Way['request'], options: Partial<Way> = {}): Way => ({
  name,
  request,
  things: values,
  ...options,
});

const generatedReads: readonly Way[] = [
  way('a row by its id', ({ id, field }) => query(`note(id: ${id}) { ${field} }`)),
  way('a row on a follower', ({ id, field }) =>
    plainQuery(`note(id: ${id}, read: { consistency: REPLICA }) { ${field} }`),
  ),
  way('node', ({ id, field }) => query(`node(nodeId: "Note:${id}") { ... on Note { ${field} } }`)),
  way('federation', ({ id, field }) =>
    plainQuery(
      `_entities(representations: [{ __typename: "Note", id: "${id}" }]) { ... on Note { ${field} } }`,
    ),
  ),
  way('a list', ({ field }) => query(`notes { nodes { ${field} } edges { node { ${field} } } }`)),
  way('a filter', (thing) => query(`notes(filter: ${toLiteral(guess(thing))}) { totalCount }`), {
    shows: showsOne,
  }),
  way('a search', ({ secret }) => query(`notes(filter: { search: "${secret}" }) { totalCount }`), {
    things: [row],
    shows: showsOne,
  }),
  way(
    'an order',
    ({ field }) =>
      query(`notes(first: 1, orderBy: { field: ${field.toUpperCase()}, direction: DESC }) { nodes { id } }`),
    { shows: showsId },
  ),
  way('groups', ({ field }) => query(`notes { groups(by: [${field.toUpperCase()}]) { by { ${field} } } }`)),
  way('the row of a group', ({ field }) =>
    query(`links { groups(by: [NOTE_ID]) { by { note { ${field} } } } }`),
  ),
  way('the parent of a group', ({ field }) =>
    query(`notes { groups(by: [PARENT_ID]) { by { parent { ${field} } } } }`),
  ),
  ...['sum', 'average', 'min', 'max'].map((total) =>
    way(`the ${total}`, ({ field }) => query(`notes { groups { ${total} { ${field}Amount } } }`), {
      shows: () => `${secretAmount}`,
    }),
  ),
  way('a reference', ({ id, field }) => query(`link(id: ${id}) { note { ${field} } }`)),
  way('a nested list', ({ field }) => query(`team(id: 1) { notes { nodes { ${field} } } }`)),
  way(
    'a filter by a relation',
    (thing) => query(`links(filter: { note: ${toLiteral(guess(thing))} }) { totalCount }`),
    { shows: showsOne },
  ),
  way('the parent in a tree', ({ id, field }) =>
    query(`note(id: ${id + childIdOffset}) { parent { ${field} } }`),
  ),
  way('the ancestors', ({ id, field }) =>
    query(`note(id: ${id + childIdOffset}) { ancestors { nodes { ${field} } } }`),
  ),
  way('the children and descendants', ({ id, field }) =>
    query(`note(id: ${id}) { ${field} notes { totalCount } descendants { totalCount } }`),
  ),
  way('a derived field', (thing) => query(`link(id: ${thing.id}) { ${toDerived(thing)} }`)),
  way(
    'the history',
    ({ id, field }) =>
      plainQuery(`noteHistory(id: ${id}) { nodes { before { ${field} } after { ${field} } } }`),
    { things: versions },
  ),
  way(
    'a subscription',
    ({ field }) => subscription(`noteChanged(after: $after) { id previous { ${field} } note { ${field} } }`),
    { things: versions },
  ),
];

/** A mutation returns rows, and its outcome depends on stored values. */
const readsByMutations: readonly Way[] = [
  way('the result of an update', (thing) =>
    mutation(`updateNote(input: ${toLiteral(touch(thing))}) { note { ${thing.field} } }`),
  ),
  way('the result of updates', (thing) =>
    mutation(`updateNotes(input: { notes: [${toLiteral(touch(thing))}] }) { notes { ${thing.field} } }`),
  ),
  way('the result of an upsert', (thing) =>
    mutation(`upsertNote(input: ${toLiteral(touch(thing))}) { note { ${thing.field} } }`),
  ),
  way('the result of upserts', (thing) =>
    mutation(`upsertNotes(input: { notes: [${toLiteral(touch(thing))}] }) { notes { ${thing.field} } }`),
  ),
  way('the result of a removal', ({ id, field }) =>
    mutation(`removeNote(input: { id: ${id} }) { note { ${field} } }`),
  ),
  way('the result of removals', ({ id, field }) =>
    mutation(`removeNotes(input: { notes: [{ id: ${id} }] }) { notes { ${field} } }`),
  ),
  way('the result of an add', ({ id, field }) =>
    mutation(`addNote(input: { parentId: ${id} }) { note { parent { ${field} } } }`),
  ),
  way('the result of adds', ({ id, field }) =>
    mutation(`addNotes(input: { notes: [{ parentId: ${id} }] }) { notes { parent { ${field} } } }`),
  ),
  way('the result of a transaction', (thing) =>
    mutation(`updateNote(input: ${toLiteral(touch(thing))}) { note { ${thing.field} } }`, '@transaction'),
  ),
  way(
    'expected',
    (thing) =>
      mutation(
        `updateNote(input: ${toLiteral({ ...touch(thing), expected: { [thing.field]: thing.secret } })}) { note { id } }`,
      ),
    { shows: ({ id }) => `"note":{"id":"${id}"` },
  ),
];

const readsOfFiles: readonly Way[] = [
  way('an export', () => ({ kind: 'http', path: '/export/notes.jsonl' })),
  way('the columns of an export', ({ field }) => ({
    kind: 'http',
    path: `/export/notes.csv?columns=${field}`,
  })),
  way(
    'the filter of an export',
    (thing) => ({
      kind: 'http',
      path: `/export/notes.jsonl?columns=id&filter=${JSON.stringify(guess(thing))}`,
    }),
    { shows: showsId },
  ),
  way(
    'the check of an import',
    ({ id, field, secret }) => ({
      kind: 'http',
      path: '/import/notes.json?upsert=true&dry-run=true',
      body: [{ id, [field]: secret }],
    }),
    { shows: () => '"unchanged":1' },
  ),
  way(
    "the console's denials",
    ({ id }) => ({ kind: 'http', path: '/denials.json', body: { space: 'notes', ids: [`${id}`] } }),
    { things: [row], shows: ({ id }) => `"${id}":` },
  ),
];

/** A call of `db` that custom code makes. With a `property`, the code returns only that property of the result. */
interface Call {
  readonly space?: string;
  readonly method: string;
  readonly args: readonly unknown[];
  readonly property?: string;
}

interface CallWay extends Partial<Pick<Way, 'things' | 'shows'>> {
  readonly name: string;
  readonly call: (thing: Thing) => Call;
}

export const readingCalls: readonly CallWay[] = [
  { name: 'get', call: ({ id }) => ({ method: 'get', args: [id] }) },
  { name: 'a property', call: ({ id, field }) => ({ method: 'get', args: [id], property: field }) },
  {
    name: 'a derived field',
    call: (thing) => ({ space: 'links', method: 'get', args: [thing.id, { derived: [toDerived(thing)] }] }),
  },
  { name: 'find', call: () => ({ method: 'find', args: [] }) },
  {
    name: 'an order',
    call: ({ field }) => ({ method: 'find', args: [{ orderBy: field, descending: true, first: 1 }] }),
    shows: ({ id }) => `"id":${id},`,
  },
  { name: 'count', call: (thing) => ({ method: 'count', args: [guess(thing)] }), shows: () => '"result":1}' },
  { name: 'groups', call: ({ field }) => ({ method: 'groups', args: [{ by: [field] }] }) },
];

export const writingCalls: readonly CallWay[] = [
  { name: 'add', things: writable, call: (thing) => ({ method: 'add', args: [toNewRow(thing)] }) },
  {
    name: 'update',
    things: writable,
    call: (thing) => ({ method: 'update', args: [thing.id, toChanges(thing)] }),
  },
  { name: 'upsert', things: writable, call: (thing) => ({ method: 'upsert', args: [toUpdate(thing)] }) },
  { name: 'remove', things: [row], call: ({ id }) => ({ method: 'remove', args: [id] }) },
];

type Entrances = Readonly<Record<string, (call: Call) => Request>>;

const writingEntrances: Entrances = {
  'a custom mutation': (call) => mutation(`customMutation(call: ${toLiteral(call)})`),
  'a route': (call) => ({ kind: 'http', path: '/routes/call', body: call }),
  'a task': (call) => task(`enqueueCall(call: ${toLiteral(call)})`),
};

const readingEntrances: Entrances = {
  'a custom query': (call) => query(`customQuery(call: ${toLiteral(call)})`),
  'a computed field': (call) => query(`team(id: 1) { customField(call: ${toLiteral(call)}) }`),
  ...writingEntrances,
};

const combine = (entrances: Entrances, calls: readonly CallWay[]): readonly Way[] =>
  Object.entries(entrances).flatMap(([entrance, toRequest]) =>
    calls.map(({ name, call, ...options }) =>
      way(`${name} in ${entrance}`, (thing) => toRequest({ space: 'notes', ...call(thing) }), options),
    ),
  );

const customReads: readonly Way[] = [
  ...combine(readingEntrances, readingCalls),
  way('t.row', ({ id, field }) => query(`customRow(id: ${id}) { ${field} }`)),
  way('t.filter', (thing) => query(`customCount(filter: ${toLiteral(guess(thing))})`), {
    shows: () => '"customCount":1}',
  }),
  way('the rows of a computed field', () => query('notes { nodes { copy } }')),
  way('the rows of a task with each', () => task('enqueueCopies')),
];

export const readingWays: readonly Way[] = [
  ...generatedReads,
  ...readsByMutations,
  ...readsOfFiles,
  ...customReads,
];

const write = (name: string, input: object, directive = ''): Request =>
  mutation(`${name}(input: ${toLiteral(input)}) { bookmark }`, directive);

const setting = { things: writable };
/** The rules of a field do not stop a caller who may remove the row. */
const removing = { things: [row] };

export const writingWays: readonly Way[] = [
  way('add', (thing) => write('addNote', toNewRow(thing)), setting),
  way('adds', (thing) => write('addNotes', { notes: [toNewRow(thing)] }), setting),
  way('update', (thing) => write('updateNote', toUpdate(thing)), setting),
  way('updates', (thing) => write('updateNotes', { notes: [toUpdate(thing)] }), setting),
  way('an upsert of a stored row', (thing) => write('upsertNote', toUpdate(thing)), setting),
  way('an upsert of a new row', (thing) => write('upsertNote', toNewRow(thing)), setting),
  way('upserts', (thing) => write('upsertNotes', { notes: [toUpdate(thing)] }), setting),
  way('remove', ({ id }) => write('removeNote', { id }), removing),
  way('removals', ({ id }) => write('removeNotes', { notes: [{ id }] }), removing),
  way('increment', ({ id }) => write('updateNote', { id, increment: { views: 1 } }), { things: [row] }),
  way('a reference to the row', ({ id }) => write('addNote', { parentId: id }), { things: [row] }),
  way('a child of a new row', (thing) => write('addTeam', { notes: [toNewRow(thing)] }), setting),
  way('a new child', (thing) => write('updateTeam', { id: 1, notes: { add: [toNewRow(thing)] } }), setting),
  way(
    'the update of a child',
    (thing) => write('updateTeam', { id: 1, notes: { update: [toUpdate(thing)] } }),
    setting,
  ),
  way(
    'the removal of a child',
    ({ id }) => write('updateTeam', { id: 1, notes: { remove: [{ id }] } }),
    removing,
  ),
  way('a transaction', (thing) => write('updateNote', toUpdate(thing), '@transaction'), setting),
  way(
    'an import',
    (thing) => ({ kind: 'http', path: '/import/notes.json', body: [toNewRow(thing)] }),
    setting,
  ),
  way(
    'an import with upserts',
    (thing) => ({ kind: 'http', path: '/import/notes.json?upsert=true', body: [toUpdate(thing)] }),
    setting,
  ),
  ...combine(writingEntrances, writingCalls),
];
