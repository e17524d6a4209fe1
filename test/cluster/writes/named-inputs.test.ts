import { afterAll, beforeAll, expect, test } from 'vitest';
import { writeOperations } from '../../../tools/testkit/private-config.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { startGateway, type TestGateway } from '../../support/gateway.js';

/* An error names an input that was sent, or else the enclosing input or the operation. */

const id = { name: 'id', type: 'unsigned' };
const userId = { name: 'user_id', type: 'unsigned', references: 'users' };
const spaces = {
  users: {
    fields: [id, { name: 'login', type: 'string', max: 5, unique: true, renamed_from: 'nick' }],
    rows: [
      [1, 'ann'],
      [2, 'bob'],
    ],
  },
  cards: {
    fields: [id, userId, { name: 'is_main', type: 'boolean', default: true }],
    unique: [{ fields: ['user_id'], where: { is_main: { eq: true } } }],
    rows: [
      [1, 1, true],
      [2, 1, false],
    ],
  },
  badges: {
    fields: [id, { ...userId, unique: true }, { name: 'title', type: 'string' }],
    rows: [[1, 1, 'a']],
  },
  seats: {
    fields: [
      id,
      { name: 'hall', type: 'string', default: 'main' },
      { name: 'place', type: 'unsigned', default: 1 },
      { ...userId, default: 1 },
    ],
    unique: [['hall', 'place']],
    rows: [[1, 'main', 1, 1]],
  },
  tickets: {
    fields: [
      id,
      { name: 'price', type: 'unsigned', default: 1 },
      { name: 'paid_at', type: 'string', is_nullable: true },
      { name: 'note', type: 'string', is_nullable: true },
    ],
    checks: { is_paid: { or: [{ price: { eq: 0 } }, { paid_at: { is_null: false } }] } },
  },
  visits: { fields: [id, { ...userId, default: 9 }] },
};

const operations = `
import { mutation, query, route, t } from 'employee-gateway';

export const signUp = mutation(
  { args: { login: t.optional(t.string), name: t.optional(t.string) }, returns: t.id, writes: ['users'] },
  ({ login, name }, db) => db.users.add({ login: login ?? name }),
);
export const countOf = query({ args: { key: t.string }, returns: t.boolean }, async ({ key }, db) => !(await db.users.get(key)));
export const join = route({ method: 'POST', path: '/join', writes: ['users'] }, async (_request, db) =>
  Response.json(await db.users.add({ login: 'ann' })),
);
`;

const cluster = useCluster({ names: ['a1'], adjust: withSettings({ spaces }) });
let gateway: TestGateway;

beforeAll(async () => {
  await writeOperations(cluster().definition.path, operations);
  await waitForSchema(cluster());
  gateway = await startGateway(cluster());
});
afterAll(() => gateway?.stop());

const taken = 'is already taken';

test.each([
  ['updateUser', '{ id: 1, cards: { add: [{ isMain: true }] } }', 'input.cards.add[0].isMain', taken],
  ['updateUser', '{ id: 1, cards: { add: { id: 7, isMain: true } } }', 'input.cards.add[0].isMain', taken],
  ['updateUser', '{ id: 1, cards: { add: [{}] } }', 'input.cards.add[0]', `was refused: userId ${taken}`],
  ['updateUser', '{ id: 1, cards: { add: [{ id: 2, isMain: false }] } }', 'input.cards.add[0].id', taken],
  [
    'updateUser',
    '{ id: 1, cards: { update: [{ id: 2, isMain: true }] } }',
    'input.cards.update[0].isMain',
    taken,
  ],
  [
    'updateUser',
    '{ id: 1, badges: { add: [{ id: 7, title: "b" }] } }',
    'input.badges.add[0]',
    `userId ${taken}`,
  ],
  ['addUser', '{ login: "cy", cards: [{ isMain: true }, { isMain: true }] }', 'input.cards[1].isMain', taken],
  ['addSeat', '{ place: 1 }', 'input.place', `${taken} for this hall`],
  ['addSeat', '{ id: 7 }', 'input', `was refused: hall ${taken} for this place`],
  ['upsertSeat', '{ id: 7, place: 1 }', 'input.place', taken],
  ['addTicket', '{ note: "a" }', 'input', 'was refused: price must meet'],
  ['addVisit', '{}', 'input', 'was refused: userId does not exist'],
  ['addUser', '{ nick: "ann" }', 'input.nick', taken],
  ['addUser', '{ nick: "too long" }', 'input.nick', 'must be 1 to 5'],
  ['addUsers', '{ users: [{ login: "cy" }, { nick: "bob" }] }', 'input.users[1].nick', taken],
  ['addUser', '{}', 'input.login', 'is required'],
])('%s(input: %s) names %s', async (name, input, field, reason) => {
  await expect(gateway.ask(`mutation { ${name}(input: ${input}) { bookmark } }`)).rejects.toMatchObject({
    extensions: { field, errors: [{ field, reason: expect.stringContaining(reason) }] },
  });
});

test.each([
  ['mutation { signUp(login: "ann") }', 'login', 'User 1 has the same login'],
  ['mutation { signUp(name: "ann") }', 'signUp', 'User 1 has the same login'],
  ['mutation { joined: signUp(name: "too long") }', 'signUp', 'signUp was refused: login must be 1 to 5'],
  ['mutation ($v: String = "ann") { signUp(login: $v) }', 'login', 'has the same login'],
  ['mutation ($v: String) { signUp(login: $v, name: "ann") }', 'signUp', 'has the same login'],
  ['mutation { signUp }', 'login', 'login is required'],
  ['{ countOf(key: "a") }', 'countOf', 'countOf was refused: user.id must be'],
  ['mutation @transaction { signal: addSeat(input: { id: 7 }) { bookmark } }', 'input', 'has the same hall'],
])('%s names %s', async (query, field, message) => {
  await expect(gateway.ask(query)).rejects.toMatchObject({
    message: expect.stringContaining(message),
    extensions: { field, errors: [{ field }] },
  });
});

test('the other errors beside a wrong type have the names that were sent', async () => {
  const query = 'mutation { addUser(input: { id: true, nick: "too long" }) { bookmark } }';
  await expect(gateway.ask(query)).rejects.toMatchObject({
    extensions: { errors: [{ field: 'input.id' }, { field: 'input.nick' }] },
  });
});

test('the error of a route names the route', async () => {
  const response = await fetch(`${gateway.url}/routes/join`, { method: 'POST' });
  expect(await response.json()).toMatchObject({
    errors: [{ extensions: { field: 'join', errors: [{ reason: `was refused: user.login ${taken}` }] } }],
  });
});
