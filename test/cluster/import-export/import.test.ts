import { afterAll, beforeAll, expect, test } from 'vitest';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { startWithTokens, type Caller, type GatewayWithTokens } from '../../support/callers.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { existing, fieldsOf } from '../../support/existing-spaces.js';
import { articles, salaries, withRows } from '../rules/typical-spaces.js';
import { csvOf, download, linesOf, placesOf, upload } from './imports.js';

const samples = {
  fields: fieldsOf(
    'id:unsigned text:string? price:decimal? at:datetime? is_new:boolean? extra:any? state:string?',
    {
      text: { min: 0, multiline: true },
      state: { values: ['in-progress', 'done'] },
    },
  ),
};
const spaces = {
  ...articles,
  ...withRows(salaries, {
    employees: [
      [1, 'ann', null, 900],
      [2, 'bob', 1, 500],
    ],
  }),
  samples,
  copies: samples,
  twins: samples,
  brands: { fields: fieldsOf('id:unsigned name:string'), rows: [[1, 'Acme']] },
  products: {
    fields: fieldsOf('id:unsigned sku:string price:unsigned brand_id:unsigned?', {
      sku: { unique: true, collation: 'unicode_ci' },
      brand_id: { references: 'brands' },
    }),
    rows: [[1, 'A-1', 10, 1]],
  },
  folders: { fields: fieldsOf('id:unsigned parent_id:unsigned', { parent_id: { references: 'folders' } }) },
  clerks: {
    fields: fieldsOf('id:unsigned role:string boss_id:unsigned?', { boss_id: { references: 'clerks' } }),
    checks: { has_boss: { or: [{ role: { eq: 'head' } }, { boss_id: { is_null: false } }] } },
  },
  posts: {
    read: { or: [{ parent_id: { is_null: true } }, { owner: { claim: 'sub' } }] },
    write: { owner: { claim: 'sub' } },
    fields: fieldsOf('id:unsigned owner:string parent_id:unsigned? slug:string?', {
      owner: { immutable: true, index: true },
      parent_id: { references: 'posts' },
      slug: { unique: true },
    }),
  },
  topics: {
    fields: fieldsOf('id:unsigned title:string parent_id:unsigned?', {
      parent_id: { references: 'topics', update: { permission: 'topics:move' } },
    }),
  },
  wares: {
    fields: fieldsOf('id:unsigned sku:string price:unsigned keeper:string shelf:string cost:unsigned?', {
      sku: { unique: true, collation: 'unicode_ci', update: false },
      shelf: { update: { keeper: { claim: 'sub' } } },
      cost: { read: { keeper: { claim: 'sub' } }, update: { permission: 'costs:write' } },
    }),
    rows: [
      [1, 'A', 10, 'ann', 'top', 7],
      [2, 'B', 20, 'bob', 'low', null],
    ],
  },
  badges: {
    fields: fieldsOf('id:unsigned code:string? owner:string note:string? level:unsigned', {
      code: { unique: true, write: { permission: 'codes:write' } },
      note: { write: { owner: { claim: 'sub' } } },
    }),
    rows: [[1, 'A', 'ann', 'Hers', 1]],
  },
  plaques: {
    fields: fieldsOf('id:unsigned owner:string text:string', {
      text: { update: { owner: { claim: 'sub' } } },
    }),
    rows: [
      [1, 'bob', 'a'],
      [2, 'ann', 'a'],
      [3, 'ann', '\u00e9'],
    ],
  },
  rooms: {
    fields: fieldsOf('id:unsigned hotel:string next_id:unsigned? code:string?', {
      hotel: { immutable: true },
      next_id: { references: 'rooms', same: ['hotel'] },
      code: { unique: true },
    }),
  },
  sales: {
    fields: fieldsOf('id:unsigned brand_id:unsigned total:decimal', { brand_id: { references: 'brands' } }),
  },
  rings: {
    fields: fieldsOf('id:unsigned title:string next_id:unsigned?', { next_id: { references: 'rings' } }),
    unique: [{ fields: ['title'], where: { next_id: { is_null: true } } }],
  },
  funds: {
    fields: fieldsOf('id:unsigned assets:decimal latitude:double name:string'),
    rows: [[1, '123456789012.50', 52.5200065912345, 'Old']],
  },
  tokens: { fields: fieldsOf('id:uuid') },
  offers: { expires: 'ends_at', fields: fieldsOf('id:unsigned ends_at:datetime?') },
  vaults: {
    fields: fieldsOf('id:unsigned code:unsigned', { code: { permission: 'codes:read', write: true } }),
    rows: [[1, 42]],
  },
  notes: { fields: fieldsOf('id:unsigned text:string') },
  stock: existing(fieldsOf('city:string shelf:unsigned count:unsigned'), { key: ['city', 'shelf'] }),
};

