import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { writeOperations } from '../../../tools/testkit/private-config.js';
import { download, linesOf, upload } from '../../cluster/import-export/imports.js';
import { startWithTokens, type Caller, type GatewayWithTokens } from '../../support/callers.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { insertRows } from '../../support/insert-rows.js';
import { probeSource, TaskProbe } from '../../support/task-probe.js';
import { buildOperations, runScript, type Script, type ScriptOptions } from './own-writes/scripts.js';

/* Derived fields in custom code, tasks and files, on one node. own-writes/shards.test.ts has shards. */

const id = { name: 'id', type: 'unsigned' };
const isCaller = { login: { claim: 'sub' } };
const spaces = {
  teams: {
    fields: [
      id,
      { name: 'title', type: 'string', unique: true },
      { name: 'budget', type: 'unsigned', permission: 'budgets:read' },
    ],
    derived: { size: { count: 'workers' } },
  },
  workers: {
    fields: [
      id,
      { name: 'login', type: 'string', unique: true },
      { name: 'team_id', type: 'unsigned', is_nullable: true, references: 'teams' },
      { name: 'boss_id', type: 'unsigned', is_nullable: true, references: 'workers', tree: true },
      { name: 'pay', type: 'unsigned', read: { or: [isCaller, { ancestors: isCaller }] } },
    ],
    derived: {
      team_title: { from: 'team.title' },
      team_budget: { from: 'team.budget' },
      yearly: { multiply: ['pay', 12] },
      below: { count: 'descendants' },
    },
  },
  fees: {
    fields: [
      id,
      { name: 'worker_id', type: 'unsigned', is_nullable: true, references: 'workers' },
      { name: 'amount', type: 'decimal', is_nullable: true },
      { name: 'units', type: 'integer' },
      { name: 'rate', type: 'double', default: 0.1 },
      { name: 'extra', type: 'map', is_nullable: true },
    ],
    derived: {
      yearly: { multiply: ['amount', 12] },
      net: { subtract: ['yearly', 'units', '0.125'] },
      square: { multiply: ['units', 'units'] },
      rough: { add: ['rate', 'amount'] },
      floor: { from: 'extra.room.floor', type: 'integer' },
      tip: { from: 'extra.tip', type: 'decimal' },
      paid_at: { from: 'extra.at', type: 'datetime' },
      team_title: { from: 'worker.team.title' },
      pay: { from: 'worker.pay' },
      below: { from: 'worker.below' },
    },
  },
  badges: {
    fields: [
      id,
      { name: 'worker_id', type: 'unsigned', references: 'workers', unique: true, inverse_row: 'badge' },
    ],
  },
};
const operations = `${buildOperations(spaces)}
${probeSource}
export const anyWorker = mutation({ ...declaration, returns: t.row('workers'), rows: 'all' }, run);
const each = { space: 'workers', derived: ['teamBudget'] };
const tasks = {
  copyBudget: task({ as: 'task', each, writes }, async ({ row }, db, attempt) => {
    await probe('copyBudget', row, attempt);
    db.workers.update(row.id, { pay: row.teamBudget });
  }),
  spend: task({ as: 'task', each, writes, isolation: 'none' }, ({ row }, db) => db.teams.update(row.teamId, { budget: row.teamBudget - 1 })),
};
export const { copyBudget, spend } = tasks;
export const start = mutation({ args: { name: t.string }, returns: t.boolean, writes: [], permission: [] }, ({ name }, db) => {
  tasks[name].enqueue(db, {});
  return true;
});
export const onTeam = task({ on: { space: 'teams', kinds: ['UPDATED'] } }, ({ after }, _db, attempt) => probe('onTeam', after, attempt));`;

const cluster = useCluster({ names: ['a1'], adjust: withSettings({ spaces }) });
let gateway: GatewayWithTokens;
let ann: Caller;
let bob: Caller;
let bobWithBudgets: Caller;
let probe = TaskProbe.install();

type OwnScript = Script<keyof typeof spaces>;
const run = (script: OwnScript, options?: ScriptOptions) => runScript(bobWithBudgets, script, options);
const setBudget = (budget: number) => run((db) => db.teams.update(1, { budget }));
const readColumn = (space: keyof typeof spaces, name: string) =>
  runScript<keyof typeof spaces>(ann, async (db) => (await db[space].find()).map((row) => row[name]));

beforeAll(async () => {
  await writeOperations(cluster().definition.path, operations);
  gateway = await startWithTokens(cluster());
  [ann, bob] = await Promise.all([gateway.as({ sub: 'ann' }, 'budgets:read'), gateway.as({ sub: 'bob' })]);
  bobWithBudgets = await gateway.as({ sub: 'bob' }, 'budgets:read');
});
afterAll(() => gateway?.stop());

