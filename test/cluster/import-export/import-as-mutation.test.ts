import { afterAll, beforeAll, expect, test } from 'vitest';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { startWithTokens, type Caller, type GatewayWithTokens } from '../../support/callers.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { existing, fieldsOf } from '../../support/existing-spaces.js';
import { download, linesOf, placesOf, upload } from './imports.js';

const tenant = { default: { claim: 'tenant' }, write: false };
const ofTenant = { tenant: { claim: 'tenant' } };
const numbered = { fields: fieldsOf('id:unsigned name:string') };
const spaces = {
  teams: {
    read: ofTenant,
    write: true,
    fields: fieldsOf('id:unsigned tenant:string', { tenant: { index: true } }),
    rows: [
      [1, 'a'],
      [2, 'hidden'],
    ],
  },
  members: {
    read: ofTenant,
    unique: [['tenant', 'email']],
    write: true,
    fields: fieldsOf('id:unsigned tenant:string email:string name:string team_id:unsigned? level:string', {
      tenant,
      team_id: { references: 'teams' },
      level: { default: 'basic', write: false },
    }),
    rows: [
      [100, 'a', 'old@x', 'Old', 2, 'gold'],
      [101, 'c', 'other@x', 'Other', null, 'basic'],
    ],
  },
  goods: {
    fields: fieldsOf('id:unsigned sku:string zip:string ean:string price:unsigned', {
      sku: { unique: true },
      ean: { unique: true },
    }),
    rows: [
      [1, '007', '01581', '4006381333931', 1],
      [2, 'B', '20095', '4006381333948', 1],
    ],
  },
  payments: {
    fields: fieldsOf('id:unsigned payee:string changed_at:datetime', {
      changed_at: { default: 'now', on_update: 'now' },
    }),
  },
  tags: numbered,
  labels: numbered,
  tickets: existing(fieldsOf('id:unsigned name:string')),
};

const cluster = useCluster({ names: ['instance001'], adjust: withSettings({ spaces }) });
let gateway: GatewayWithTokens;
let ann: Caller;
const run = (chunk: string) => cluster().evaluate('instance001', chunk);
const rowsIn = async (file: string, caller = ann) => linesOf(await download(caller, file));

beforeAll(async () => {
  await waitForSchema(cluster());
  await run(`
    local tickets = box.schema.space.create('tickets', {engine = 'vinyl', format = {{'id', 'unsigned'}, {'name', 'string'}}})
    tickets:create_index('primary', {sequence = true})`);
  gateway = await startWithTokens(cluster(), { REQUEST_TIMEOUT_MS: '30000' });
  ann = await gateway.as({ sub: 'ann', tenant: 'a' });
  await waitFor('the spaces are served', async () =>
    (await download(ann, 'tickets.csv')).includes('id,name'),
  );
});
afterAll(() => gateway?.stop());

test('an import accepts the rows that the mutation accepts, and no others', async () => {
  const rows = [
    { email: 'new@x', name: 'New' },
    { email: 'old@x', name: 'Same hidden team', teamId: '2' },
    { email: 'new@x', name: 'Hidden team', teamId: '2' },
    { email: 'new@x', name: 'Missing team', teamId: '9' },
    { email: 'new@x', name: 'Own team', teamId: '1' },
    { email: 'other@x', name: 'Email of another tenant' },
    { email: 'x@x', name: 'Foreign', tenant: 'c' },
    { email: 'new@x', name: 'Promoted', level: 'gold' },
  ];
  const upsert = 'mutation ($input: UpsertMemberInput!) { upsertMember(input: $input) { bookmark } }';
  const accepted = { byImport: [] as boolean[], byMutation: [] as boolean[] };
  for (const row of rows) {
    const checked = await upload(ann, 'members.jsonl?by=tenant,email&dry-run', JSON.stringify(row));
    accepted.byImport.push(checked.problemCount === 0);
    const { errors } = await ann.post(upsert, { input: { ...row, by: 'TENANT_AND_EMAIL' } });
    accepted.byMutation.push(errors === undefined);
  }
  const expected = [true, true, false, false, true, true, false, false];
  expect(accepted).toEqual({ byImport: expected, byMutation: expected });
});

test.each(['upsert', 'by=tenant,email'])('the export of a tenant goes back in with %s', async (mode) => {
  const edited = (await download(ann, 'members.csv')).replace(/old@x,[^,]*/, `old@x,"${mode}"`);
  expect(await upload(ann, `members.csv?${mode}`, edited)).toMatchObject({
    updated: 3,
    unchanged: 2,
    problems: [],
  });
  expect(await download(ann, 'members.csv')).toBe(edited.replace('"upsert"', 'upsert'));
  expect(await upload(ann, `members.csv?${mode}`, edited.replace('gold', 'basic'))).toMatchObject({
    status: 422,
    problems: [{ column: 'level', question: { option: 'ignore' } }],
  });
});

test.each([
  ['adds', 'members.csv', 'email,name\nonce@x,Once'],
  ['only updates', 'members.csv?by=tenant,email', 'email,teamId\nonce@x,'],
])('an import that %s cannot be repeated with other presets', async (key, path, file) => {
  const headers = { 'idempotency-key': key.replace(' ', '-') };
  const first = await upload(ann, path, file, headers);
  expect(first).toMatchObject({ outcome: 'imported', skipped: 0 });
  const second = await upload(await gateway.as({ sub: 'ann', tenant: 'b' }), path, file, headers);
  expect(second.errors?.[0]?.extensions.code).toBe('IDEMPOTENCY_KEY_REUSED');
  expect(await upload(ann, path, file, headers)).toMatchObject({
    added: first.added,
    updated: first.updated,
  });
});