const cluster = useCluster({ names: ['instance001'], adjust: withSettings({ spaces }) });
let gateway: GatewayWithTokens;
let bob: Caller;
const rowsOf = async (space: string, caller = bob) => linesOf(await download(caller, `${space}.csv`));

beforeAll(async () => {
  const run = (chunk: string) => cluster().evaluate('instance001', chunk);
  await waitForSchema(cluster());
  await run(`
    local format = {{'city', 'string'}, {'shelf', 'unsigned'}, {'count', 'unsigned'}}
    local stock = box.schema.space.create('stock', {format = format})
    stock:create_index('primary', {parts = {'city', 'shelf'}})
    stock:before_replace(function(_, row) if row[3] == 13 then error('unlucky', 0) end end)`);
  gateway = await startWithTokens(cluster(), { REQUEST_TIMEOUT_MS: '30000' });
  bob = await gateway.as({ sub: 'bob' });
  await waitFor('the spaces are served', async () =>
    (await download(bob, 'stock.csv')).includes('city,shelf'),
  );
});
afterAll(() => gateway?.stop());

test('what an export wrote comes back equal', async () => {
  const texts = ['', null, '=1+1', "'=x", '#HIDDEN', 'Größe; "a",\nb'];
  const rows = texts.map((text, at) => ({ id: String(at + 1), text, price: '-1.234', extra: { at } }));
  const add = 'mutation ($rows: [NewSampleInput!]!) { addSamples(input: { samples: $rows }) { __typename } }';
  const last = { id: '9', at: '2026-01-31T12:00:00.000Z', isNew: false, state: 'in_progress' };
  expect((await bob.post(add, { rows: [...rows, last] })).errors).toBeUndefined();
  for (const [format, space] of Object.entries({ csv: 'copies', jsonl: 'twins' })) {
    const result = await upload(bob, `${space}.${format}`, await download(bob, `samples.${format}`));
    expect(result).toMatchObject({ status: 200, outcome: 'imported', added: 7, problems: [] });
    expect(await download(bob, `${space}.jsonl`)).toBe(await download(bob, 'samples.jsonl'));
    const again = await upload(bob, `${space}.${format}?upsert`, await download(bob, `samples.${format}`));
    expect(again).toMatchObject({ updated: 7, unchanged: 7 });
  }
});

test('a missing reference is found in each of its lines, also after many rows have passed', async () => {
  const orphans = [2, 700, 1600];
  const file = csvOf('id,brandId,total', 1600, (id) => `${id},${orphans.includes(id) ? 7 : 1},1.50`);
  const result = await upload(bob, 'sales.csv', file);
  expect(placesOf(result)).toEqual(orphans.map((id) => `${id + 1} brandId: 7 does not exist in brands`));
  expect(await rowsOf('sales')).toEqual([]);
});

const mixed = ['id,SKU,Price,Brand Id', '1, B-1 ,5,', '3,a-1,5,', '4,C-1,x,7', '5,c-1,,', '6,D-1,5,1'].join(
  '\n',
);

