import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { writeOperations } from '../../../tools/testkit/private-config.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { overHttp, overLegacySocket, overSocket, overStream } from '../../contract/http/transports.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { startGateway, type TestGateway } from '../../support/gateway.js';

/* An id, an integer or a decimal is exact or refused, by each way in which it enters. cases/numbers.yaml has the computed numbers. */

const optional = { is_nullable: true };
const spaces = {
  owners: {
    fields: [{ name: 'id', type: 'integer', max: 2 ** 63 }],
    rows: [[1]],
  },
  things: {
    fields: [
      { name: 'id', type: 'unsigned' },
      { name: 'owner_id', type: 'integer', references: 'owners', ...optional },
      { name: 'count', type: 'integer', ...optional },
      { name: 'big', type: 'integer', max: 2 ** 63, ...optional },
      { name: 'price', type: 'decimal', ...optional },
      { name: 'ratio', type: 'double', ...optional },
      { name: 'details', type: 'any', ...optional },
    ],
  },
};
const scalars = {
  ownerId: 'ID',
  count: 'Int',
  big: 'BigInt',
  price: 'Decimal',
  ratio: 'Float',
  details: 'JSON',
};
type Field = keyof typeof scalars;

const operations = `
import { mutation, query, route, t } from 'employee-gateway';

const types = { ownerId: t.string, count: t.int, big: t.bigInt, price: t.decimal, ratio: t.float, details: t.json };
const args = Object.fromEntries(Object.entries(types).map(([name, type]) => [name, t.optional(type)]));
export const store = mutation({ args, returns: t.id, writes: ['things'] }, (values, db) => db.things.add(values));

export const receive = route({ method: 'POST', path: '/things', writes: ['things'] }, async (request, db) =>
  Response.json({ id: String(await db.things.add(await request.json())) }),
);

const rounded = 9007199254740993;
const uses = {
  get: (db) => db.owners.get(rounded),
  remove: (db) => db.owners.remove(rounded),
  reference: (db) => db.things.add({ ownerId: rounded }),
  integer: (db) => db.things.add({ big: rounded }),
  increment: (db) => db.things.update(1, {}, { increment: { big: rounded } }),
  idFilter: (db) => db.owners.count({ id: { in: [rounded] } }),
  referenceFilter: (db) => db.things.count({ ownerId: { eq: rounded } }),
  integerFilter: (db) => db.things.count({ big: { eq: rounded } }),
};
export const useRounded = mutation(
  { args: { use: t.string }, returns: t.boolean, writes: ['owners', 'things'] },
  async ({ use }, db) => (await uses[use](db), true),
);
export const returnRounded = query({ returns: t.bigInt }, () => rounded);
`;

const cluster = useCluster({ names: ['a1'], adjust: withSettings({ spaces }) });
let gateway: TestGateway;

beforeAll(async () => {
  await writeOperations(cluster().definition.path, operations);
  await waitForSchema(cluster());
  gateway = await startGateway(cluster());
  for (const id of ['9007199254740992', '9007199254740993'])
    await gateway.ask(`mutation { addOwner(input: { id: "${id}" }) { bookmark } }`);
});
afterAll(() => gateway?.stop());

const refused = Symbol('refused');

/** Each number, and what is stored if it is not refused. */
const longNumbers: readonly [field: Field, number: string, exact: unknown][] = [
  ['ownerId', '9007199254740993', '9007199254740993'],
  ['ownerId', '9.007199254740993e15', refused],
  ['ownerId', '1.0000000000000000001', refused],
  ['count', '1.0000000000000000001', refused],
  ['count', '1e-400', refused],
  ['big', '9007199254740993', '9007199254740993'],
  ['big', '2.0000000000000000001', refused],
  ['price', '2.500000000000000001', '2.500000000000000001'],
  ['price', '123456789012345678901234', '123456789012345678901234'],
  ['price', '1e-400', refused],
  ['ratio', '1e400', refused],
  ['details', '9007199254740993', '9007199254740993'],
  ['details', '123456789012345678901234', '123456789012345678901234'],
  ['details', '[[-123456789012345678901234]]', [['-123456789012345678901234']]],
];

/** Each number that no way may refuse, and what is stored. */
const ordinaryNumbers: readonly [field: Field, number: string, stored: unknown][] = [
  ['big', '9007199254740991', '9007199254740991'],
  ['price', '2.50000000000000', expect.stringMatching(/^2\.50*$/)],
  ['ratio', '0.10000000000000001', 0.1],
  ['ratio', '1.5e300', 1.5e300],
  ['details', '[0.10000000000000001, 6.02e23]', [0.1, 6.02e23]],
];

/** Returns a value that `JSON.stringify` writes with these digits. */
const toRawJson = (json: string): unknown =>
  JSON.parse(json, (_key, value: unknown, context?: { source?: string }) =>
    typeof value === 'number' ? JSON.rawJSON(String(context?.source)) : value,
  );

const fetchText = async (path: string, init?: RequestInit): Promise<string> =>
  (await fetch(gateway.url + path, init)).text();
const postJson = (path: string, body: string) =>
  fetchText(path, { method: 'POST', body, headers: { 'content-type': 'application/json' } });

async function send(connect: typeof overHttp, query: string, variables = {}): Promise<string> {
  const transport = connect({ url: gateway.url, socketUrl: `${gateway.url.replace('http', 'ws')}/graphql` });
  try {
    return JSON.stringify(await transport.run({ query, variables }));
  } finally {
    transport.dispose();
  }
}