test('an outcome that was stored without its presets still replays', async () => {
  const add =
    'mutation { addMember(input: { email: "r@x", name: "R", idempotencyKey: "stored" }) { member { id } } }';
  const first = await ann.post(add);
  await cluster().evaluate(
    'instance001',
    `local requests = require('records.catalog.ownership').requests()
     local reply = requests:get('stored').reply
     reply.presets = nil
     requests:update('stored', {{'=', 'reply', reply}})`,
  );
  expect(first.errors).toBeUndefined();
  expect(await ann.post(add)).toEqual(first);
});

const saved = 'id,zip,ean,price\n1,1581,4.00638E+12,2\n2,20097,4.00638E+12,2';

test.each(['', '&skip-invalid'])('strings that a spreadsheet has changed are a question%s', async (more) => {
  const result = await upload(ann, `goods.csv?upsert${more}`, saved);
  expect(result.outcome).toBe('refused');
  expect(placesOf(result).slice(0, 2)).toEqual([
    expect.stringContaining(
      '2 zip: "1581" is what a spreadsheet makes of the stored "01581": use the parameter reformatted=keep',
    ),
    expect.stringContaining('2 ean: "4.00638E+12" is what a spreadsheet makes of the stored "4006381333931"'),
  ]);
});

test('a key that a spreadsheet has changed is a question, not a second row', async () => {
  for (const [by, line] of Object.entries({ sku: '7,1,1,1', ean: 'C,1,4.00638E+12,1' }))
    expect(await upload(ann, `goods.csv?by=${by}`, `sku,zip,ean,price\n${line}`)).toMatchObject({
      outcome: 'refused',
      problems: [{ column: by, question: { option: 'reformatted', choices: ['write'] } }],
    });
});

test('the answers keep the stored strings, or write those of the file', async () => {
  expect(await upload(ann, 'goods.csv?upsert&reformatted=keep', saved)).toMatchObject({
    updated: 2,
    problems: [],
  });
  expect(await rowsIn('goods.csv')).toEqual(['1,007,01581,4006381333931,2', '2,B,20097,4006381333948,2']);
  await upload(ann, 'goods.csv?upsert&reformatted=write', 'id,zip\n1,1581');
  expect(await rowsIn('goods.csv?columns=zip')).toEqual(['1581', '20097']);
});

test('a repeated upsert asks before it adds a row without an id again', async () => {
  const file = 'id,payee\n,Ann';
  expect(await upload(ann, 'payments.csv?upsert', file)).toMatchObject({ added: 1 });
  expect(await upload(ann, 'payments.csv?upsert&skip-invalid', file)).toMatchObject({
    outcome: 'refused',
    problems: [
      { line: 2, message: expect.stringContaining('stored row 1'), question: { option: 'repeated' } },
    ],
  });
  expect(await upload(ann, 'payments.csv?upsert&repeated=add', file)).toMatchObject({ added: 1 });
  expect(await upload(ann, 'payments.jsonl?upsert&dry-run', '{"payee":"Bob"}')).toMatchObject({
    added: 1,
    problems: [],
    warnings: [expect.stringContaining('No line has an id')],
  });
});

test('a client sets no time of an update, is told so, and does not move the sequence', async () => {
  const result = await upload(ann, 'payments.csv', 'id,payee,changedAt\n9000,Cid,2001-01-01T00:00Z');
  expect(result.warnings).toEqual(['The column "changedAt" is skipped: the database sets its values']);
  await upload(ann, 'payments.csv', 'payee\nDan');
  expect(await rowsIn('payments.csv?columns=id')).toEqual(['1', '2', '3', '9000']);
  expect(await download(ann, 'payments.csv')).not.toContain('2001-');
});

const later = '{ name: "generated" }, { id: 1, name: "given" }, { id: 2, name: "given" }';

test.each([
  ['a list', 'tags', `mutation { addTags(input: { tags: [${later}] }) { bookmark } }`],
  ['an existing space', 'tickets', `mutation { addTickets(input: { tickets: [${later}] }) { bookmark } }`],
  [
    'a transaction',
    'labels',
    `mutation @transaction {
      a: addLabel(input: { name: "generated" }) { bookmark }
      b: addLabel(input: { id: 1, name: "given" }) { bookmark }
      c: upsertLabel(input: { id: 2, name: "given" }) { bookmark }
    }`,
  ],
])('a generated id avoids the given ids of later rows in %s', async (_, space, mutation) => {
  expect((await ann.post(mutation)).errors).toBeUndefined();
  expect(await rowsIn(`${space}.csv`)).toEqual(['1,given', '2,given', '3,generated']);
});

test('a dry run finds a taken id in vinyl, takes no id itself, and calls no trigger', async () => {
  await run(`box.space.tickets:replace({50, 'stored'})
    rawset(_G, 'calls', 0)
    box.space.tickets:before_replace(function() calls = calls + 1 end)`);
  const result = await upload(ann, 'tickets.csv?dry-run', 'id,name\n,new\n50,again');
  expect(result).toMatchObject({ added: 1, problems: [{ line: 3, column: 'id', upsertBy: 'id' }] });
  expect(await run('return {calls, box.sequence.tickets_seq:current()}')).toEqual([0, 50]);
});