beforeEach(async () => {
  probe = TaskProbe.install();
  await cluster().evaluate(
    'a1',
    `box.begin()
     for _, row in ipairs({{1, 'Sales', 100}, {2, 'Labs', 200}}) do box.space.teams:replace(row) end
     for _, row in ipairs({{1, 'ann', 1, box.NULL, 9}, {2, 'bob', 2, 1, 7}, {3, 'cid', 1, 2, 5}, {4, 'dan', 2, 1, 6}}) do
       box.space.workers:replace(row)
     end
     box.space.badges:replace({1, 3})
     require('replicaset.leadership').commit()`,
  );
});

describe.each(['serializable', 'unisolated'])('%s code', (mutation) => {
  test('gets the derived fields that it asks for, under the rules of its caller', async () => {
    const result = await run(
      ({ workers }) =>
        Promise.all([
          workers.get(1, { derived: ['teamBudget', 'yearly'] }),
          workers.find({ derived: ['yearly'], offset: 2, first: 1 }),
        ]),
      { mutation },
    );
    expect(result).toEqual([
      { id: 1, login: 'ann', teamId: 1, bossId: null, pay: null, teamBudget: 100, yearly: null },
      [{ id: 3, login: 'cid', teamId: 1, bossId: 2, pay: 5, yearly: '60' }],
    ]);
  });

  test.each([
    [{ orderBy: 'teamTitle' }, [2, 4, 1, 3]],
    [{ orderBy: 'pay' }, [1, 4, 3, 2]],
    [{ orderBy: 'yearly', descending: true }, [2, 3, 4, 1]],
    [{ orderBy: 'below', thenBy: [{ field: 'pay' }] }, [4, 3, 2, 1]],
    [{ filter: { teamTitle: { eq: 'Labs' } } }, [2, 4]],
    [{ filter: { ancestors: { login: { eq: 'ann' } } } }, [2, 3, 4]],
    [{ filter: { descendants: { badge: {} } } }, [1, 2]],
  ])('reads the pages of %j', async (options, expected) => {
    const readPages: OwnScript = async ({ workers }) => {
      const ids = [];
      let [row] = await workers.find({ ...options, first: 1 });
      while (row !== undefined) {
        ids.push(row.id);
        [row] = await workers.find({ ...options, first: 1, after: row });
      }
      return ids;
    };
    expect(await run(readPages, { mutation })).toEqual(expected);
  });

  test('aggregates the values that its caller sees', async () => {
    const options = { by: ['teamTitle'], sum: ['pay', 'yearly'], max: ['pay'], orderBy: { sum: 'pay' } };
    expect(await run((db) => db.workers.groups(options), { mutation })).toEqual([
      { by: { teamTitle: 'Sales' }, count: 2, sum: { pay: '5', yearly: '60' }, max: { pay: 5 } },
      { by: { teamTitle: 'Labs' }, count: 2, sum: { pay: '7', yearly: '84' }, max: { pay: 7 } },
    ]);
  });

  test('sees its own writes in derived and masked values', async () => {
    const result = await run(
      async ({ teams, workers }) => {
        await teams.update(1, { title: 'Art' });
        const renamed = [
          await workers.get(3, { derived: ['teamTitle'] }),
          await workers.count({ teamTitle: { eq: 'Art' } }),
        ];
        await workers.update(4, { bossId: 3, teamId: 1 });
        return [...renamed, await teams.find({ orderBy: 'size' }), await workers.groups({ sum: ['pay'] })];
      },
      { mutation },
    );
    expect(result).toMatchObject([
      { teamTitle: 'Art' },
      2,
      [{ size: 1 }, { size: 3 }],
      [{ sum: { pay: '18' } }],
    ]);
  });
});

test.each<[string, number, OwnScript]>([
  ['get', 2, (db) => db.workers.get(3, { derived: ['teamBudget'] })],
  ['find', 2, (db) => db.workers.find({ derived: ['teamBudget'] })],
  ['count', 2, (db) => db.workers.count({ teamBudget: { eq: 100 } })],
  ['groups', 2, (db) => db.workers.groups({ sum: ['teamBudget'] })],
  ['get of another value', 1, (db) => db.workers.get(3, { derived: ['teamTitle'] })],
])('if a related row changes after %s, serializable code has %i runs', async (_name, expected, read) => {
  let runs = 0;
  const result = await run(async (db) => {
    await read(db);
    await setBudget(101);
    await db.badges.update(1, { workerId: 4 });
    runs += 1;
    return runs;
  });
  expect(result).toBe(expected);
});

