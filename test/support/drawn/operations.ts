import { pascalCase, type Declaration, type Space } from './declaration.js';

/* The custom code of a drawn project. It decides nothing: it makes the calls that a test passes, and returns or stores what it sees. */

/** The options of each variant of a task with `each`. `OTHER` stands for the result of `getBypassedSpace`. */
const eachOptions = {
  AsCaller: `as: 'caller'`,
  Bypassing: `as: 'caller', rows: { all: [OTHER] }`,
  AsTask: `as: 'task'`,
  Untouched: `as: 'task', touch: false`,
};

export type EachVariant = keyof typeof eachOptions;

/** The space whose rules the bypassing operations of a space bypass. */
export function getBypassedSpace({ spaces }: Declaration, space: Space): Space {
  return spaces[(spaces.indexOf(space) + 1) % spaces.length] ?? space;
}

export function printOperations(declaration: Declaration): string {
  const names = declaration.spaces.map(({ name }) => name);
  return `
import { mutation, query, t, task } from 'employee-gateway';

const spaces = ${JSON.stringify(names)};
const writes = [...spaces, 'visits'];
const permission = [];
const plain = (value) => JSON.parse(JSON.stringify(value));

function makeCalls(db, calls, row) {
  for (const [space, method, ...args] of calls) db[space][method](...args.map((arg) => (arg === 'ROW' ? row.id : arg)));
  return true;
}
async function readAll(db) {
  const lists = await Promise.all(spaces.map(async (space) => [space, await db[space].find()]));
  return plain(Object.fromEntries(lists));
}
const find = async ({ space, options }, db) => plain(await db[space].find(options));
const enqueue = (kind) => (args, db) => {
  kind.enqueue(db, args);
  return true;
};

const findArgs = { space: t.string, options: t.json };
export const storedRows = query({ returns: t.json, permission, rows: 'all' }, (_args, db) => readAll(db));
export const findStored = query({ args: findArgs, returns: t.json, permission, rows: 'all' }, find);
export const findStoredIds = query(
  { args: { space: t.string, filters: t.json }, returns: t.json, permission, rows: 'all' },
  async ({ space, filters }, db) => {
    const lists = await Promise.all(filters.map((filter) => db[space].find({ filter })));
    return lists.map((rows) => rows.map(({ id }) => id));
  },
);
export const findVisible = query({ args: findArgs, returns: t.json, permission }, find);
export const makeWrites = mutation({ args: { calls: t.json }, returns: t.boolean, writes, permission }, ({ calls }, db) =>
  makeCalls(db, calls),
);
export const makeWritesBypassing = mutation(
  { args: { calls: t.json }, returns: t.boolean, writes, permission, rows: 'all' },
  ({ calls }, db) => makeCalls(db, calls),
);

const jobArgs = { run: t.int, calls: t.json };
const jobOptions = { args: jobArgs, as: 'caller', writes, retryForMs: 0 };
export const job = task(jobOptions, async ({ run, calls }, db) => {
  db.visits.add({ run, seen: await readAll(db) });
  makeCalls(db, calls);
});
export const relay = task(jobOptions, (args, db) => job.enqueue(db, args));
export const startJob = mutation({ args: jobArgs, returns: t.boolean, writes: [], permission }, enqueue(job));
export const startRelay = mutation({ args: jobArgs, returns: t.boolean, writes: [], permission }, enqueue(relay));
export const startJobBypassing = mutation(
  { args: jobArgs, returns: t.boolean, writes: [], permission, rows: 'all' },
  enqueue(job),
);

const eachArgs = (space, as) => ({ ...jobArgs, counted: t.optional(t.string), filter: as === 'caller' ? t.filter(space) : t.json });
const createEach = (space, options) =>
  task(
    {
      ...options,
      args: eachArgs(space, options.as),
      each: { space, filter: ({ filter }) => filter },
      writes,
      onDone: ({ args, done, failed }, db) => db.visits.add({ run: args.run, seen: { done, failed } }),
    },
    async ({ row, args }, db) => {
      const count = args.counted == null ? null : await db[args.counted].count();
      db.visits.add({ run: args.run, seen: { row: plain(row), count } });
      makeCalls(db, args.calls, row);
    },
  );
const createStart = (space, { as }, kind) =>
  mutation({ args: eachArgs(space, as), returns: t.boolean, writes: [], permission: space + ':write' }, enqueue(kind));
${declaration.spaces.map((space) => printSpaceOperations(declaration, space)).join('\n')}`;
}

function printSpaceOperations(declaration: Declaration, space: Space): string {
  const name = pascalCase(space.name);
  const other = `'${getBypassedSpace(declaration, space).name}'`;
  const tasks = Object.entries(eachOptions).map(([variant, text]) => {
    const options = `{ ${text.replace('OTHER', other)} }`;
    return `export const each${name}${variant} = createEach('${space.name}', ${options});
export const start${name}${variant} = createStart('${space.name}', ${options}, each${name}${variant});`;
  });
  return `${tasks.join('\n')}
export const count${name} = query(
  { args: { selection: t.input('${name}Selection', { filters: t.list(t.filter('${space.name}')) }) }, returns: t.int, permission },
  ({ selection }, db) => db.${space.name}.count({ and: selection.filters }),
);
export const write${name}Bypassing = mutation(
  { args: { calls: t.json }, returns: t.boolean, writes, permission, rows: { all: [${other}] } },
  ({ calls }, db) => makeCalls(db, calls),
);`;
}