test('a dry run lists all problems by line and column, and an import with problems writes nothing', async () => {
  const dry = await upload(bob, 'products.csv?dry-run', mixed);
  expect(placesOf(dry)).toEqual([
    '2 id: 1 is already taken: a new row needs another value. To overwrite the stored row, use the parameter upsert',
    '3 SKU: "a-1" is already taken: a new row needs another value. To overwrite the stored row, use the parameter by=sku',
    expect.stringMatching(/^4 Price: /),
    '4 Brand Id: 7 does not exist in brands',
    '5 Price: A value is required',
    '5 SKU: "c-1" is also in line 4, and must be unique',
  ]);
  expect(dry).toMatchObject({ status: 200, outcome: 'checked', rows: 5, added: 1, skipped: 4 });
  expect(dry.preview?.rows[0]).toEqual({ line: 2, values: ['1', 'B-1', '5', null] });
  expect(await upload(bob, 'products.csv', mixed)).toMatchObject({
    status: 422,
    added: 0,
    problems: dry.problems,
  });
  expect(await rowsOf('products')).toEqual(['1,A-1,10,1']);
});

test('skip-invalid writes the other rows, but never passes an open question', async () => {
  expect(await upload(bob, 'products.csv?skip-invalid', mixed)).toMatchObject({ added: 1, skipped: 4 });
  expect(await rowsOf('products')).toEqual(['1,A-1,10,1', '6,D-1,5,1']);
  const asked = await upload(
    bob,
    'samples.csv?skip-invalid',
    'id,at\n20,03/04/2025 10:00Z\n21,04/03/2025 10:00Z\n22,',
  );
  expect(asked).toMatchObject({ outcome: 'refused', problems: [{ line: 2, question: { option: 'dates' } }] });
});

test('an upsert keeps the columns that the file lacks, and adds only complete rows', async () => {
  const prices = 'sku,price\nA-1,11\nE-1,12';
  expect(await upload(bob, 'products.csv?by=sku', prices)).toMatchObject({ added: 1, updated: 1 });
  expect(await upload(bob, 'products.csv?upsert', 'id,brandId\n6,')).toMatchObject({ added: 0, updated: 1 });
  expect((await rowsOf('products')).toSorted()).toEqual(['1,A-1,11,1', '2,E-1,12,', '6,D-1,5,']);
  expect(placesOf(await upload(bob, 'products.csv?upsert', 'id,price\n99,1'))).toEqual([
    '2 id: 99 matches no stored row, and a new row needs sku',
  ]);
  expect(placesOf(await upload(bob, 'products.csv?upsert', 'id,price\n1,'))).toEqual([
    '2 price: A value is required',
  ]);
  expect(placesOf(await upload(bob, 'products.csv?upsert', prices))).toEqual([
    expect.stringContaining('the parameter by'),
  ]);
  expect(placesOf(await upload(bob, 'products.csv?upsert', 'id,sku\n1,A-1\n6,E-1'))).toEqual([
    '3 sku: "E-1" is already taken by another row',
  ]);
  expect((await upload(bob, 'products.csv?by=price', prices)).status).toBe(400);
});

test('an id that contradicts the row with the same key is a problem, also with skip-invalid and in a repetition', async () => {
  const file = 'id,sku,price\n77,A-1,99\n6,D-1,7\n8,F-1,8';
  const problems = [
    '2 id: 77 contradicts the stored row with this sku, which has 1: correct it, or leave the column out',
  ];
  expect(placesOf(await upload(bob, 'products.csv?by=sku', file))).toEqual(problems);
  const skip = () => upload(bob, 'products.csv?by=sku&skip-invalid', file, { 'idempotency-key': 'ids' });
  const first = await skip();
  expect(first).toMatchObject({ added: 1, updated: 1, skipped: 1 });
  expect(placesOf(first)).toEqual(problems);
  expect(await skip()).toEqual(first);
  expect(await rowsOf('products')).toEqual(['1,A-1,11,1', '2,E-1,12,', '6,D-1,7,', '8,F-1,8,']);
  expect(placesOf(await upload(bob, 'products.csv?by=sku&ignore=id&dry-run', file))).toEqual([]);
});