const add = (input: string) => `addThing(input: ${input}) { bookmark }`;
const sendInput = (connect: typeof overHttp) => (field: Field, number: string) =>
  send(connect, `mutation ($v: AddThingInput!) { ${add('$v')} }`, { v: { [field]: toRawJson(number) } });

/** Each way adds a row with one number, and resolves to the text of the response. */
const ways: Readonly<Record<string, (field: Field, number: string) => Promise<string>>> = {
  'a literal': (field, number) => send(overHttp, `mutation { ${add(`{${field}: ${number}}`)} }`),
  'the default of a variable': (field, number) =>
    send(overHttp, `mutation ($v: ${scalars[field]} = ${number}) { ${add(`{${field}: $v}`)} }`),
  'a variable': (field, number) =>
    send(overHttp, `mutation ($v: ${scalars[field]}) { ${add(`{${field}: $v}`)} }`, { v: toRawJson(number) }),
  'an input by POST': sendInput(overHttp),
  'a WebSocket': sendInput(overSocket),
  'a legacy WebSocket': sendInput(overLegacySocket),
  'an event stream': sendInput(overStream),
  'a batch': (field, number) =>
    send(overHttp, 'mutation ($v: [NewThingInput!]!) { addThings(input: { things: $v }) { bookmark } }', {
      v: [{ [field]: toRawJson(number) }],
    }),
  'a custom mutation': (field, number) => {
    const type = field === 'ownerId' ? 'String' : scalars[field];
    return send(overHttp, `mutation ($v: ${type}) { store(${field}: $v) }`, { v: toRawJson(number) });
  },
  'a route': (field, number) => postJson('/routes/things', `{"${field}": ${number}}`),
  'an import': (field, number) => postJson('/import/things.json', `[{"${field}": ${number}}]`),
};

/** Resolves to the value of the row that a way has added. */
async function store(way: string, field: Field, number: string): Promise<unknown> {
  const readLast = () => gateway.ask(`{ things(last: 1) { nodes { id value: ${field} } } }`);
  const before = JSON.stringify(await readLast());
  const response = (await ways[way]?.(field, number)) ?? '';
  const after = JSON.stringify(await readLast());
  if (after !== before) return JSON.parse(after).things.nodes[0].value;
  expect(response).toMatch(way === 'an import' ? /"outcome":"refused"/ : /BAD_USER_INPUT/);
  return refused;
}

describe.each(Object.keys(ways))('%s', (way) => {
  test('rounds no id, integer or decimal', async () => {
    for (const [field, number, exact] of longNumbers) {
      const stored = await store(way, field, number);
      const isExactId = number === '9.007199254740993e15' && stored === '9007199254740993';
      if (stored !== refused && !isExactId) expect(stored, `${field}: ${number}`).toEqual(exact);
    }
  });

  test('takes floats, and the numbers that a float holds', async () => {
    for (const [field, number, stored] of ordinaryNumbers)
      expect(await store(way, field, number), `${field}: ${number}`).toEqual(stored);
  });
});

test.each(['a variable', 'a WebSocket', 'a route'])('%s rounds a float of any length', async (way) => {
  expect(await store(way, 'ratio', '3.14159265358979323846264')).toBe(Math.PI);
});

test('a route gets long numbers with all their digits', async () => {
  expect(await store('a route', 'ownerId', '9007199254740993')).toBe('9007199254740993');
  expect(await store('a route', 'price', '2.500000000000000001')).toBe('2.500000000000000001');
});

test('a refusal names the input, also if the client has rounded the id itself', async () => {
  const query = 'mutation ($id: ID!) { removeOwner(input: { id: $id }) { bookmark } }';
  const reason = expect.stringMatching(/^must be sent as a string/);
  await expect(gateway.ask(query, { id: 2 ** 53 })).rejects.toMatchObject({
    extensions: { code: 'BAD_USER_INPUT', field: 'input.id', errors: [{ field: 'input.id', reason }] },
  });
});

test.each([
  '{"ownerId":{"eq":9007199254740993}}',
  '{"or":{"owner":{"id":{"in":9007199254740993}}}}',
  '{"price":{"in":[1,2.500000000000000001]}}',
  '{"count":{"gt":0.99999999999999999999}}',
])('the filter %s is refused in a URL', async (filter) => {
  const query = 'query ($f: ThingFilter) { things(filter: $f) { totalCount } }';
  const byGet = new URLSearchParams({ query, variables: `{"f":${filter}}` }).toString();
  const headers = { 'apollo-require-preflight': 'true' };
  expect(await fetchText(`/graphql?${byGet}`, { headers })).toContain('BAD_USER_INPUT');
  expect(await fetchText(`/export/things.csv?filter=${encodeURIComponent(filter)}`)).toContain(
    'BAD_USER_INPUT',
  );
});

test.each([
  'get',
  'remove',
  'reference',
  'integer',
  'increment',
  'idFilter',
  'referenceFilter',
  'integerFilter',
])('custom code cannot pass a number beyond 2^53: %s', async (use) => {
  await expect(gateway.ask(`mutation { useRounded(use: "${use}") }`)).rejects.toThrow('as a string');
});

test('custom code cannot return a number beyond 2^53', async () => {
  await expect(gateway.ask('{ returnRounded }')).rejects.toMatchObject({ codes: ['INTERNAL_SERVER_ERROR'] });
});
