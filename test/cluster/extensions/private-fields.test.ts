import {
  afterAll,
  beforeAll,
  beforeEach,
  describe,
  expect,
  onTestFinished,
  test,
  vi,
  type MockInstance,
} from 'vitest';
import { writeOperations } from '../../../tools/testkit/private-config.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { startWithTokens, type Caller, type GatewayWithTokens } from '../../support/callers.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { probeSource, TaskProbe } from '../../support/task-probe.js';

/* Each use of a private field, in each kind of custom code. Only `ann` has the permission. */

const permission = 'secrets:read';
const id = { name: 'id', type: 'unsigned' };
const optional = { is_nullable: true, permission };
const open = { read: true, write: true };
const spaces = {
  teams: {
    ...open,
    fields: [id, { name: 'title', type: 'string' }, { name: 'budget', type: 'unsigned', ...optional }],
    derived: {
      payroll: { sum: 'users.salary' },
      rich_count: { count: 'users', filter: { salary: { gt: 50 } } },
      size: { count: 'users' },
    },
    rows: [[1, 'Sales', 500]],
  },
  clubs: { ...open, fields: [id], derived: { size: { count: 'users' } }, rows: [[1], [2]] },
  users: {
    ...open,
    search: ['name', 'hash'],
    indexes: [['name', 'salary']],
    unique: [['desk', 'hash']],
    fields: [
      id,
      { name: 'name', type: 'string' },
      { name: 'team_id', type: 'unsigned', references: 'teams', is_nullable: true },
      { name: 'hash', type: 'string', renamed_from: 'password', ...optional },
      { name: 'salary', type: 'unsigned', ...optional },
      { name: 'club_id', type: 'unsigned', references: 'clubs', ...optional },
      { name: 'pin', type: 'unsigned', write: true, ...optional },
      { name: 'desk', type: 'unsigned', is_nullable: true },
    ],
    derived: { yearly: { multiply: ['salary', 12] }, team_budget: { from: 'team.budget' } },
    rows: [
      [1, 'Eve', 1, 'h1', 90, 1, 1234, 1],
      [2, 'Eve', 1, 'h2', 10, 1, 5678, 2],
    ],
  },
};
const publicValues = { id: 1, name: 'Eve', teamId: 1, desk: 1 };

