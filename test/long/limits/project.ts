/* The spaces, rows and custom code that the stories share. */
import { fieldsOf } from '../../support/existing-spaces.js';
import type { Rows } from '../../support/insert-rows.js';

export const pointCount = 200_000;
/** The points of box 1. All others are in box 2. */
export const smallBoxPoints = 19_900;
export const pageCount = 400;
export const pageBytes = 100_000;

const ownOrSeeded = {
  or: [{ owner: { claim: 'sub' } }, { permission: 'notes:all' }, { owner: { eq: 'seed' } }],
};

export const spaces = {
  // The only space whose changes the stories compare with the history.
  notes: {
    read: ownOrSeeded,
    write: ownOrSeeded,
    fields: fieldsOf(
      'id:unsigned owner:string editor:string? parent_id:unsigned? body:text? title:string? file:text? data:any? price:decimal?',
      {
        owner: { default: { claim: 'sub' }, index: true, max: 256 },
        editor: { on_update: { claim: 'sub' }, max: 256 },
        parent_id: { references: 'notes', inverse: 'children', on_remove: 'cascade' },
        file: { max: 10_000_000 },
      },
    ),
  },
  boxes: { fields: fieldsOf('id:unsigned'), rows: [[1], [2]] },
  // No index has `number`, which equals the id.
  points: {
    fields: fieldsOf('id:unsigned number:unsigned box_id:unsigned is_last:boolean parity:unsigned', {
      box_id: { references: 'boxes' },
    }),
  },
  // The rule examines all points of a box.
  seals: {
    read: true,
    write: { box: { points: { is_last: { eq: true } } } },
    fields: fieldsOf('id:unsigned box_id:unsigned', { box_id: { references: 'boxes' } }),
  },
  pages: { fields: fieldsOf('id:unsigned text:string', { text: { max: pageBytes } }) },
  // Each folder is in the previous one.
  folders: {
    search: ['name'],
    fields: fieldsOf('id:unsigned name:string parent_id:unsigned?', {
      parent_id: { references: 'folders', tree: true },
    }),
  },
  factors: {
    fields: fieldsOf('id:unsigned a:integer? b:integer? x:decimal? y:decimal? weight:double?'),
    derived: { whole: { multiply: ['a', 'b', 4] }, exact: { multiply: ['x', 'y'] } },
  },
  tenants: {
    read: { id: { claim: 'tenants' } },
    write: false,
    fields: fieldsOf('id:unsigned'),
    rows: [[1], [500], [501]],
  },
  cells: { fields: fieldsOf('id:unsigned text:text') },
};

export const rows: readonly Rows[] = [
  {
    space: 'points',
    first: 1,
    last: pointCount,
    row: `{id, id, id <= ${smallBoxPoints} and 1 or 2, id == ${smallBoxPoints} or id == ${pointCount}, id % 2}`,
  },
  {
    space: 'pages',
    first: 1,
    last: pageCount,
    row: `{id, ('%05d'):format(id):rep(${pageBytes / 5})}`,
    rowBytes: pageBytes,
  },
  { space: 'folders', first: 1, last: 10_001, row: `{id, 'folder', id > 1 and id - 1 or box.NULL}` },
];

export const operations = `
const repeat = (count, act) => Promise.all(Array.from({ length: count }, (_, index) => act(index)));
const sized = { args: { size: t.int }, returns: t.int, permission: [] };

export const echo = query({ args: { json: t.json }, returns: t.boolean, permission: [] }, () => true);

export const countPoints = query({ ...sized, args: { filter: t.json } }, ({ filter }, db) => db.points.count(filter));

export const findPoints = query(sized, async ({ size }, db) => (await db.points.find({ filter: { id: { lte: size } } })).length);

export const scanPoints = query(sized, async ({ size }, db) => {
  let count = 0;
  for (let scan = 0; scan < size / 100_000; scan++)
    count += await db.points.count({ id: { lte: 100_000 }, number: { ne: 1_000_000 + scan } });
  return count;
});

export const readPoints = query(sized, async ({ size }, db) => {
  let count = 0;
  while (count < size) {
    const filter = { id: { gt: count % ${pointCount} } };
    count += (await db.points.find({ filter, first: Math.min(1_000, size - count) })).length;
  }
  return count;
});

const getPoints = async ({ size }, db) => (await repeat(size, (index) => db.points.get(index + 1))).length;
export const getPricedPoints = query({ ...sized, cost: 500 }, getPoints);

export const listNumbers = query({ ...sized, returns: t.list(t.int, { max: 100 }) }, ({ size }) => Array(size).fill(1));

const writing = { ...sized, args: { size: t.int, body: t.string }, writes: ['notes'] };

export const getPointsAndWriteNote = mutation(writing, async ({ size, body }, db) => {
  const count = await getPoints({ size }, db);
  db.notes.add({ body });
  return count;
});

export const writeNotes = mutation(writing, ({ size, body }, db) => {
  for (let count = 0; count < size; count++) db.notes.add({ body });
  return size;
});

export const disturb = route({ method: 'POST', path: '/disturb', public: true, rows: 'all', writes: ['cells'] }, (_request, db) => {
  db.cells.add({ text: 'disturbing' });
  return new Response();
});

const lostRuns = new Map();
export const loseRuns = mutation({ ...sized, writes: ['cells'] }, async ({ size }, db, { subject }) => {
  await db.cells.count({ text: { eq: 'disturbing' } });
  const lost = lostRuns.get(subject) ?? 0;
  if (lost < size) await fetch('http://127.0.0.1:' + process.env.PORT + '/routes/disturb', { method: 'POST' });
  lostRuns.set(subject, lost + 1);
  db.cells.add({ text: '' });
  return lost;
});

export const idle = task({ args: { text: t.string }, as: 'caller' }, () => {});

export const enqueue = mutation(
  { ...sized, args: { size: t.int, characters: t.int, delayMs: t.float }, writes: [] },
  ({ size, characters, delayMs }, db) => {
    const at = new Date(Date.now() + delayMs);
    for (let count = 0; count < size; count++) idle.enqueue(db, { text: 'x'.repeat(characters) }, { at });
    return size;
  },
);

export const download = route({ method: 'GET', path: '/download/:bytes', permission: [] }, (_request, _db, _caller, { bytes }) => {
  let left = Number(bytes);
  const pull = (stream) => {
    const chunk = Buffer.alloc(Math.min(left, 2 ** 20), 'x');
    left -= chunk.length;
    stream.enqueue(chunk);
    if (left === 0) stream.close();
  };
  return new Response(new ReadableStream({ pull }));
});

export const order = route({ method: 'POST', path: '/order/:bytes', permission: [], writes: ['cells'] }, (_request, db, _caller, { bytes }) => {
  db.cells.add({ text: '' });
  return new Response('x'.repeat(Number(bytes)));
});
`;