test('a value that was hidden from the export is not overwritten', async () => {
  const writer = await gateway.as({ sub: 'bob' }, 'salaries:write');
  const edited = (await download(writer, 'employees.csv')).replace('ann', 'anna').replace('500', '600');
  expect(edited).toContain('#HIDDEN');
  expect(await upload(bob, 'employees.csv?upsert', edited)).toMatchObject({
    status: 422,
    problems: [{ line: 3, column: 'salary', question: { option: 'ignore', choices: ['salary'] } }],
  });
  expect(await upload(writer, 'employees.csv?upsert', edited)).toMatchObject({ updated: 2, problems: [] });
  const lines = await download(writer, 'employees.jsonl');
  expect(await upload(writer, 'employees.jsonl?upsert', lines)).toMatchObject({ updated: 2, problems: [] });
  const reader = await gateway.as({ sub: 'cid' }, 'salaries:read');
  expect(await rowsOf('employees', reader)).toEqual(['1,anna,,900', '2,bob,1,600']);
});

test('a dry run has the changed values first, and takes another spelling for no change', async () => {
  const file = 'id,price,at\n1,-1.234,\n9,,2026-01-31 13:00+01:00\n2,,2026-02-01 00:00Z\n30,1,';
  const { preview, ...counts } = await upload(bob, 'samples.csv?upsert&dry-run&decimal=point', file);
  expect(counts).toMatchObject({ added: 1, updated: 3, unchanged: 2 });
  expect(preview?.rows.map(({ line, changes }) => [line, changes])).toEqual([
    [
      4,
      [
        { field: 'price', from: '-1.234' },
        { field: 'at', from: null },
      ],
    ],
    [5, undefined],
    [2, []],
    [3, []],
  ]);
});

test('a dry run counts the changes of each column, also of the zeros that a decimal keeps', async () => {
  const { preview } = await upload(bob, 'samples.csv?upsert&dry-run', 'id,price,at\n1,-1.2340,\n2,5,\n9,,');
  expect(preview?.columns.map(({ changeCount }) => changeCount)).toEqual([undefined, 2, 1]);
  expect(preview?.rows[0]).toMatchObject({ values: ['1', '-1.2340', null], changes: [{ from: '-1.234' }] });
});

test.each([
  ['employees', 'salary', 900],
  ['vaults', 'code', 42],
])('a dry run neither shows nor confirms a hidden value of %s', async (space, field, stored) => {
  const writer = await gateway.as({ sub: 'bob' }, 'salaries:write');
  for (const guess of [stored, stored + 1]) {
    const result = await upload(writer, `${space}.csv?upsert&dry-run`, `id,${field}\n1,${guess}`);
    expect(result).toMatchObject({ updated: 1, unchanged: 0, problems: [] });
    expect(result.preview?.rows[0]?.changes).toEqual([{ field }]);
  }
});

test('rules by row are checked before the first write, and presets come from the token', async () => {
  const ann = await gateway.as({ sub: 'ann' });
  expect(await upload(ann, 'articles.csv', 'id,isPublic\n1,true\n2,false')).toMatchObject({ added: 2 });
  const foreign = await upload(bob, 'articles.csv?upsert', 'id,author,isPublic\n1,,false\n3,ann,\n4,,');
  expect(foreign).toMatchObject({ outcome: 'refused', problems: [{ line: 2 }, { line: 3 }] });
  // Only the node knows the row that Bob cannot see.
  const withUnseen = 'id,isPublic\n2,true\n4,true';
  expect(await upload(bob, 'articles.csv?upsert', withUnseen)).toMatchObject({
    outcome: 'refused',
    problems: [{ line: 2, column: 'id' }],
  });
  const unseen = await upload(bob, 'articles.csv?upsert&skip-invalid', withUnseen);
  expect(unseen).toMatchObject({
    outcome: 'imported',
    added: 1,
    skipped: 1,
    problems: [{ line: 2, column: 'id' }],
  });
  expect(await rowsOf('articles', ann)).toEqual(['1,ann,true', '2,ann,false', '4,bob,true']);
});

