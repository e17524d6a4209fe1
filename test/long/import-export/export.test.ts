import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { run } from '../../support/adopted.js';
import { startWithTokens, type Caller, type GatewayWithTokens } from '../../support/callers.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { existing, fieldsOf } from '../../support/existing-spaces.js';
import { salaries, withRows } from '../../cluster/rules/typical-spaces.js';
import { insertRows } from '../../support/insert-rows.js';

const spaces = {
  ...withRows(salaries, {
    employees: [
      [1, 'ann', null, 900],
      [2, 'bob', 1, 500],
      [3, 'cid', 2, 300],
    ],
  }),
  notes: {
    read: { author: { claim: 'sub' } },
    write: true,
    fields: fieldsOf('id:unsigned author:string', { author: { index: true } }),
    rows: [
      [1, 'ann'],
      [2, 'bob'],
    ],
  },
  samples: {
    fields: fieldsOf(
      'id:unsigned text:string? price:decimal? at:datetime? is_new:boolean? extra:any? state:string?',
      {
        text: { min: 0 },
        state: { values: ['in-progress', 'done'] },
      },
    ),
  },
  racks: existing(fieldsOf('city:string shelf:unsigned label:string'), {
    key: ['city', 'shelf'],
    read_only: true,
  }),
};

const cluster = useCluster({ adjust: withSettings({ spaces }) });
let gateway: GatewayWithTokens;
let bob: Caller;

const onLeader = async (chunk: string) => cluster().evaluate(await cluster().waitForLeader(), chunk);
const request = (path: string) =>
  fetch(bob.url.replace('graphql', `export/${path}`), { headers: bob.headers });
const download = async (path: string) => (await request(path)).text();
const command = (...args: readonly string[]) =>
  run(['export', ...args], { CLUSTER_CONFIG: cluster().definition.path });
const patience = { timeoutMs: 30_000 };
const lineOfShelf = (shelf: number) => `Köln,${shelf}`;

beforeAll(async () => {
  await waitForSchema(cluster());
  await onLeader(`
    local racks = box.schema.space.create('racks', {format = {{'city', 'string'}, {'shelf', 'unsigned'}, {'label', 'any'}}})
    racks:create_index('primary', {parts = {'city', 'shelf'}})
    racks:insert({'Wien', 1, 42})`);
  await insertRows(cluster(), {
    space: 'racks',
    first: 1,
    last: 2_500,
    row: `{'Köln', id, ('x'):rep(4000)}`,
  });
  gateway = await startWithTokens(cluster(), { REQUEST_TIMEOUT_MS: '30000' });
  bob = await gateway.as({ sub: 'bob' });
  await waitFor(
    'the spaces are served',
    async () => (await bob.codesOf('{ racks { totalCount } }')).length === 0,
    patience,
  );
});
afterAll(() => gateway?.stop());

test('values are those of the API; null and the empty text differ', async () => {
  const samples = [
    {
      id: '1',
      text: '',
      price: '-12.5',
      at: '2026-01-31T12:00:00.000Z',
      isNew: true,
      extra: { a: [1] },
      state: 'in_progress',
    },
    { id: '2', text: null, price: null, at: null, isNew: null, extra: null, state: null },
  ];
  const add =
    'mutation ($samples: [NewSampleInput!]!) { addSamples(input: { samples: $samples }) { __typename } }';
  expect((await bob.post(add, { samples })).errors).toBeUndefined();
  expect(await download('samples.jsonl')).toBe(samples.map((each) => `${JSON.stringify(each)}\n`).join(''));
  expect((await download('samples.csv')).split('\r\n')).toEqual([
    'id,text,price,at,isNew,extra,state',
    '1,"",-12.5,2026-01-31T12:00:00.000Z,true,"{""a"":[1]}",in_progress',
    '2,,,,,,',
    '',
  ]);
  expect(await download('samples.csv?columns=price,is_new&delimiter=semicolon&decimal=comma')).toBe(
    'price;isNew\r\n"-12,5";true\r\n;\r\n',
  );
});

test('rules hide rows, and values in single rows', async () => {
  expect(await download('notes.csv')).toBe('id,author\r\n2,bob\r\n');
  expect(await download('employees.csv?columns=login,salary')).toBe(
    'login,salary\r\nann,#HIDDEN\r\nbob,500\r\ncid,300\r\n',
  );
  expect(await download('employees.jsonl?columns=login,salary')).toMatch(
    /^{"login":"ann"}\n{"login":"bob","salary":500}/,
  );
  expect((await request('employees.csv?filter={"salary":{"gt":800}}')).status).toBe(403);
});

test('the command has no rules, and prints or saves the file', async () => {
  const { code, output } = await command('notes', '--order-by', '{"field":"ID","direction":"DESC"}');
  expect(code).toBe(0);
  expect(output).toContain('\uFEFFid,author\r\n2,bob\r\n1,ann\r\n');
  const path = join(cluster().directory, 'notes.jsonl');
  expect((await command('notes', '--output', path, '--columns', 'author')).code).toBe(0);
  expect(await readFile(path, 'utf8')).toBe('{"author":"ann"}\n{"author":"bob"}\n');
  expect(await readdir(cluster().directory)).not.toContain('notes.jsonl.partial');
});

test('a command that fails leaves an earlier file as it was, and names the row', async () => {
  const path = join(cluster().directory, 'racks.csv');
  await writeFile(path, 'earlier');
  const { code, output } = await command('racks', '--output', path);
  expect(code).toBe(1);
  expect(output).toContain(
    'The stored value of label does not fit its declaration as string in the row Wien:1',
  );
  expect(await readFile(path, 'utf8')).toBe('earlier');
  expect((await readFile(`${path}.partial`, 'utf8')).slice(-200)).toContain(
    '\r\n#INCOMPLETE INVALID_STORED_VALUE: ',
  );
});

test('an export continues after its leader is killed, and has each row once', async () => {
  await waitFor(
    'all nodes have the rows',
    async () => {
      const lengths = cluster().names.map((name) =>
        cluster().evaluate(name, 'return box.space.racks and box.space.racks:len()'),
      );
      return (await Promise.all(lengths)).every((length) => length === 2_501);
    },
    patience,
  );
  const leader = await cluster().waitForLeader();
  // Its 10 MB are more than the sockets take, so the export waits for the client.
  const response = await request('racks.csv?filter={"city":{"eq":"Köln"}}');
  await cluster().kill(leader);
  const lines = (await response.text()).replaceAll(/,x+/g, '').trimEnd().split('\r\n');
  expect(lines.slice(1)).toEqual(Array.from({ length: 2_500 }, (_, at) => lineOfShelf(at + 1)));
});
