import { join } from 'node:path';
import { pino } from 'pino';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { systemClock } from '../../../src/base/clock.js';
import { createHttpServer } from '../../../src/http/server.js';
import { loadProject } from '../../../src/extensions/load.js';
import { useCluster } from '../../support/cluster.js';
import { unsharded } from '../../support/fakes/fake-replica-set.js';
import { openTestReplicaSet } from '../../support/replica-set.js';

const cluster = useCluster({
  names: ['instance001'],
  adjust: (config) => {
    const { spaces } = Object(config['roles_cfg'])['roles.records'];
    const id = { name: 'id', type: 'unsigned' };
    spaces.teams = { fields: [id, { name: 'title', type: 'string' }] };
    spaces.options = {
      key: ['owner', 'name'],
      fields: [
        { name: 'owner', type: 'uuid' },
        { name: 'name', type: 'string' },
        { name: 'value', type: 'any' },
      ],
    };
    spaces.users = {
      fields: [
        { ...id },
        { name: 'name', type: 'string', unique: true },
        { name: 'email', type: 'string', unique: true, permission: 'emails:read' },
        { name: 'team_id', type: 'unsigned', is_nullable: true, references: 'teams' },
      ],
      rows: [[24, 'ann', 'ann@example.com']],
    };
    spaces.numbers = {
      fields: [{ ...id }, { name: 'value', type: 'unsigned' }],
      rows: Array.from({ length: 1_001 }, (_, index) => [index + 1, 0]),
    };
    spaces.employees.fields.push({
      name: 'team_id',
      type: 'unsigned',
      is_nullable: true,
      references: 'teams',
    });
  },
});
const releases = new AsyncDisposableStack();
const log: string[] = [];
let url: string;

/** The header `Authorization` names the permission that a client lacks. */
async function serve(requestTimeoutMs: number): Promise<string> {
  const { spaces } = cluster().definition;
  const replicaSet = openTestReplicaSet(cluster(), { maxWaitingRequests: 100 });
  replicaSet.start();
  releases.defer(() => replicaSet.stop());
  const server = createHttpServer({
    spaces,
    ...(await loadProject({ path: join(import.meta.dirname, 'config.yaml'), spaces })),
    shards: unsharded(replicaSet),
    clock: systemClock,
    logger: pino({ level: 'error' }, { write: (line) => log.push(line) }),
    settings: { host: '127.0.0.1', port: 0, requestTimeoutMs },
    authenticator: {
      identify: ({ authorization }) => ({
        subject: 'clerk',
        permissions: { has: (name) => name !== authorization },
        claims: {},
        expiresAt: null,
      }),
    },
  });
  releases.defer(() => server.stop());
  return (await server.start()).url;
}

beforeAll(async () => {
  url = await serve(10_000);
});
afterAll(() => releases.disposeAsync());

async function send(query: string, { lacks = '', at = url } = {}) {
  const response = await fetch(`${at}/graphql`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', authorization: lacks },
    body: JSON.stringify({ query }),
  });
  return Object(await response.json());
}

/** Resolves to the value of the first field, or to the extensions of the first error. */
async function ask(query: string, options: Parameters<typeof send>[1] = {}): Promise<unknown> {
  const { data, errors } = await send(query, options);
  return errors?.[0].extensions ?? Object.values(data)[0];
}

const found = (title: string, staff = '{ name: "Ada" }') =>
  ask(`mutation { found(title: "${title}", staff: [${staff}], idempotencyKey: "${title}") {
    size team { id employees { nodes { name } } } } }`);
const dissolve = (title: string, key: string) =>
  ask(`mutation { dissolve(title: "${title}", idempotencyKey: "${key}") { name } }`);
const teams = (title: string) => ask(`{ teams(filter: { title: { eq: "${title}" } }) { totalCount } }`);

test('the example raises salaries once', async () => {
  const raise =
    'mutation { raiseSalaries(position: "Developer", percent: 50, idempotencyKey: "raise") { salary } }';
  expect([await ask(raise), await ask(raise)]).toEqual([[{ salary: 6000 }], [{ salary: 6000 }]]);
  expect(await ask('{ topEarners { salary } }')).toEqual([{ salary: 6000 }, { salary: 5000 }]);
});