test('rows can refer to later rows, also in a circle and by a required field', async () => {
  const file = csvOf('id,parentId', 600, (id) => `${id},${(id % 600) + 1}`);
  expect(await upload(bob, 'folders.csv', file)).toMatchObject({ added: 600, updated: 0, problems: [] });
  expect(await rowsOf('folders')).toEqual(file.split('\n').slice(1));
});

test('a generated id is never that of a later row, and the same key doubles nothing', async () => {
  const [file, headers] = ['id,text\n,first\n1,second', { 'idempotency-key': 'notes-1' }];
  const first = await upload(bob, 'notes.csv', file, headers);
  expect(await upload(bob, 'notes.csv', file, headers)).toEqual(first);
  expect(await rowsOf('notes')).toEqual(['1,second', '2,first']);
  const other = await upload(bob, 'notes.csv', 'text\nthird', headers);
  expect(other.errors?.[0]?.extensions.code).toBe('IDEMPOTENCY_KEY_REUSED');
});

test('a refused file leaves its key unused', async () => {
  const headers = { 'idempotency-key': 'notes-2' };
  expect((await upload(bob, 'notes.csv', 'id,text\n1,taken', headers)).status).toBe(422);
  expect(await upload(bob, 'notes.csv', 'id,text\n7,free', headers)).toMatchObject({ added: 1 });
});

test('an existing space with a composite key gets all rows but those that its trigger refuses', async () => {
  const file = csvOf('city,shelf,count', 250, (shelf) => `Köln,${shelf},${shelf % 200}`);
  const result = await upload(bob, 'stock.csv', file);
  expect(result).toMatchObject({ outcome: 'imported', added: 248, skipped: 2 });
  expect(placesOf(result)).toEqual(
    [14, 214].map((line) => `${line} null: This row was refused by the database: unlucky`),
  );
  expect(await upload(bob, 'stock.csv?upsert', 'city,shelf,count\nKöln,1,7')).toMatchObject({ updated: 1 });
});

test('a client can ask for events', async () => {
  const response = await fetch(bob.url.replace('graphql', 'import/notes.csv?dry-run'), {
    method: 'POST',
    headers: { ...bob.headers, 'content-type': 'text/csv', accept: 'application/x-ndjson' },
    body: 'id,text\n1,taken',
  });
  const events = (await response.text()).trimEnd().split('\n');
  expect(events.map((line) => JSON.parse(line).type)).toEqual(['problem', 'progress', 'done']);
});

test('parents are written first, so a check sees no placeholder, also in a repeated request', async () => {
  const file = csvOf('id,role,bossId', 600, (id) => (id === 600 ? '600,head,' : `${id},clerk,${id + 1}`));
  const send = () => upload(bob, 'clerks.csv', file, { 'idempotency-key': 'clerks' });
  expect(await send()).toMatchObject({ added: 600, problems: [] });
  expect(await send()).toMatchObject({ added: 600, problems: [] });
  expect(await rowsOf('clerks')).toEqual(file.split('\n').slice(1));
});

test('rows of a cycle are refused before any write if they would be duplicates without their references', async () => {
  const result = await upload(bob, 'rings.csv', 'id,title,nextId\n1,a,2\n2,b,1\n3,a,4\n4,c,3');
  expect(placesOf(result)).toEqual([expect.stringMatching(/^4 nextId.*duplicate of line 2/)]);
  expect(await rowsOf('rings')).toEqual([]);
});

