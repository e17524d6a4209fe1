import { mutation, OperationError, query, t } from 'employee-gateway';

export * from '../../../../examples/operations/salaries.js';

export const found = mutation(
  {
    args: {
      title: t.string,
      staff: t.list(t.input('Hire', { name: t.string, id: t.optional(t.id) }), { max: 2 }),
    },
    returns: t.object('Founded', { team: t.row('teams'), size: t.int }),
    writes: ['employees', 'teams'],
  },
  ({ title, staff }, db) => {
    const teamId = db.teams.newId();
    db.teams.add({ id: teamId, title });
    for (const hire of staff.splice(0)) db.employees.add({ ...hire, position: title, salary: 100, teamId });
  },
  ({ teams, employees }) => ({ team: teams[0], size: employees.length }),
);

export const dissolve = mutation(
  { args: { title: t.string }, returns: t.list(t.row('employees')), writes: ['teams', 'employees'] },
  async ({ title }, db) => {
    const [team] = await db.teams.find({ filter: { title: { eq: title } } });
    if (team === undefined) throw new OperationError('NO_TEAM', 'No such team', { title });
    for (const { id } of await db.employees.find({ filter: { teamId: { eq: team.id } } }))
      db.employees.remove(id);
    db.teams.remove(team.id);
  },
  ({ employees }) => employees,
);

export const next = query(
  { args: { id: t.id }, returns: t.list(t.row('employees')), permission: [] },
  async ({ id }, db) => db.employees.find({ after: await db.employees.get(id), first: 1 }),
);

export const withoutTeam = query({ returns: t.list(t.row('employees')) }, (_args, db) =>
  db.employees.find({
    filter: { id: { lte: 2 }, not: { team: {} } },
    orderBy: 'teamId',
    thenBy: [{ field: 'id', descending: true }],
  }),
);

export const numbersFrom = query(
  { args: { offset: t.int }, returns: t.list(t.row('numbers')) },
  ({ offset }, db) => db.numbers.find({ offset }),
);

export const numbersByValue = query(
  { args: { after: t.id }, returns: t.list(t.row('numbers')) },
  async ({ after }, db) =>
    db.numbers.find({ orderBy: 'value', descending: true, after: await db.numbers.get(after), first: 2 }),
);

export const payroll = query({ returns: t.json, cost: 300 }, async (_args, db) => [
  await db.employees.groups({ filter: { id: { lte: 2 } }, by: ['position', 'teamId'], sum: ['salary'] }),
  await db.numbers.groups(),
  await db.numbers.groups({ filter: { id: { in: [] } }, by: ['value'] }),
]);

const values = { at: t.dateTime, large: t.bigInt, price: t.decimal, level: t.enum('Level', ['LOW']) };
export const echo = query({ args: values, returns: t.object('Echo', values) }, (args) => args);

export const wrongResult = query({ returns: t.list(t.int) }, () => ['one']);

const mistakes = {
  throws: (db) => db.nothing.get(1),
  typo: (db) => db.employees.find({ filter: { nmae: { eq: 'Ada' } } }),
  noOperand: (db) => db.employees.find({ filter: { name: { eq: undefined } } }),
  noConditions: (db) => db.employees.count({ name: null }),
  promisedFilter: (db) => db.employees.count(Promise.resolve({})),
  optionOfGet: (db) => db.teams.get(1, { fields: ['title'] }),
  optionOfCount: (db) => db.teams.count({}, { first: 1 }),
  optionOfGroups: (db) => db.teams.groups({ last: 1 }),
  sumOfTexts: (db) => db.teams.groups({ sum: ['title'] }),
  offsetWithAfter: async (db) => db.numbers.find({ offset: 1, after: await db.numbers.get(1) }),
  optionOfAdd: (db) => db.teams.add({ title: 'A' }, { replace: true }),
  optionOfRemove: (db) => db.teams.remove(1, { cascade: true }),
  secondId: (db) => db.teams.remove(1, 2),
  fourthArgument: (db) => db.teams.update(1, {}, {}, { upsert: true }),
  otherId: (db) => db.teams.update(1, { id: 2 }),
  otherExpectedId: (db) => db.teams.remove(1, { expected: { id: 2 } }),
  undeclared: (db) => db.employees.remove(1),
  unawaited: (db) => void db.employees.get(1),
  invalid: (db) => db.teams.add({ title: 7 }),
  manyWrites: (db) => Array.from({ length: 1000 }, () => db.teams.remove(1)),
  manyReads: (db) => Promise.all([db.teams.count(), db.teams.count(), db.teams.get(1)]),
  manyRows: (db) => db.numbers.find(),
  hangs: () => new Promise(() => {}),
};

export const fail = mutation(
  { args: { how: t.string }, returns: t.boolean, writes: ['teams'], cost: 200 },
  ({ how }, db) => {
    db.teams.add({ title: 'Failed' });
    return mistakes[how](db);
  },
  () => true,
);

export const append = mutation(
  { args: { owner: t.uuid, name: t.string, item: t.json }, returns: t.row('options'), writes: ['options'] },
  async ({ owner, name, item }, db) => {
    const [row] = await db.options.find({ filter: { owner: { eq: owner }, name: { eq: name } } });
    if (row === undefined) db.options.add({ owner, name, value: [item] });
    else db.options.update(row.id, { value: [...row.value, item] }, { expected: { value: row.value } });
  },
  ({ options }) => options[0],
);

export const removeTeams = mutation(
  { returns: t.object('RemoveTeamsPayload', { isOwn: t.boolean }), writes: ['employees'] },
  () => {},
  () => ({ isOwn: true }),
);

const cycle = {};
cycle.self = cycle;

const lateMistakes = {
  refusal: () => Promise.reject(new OperationError('TOO_LATE', 'Too late')),
  details: () => Promise.reject(new OperationError('TOO_LATE', 'Too late', { n: 1n })),
  throws: () => Promise.reject(new Error('Too late')),
  bigint: () => ({ json: { n: 1n } }),
  cycle: () => ({ json: cycle }),
  missing: () => ({}),
  row: ([team]) => ({ json: 1, team: { ...team, title: [] } }),
  hangs: () => new Promise(() => {}),
};

export const failLate = mutation(
  {
    args: { how: t.string },
    returns: t.object('Late', { json: t.json, team: t.nullable(t.row('teams')) }),
    writes: ['teams'],
  },
  ({ how }, db) => db.teams.add({ title: how }),
  ({ teams }, { args }) => lateMistakes[args.how](teams),
);

const account = { name: t.string, email: t.string, teamId: t.optional(t.id) };

export const signUp = mutation(
  { args: account, returns: t.id, writes: ['teams', 'users'], permission: [], rows: 'all' },
  (user, db) => db.users.add(user),
  ({ users }) => users[0].id,
);

export const invite = mutation(
  { args: { guests: t.list(t.input('Guest', account)) }, returns: t.int, writes: ['users'], permission: [] },
  ({ guests }, db) => guests.forEach(db.users.add),
  ({ users }) => users.length,
);

export const leave = mutation(
  {
    args: { email: t.string, name: t.string },
    returns: t.id,
    writes: ['users'],
    permission: [],
    rows: 'all',
  },
  async ({ email, name }, db) => {
    const [user] = await db.users.find({ filter: { email: { eq: email } } });
    db.users.remove(user.id, { expected: { ...user, name } });
  },
  ({ users }) => users[0].id,
);

export const named = query({ args: { name: t.nullable(t.string) }, returns: t.int }, ({ name }, db) =>
  db.employees.count({ id: { lte: 2 }, ...(name !== null && { name: { eq: name } }) }),
);