/** Code that needs the permission. */
const reads = {
  property: '(await db.users.get(1)).hash',
  'former name': '(await db.users.get(1)).password',
  'found row': '(await db.users.find()).map(({ salary }) => salary)',
  filter: "db.users.find({ filter: { hash: { startsWith: 'h' } } })",
  'nested filter': 'db.users.count({ or: [{ not: { salary: { gt: 50 } } }] })',
  'filter of a relation': 'db.teams.count({ users: { salary: { gt: 50 } } })',
  'private reference': 'db.users.count({ club: { id: { eq: 1 } } })',
  'list by a private reference': "db.clubs.count({ users: { name: { eq: 'Eve' } } })",
  search: "db.users.count({ search: 'h1' })",
  orderBy: "db.users.find({ orderBy: 'salary' })",
  thenBy: "db.users.find({ orderBy: 'teamId', thenBy: [{ field: 'salary' }] })",
  'group key': "db.users.groups({ by: ['hash'] })",
  average: "db.users.groups({ average: ['salary'] })",
  maximum: "db.users.groups({ max: ['salary'] })",
  'order of groups': "db.users.groups({ by: ['desk'], orderBy: { sum: 'salary' } })",
  'filter of groups': 'db.users.groups({ filter: { salary: { gt: 50 } } })',
  'derived product': "db.users.get(1, { derived: ['yearly'] })",
  'derived lookup': "db.users.find({ derived: ['teamBudget'] })",
  'derived sum': "db.teams.get(1, { derived: ['payroll'] })",
  'filter of a derived count': "db.teams.get(1, { derived: ['richCount'] })",
  'derived count by a private reference': "db.clubs.get(1, { derived: ['size'] })",
  'filter by a derived field': 'db.users.count({ yearly: { gt: 1 } })',
  'order by a derived field': "db.users.find({ orderBy: 'yearly' })",
};
const writes = {
  update: "db.users.update(1, { hash: 'new' })",
  'update by the former name': "db.users.update(1, { password: 'new' })",
  'update to null': 'db.users.update(1, { salary: null })',
  'assignment to a row': 'db.users.update(1, Object.assign(await db.users.get(1), { salary: 1 }))',
  add: "db.users.add({ name: 'Max', salary: 1 })",
  upsert: "db.users.upsert({ id: 1, name: 'Eve', salary: 1 })",
  child: 'db.teams.update(1, { users: { update: [{ id: 1, salary: 1 }] } })',
  'child by a private reference': "db.clubs.update(1, { users: { add: [{ name: 'Max' }] } })",
  increment: 'db.users.update(1, {}, { increment: { pin: 1 } })',
  expected: "db.users.update(1, { name: 'Eve' }, { expected: { pin: 1234 } })",
  'expected of a removal': 'db.users.remove(2, { expected: { salary: 10 } })',
  'unique key with a private field': 'db.users.update(1, { desk: 3 })',
  'removal of a privately referenced row': 'db.clubs.remove(2)',
  'new row from a copy': 'db.teams.add({ ...(await db.teams.get(1)), id: undefined })',
};
const others = {
  row: 'db.users.get(1)',
  copy: '({ ...(await db.users.get(1)) })',
  clone: 'structuredClone(await db.users.get(1))',
  renamedCopy: "({ ...(await db.users.get(1)), name: 'Copy' })",
  ties: "(await db.users.find({ orderBy: 'name' })).map(({ id }) => id)",
  after: '(await db.users.find({ after: await db.users.get(1) })).map(({ id }) => id)',
  size: "(await db.teams.get(1, { derived: ['size'] })).size",
  budget: '(await db.teams.get(1)).budget',
  writeBack: 'db.teams.update(1, await db.teams.get(1))',
  setPin: 'db.users.update(2, { pin: 1 })',
  enqueueCopy: 'notify.enqueue(db, { ...(await db.teams.get(1)) })',
};
const scripts = Object.entries({ ...reads, ...writes, ...others }).map(
  ([name, code]) => `${JSON.stringify(name)}: async (db) => ${code}`,
);

const operations = `
import { field, mutation, OperationError, query, route, t, task } from 'employee-gateway';
${probeSource}
const scripts = { ${scripts.join(',\n')} };
const run = async ({ script }, db) => (await scripts[script](db)) ?? null;
const tryOut = async (args, db) => {
  await run(args, db);
  throw new OperationError('PASSED', 'Nothing is committed');
};
const args = { script: t.string };
const reading = { args, returns: t.nullable(t.json), permission: [] };
const writes = ['users', 'teams', 'clubs'];
const writing = { ...reading, writes };

export const read = query(reading, run);
export const readOneMoment = query({ ...reading, isolation: 'serializable' }, run);
export const readAll = query({ ...reading, rows: 'all' }, run);
export const readUsers = query({ ...reading, rows: { all: ['users'] } }, run);
export const readObject = query({ ...reading, returns: t.object('Pay', { salary: t.nullable(t.int) }) }, run);
export const computed = field('clubs', reading, (rows, args, db) => rows.map(() => run(args, db)));
export const asJson = field('users', { returns: t.json, permission: [] }, (rows) => rows);
export const pay = field('users', { returns: t.int, permission: [] }, (rows) => rows.map(({ salary }) => salary));
export const pinOfRow = field('users', { returns: t.int, permission: [] }, (rows) => rows.map(({ pin }) => pin));
export const isRich = field('users', { returns: t.boolean, permission: [], rows: 'all' }, (rows) => rows.map(({ salary }) => salary > 50));
export const countUsers = query({ returns: t.int, permission: [] }, (_args, db) => db.users.count());
export const countSelected = query({ args: { filter: t.filter('users') }, returns: t.int, permission: [] }, ({ filter }, db) => db.users.count(filter));

export const write = mutation(writing, run);
export const writeRow = mutation({ ...writing, returns: t.row('users') }, run);
export const tryWrite = mutation(writing, tryOut);
export const tryWriteAll = mutation({ ...writing, rows: 'all' }, tryOut);
export const tryWriteFirst = mutation(writing, tryOut, () => null);
export const readAfterCommit = mutation(writing, () => {}, (_written, { args, db }) => run(args, db));
export const writtenRow = mutation(writing, (_args, db) => db.users.update(1, { name: 'Eve' }), ({ users }) => users[0]);

const respond = async (_request, db, _caller, params) => Response.json(await run(params, db));
export const get = route({ method: 'GET', path: '/get/:script', permission: [] }, respond);
export const post = route({ method: 'POST', path: '/post/:script', permission: [], writes }, respond);
export const open = route({ method: ['GET', 'POST'], path: '/open/:script', public: true, writes }, respond);

const report = async (name, code) => probe(name, await code().then((value) => ({ value }), (error) => ({ error })), {});
export const notify = task({ as: 'task', args: { id: t.id, title: t.string, budget: t.nullable(t.int) } }, () => {});
export const asCaller = task({ as: 'caller', args, writes, readOwnWrites: false }, (args, db) => report('asCaller', () => run(args, db)));
export const bypassing = task({ as: 'caller', args, rows: { all: ['users'] } }, (args, db) => report('bypassing', () => run(args, db)));
export const asTask = task({ as: 'task', args }, (args, db) => report('asTask', () => run(args, db)));
const createEach = (name, filter) =>
  task({ as: 'caller', args, each: { space: 'users', filter: () => filter }, writes }, ({ row }) =>
    report(name, async () => ({ ...row })),
  );
export const eachRow = createEach('eachRow', { id: { eq: 1 } });
export const eachRich = createEach('eachRich', { salary: { gt: 50 } });
const kinds = { asCaller, bypassing, asTask, eachRow, eachRich };
export const start = mutation({ ...writing, args: { ...args, kind: t.string } }, ({ kind, script }, db) => kinds[kind].enqueue(db, { script }));
`;