test('a private row is never stored without the reference that hides it', async () => {
  await cluster().evaluate(
    'instance001',
    `rawset(_G, 'parents', {})
    box.space.posts:on_replace(function(_, row) table.insert(parents, row.parent_id or 'none') end)`,
  );
  for (const file of ['id,owner,parentId\n1,bob,2\n2,bob,1', 'slug,owner,parent.slug\na,bob,b\nb,bob,'])
    expect(placesOf(await upload(bob, 'posts.csv?skip-invalid', file))).toEqual([
      expect.stringContaining('a row-level rule depends on it'),
    ]);

  expect(await upload(bob, 'posts.csv', 'id,owner,parentId\n1,bob,2\n2,bob,')).toMatchObject({ added: 2 });
  expect(await cluster().evaluate('instance001', 'return parents')).toEqual(['none', 2]);
  expect(await upload(bob, 'posts.csv?upsert', 'id,parentId\n1,2\n2,1')).toMatchObject({ updated: 2 });
});

test('the update rule of a field refuses the stored rows of an import, and not the new rows', async () => {
  expect(await upload(bob, 'topics.csv?upsert', 'id,title,parentId\n1,a,2\n2,b,')).toMatchObject({
    added: 2,
  });
  for (const file of ['id,title,parentId\n1,a,', 'id,parentId\n1,'])
    expect(placesOf(await upload(bob, 'topics.csv?upsert', file))).toEqual([
      expect.stringMatching(
        /the rules do not let your token write it\. These columns have rules .*: parentId/,
      ),
    ]);
  expect(await upload(bob, 'topics.csv?upsert', 'id,title\n1,c')).toMatchObject({ updated: 1 });
  expect(await rowsOf('topics')).toEqual(['1,c,2', '2,b,']);
});

test('an own export is imported, although rules forbid an update of its unchanged values', async () => {
  const edited = (await download(bob, 'wares.csv')).replace('A,10', 'A,11');
  for (const option of ['upsert', 'by=sku', 'upsert&skip-invalid'])
    expect(await upload(bob, `wares.csv?${option}`, edited)).toMatchObject({ updated: 2, problems: [] });
  for (const file of ['sku,price\nb,21', 'sku,shelf\nA,top'])
    expect(await upload(bob, 'wares.csv?by=sku', file)).toMatchObject({ updated: 1, problems: [] });
  expect(await rowsOf('wares')).toEqual(['1,A,11,ann,top,#HIDDEN', '2,B,21,bob,low,']);

  const topics = await download(bob, 'topics.csv');
  expect(await upload(bob, 'topics.csv?upsert', topics)).toMatchObject({ updated: 2, problems: [] });
  expect(await download(bob, 'topics.csv')).toBe(topics);
});

test.each([
  ['another value', 'shelf\n1,low'],
  ['another spelling of a collated value', 'sku\n1,a'],
  ['the right guess of a hidden value', 'cost\n1,7'],
  ['a wrong guess of a hidden value', 'cost\n1,8'],
  ['null for a hidden value', 'cost\n1,'],
])('the update rule of a field refuses %s', async (_name, file) => {
  const [column] = file.split('\n');
  for (const option of ['dry-run', 'skip-invalid']) {
    const result = await upload(bob, `wares.csv?upsert&${option}`, `id,${file}`);
    expect(result).toMatchObject({ updated: 0, skipped: 1 });
    if (option === 'dry-run') expect(placesOf(result)).toEqual([expect.stringMatching(`: ${column}$`)]);
  }
});

test('a string that is stored in another spelling is rewritten if the rule of its field allows that', async () => {
  await cluster().evaluate(
    'instance001',
    `for id = 1, 2 do box.space.plaques:update(id, {{'=', 'text', ' e\u0301 '}}) end`,
  );
  const result = await upload(
    bob,
    'plaques.csv?upsert&skip-invalid',
    'id,text\n1,\u00e9\n2,\u00e9\n3,e\u0301',
  );
  expect(result).toMatchObject({ updated: 2, skipped: 1, problems: [{ line: 3 }] });
  const exported = await download(bob, 'plaques.csv');
  expect(exported).toContain('1,bob,\u00e9');
  expect(await upload(bob, 'plaques.csv?upsert', exported)).toMatchObject({ updated: 3, problems: [] });
  expect(await download(bob, 'plaques.csv')).toBe(exported);
});