test('a parent and its child are added once, also by concurrent attempts', async () => {
  const [first, second] = await Promise.all([found('Red'), found('Red')]);
  expect(first).toMatchObject({ size: 1, team: { employees: { nodes: [{ name: 'Ada' }] } } });
  expect(second).toEqual(first);
  expect(await found('Red', '{ name: "Bob" }')).toMatchObject({ code: 'IDEMPOTENCY_KEY_REUSED' });
  expect(await teams('Red')).toEqual({ totalCount: 1 });
});

test('a rejected write undoes those of other spaces', async () => {
  expect(await found('Blue', '{ id: 1, name: "Ada" }')).toMatchObject({ code: 'EMPLOYEE_EXISTS', id: '1' });
  expect(await teams('Blue')).toEqual({ totalCount: 0 });
});

test('a retry gets the first result, although its function throws, or writes other spaces', async () => {
  await found('Green');
  expect(await dissolve('Green', 'once')).toEqual([{ name: 'Ada' }]);
  expect(await dissolve('Green', 'once')).toEqual([{ name: 'Ada' }]);
  await ask('mutation { addTeam(input: { title: "Green" }) { bookmark } }');
  expect(await dissolve('Green', 'once')).toEqual([{ name: 'Ada' }]);
  expect(await teams('Green')).toEqual({ totalCount: 1 });
});

test('a mutation that has thrown is never applied with its key', async () => {
  const error = { code: 'NO_TEAM', title: 'Pink' };
  expect([await dissolve('Pink', 'early'), await dissolve('Pink', 'early')]).toEqual([error, error]);
  await found('Pink');
  expect(await dissolve('Pink', 'early')).toMatchObject({ code: 'IDEMPOTENCY_KEY_REUSED' });
  expect(await teams('Pink')).toEqual({ totalCount: 1 });
});

test('find takes relations and thenBy', async () => {
  expect(await ask('{ withoutTeam { id } }')).toEqual([{ id: '2' }, { id: '1' }]);
});

test('find skips rows', async () => {
  expect(await ask('{ numbersFrom(offset: 999) { id } }')).toEqual([{ id: '1000' }, { id: '1001' }]);
  expect(await ask('{ numbersFrom(offset: -1) { id } }')).toMatchObject({
    code: 'BAD_USER_INPUT',
    field: 'offset',
  });
});

test('find continues an order without an index', async () => {
  expect(await ask('{ numbersByValue(after: 7) { id } }')).toEqual([{ id: '6' }, { id: '5' }]);
});

test('groups have their keys, counts and exact sums', async () => {
  expect(await ask('{ payroll }')).toEqual([
    [
      { by: { position: 'Developer', teamId: null }, count: 1, sum: { salary: '6000' } },
      { by: { position: 'Manager', teamId: null }, count: 1, sum: { salary: '5000' } },
    ],
    [{ by: {}, count: 1_001, sum: {} }],
    [],
  ]);
});

test('arguments and results keep their values', async () => {
  const args = 'at: "2026-01-31T12:00:00+01:00", large: 9007199254740993, price: "1.50", level: LOW';
  expect(await ask(`{ echo(${args}) { at large price level } }`)).toEqual({
    at: '2026-01-31T11:00:00.000Z',
    large: '9007199254740993',
    price: '1.50',
    level: 'LOW',
  });
  expect(await ask('{ next(id: 1) { id } }', { lacks: 'employees:read' })).toEqual([{ id: '2' }]);
  expect(await found('Large', '{ name: "Ada" }'.repeat(3))).toMatchObject({
    code: 'BAD_USER_INPUT',
    field: 'staff',
  });
});