const cluster = useCluster({ names: ['a1'], adjust: withSettings({ spaces }) });
let gateway: GatewayWithTokens;
let ann: Caller;
let bob: Caller;

beforeAll(async () => {
  await writeOperations(cluster().definition.path, operations);
  await waitForSchema(cluster());
  gateway = await startWithTokens(cluster());
  [ann, bob] = await Promise.all([gateway.as({ sub: 'ann' }, permission), gateway.as({ sub: 'bob' })]);
});
afterAll(() => gateway?.stop());

let warn: MockInstance<typeof process.emitWarning>;
beforeEach(() => {
  warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
  return () => warn.mockRestore();
});

const forbidden = { error: { code: 'FORBIDDEN', permission } };
const passed = { error: { code: 'PASSED' } };

interface Outcome {
  readonly value?: unknown;
  readonly error?: unknown;
}

type Way = (caller: Caller, script: string) => Promise<Outcome>;

/** The root field must have the alias `value`. `SCRIPT` stands for the argument. */
const byDocument =
  (document: string, pick = (value: unknown) => value): Way =>
  async (caller, script) => {
    const { data, errors: [error] = [] } = await caller.post(
      document.replace('SCRIPT', `script: "${script}"`),
    );
    return error === undefined ? { value: pick(data?.['value']) } : { error: error.extensions };
  };
const byQuery = (name: string) => byDocument(`{ value: ${name}(SCRIPT) }`);
const byMutation = (name: string) => byDocument(`mutation { value: ${name}(SCRIPT) }`);

const byRoute =
  (method: string, path: string): Way =>
  async ({ url, headers }, script) => {
    const response = await fetch(url.replace('graphql', `routes/${path}/${script}`), { method, headers });
    const body = JSON.parse(await response.text());
    if (response.ok) return { value: body };
    expect(response.status).toBe(403);
    return { error: body.errors[0].extensions };
  };

const byTask =
  (kind: string): Way =>
  async (caller, script) => {
    const probe = TaskProbe.install();
    const called = Promise.withResolvers<Outcome>();
    probe.behave = ({ input }) => called.resolve(input);
    expect(await caller.codesOf(`mutation { start(kind: "${kind}", script: "${script}") }`)).toEqual([]);
    const { value, error } = await called.promise;
    if (error === undefined) return { value: JSON.parse(JSON.stringify(value)) };
    return { error: Reflect.get(Object(error), 'extensions') ?? error };
  };

