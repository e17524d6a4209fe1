import { afterAll, beforeAll, expect, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { useCluster } from '../../support/cluster.js';
import { type TestGateway, startGateway } from '../../support/gateway.js';

/* Rows that are older than a reference or a unique field, and contradict it. The tests build on each other. */

const id = { name: 'id', type: 'unsigned' };
const title = { name: 'title', type: 'string' };
const declare = (rules: { unique?: boolean; references?: string }) => ({
  departments: { fields: [id, { ...title, unique: rules.unique ?? false }] },
  employees: {
    fields: [
      id,
      title,
      {
        name: 'department_id',
        type: 'unsigned',
        is_nullable: true,
        ...(rules.references && { references: rules.references }),
      },
    ],
  },
});
const cluster = useCluster({
  adjust: (config) => {
    Object(config['roles_cfg'])['roles.records'].spaces = declare({});
  },
});
let gateway: TestGateway;

/** Departments 1 to 6, with two repeated titles; employees 1 to 12 without a department, and two with one. */
const insertRows = `
  for i, title in ipairs({'Research', 'Sales', 'Sales', 'Sales', 'Tax', 'Tax'}) do box.space.departments:insert({i, title}) end
  for i = 1, 12 do box.space.employees:insert({i, 'A', 99}) end
  box.space.employees:insert({13, 'A', 1})
  box.space.employees:insert({14, 'A'})
`;

beforeAll(async () => {
  await cluster().evaluate(await cluster().waitForLeader(), insertRows);
  await cluster().reconfigure((config) => {
    Object(config['roles_cfg'])['roles.records'].spaces = declare({
      unique: true,
      references: 'departments',
    });
  });
  await cluster().killAll('SIGTERM');
  await cluster().restart(...cluster().names);
  gateway = await startGateway(cluster());
});
afterAll(() => gateway?.stop());

const problems = async (): Promise<unknown> => {
  const reply = await cluster().call(await cluster().waitForLeader(), 'replicaset.status');
  return Object(reply)['declaration_problems'];
};
const waitForProblems = async (count: number): Promise<unknown> =>
  waitFor(`there are ${count} problems`, async () => {
    const found = (await problems()) ?? [];
    return Array.isArray(found) && found.length === count && found;
  });
const mutate = (name: string, input: object): Promise<unknown> => {
  const type = `${name[0]?.toUpperCase()}${name.slice(1)}Input`;
  return gateway.ask(`mutation ($input: ${type}!) { ${name}(input: $input) { bookmark } }`, { input });
};

test('the leader reports the rows by their ids, without a value', async () => {
  expect(await waitForProblems(2)).toEqual([
    {
      space: 'departments',
      path: 'spaces.departments.fields[1]',
      message: 'title is unique, but rows 2, 3 and 4 have equal values; so do rows 5 and 6',
    },
    {
      space: 'employees',
      path: 'spaces.employees.fields[2]',
      message:
        'department_id of rows 1, 2, 3, 4, 5, 6, 7, 8, 9, 10 and 2 more refers to no row of departments',
    },
  ]);
});

/** Replaces the declaration during a pass over the spaces, as a reload does. Returns the number of problems right after that pass. */
const interruptPass = `
  local schema = require('records.schema.schema')
  local spaces, vinyl_writes = require('records.catalog.spaces'), require('records.write.vinyl_writes')
  local parsed, ensure = spaces.parsed, vinyl_writes.ensure
  local fiber = require('fiber')
  local own_id = fiber.id()
  vinyl_writes.ensure = function()
    if fiber.id() == own_id then spaces.parsed = table.copy(parsed) end
  end
  schema.ensure({}, {}, function() end)
  spaces.parsed, vinyl_writes.ensure = parsed, ensure
  return #schema.problems()
`;

test('a reload during the check of the rows does not make the problems disappear', async () => {
  expect(await cluster().evaluate(await cluster().waitForLeader(), interruptPass)).toBe(2);
});

test('the rules hold for every new write and for all other rows', async () => {
  for (const [name, input, extensions] of [
    ['removeDepartment', { id: 1 }, { code: 'DEPARTMENT_IN_USE' }],
    ['addEmployee', { title: 'B', departmentId: 98 }, { code: 'DEPARTMENT_NOT_FOUND', id: '98' }],
    ['updateEmployee', { id: 14, departmentId: 99 }, { code: 'DEPARTMENT_NOT_FOUND', id: '99' }],
    ['addDepartment', { title: 'Research' }, { code: 'DEPARTMENT_EXISTS', id: '1' }],
    ['addDepartment', { title: 'Sales' }, { code: 'DEPARTMENT_EXISTS', id: '2' }],
    ['updateDepartment', { id: 1, title: 'Sales' }, { code: 'DEPARTMENT_EXISTS', id: '2' }],
  ] as const) {
    await expect(mutate(name, input)).rejects.toMatchObject({ extensions });
  }
});

test('of several clients that add the same title at once, one succeeds, also without the unique index', async () => {
  const attempts = Array.from({ length: 20 }, () => mutate('addDepartment', { title: 'Legal' }));
  const results = await Promise.allSettled(attempts);
  expect(results.filter(({ status }) => status === 'fulfilled')).toHaveLength(1);
});

test('such a row can be changed, with its old value too', async () => {
  await mutate('updateEmployee', { id: 1, title: 'B' });
  await mutate('updateEmployee', { id: 1, title: 'C', departmentId: 99 });
  await mutate('updateDepartment', { id: 2, title: 'Sales' });
});

test('the next leader reports them, too; when they are corrected, the problems end without a restart', async () => {
  const leader = await cluster().waitForLeader();
  await cluster().kill(leader);
  await cluster().restart(leader);
  await waitForProblems(2);
  await mutate('addDepartment', { id: 99, title: 'Support' });
  expect(await waitForProblems(1)).toMatchObject([{ space: 'departments' }]);
  await mutate('updateDepartment', { id: 3, title: 'Sales, north' });
  for (const repeated of [4, 6]) await mutate('removeDepartment', { id: repeated });
  await waitFor('there are no problems', async () => (await problems()) === undefined);
  const indexes = 'return box.space.departments.index.title_unique.unique';
  expect(await cluster().evaluate(await cluster().waitForLeader(), indexes)).toBe(true);
});