test.each([
  ['{ topEarners { id } }', 'salaries:read'],
  ['{ next(id: 1) { salary } }', 'salaries:read'],
  ['{ next(id: 1) { team { id } } }', 'teams:read'],
  ['{ wrongResult }', 'salaries:read'],
  ['mutation { fail(how: "throws") }', 'teams:write'],
])('%s needs %s', async (query, lacks) => {
  expect(await ask(query, { lacks })).toMatchObject({ code: 'FORBIDDEN', permission: lacks });
});

test('the cost of a list counts its largest size', async () => {
  const query = '{ next(id: 1) { team { employees(first: 200) { nodes { id } } } } }';
  expect(await ask(query)).toMatchObject({ code: 'LIMIT_EXCEEDED', limit: 'cost' });
});

test.each([
  ...[
    'throws',
    'typo',
    'noOperand',
    'undeclared',
    'unawaited',
    'promisedFilter',
    'optionOfGet',
    'optionOfCount',
    'optionOfGroups',
    'sumOfTexts',
    'offsetWithAfter',
    'optionOfAdd',
    'optionOfRemove',
    'secondId',
    'fourthArgument',
    'otherId',
    'otherExpectedId',
  ].map((how) => `mutation { fail(how: "${how}") }`),
  '{ wrongResult }',
])('%s is masked, and logged with its line', async (query) => {
  expect(await ask(query)).toMatchObject({ code: 'INTERNAL_SERVER_ERROR' });
  expect(log.pop()).toMatch(/operations\/teams\.js:\d+/);
  expect(await teams('Failed')).toEqual({ totalCount: 0 });
});

test.each([
  ['invalid', { code: 'BAD_USER_INPUT', field: 'fail' }],
  ['manyWrites', { code: 'BAD_USER_INPUT', field: 'fail' }],
  ['manyReads', { code: 'LIMIT_EXCEEDED', limit: 'readCost' }],
  ['manyRows', { code: 'LIMIT_EXCEEDED', limit: 'foundRows' }],
])('%s fails with %o', async (how, error) => {
  expect(await ask(`mutation { fail(how: "${how}") }`)).toMatchObject(error);
});

test('a function that never returns fails at the deadline', async () => {
  expect(await ask('mutation { fail(how: "hangs") }', { at: await serve(50) })).toEqual({
    code: 'DEADLINE_EXCEEDED',
  });
  expect(await teams('Failed')).toEqual({ totalCount: 0 });
});

test('a function reads and writes rows with a composite key and JSON', async () => {
  const owner = '6a8f5a1e-52a4-4f8b-a0a1-d80c9f7b1234';
  const append = (item: string) =>
    ask(`mutation { append(owner: "${owner}", name: "a:b", item: ${item}) { id value } }`);
  await append('{ dark: true }');
  expect(await append('"x"')).toEqual({ id: `${owner}:a%3Ab`, value: [{ dark: true }, 'x'] });
});

test('all invalid arguments are reported at once', async () => {
  expect(await ask('mutation { found(staff: [{name: 7}, {name: "A", id: 0}]) { size } }')).toMatchObject({
    errors: [{ field: 'title', code: 'REQUIRED' }, { field: 'staff[0].name' }, { field: 'staff[1].id' }],
  });
  expect(await ask('{ echo(at: "today", large: 1, price: 1, level: HIGH) { at } }')).toMatchObject({
    errors: [{ field: 'at' }, { field: 'level', reason: 'must be one of LOW' }],
  });
});

test('a generated mutation gives way to an operation, and each keeps its permissions', async () => {
  const generated = 'mutation { removeTeams_(input: {teams: {id: 999}}) { bookmark } }';
  expect(await ask('mutation { removeTeams { isOwn } }', { lacks: 'teams:write' })).toEqual({ isOwn: true });
  expect(await ask(generated, { lacks: 'teams:write' })).toMatchObject({ code: 'FORBIDDEN' });
  expect(await ask(generated)).toMatchObject({ code: 'TEAM_NOT_FOUND' });
});