const unread = /is a derived field of \w+, which is computed only on request/;
const unwritable = /below is a derived field of workers, which is never stored/;
const derived = ['below'];

test.each<[string, RegExp, OwnScript]>([
  [
    'a field that was not asked for',
    unread,
    async (db) => (await db.workers.get(1, { derived }))?.['yearly'],
  ],
  ['an unknown field', /pay is not a known derived field/, (db) => db.workers.find({ derived: ['pay'] })],
  [
    'a cursor without its value',
    /after lacks below/,
    (db) => db.workers.find({ orderBy: 'below', after: { id: 1 } }),
  ],
  ['a new row', unwritable, (db) => db.workers.add({ login: 'eve', pay: 1, below: 0 })],
  ['an increment', unwritable, (db) => db.workers.update(3, {}, { increment: { below: 1 } })],
  [
    'a changed copy',
    unwritable,
    async ({ workers }) => workers.update(3, { ...(await workers.get(3, { derived })), below: 1 }),
  ],
  [
    'an expected value',
    unwritable,
    async ({ workers }) => workers.update(3, {}, { expected: await workers.get(3, { derived }) }),
  ],
])('%s is refused with the reason', async (_name, message, script) => {
  let result: Promise<unknown> | undefined;
  await run((db) => (result = Promise.resolve(db).then(script)));
  await expect(result).rejects.toThrow(message);
});

test('a copy of a row is written without its derived values', async () => {
  await run(async ({ workers }) => workers.update(3, { ...(await workers.get(3, { derived })), pay: 1 }));
  expect(await readColumn('workers', 'pay')).toEqual([9, 7, 1, 6]);
});

test.each<[string, object, OwnScript]>([
  [
    'has only what its caller can see',
    { teamTitle: 'Sales', yearly: null },
    (db) => db.workers.get(1, { derived: ['yearly'] }),
  ],
  [
    'reveals no value that the code withholds',
    { teamTitle: null, yearly: '60' },
    async (db) => ({ ...(await db.workers.get(3)), teamId: null }),
  ],
])('a returned row %s, also in a retry', async (_name, expected, script) => {
  const options = { mutation: 'anyWorker', selection: '{ teamTitle yearly }', key: crypto.randomUUID() };
  expect([await run(script, options), await run(script, options)]).toEqual([expected, expected]);
});

test.each([
  [2, [{ login: 'ann' }, { login: 'bob' }]],
  [null, []],
  [4, []],
])('the ancestors of a row returned with the parent %s reveal no withheld parent', async (bossId, nodes) => {
  const options = { mutation: 'anyWorker', selection: '{ ancestors { totalCount nodes { login } } }' };
  const result = await run(async (db) => ({ ...(await db.workers.get(3)), bossId }), options);
  expect(result).toEqual({ ancestors: { totalCount: nodes.length, nodes } });
});

test.each([
  {
    amount: '1.50',
    units: 3,
    workerId: 2,
    extra: { room: { floor: 4 }, tip: '0.50', at: '2026-01-31T12:00:00+01:00' },
  },
  {
    amount: '-0.001',
    units: 2 ** 31 - 1,
    workerId: 1,
    extra: { room: { floor: 2 ** 31 - 1 }, tip: 1.5, at: 'soon' },
  },
  { amount: '0.00', units: -1, extra: { room: { floor: '4' }, tip: 'none', at: {} } },
  { units: 0 },
  { amount: '1e-34', units: 100 },
])('a removal returns the derived values that the row had: %j', async (fee) => {
  const feeId = Number(await run((db) => db.fees.add(fee)));
  const selection = '{ yearly net square rough floor tip paidAt teamTitle pay below }';
  const { data } = await bob.post(`{ fee(id: ${feeId}) ${selection} }`);
  const removal = await bob.post(`mutation { removeFee(input: { id: ${feeId} }) { fee ${selection} } }`);
  expect(removal).toEqual({ data: { removeFee: data } });
});

test.each([
  [2, '60'],
  [1, null],
])('a row below %i that code has removed has the derived value %s', async (bossId, yearly) => {
  const options = { mutation: 'anyWorker', selection: '{ yearly below }' };
  const result = await run(async ({ workers }) => {
    const workerId = await workers.add({ login: 'eve', pay: 5, bossId });
    const worker = await workers.get(workerId);
    await workers.remove(workerId);
    return worker;
  }, options);
  expect(result).toEqual({ yearly, below: null });
});

