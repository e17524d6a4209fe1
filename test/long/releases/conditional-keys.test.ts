import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { callerOf } from '../../support/callers.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { startGateway } from '../../support/gateway.js';
import { insertRows } from '../../support/insert-rows.js';
import { patience, useProject } from './project.js';

/* The life of unique keys with a condition. Each test continues the one before. */

const isLive = { deleted_at: { is_null: true } };
const planFields = 'id:unsigned code:string deleted_at:unsigned? is_draft:boolean';
const plans = (where?: object, keys = {}) => ({
  plans: {
    ...(where && { unique: [{ fields: ['code'], where }] }),
    fields: fieldsOf(planFields, { is_draft: { default: false }, ...keys }),
  },
});
const rates = {
  unique: [{ fields: ['tenant'], where: { is_default: { eq: true } } }],
  fields: fieldsOf('id:unsigned tenant:string is_default:boolean', { is_default: { default: false } }),
};
const users = { fields: fieldsOf('id:unsigned email:string', { email: { unique: true } }) };

const { cluster, command, lua, plan, post, release, save, send } = useProject(
  { ...plans(), rates, users },
  { expectedErrors: /spaces\.plans/ },
);

const add = (input: string) => `mutation { addPlan(input: { ${input} }) { plan { id } } }`;
const update = (input: string) => `mutation { updatePlan(input: { ${input} }) { bookmark } }`;
const findCode = async (mutation: string) => (await post(mutation)).errors?.[0]?.extensions?.['code'] ?? 'OK';
const listProblems = () =>
  lua(`return require('records.declaration.problems').texts(require('records.schema.schema').problems())`);

test('violating rows prevent a release, but stay after a reload, and are reported until they are corrected', async () => {
  await lua(
    `for _, row in ipairs({{1, 'a'}, {2, 'a'}, {3, 'a', 5}, {4, 'b', 5}, {5, 'b', 5}}) do box.space.plans:insert(row) end`,
  );
  const { code, output } = await plan(plans(isLive));
  expect(code).toBe(1);
  expect(output).toContain('build the index code__deleted_at');
  expect(output).toMatch(/match its condition, but rows 1 and 2 have equal values; first correct/);

  await cluster().storeDeclaration();
  expect(await release(plans(isLive))).toContain('rows 1 and 2 have equal values');
  expect(await findCode(add('code: "a"'))).toBe('PLAN_EXISTS');
  expect(await findCode(update('id: 2, isDraft: true'))).toBe('OK');
  expect(await findCode(update('id: 2, deletedAt: 6'))).toBe('OK');
  await waitFor('the problem has ended', async () => JSON.stringify(await listProblems()) === '[]', patience);
});

test('of 64 clients that add or restore one code through a failover, one succeeds', async () => {
  await lua(`for id = 101, 132 do box.space.plans:insert({id, 'raced', id}) end`);
  const attempts = Array.from({ length: 32 }, (_, index) => [
    update(`id: ${101 + index}, deletedAt: null`),
    add('code: "raced"'),
  ]).flat();
  const leader = await cluster().waitForLeader();
  const responses = attempts.map(findCode);
  await Promise.race(responses);
  await cluster().kill(leader);
  const codes = await Promise.all([...responses, ...attempts.filter((_, index) => index % 2).map(findCode)]);
  await cluster().restart(leader);

  expect(codes.filter((code) => code !== 'PLAN_EXISTS')).toEqual(['OK']);
  const count = '{ plans(filter: { code: { eq: "raced" }, deletedAt: { isNull: true } }) { totalCount } }';
  expect(await send(count)).toEqual({ plans: { totalCount: 1 } });
});

/** Counts the rows that the searches for duplicates get from an index. */
const countExaminedRows = `
  local indexes = require('records.catalog.indexes')
  local select = indexes.select
  rawset(_G, 'examined', 0)
  rawset(_G, 'stop_counting', function() indexes.select = select return examined end)
  indexes.select = function(handle, ...)
    local rows = select(handle, ...)
    examined = examined + (handle.name:startswith('code__') and #rows or 0)
    return rows
  end`;

async function measure(mutation: string) {
  await lua(countExaminedRows);
  const code = await findCode(mutation);
  return { code, examined: await lua('return stop_counting()') };
}

test('a write does not examine the 100,000 deleted rows that share its code', async () => {
  await insertRows(cluster(), { space: 'plans', first: 1001, last: 101_000, row: `{id, 'old', id}` });
  expect(await measure(add('code: "old"'))).toEqual({ code: 'OK', examined: 1 });
  expect(await measure(add('code: "old"'))).toEqual({ code: 'PLAN_EXISTS', examined: 3 });
});

