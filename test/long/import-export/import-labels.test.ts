import { afterAll, beforeAll, expect, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { csvOf, download, linesOf, placesOf, upload } from '../../cluster/import-export/imports.js';
import { startWithTokens, type Caller, type GatewayWithTokens } from '../../support/callers.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { fieldsOf } from '../../support/existing-spaces.js';

/* References by a unique field, and workbooks, on a real node and with a token. */

const unique = { unique: true };
const staff = (name: string) => ({
  fields: fieldsOf('id:unsigned email:string? manager_id:unsigned?', {
    email: { ...unique, collation: 'unicode_ci' },
    manager_id: { references: name },
  }),
});
const spaces = {
  brands: {
    read: { tenant: { claim: 'tenant' } },
    write: true,
    fields: fieldsOf('id:unsigned tenant:string name:string secret:string? pin:string?', {
      tenant: { index: true },
      name: { ...unique, collation: 'unicode_ci' },
      secret: { ...unique, read: { permission: 'cluster:admin' } },
      pin: { ...unique, read: { name: { eq: 'Acme' } } },
    }),
    rows: [
      [1, 'a', 'Acme', 's1', 'p1'],
      [2, 'a', 'Café', 's2', 'p2'],
      [3, 'b', 'Hidden', 's3', 'p3'],
    ],
  },
  countries: { fields: fieldsOf('id:string name:string', { name: unique }), rows: [['de', 'Germany']] },
  goods: {
    fields: fieldsOf('id:unsigned brand_id:unsigned? country_id:string?', {
      brand_id: { references: 'brands' },
      country_id: { references: 'countries' },
    }),
  },
  clerks: staff('clerks'),
  agents: staff('agents'),
  pilots: staff('pilots'),
  notes: {
    fields: fieldsOf('id:unsigned text:string price:decimal? seen_at:datetime?', { text: { max: 40_000 } }),
    rows: [[1, '=01', '12.50', '2025-03-24T13:05:00Z']],
  },
};

const cluster = useCluster({ names: ['instance001'], adjust: withSettings({ spaces }) });
let gateway: GatewayWithTokens;
let ann: Caller;
const rowsIn = async (file: string) => linesOf(await download(ann, file));

beforeAll(async () => {
  gateway = await startWithTokens(cluster(), { REQUEST_TIMEOUT_MS: '30000' });
  ann = await gateway.as({ sub: 'ann', tenant: 'a' });
  await waitFor('the spaces are served', async () => (await download(ann, 'notes.csv')).includes('12.50'));
});
afterAll(() => gateway?.stop());

test('a label finds its row by the collation of the field', async () => {
  const result = await upload(
    ann,
    'goods.csv',
    'id,Brand name,country.name\n1, acme ,Germany \n2,CAFE,\n3,,',
  );
  expect(result).toMatchObject({ added: 3, problems: [] });
  expect(await rowsIn('goods.csv')).toEqual(['1,1,de', '2,2,', '3,,']);
});

test('a label tells nothing about rows and values that the caller may not read', async () => {
  expect(placesOf(await upload(ann, 'goods.csv', 'brand.name\nHidden\nMissing'))).toEqual([
    '2 brand.name: "Hidden" is the name of no row in brands',
    '3 brand.name: "Missing" is the name of no row in brands',
  ]);
  for (const header of ['brand.pin', 'brand.secret']) {
    expect(placesOf(await upload(ann, 'goods.csv', `id,${header}\n9,p1`))).toEqual([
      expect.stringContaining(`"${header}" is not a field of goods`),
    ]);
  }
});

test('a label in a column of ids is a question, which the option columns answers', async () => {
  const file = 'id,Brand,Country\n10,Acme,Germany';
  const { problems } = await upload(ann, 'goods.csv', file);
  expect(problems.flatMap(({ question }) => question?.choices ?? [])).toEqual([
    'Brand=brand.name',
    'Country=country.name',
  ]);
  const answered = await upload(ann, 'goods.csv?columns=Brand=brand.name&columns=Country=country.name', file);
  expect(answered).toMatchObject({ added: 1, problems: [] });
});

test('a label can name a later line that has an id', async () => {
  const file = 'id,email,manager.email\n1,a@x,B@X\n2,b@x,a@x';
  expect(await upload(ann, 'clerks.csv', file)).toMatchObject({ added: 2, problems: [] });
  expect(await rowsIn('clerks.csv')).toEqual(['1,a@x,2', '2,b@x,1']);
});

const fileOf = (step: number) =>
  csvOf('email,manager.email', 600, (at) => `${at}@x,${((at * step) % 600) + 1}@x`);

const rowsOf = (step: number) =>
  csvOf('', 600, (at) => `${at},${at}@x,${((at * step) % 600) + 1}`)
    .trim()
    .split('\n');

test('rows without ids refer to each other, also in a repeated request and an upsert', async () => {
  const send = () => upload(ann, 'agents.csv', fileOf(7), { 'idempotency-key': 'agents' });
  expect(await send()).toMatchObject({ added: 600, problems: [] });
  expect(await send()).toMatchObject({ added: 600, problems: [] });
  expect(await rowsIn('agents.csv')).toEqual(rowsOf(7));

  expect(await upload(ann, 'agents.csv?by=email', fileOf(11))).toMatchObject({ updated: 600, problems: [] });
  expect(await rowsIn('agents.csv')).toEqual(rowsOf(11));
});

test('a reference to a skipped line is reported, and not dropped in silence', async () => {
  const result = await upload(
    ann,
    'pilots.csv?skip-invalid',
    'email,manager.email\na@x,b@x\nb@x,nobody@x\n,a@x',
  );
  expect(placesOf(result)).toEqual([
    '3 manager.email: "nobody@x" is the email of no row in pilots or in this file',
    expect.stringMatching(/^4 .*give that row an id/),
    expect.stringMatching(/^2 .*refers to a line that was skipped/),
  ]);
  expect(await rowsIn('pilots.csv')).toEqual(['1,a@x,']);
});

test('a retry that would skip other lines is refused, and doubles no row', async () => {
  const file = 'country.name\nPeru\nGermany';
  const send = () => upload(ann, 'goods.csv?skip-invalid', file, { 'idempotency-key': 'goods' });
  expect(await send()).toMatchObject({ added: 1, skipped: 1 });
  expect(await send()).toMatchObject({ added: 1, skipped: 1 });
  const rows = await rowsIn('goods.csv');

  await upload(ann, 'countries.csv', 'id,name\npe,Peru');
  expect(JSON.stringify(await send())).toContain('added or removed since the first attempt');
  expect(await rowsIn('goods.csv')).toEqual(rows);
});

test('an exported workbook imports as unchanged, and a string that no cell can hold fails the export', async () => {
  const get = () => fetch(ann.url.replace('graphql', 'export/notes.xlsx'), { headers: ann.headers });
  const exported = await get();
  const headers = { ...ann.headers, 'content-type': exported.headers.get('content-type') ?? '' };
  const body = await exported.arrayBuffer();
  const imported = await fetch(ann.url.replace('graphql', 'import/notes.xlsx?upsert'), {
    method: 'POST',
    headers,
    body,
  });
  expect(await imported.json()).toMatchObject({ updated: 1, unchanged: 1, problems: [] });

  const longRow = JSON.stringify([{ text: 'x'.repeat(33_000) }]);
  expect(await upload(ann, 'notes.json', longRow, { 'content-type': 'application/json' })).toMatchObject({
    added: 1,
  });
  const refused = await get();
  expect(refused.status).toBe(400);
  expect(await refused.text()).toContain('A cell has room for 32767 characters, and text has more in row 3');
});
