import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { FakeRecords } from '../../../support/fakes/fake-records.js';
import { identityWith } from '../../../support/fakes/identities.js';
import { declare } from '../../../support/spaces.js';
import { type GatewayUnderTest, startGateway } from '../gateway-under-test.js';
import { overHttp, transports, type Operation, type Transport } from '../transports.js';

const spaces = declare({
  users: {
    fields: [
      { name: 'id', type: 'unsigned' },
      { name: 'email', type: 'string', unique: true },
      { name: 'age', type: 'unsigned' },
      { name: 'badge', type: 'uuid', is_nullable: true },
      { name: 'name', type: 'string', max: 5 },
      { name: 'role', type: 'string', values: ['GUEST', 'ADMIN'], default: 'GUEST' },
      { name: 'photo', type: 'varbinary', is_nullable: true },
      { name: 'seen_at', type: 'datetime', is_nullable: true },
      { name: 'mentor_id', type: 'unsigned', is_nullable: true, references: 'users' },
    ],
  },
});
const start = (options: Parameters<typeof startGateway>[0] = {}) =>
  startGateway({ spaces, rows: new FakeRecords(spaces, { users: [] }), ...options });

let gateway: GatewayUnderTest;
beforeAll(async () => {
  gateway = await start();
});
afterAll(() => gateway.stop());

/** The entries of each error that has some. */
async function listsOf(operation: Operation, transport: Transport = overHttp(gateway)): Promise<string[][]> {
  onTestFinished(() => transport.dispose());
  const [result] = await transport.run(operation);
  const errors: { extensions: { errors?: object[] } }[] = Object(result).errors;
  return errors
    .map(({ extensions }) => extensions.errors?.map((entry) => Object.values(entry).join(' ')))
    .filter((list) => list !== undefined);
}

const call = (name: string, data: unknown): Operation => ({
  query: `mutation ($data: ${name[0]?.toUpperCase()}${name.slice(1)}Input!) { ${name}(input: $data) { bookmark } }`,
  variables: { data },
});
const valid = { email: 'a@b', age: 1, name: 'A' };
const mix = { age: 'old', badge: 'x', name: 'Too long' };
const errorsOfMix = (path: string) => [
  `${path}.email REQUIRED is required`,
  `${path}.age INVALID must be a whole number`,
  `${path}.badge INVALID must be a UUID, such as "6a8f5a1e-52a4-4f8b-a0a1-d80c9f7b1234"`,
  `${path}.name INVALID must be 1 to 5 characters long`,
];

describe.each<[string, Operation]>([
  ['one variable', call('addUser', mix)],
  [
    'literals',
    { query: 'mutation { addUser(input: {age: "old", badge: "x", name: "Too long"}) { bookmark } }' },
  ],
  [
    'one variable each, in a fragment',
    {
      query: `mutation Other($e: String!) { updateUser(input: {id: 1, name: $e}) { bookmark } }
        mutation Add($e: String!, $age: Int!, $badge: UUID, $n: String = "Too long") { ...Add }
        fragment Add on Mutation { addUser(input: {email: $e, age: $age, badge: $badge, name: $n}) { bookmark } }`,
      operationName: 'Add',
      variables: mix,
    },
  ],
])('four kinds of errors in %s', (_name, operation) => {
  test.each(transports)('are one list over $name', async ({ open }) => {
    expect(await listsOf(operation, open(gateway))).toEqual([errorsOfMix('input')]);
  });

  test('are one list with plugins of Apollo Server', async () => {
    const other = await start({ plugins: [{}] });
    onTestFinished(() => other.stop());
    expect(await listsOf(operation, overHttp(other))).toEqual([errorsOfMix('input')]);
  });

  test('reveal no declared limit without the permission', async () => {
    const other = await start({ authenticator: { identify: () => identityWith('users:read') } });
    onTestFinished(() => other.stop());
    expect(await listsOf(operation, overHttp(other))).toEqual([errorsOfMix('input').slice(0, 3)]);
  });
});

test.each([
  ['addUsers', { users: [valid, mix] }, 'input.users[1]'],
  ['updateUsers', { users: [{ id: 1, email: null, ...mix }] }, 'input.users[0]'],
  ['updateUser', { id: 1, email: null, ...mix }, 'input'],
])('%s has them too', async (name, input, path) => {
  const [list] = await listsOf(call(name, input));
  expect(list?.toSorted()).toEqual(errorsOfMix(path).toSorted());
});

test('the key, limits and duplicates are checked together', async () => {
  const input = {
    users: [
      { ...valid, age: -1 },
      { ...valid, name: ' ' },
    ],
    idempotencyKey: '',
  };
  expect(await listsOf(call('addUsers', input))).toEqual([
    [
      'input.idempotencyKey INVALID must be 1 to 128 visible ASCII characters',
      'input.users[0].age INVALID must be a whole number from 0 to 2147483647',
      'input.users[1].name INVALID must not be blank',
      'input.users[1].email INVALID is already in the list',
    ],
  ]);
});

test.each([
  ['addUser', null, 'input REQUIRED is required'],
  ['addUser', { ...valid, mentorId: '' }, 'input.mentorId INVALID must not be blank'],
  ['addUser', { ...valid, nick: 1 }, 'input.nick INVALID is unknown'],
  ['addUsers', { users: [valid, 7] }, 'input.users[1] INVALID must be an object'],
  ['updateUser', { id: 1, age: 1e12 }, 'input.age INVALID is too large'],
  ['updateUser', { age: 1 }, 'input.id REQUIRED is required'],
  ['removeUsers', { users: [{ id: 1 }, { id: '1' }] }, 'input.users[1].id INVALID is already in the list'],
  [
    'removeUsers',
    { users: [{ id: 0 }] },
    'input.users[0].id INVALID must be a whole number from 1 to 9007199254740991',
  ],
  ['updateUsers', { users: [] }, 'input.users INVALID must hold 1 to 100 users, not 0'],
  ['addUser', { ...valid, role: 'KING' }, 'input.role INVALID must be one of GUEST, ADMIN'],
])('one mistake is one entry: %s of %j', async (name, input, entry) => {
  expect(await listsOf(call(name, input))).toEqual([[entry]]);
});

test.each(['badge', 'photo', 'seenAt'])('each mutation has its own list: a literal for %s', async (field) => {
  const query = `mutation {
    a: updateUser(input: {id: 1, age: 0.5}) { bookmark }
    b: updateUser(input: {id: 1, ${field}: "x"}) { bookmark }
  }`;
  expect(await listsOf({ query })).toEqual([
    ['input.age INVALID must be a whole number'],
    [expect.stringContaining(`input.${field} INVALID must be`)],
  ]);
});

test('the values of an enum stay hidden without introspection', async () => {
  const other = await start({ settings: { introspection: false } });
  onTestFinished(() => other.stop());
  expect(await listsOf(call('addUser', { ...valid, role: 'KING' }), overHttp(other))).toEqual([
    ['input.role INVALID must be one of the allowed values'],
  ]);
});

test.each([mix, { email: '', age: -1, name: '' }])('a list ends after 100 entries: %j', async (user) => {
  const lists = await listsOf(call('addUsers', { users: Array.from({ length: 100 }, () => user) }));
  expect(lists.map(({ length }) => length)).toEqual([100]);
});