test('a release changes the condition under writes, and no duplicate gets in', async () => {
  const released = new AbortController();
  const codes = new Set<unknown>();
  const writer = (async () => {
    for (let round = 0; !released.signal.aborted; round += 1) {
      const pair = [add(`code: "new ${round}"`), add(`code: "new ${round}"`)];
      codes.add((await Promise.all(pair.map(findCode))).map(String).toSorted().join());
    }
  })();
  const output = await release(plans({ ...isLive, is_draft: { eq: false } })).finally(() => released.abort());
  await writer;

  expect(output).toContain('drop the index code__deleted_at');
  expect([...codes]).toEqual(['OK,PLAN_EXISTS']);
  expect(await findCode(add('code: "old", isDraft: true'))).toBe('OK');
  expect(await measure(add('code: "old"'))).toEqual({ code: 'PLAN_EXISTS', examined: 4 });
  // The large space has one mark for the key, and one for the default of is_draft.
  expect(await lua(`return #box.space._schema:get('records_verified_fields')[2]`)).toBe(2);
});

const declareUsers = (name: string, keys = {}) => ({
  users: {
    unique: [{ fields: ['email'], where: { [name]: { eq: 'active' } } }],
    fields: fieldsOf(`id:unsigned email:string ${name}:string`, { [name]: { default: 'active', ...keys } }),
  },
});
const addUser = (input: string) => findCode(`mutation { addUser(input: { ${input} }) { bookmark } }`);

test('a unique field becomes a key whose condition has a new field, which is then renamed', async () => {
  expect(await addUser('email: "Ann"')).toBe('OK');
  await release(declareUsers('state'));
  expect(await addUser('email: "Ann"')).toBe('USER_EXISTS');
  expect(await addUser('email: "Ann", state: "gone"')).toBe('OK');

  await release(declareUsers('status', { renamed_from: 'state' }));
  expect(await addUser('email: "Ann"')).toBe('USER_EXISTS');
  expect(await addUser('email: "ann"')).toBe('OK');
});

test.each([
  [{ lowercase: true }, /rows 1 and 5 have equal values with email in lower case/],
  [{ collation: 'unicode_ci' }, /rows 1 and 5 have equal values/],
])('plan finds the rows that %o makes equal', async (email, message) => {
  const status = { default: 'active', renamed_from: 'state' };
  const { output } = await plan({
    users: {
      unique: [{ fields: ['email'], where: { status: { eq: 'active' } } }],
      fields: fieldsOf('id:unsigned email:string status:string', { email, status }),
    },
  });
  await save({});
  expect(output).toMatch(message);
});

async function importRates(lines: string, options = '') {
  const path = join(cluster().directory, 'rates.csv');
  await writeFile(path, `id,tenant,isDefault\n${lines}`);
  return command(`import rates ${path} ${options}`.trim());
}

test('an import compares only the rows that match, with each other and with the stored rows', async () => {
  expect(await importRates('1,a,true\n2,a,false\n3,a,true')).toEqual({
    code: 1,
    output: expect.stringContaining('is also in line 2, and must be unique'),
  });
  expect(await importRates('1,a,true\n2,a,false\n3,a,false')).toMatchObject({ code: 0 });
  expect(await importRates('4,a,false\n5,a,true')).toEqual({
    code: 1,
    output: expect.stringContaining('is already taken by another row'),
  });
  expect(await importRates('1,a,false\n2,a,true', '--upsert')).toEqual({
    code: 1,
    output: expect.stringContaining('import the rows that free it first'),
  });
  expect(await send('{ rates { totalCount } }')).toEqual({ rates: { totalCount: 3 } });
});

test('undo restores a swap, but no duplicate', async () => {
  const setDefaults = (rows: string) =>
    send(`mutation { updateRates(input: { rates: [${rows}] }) { bookmark } }`);
  const readDefaults = () => send('{ rates(filter: { isDefault: { eq: true } }) { nodes { id } } }');
  await setDefaults('{ id: 1, isDefault: false }, { id: 2, isDefault: true }');
  expect(await command('undo rates --since 1h --operation updateRates --apply')).toMatchObject({ code: 0 });
  expect(await readDefaults()).toEqual({ rates: { nodes: [{ id: '1' }] } });

  await send('mutation { removeRate(input: { id: 1 }) { bookmark } }');
  await setDefaults('{ id: 3, isDefault: true }');
  const refused = await command('undo rates --since 1h --kind removed --apply');
  expect(refused.output).toContain('another row has the same tenant');
  expect(await readDefaults()).toEqual({ rates: { nodes: [{ id: '3' }] } });
});

const addRate = (id: number) => `mutation { addRate(input: { id: ${id}, tenant: "a" }) { bookmark } }`;

test('a gateway with the former file obeys a new key as soon as its index exists', async () => {
  const keys = [...rates.unique, { fields: ['tenant'], where: { id: { gte: 10 } } }];
  await save({ rates: { ...rates, unique: keys } });
  await cluster().killAll('SIGTERM');
  await cluster().restart(...cluster().names);
  await waitForSchema(cluster());
  const gateway = await startGateway(cluster());
  onTestFinished(() => gateway.stop());

  expect(await callerOf(gateway.url).codesOf(addRate(10))).toEqual([]);
  expect(await findCode(addRate(11))).toBe('RATE_EXISTS');
  expect(await findCode(addRate(9))).toBe('OK');
});