test.each([
  ['refusal', 'TOO_LATE'],
  ...['details', 'throws', 'bigint', 'cycle', 'missing', 'row'].map((how) => [how, 'INTERNAL_SERVER_ERROR']),
])('an error after the commit (%s) says so, and fails only its field', async (how, code) => {
  const { data, errors } = await send(`mutation {
    failLate(how: "${how}") { json team { title } } removeTeams { isOwn } fail(how: "invalid") }`);
  expect(data.removeTeams).toEqual({ isOwn: true });
  expect(errors).toMatchObject([
    { message: expect.stringContaining('the writes were applied'), extensions: { code, applied: true } },
    { path: ['fail'] },
  ]);
  expect(JSON.stringify(errors[1])).not.toContain('applied');
  expect(await teams(how)).toEqual({ totalCount: 1 });
});

test('so do a deadline after the commit, and an error in the payload of a generated mutation', async () => {
  expect(await ask('mutation { failLate(how: "hangs") { json } }', { at: await serve(2_000) })).toEqual({
    code: 'DEADLINE_EXCEEDED',
    applied: true,
  });
  const add =
    'mutation { addTeam(input: { title: "Late" }) { team { employees(first: -1) { totalCount } } } }';
  expect(await ask(add)).toMatchObject({ code: 'BAD_USER_INPUT', applied: true });
});

const signUp = (args: string) => `mutation { signUp(${args}) }`;
const takenEmail = signUp('name: "bob", email: "ann@example.com"');
const takenName = signUp('name: "ann", email: "bob@example.com"');
const leave = (email: string, name: string) => `mutation { leave(email: "${email}", name: "${name}") }`;

test.each([
  [takenEmail, 'emails:read', '24'],
  [takenEmail, 'users:read', '24'],
  [takenName, 'users:read', '24'],
  [leave('ann@example.com', 'bob'), 'emails:read', '24'],
  [signUp('name: "bob", email: "bob@example.com", teamId: 777'), 'users:read', '777'],
  ['mutation { addUser(input: { name: "ann", email: "bob@example.com" }) { bookmark } }', 'users:read', '24'],
])('%s names no row without %s', async (query, lacks, id) => {
  expect(await ask(query)).toMatchObject({ id });
  const [{ message, extensions }] = (await send(query, { lacks })).errors;
  expect(extensions).toMatchObject({ id: null });
  expect(JSON.stringify([message, extensions])).not.toContain(id);
});

test('a conflict of a public field names the row, without the permissions of other fields', async () => {
  expect(await ask(takenName, { lacks: 'emails:read' })).toMatchObject({ code: 'USER_EXISTS', id: '24' });
});

const invite = (guest: string) => `mutation { invite(guests: [{ name: "eve", email: "e" }, { ${guest} }]) }`;

test.each([
  [signUp('name: "", email: "b"'), ['name']],
  [takenName, ['name']],
  [signUp('name: "ann", email: "ann@example.com", teamId: 777'), ['name', 'email', 'teamId']],
  [signUp('name: "bob", email: "b", idempotencyKey: ""'), ['idempotencyKey']],
  [invite('name: "", email: ""'), ['guests[1].name', 'guests[1].email']],
  [invite('name: "ann", email: "ann@example.com"'), ['guests[1].name', 'guests[1].email']],
  [leave('ann@example.com', 'bob'), ['leave']],
])('the errors of %s name the inputs %s', async (query, fields) => {
  expect(await ask(query)).toMatchObject({ field: fields[0], errors: fields.map((field) => ({ field })) });
});

test('remove compares expected', async () => {
  const id = await ask(signUp('name: "cy", email: "cy@example.com"'));
  expect(await ask(leave('cy@example.com', 'other'))).toMatchObject({ code: 'USER_CHANGED', id });
  expect(await ask(leave('cy@example.com', 'cy'))).toBe(id);
});

test.each(['noOperand', 'noConditions'])('the log says how to make a condition optional: %s', async (how) => {
  await ask(`mutation { fail(how: "${how}") }`);
  expect(log.pop()).toContain('Leave out an optional condition');
  expect([await ask('{ named }'), await ask('{ named(name: "Nobody") }')]).toEqual([2, 0]);
});