describe('a task', () => {
  test('runs again for each row whose derived value has changed', async () => {
    probe.behave = ({ name, input }) => name === 'copyBudget' && input['id'] === 1 && setBudget(101);
    await ann.post('mutation { start(name: "copyBudget") }');
    await expect.poll(() => readColumn('workers', 'pay'), { timeout: 10_000 }).toEqual([101, 200, 101, 200]);
    expect(probe.listCalls('copyBudget').filter(({ input }) => input['teamId'] === 2)).toHaveLength(2);
  });

  test('sees the writes for earlier rows in derived values', async () => {
    await ann.post('mutation { start(name: "spend") }');
    await expect.poll(() => readColumn('teams', 'budget'), { timeout: 10_000 }).toEqual([98, 198]);
  });

  test('gets no derived value with a change', async () => {
    await setBudget(1);
    const [call] = await probe.waitForCalls('onTeam', 1);
    expect(() => call?.input['size']).toThrow(unread);
  });
});

describe('an export', () => {
  test('has only the derived fields that it names, as the caller sees them', async () => {
    expect(await download(bob, 'workers.csv')).toContain('id,login,teamId,bossId,pay\r\n');
    const file = await download(bob, 'workers.csv?columns=team_title,pay,yearly&filter={"below":{"gt":0}}');
    expect(linesOf(file)).toEqual(['Sales,#HIDDEN,', 'Labs,7,84']);
  });

  test.each(['columns=teamBudget', 'filter={"teamBudget":{"gt":1}}', 'order-by={"field":"TEAM_BUDGET"}'])(
    'with %s needs the permission of the related field',
    async (option) => expect(await download(bob, `workers.csv?${option}`)).toMatch(/FORBIDDEN/),
  );

  test.each(['csv', 'jsonl', 'xlsx'])('as %s is imported without its derived columns', async (format) => {
    const { headers } = ann;
    const toUrl = (route: string) => ann.url.replace('graphql', `${route}/workers.${format}`);
    const file = await fetch(`${toUrl('export')}?columns=id,login,teamId,pay,teamTitle,yearly`, { headers });
    const body = await file.arrayBuffer();
    await run((db) => db.workers.update(3, { pay: 1 }));
    const response = await fetch(`${toUrl('import')}?upsert`, {
      method: 'POST',
      body,
      headers: { ...headers, 'content-type': file.headers.get('content-type') ?? '' },
    });
    const output = await response.text();
    expect(output).toMatch(/teamTitle\W+is skipped: a derived field is never stored/);
    expect(await readColumn('workers', 'pay')).toEqual([9, 7, 5, 6]);
  });

  test('leaves other spellings of a derived column to the label', async () => {
    await upload(ann, 'workers.csv?upsert', 'id,login,pay,team.title\n3,cid,5,Labs');
    expect(await readColumn('workers', 'teamId')).toEqual([1, 2, 2, 2]);
  });

  test('continues a derived or masked order on its next page', async () => {
    await insertRows(cluster(), {
      space: 'workers',
      first: 5,
      last: 1200,
      row: `{id, 'w' .. id, 1, 1 + id % 2, 2000 - id}`,
    });
    const added = Array.from({ length: 1196 }, (_, index) => index + 5);
    const hidden = added.filter((number) => number % 2 === 0);
    const visible = added.filter((number) => number % 2 === 1);
    for (const field of ['PAY', 'YEARLY']) {
      const file = await download(bob, `workers.csv?columns=id&order-by={"field":"${field}"}`);
      expect(linesOf(file).map(Number)).toEqual([1, 4, ...hidden, 3, 2, ...visible.toReversed()]);
    }
  });
});

describe('a value that overflows', () => {
  beforeEach(async () => {
    const amount = '9'.repeat(37);
    await run((db) => db.fees.upsert({ id: 900, amount, units: 1 }));
    return () => run((db) => db.fees.remove(900));
  });

  test.each(['serializable', 'unisolated'])(
    'fails the read of %s code, which can catch that',
    async (mutation) => {
      const options = { derived: ['yearly'] };
      const readBoth: OwnScript = async ({ fees }) => {
        const outcomes = await Promise.allSettled([fees.get(900, options), fees.find(options)]);
        return outcomes.map(({ status }) => status);
      };
      expect(await run(readBoth, { mutation })).toEqual(['rejected', 'rejected']);
    },
  );

  test('fails an export with its own error', async () => {
    expect(await download(bob, 'fees.csv?columns=id,yearly')).toMatch(/LIMIT_EXCEEDED/);
  });
});