const read = byQuery('read');
const write = byMutation('write');
const readingWays = {
  'a query': read,
  'a serializable query': byQuery('readOneMoment'),
  'a computed field': byDocument(
    '{ value: club(id: 1) { computed(SCRIPT) } }',
    (club) => Object(club).computed,
  ),
  'a mutation': write,
  'the second function of a mutation': byMutation('readAfterCommit'),
  'a GET route': byRoute('GET', 'get'),
  'a POST route': byRoute('POST', 'post'),
  'a task with a caller': byTask('asCaller'),
};

/** Resolves to the outcome of each script, by its name. */
async function runAll(way: Way, caller: Caller, names: object): Promise<Record<string, Outcome>> {
  const outcomes: Record<string, Outcome> = {};
  for (const name of Object.keys(names)) outcomes[name] = await way(caller, name);
  return outcomes;
}
const forAll = (names: object, outcome: object) =>
  Object.fromEntries(Object.keys(names).map((name) => [name, outcome]));

const readUsers = () => byQuery('readAll')(ann, 'orderBy');

describe.each(Object.entries(readingWays))('%s', (_name, way) => {
  test('is refused each read of a private field', async () => {
    expect(await runAll(way, bob, reads)).toMatchObject(forAll(reads, forbidden));
  });

  test('returns a row, and its copies, without the private fields, unless the caller has the permission', async () => {
    for (const script of ['row', 'copy', 'clone'])
      expect(await way(bob, script)).toEqual({ value: publicValues });
    expect(await way(ann, 'row')).toMatchObject({ value: { hash: 'h1', salary: 90 } });
  });
});

test.each([
  ['a mutation', write],
  ['a mutation with two functions', byMutation('tryWriteFirst')],
  ['a route', byRoute('POST', 'post')],
  ['a public route', byRoute('POST', 'open')],
  ['a task with a caller', byTask('asCaller')],
])('%s is refused each write that sets or reveals a private field', async (_name, way) => {
  const before = await readUsers();
  expect(await runAll(way, bob, writes)).toMatchObject(forAll(writes, forbidden));
  expect(await readUsers()).toEqual(before);
});

test.each([
  ['the permission', () => ann, 'read', 'tryWrite'],
  ["rows: 'all'", () => bob, 'readAll', 'tryWriteAll'],
])('%s allows all these reads and writes', async (_name, getCaller, query, mutation) => {
  const answered = { value: expect.anything() };
  expect(await runAll(byQuery(query), getCaller(), reads)).toEqual(forAll(reads, answered));
  expect(await runAll(byMutation(mutation), getCaller(), writes)).toMatchObject(forAll(writes, passed));
});

test.each([
  ['a query', byQuery('readUsers')],
  ['a task', byTask('bypassing')],
])('%s that bypasses one space gets only the private fields of that space', async (_name, way) => {
  expect(await way(bob, 'property')).toEqual({ value: 'h1' });
  expect(await way(bob, 'derived sum')).toMatchObject({ value: { payroll: expect.anything() } });
  expect(await way(bob, 'budget')).toMatchObject(forbidden);
  expect(await way(bob, 'derived lookup')).toMatchObject(forbidden);
});

test("a task with as: 'task' gets private fields", async () => {
  expect(await byTask('asTask')(bob, 'property')).toEqual({ value: 'h1' });
});

test('a public route has no permission, whatever token it gets', async () => {
  expect(await byRoute('GET', 'open')(ann, 'row')).toEqual({ value: publicValues });
  expect(await byRoute('GET', 'open')(ann, 'property')).toMatchObject(forbidden);
});

test('the rows that a computed field, a second function and a task with each get lack the private fields', async () => {
  expect(await bob.post('{ user(id: 1) { asJson } }')).toEqual({ data: { user: { asJson: publicValues } } });
  expect(await bob.codesOf('{ user(id: 1) { pay } }')).toEqual(['FORBIDDEN']);
  expect(await byMutation('writtenRow')(bob, '')).toEqual({ value: publicValues });
  expect(await byTask('eachRow')(bob, '')).toEqual({ value: publicValues });
});

