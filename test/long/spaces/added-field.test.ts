// @module-tag tarantool-2: that version changes a format in another way.
import { afterAll, beforeAll, expect, test } from 'vitest';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { useCluster } from '../../support/cluster.js';
import { type TestGateway, startGateway } from '../../support/gateway.js';

const departments = {
  fields: [
    { name: 'id', type: 'unsigned' },
    { name: 'title', type: 'string' },
  ],
  rows: [[1, 'Research']],
};

/* Fields are added to a cluster with data, beside a gateway with the former file. The tests build on each other. */

const cluster = useCluster({
  adjust: (config) => {
    Object(config['roles_cfg'])['roles.records'].spaces.departments = departments;
  },
});
/** Of the version before, and with the new fields. */
let old: TestGateway;
let gateway: TestGateway;
let first: string;
let second: string;
let third: string;

beforeAll(async () => {
  old = await startGateway(cluster());
  first = await cluster().waitForLeader();
  [second = '', third = ''] = cluster().names.filter((name) => name !== first);
  await cluster().reconfigure((config) => {
    const { spaces } = Object(config['roles_cfg'])['roles.records'];
    spaces.departments = departments;
    spaces.employees.fields.push(
      { name: 'email', type: 'string', is_nullable: true, unique: true },
      { name: 'level', type: 'unsigned', default: 3, index: true },
      { name: 'team', type: 'string', default: 'none' },
      { name: 'badge', type: 'uuid', is_nullable: true },
      { name: 'department_id', type: 'unsigned', is_nullable: true, references: 'departments' },
    );
  });
  gateway = await startGateway(cluster());
});
afterAll(() => Promise.all([old?.stop(), gateway?.stop()]));

async function restart(name: string): Promise<void> {
  await cluster().kill(name, 'SIGTERM');
  await cluster().restart(name);
  await waitFor(`${name} replicates`, async () => {
    const { replication } = await cluster().status(name);
    return replication.length === 2 && replication.every(({ upstream }) => upstream?.status === 'follow');
  });
}

/** Resolves when both gateways send requests to that node. */
async function transferTo(to: string): Promise<void> {
  await waitFor(`${to} leads`, async () => {
    await old
      .ask('mutation ($to: String!) { transferLeadership(to: $to) { term } }', { to })
      .catch(() => null);
    const views = [old, gateway].map((each) => each.ask('{ topology { leader { name } } }'));
    return (await Promise.all(views)).every((view) => Object(view).topology.leader?.name === to);
  });
}

const fields = 'id name email level team badge';
const employees = async (variables: object = {}): Promise<unknown> => {
  const query = `query ($filter: EmployeeFilter, $orderBy: EmployeeOrder) {
    employees(filter: $filter, orderBy: $orderBy) { nodes { ${fields} } }
  }`;
  return Object(await gateway.ask(query, variables)).employees.nodes;
};
const update = (input: object): Promise<unknown> =>
  gateway.ask(
    `mutation ($input: UpdateEmployeeInput!) { updateEmployee(input: $input) { employee { ${fields} } } }`,
    {
      input,
    },
  );

const john = { id: '1', name: 'John Doe', email: null, level: 3, team: 'none', badge: null };
const jane = { id: '2', name: 'Jane Smith', email: null, level: 3, team: 'none', badge: null };
const email = 'jane@example.org';
const badge = '6a8f5a1e-52a4-4f8b-a0a1-d80c9f7b1234';
const roe = { ...jane, name: 'Jane Roe', email, level: 2, badge };
const ada = { ...john, id: '3', name: 'Ada' };
const outdated = { codes: ['NODE_OUTDATED'] };

test('before the release, a leader that has restarted with the file refuses a request with its fields, and serves all others', async () => {
  await restart(second);
  await transferTo(second);
  await expect(update({ id: 1, email: 'john@example.org' })).rejects.toMatchObject(outdated);
  await expect(update({ id: 1, name: 'X', expected: { level: 3 } })).rejects.toMatchObject(outdated);
  await expect(employees({ filter: { email: { isNull: true } } })).rejects.toMatchObject(outdated);
  await expect(employees({ orderBy: { field: 'LEVEL' } })).rejects.toMatchObject(outdated);
  expect(await employees()).toEqual([john, jane]);
  expect(await update({ id: 1, name: 'John Doe' })).toEqual({ updateEmployee: { employee: john } });
});

test('the leader adds the released fields: they are stored, filtered, ordered and unique', async () => {
  await cluster().storeDeclaration();
  await waitForSchema(cluster());
  await waitFor('the fields are there', () => employees({ orderBy: { field: 'LEVEL' } }).catch(() => null));
  // Rows that are older than the fields have their defaults, in filters and orders, too.
  expect(await employees({ filter: { level: { eq: 3 }, team: { eq: 'none' } } })).toEqual([john, jane]);

  expect(await update({ id: 2, email, level: 2, badge, departmentId: 1 })).toMatchObject({
    updateEmployee: { employee: { email } },
  });
  await expect(update({ id: 1, email })).rejects.toMatchObject({
    extensions: { code: 'EMPLOYEE_EXISTS', field: 'input.email', id: '2' },
  });
  const changed = { ...jane, email, level: 2, badge };
  expect(await employees({ filter: { email: { eq: email } } })).toEqual([changed]);
  expect(await employees({ orderBy: { field: 'LEVEL' } })).toEqual([changed, john]);
  expect(await employees({ orderBy: { field: 'EMAIL', direction: 'DESC' } })).toEqual([changed, john]);
});

test('a leader with the old file serves the new gateway, and keeps the fields for the old', async () => {
  await transferTo(third);
  expect(await update({ id: 2, email })).toMatchObject({ updateEmployee: { employee: { email } } });
  const removed = old.ask('mutation { removeDepartment(input: {id: 1}) { department { id } } }');
  await expect(removed).rejects.toMatchObject({ codes: ['DEPARTMENT_IN_USE'] });
  await old.ask('mutation { updateEmployee(input: {id: 2, name: "Jane Roe"}) { employee { id } } }');
  await old.ask(
    'mutation { addEmployee(input: {name: "Ada", position: "Analyst", salary: 1}) { employee { id } } }',
  );
  expect(await employees()).toEqual([john, roe, ada]);
});

test('after the last restart all rows are complete', async () => {
  await restart(first);
  await transferTo(first);
  await restart(third);
  await waitFor('the new row has its place in the order', async () => {
    const found = await employees({ orderBy: { field: 'LEVEL' } });
    return JSON.stringify(found) === JSON.stringify([roe, john, ada]);
  });
});