test('a repeated request gets its first result, although its values are the stored ones by then', async () => {
  const file = 'id,sku,price,keeper,shelf\n2,B,21,bob,mid\n1,A,11,ann,mid\n3,C,30,bob,top';
  for (const [key, rows] of Object.entries({ whole: file, part: 'id,shelf\n2,low\n1,low\n3,top' })) {
    const send = () => upload(bob, 'wares.csv?upsert&skip-invalid', rows, { 'idempotency-key': key });
    const first = await send();
    expect(first).toMatchObject({ skipped: 1, problems: [{ line: 3 }] });
    expect(await send()).toEqual(first);
  }
  expect(await rowsOf('wares')).toEqual(['1,A,11,ann,top,#HIDDEN', '2,B,21,bob,low,', '3,C,30,bob,top,']);
});

test('the write rule of a field spares an unchanged value and the key of a stored row, but no new row', async () => {
  const edited = (await download(bob, 'badges.csv')).replace('Hers,1', 'Hers,2');
  for (const option of ['upsert', 'by=code'])
    expect(await upload(bob, `badges.csv?${option}`, edited)).toMatchObject({ updated: 1, problems: [] });
  for (const file of ['code,note\nA,His', 'code,owner,level\nB,bob,1'])
    expect(await upload(bob, 'badges.csv?by=code', file)).toMatchObject({ outcome: 'refused' });
  expect(await rowsOf('badges')).toEqual(['1,A,ann,Hers,2']);
});

test('a new row is not stored without a reference that the update rule would keep from being set', async () => {
  const cycle = 'id,title,parentId\n11,a,12\n12,b,11';
  expect(placesOf(await upload(bob, 'topics.csv', cycle))).toEqual([
    expect.stringContaining('a row-level rule depends on it'),
  ]);
  const mover = await gateway.as({ sub: 'ann' }, 'topics:move');
  expect(await upload(mover, 'topics.csv', cycle)).toMatchObject({ added: 2, problems: [] });
});

test.each([
  'id,hotel,nextId\n1,a,\n2,b,1\n3,a,1',
  'id,hotel,nextId\n1,a,3\n2,b,3\n3,a,1',
  'code,hotel,next.code\nx,a,\ny,b,x\nz,a,x',
])('new lines that contradict same are found before the first write: %j', async (file) => {
  expect(await upload(bob, 'rooms.csv', file)).toMatchObject({
    outcome: 'refused',
    problems: [{ line: 3, message: expect.stringContaining('the same hotel') }],
  });
});

test('a value that only some versions of Tarantool store does not make an import partial', async () => {
  const { added } = await upload(
    bob,
    'tokens.csv',
    `id\n${crypto.randomUUID()}\n11111111-2222-4333-e222-555555555555`,
  );
  expect([0, 2]).toContain(added);
});

test('an import warns of rows that expire at once', async () => {
  const { warnings } = await upload(
    bob,
    'offers.csv',
    'id,endsAt\n1,2999-01-01T00:00Z\n2,2001-01-01T00:00Z\n3,',
  );
  expect(warnings).toEqual(['1 of the rows will expire at once, and be removed. The first is line 3']);
});

test('numbers that a spreadsheet has rounded do not overwrite the stored numbers', async () => {
  const saved = 'id,assets,latitude,name\n1,1.23457E+11,52.52000659,New';
  const question = { option: 'reformatted' };
  expect(await upload(bob, 'funds.csv?upsert&decimal=point', saved)).toMatchObject({
    outcome: 'refused',
    problems: [
      { column: 'assets', question },
      { column: 'latitude', question },
    ],
  });

  await upload(bob, 'funds.csv?upsert&decimal=point&reformatted=keep', saved);
  expect(await rowsOf('funds')).toEqual(['1,123456789012.50,52.5200065912345,New']);
});