test('a task with each visits no row if its filter tests a private field', async () => {
  const probe = TaskProbe.install();
  await bob.post('mutation { start(kind: "eachRich", script: "") }');
  const refusal = 'eachRich was refused the private field User.salary';
  await waitFor('the attempt has failed', () => JSON.stringify(warn.mock.calls).includes(refusal));
  expect(probe.listCalls('eachRich')).toEqual([]);
});

test('a t.filter needs the permission', async () => {
  const query = '{ countSelected(filter: { salary: { gt: 50 } }) }';
  expect(await bob.codesOf(query)).toEqual(['FORBIDDEN']);
  expect(await ann.post(query)).toEqual({ data: { countSelected: 1 } });
});

test('callers do not share the result of a live query', async () => {
  const subscriptions = [ann, bob].map((caller) => caller.subscribe('query @live { read(script: "row") }'));
  for (const subscription of subscriptions) onTestFinished(() => subscription.stop());
  await waitFor('both have a result', () => subscriptions.every(({ events }) => events.length > 0));
  expect(subscriptions.map(({ events }) => events[0])).toEqual([
    expect.objectContaining({ hash: 'h1' }),
    publicValues,
  ]);
});

test('an index does not break ties by a private field', async () => {
  expect(await read(ann, 'ties')).toEqual({ value: [2, 1] });
  expect(await read(bob, 'ties')).toEqual({ value: [1, 2] });
});

test('code that does not use a private field needs no permission', async () => {
  expect(await read(bob, 'after')).toEqual({ value: [2] });
  expect(await read(bob, 'size')).toEqual({ value: 2 });
  expect(await write(bob, 'writeBack')).toEqual({ value: null });
  expect(await read(ann, 'budget')).toEqual({ value: 500 });
});

test('a count of a space with read: true is not reported as partial', async () => {
  expect(await bob.codesOf('{ countUsers }')).toEqual([]);
  expect(warn).not.toHaveBeenCalled();
});

test('the write rule of a private field decides who sets it', async () => {
  expect(await write(bob, 'setPin')).toEqual({ value: null });
});

test('a copy of a row does not turn a private field into null in a result, or in the arguments of a task', async () => {
  const readObject = byDocument('{ value: readObject(SCRIPT) { salary } }');
  expect(await readObject(bob, 'copy')).toMatchObject(forbidden);
  expect(await write(bob, 'enqueueCopy')).toMatchObject(forbidden);
});

test.each(['row', 'renamedCopy', 'clone'])(
  'a t.row keeps its private values for others, also in a retry: %s',
  async (script) => {
    const send = (caller: Caller) =>
      caller.post(
        `mutation { writeRow(script: "${script}", idempotencyKey: "${script}") { id isRich salary } }`,
      );
    const refused = {
      data: { writeRow: { id: '1', isRich: true, salary: null } },
      errors: [{ extensions: forbidden.error }],
    };
    expect(await send(bob)).toMatchObject(refused);
    expect(await send(bob)).toMatchObject(refused);
    const promoted = await gateway.as({ sub: 'bob' }, permission);
    expect(await send(promoted)).toEqual({ data: { writeRow: { id: '1', isRich: true, salary: 90 } } });
  },
);

test('another user does not get a stored result with a private value', async () => {
  const query = 'mutation { write(script: "property", idempotencyKey: "shared") }';
  expect(await ann.post(query)).toEqual({ data: { write: 'h1' } });
  expect(await bob.codesOf(query)).toEqual(['IDEMPOTENCY_KEY_REUSED']);
});

test('the client is told the permission, and the log tells once what the code can do', async () => {
  const query = '{ user(id: 1) { pinOfRow } }';
  const [{ errors }] = await Promise.all([bob.post(query), bob.post(query)]);
  expect(errors?.[0]?.message).toBe('User.pin needs the permission secrets:read');
  expect(warn.mock.calls).toEqual([
    [expect.stringMatching(/:\d+: pinOfRow was refused the private field User.pin.* rows/)],
  ]);
});
