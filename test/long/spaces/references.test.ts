import { afterAll, beforeAll, expect, test } from 'vitest';
import { GraphQLClient } from '../../../tools/testkit/graphql-client.js';
import { SeededRandom } from '../../../tools/testkit/random.js';
import { repeatUntilAborted } from '../../../tools/testkit/repeat-until-aborted.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { useCluster } from '../../support/cluster.js';
import { type TestGateway, startGateway } from '../../support/gateway.js';

const cluster = useCluster({
  adjust: (config) => {
    const { spaces } = Object(config['roles_cfg'])['roles.records'];
    spaces.departments = {
      fields: [
        { name: 'id', type: 'unsigned' },
        { name: 'title', type: 'string' },
      ],
    };
    spaces.employees.fields.push({
      name: 'department_id',
      type: 'unsigned',
      is_nullable: true,
      references: 'departments',
    });
  },
});
let gateway: TestGateway;
let client: GraphQLClient;
beforeAll(async () => {
  gateway = await startGateway(cluster());
  client = new GraphQLClient(gateway.url);
});
afterAll(() => gateway?.stop());

const random = new SeededRandom(16);
const departmentCount = 12;
const anyDepartment = (): string => String(random.between(1, departmentCount));

/** As the clients were told: the department of each employee, and the departments that exist. */
const employees = new Map<string, string | null>([
  ['1', null],
  ['2', null],
]);
const departments = new Set<string>();
/** How many mutations had each outcome. */
const outcomes = new Map<string, number>();

/** Resolves to the id of the row, or null if the data did not allow it. Every other refusal is a failure of the test. */
async function mutate(
  operation: 'add' | 'update' | 'remove',
  type: string,
  input: object,
): Promise<string | null> {
  const name = `${operation}${type}`;
  const row = type.toLowerCase();
  const query = `mutation ($input: ${name[0]?.toUpperCase()}${name.slice(1)}Input!) { ${name}(input: $input) { ${row} { id } } }`;
  const result = await client.ask({ query, variables: { input } });
  const outcome = result.kind === 'refused' ? result.code : result.kind;
  outcomes.set(`${name}: ${outcome}`, (outcomes.get(`${name}: ${outcome}`) ?? 0) + 1);
  return result.kind === 'data' ? Object(result.data[name])[row].id : null;
}

/** Adds an employee to a department, moves it to another one, and mostly removes it, so that departments become empty. */
async function employ(): Promise<void> {
  const first = anyDepartment();
  const input = { name: 'A', position: 'B', salary: 1, departmentId: first };
  const id = await mutate('add', 'Employee', input);
  if (id === null) return;
  employees.set(id, first);
  const second = anyDepartment();
  if ((await mutate('update', 'Employee', { id, departmentId: second })) !== null) employees.set(id, second);
  // If an employee stayed in every department, no department could be removed any more.
  const stays = random.next() < 0.01 && Number(employees.get(id)) <= departmentCount / 2;
  if (!stays && (await mutate('remove', 'Employee', { id })) !== null) employees.delete(id);
}

/** Adds or removes one department, which no other client does. */
async function reorganize(id: string): Promise<void> {
  if (!departments.has(id)) {
    if ((await mutate('add', 'Department', { id, title: 'D' })) !== null) departments.add(id);
  } else if ((await mutate('remove', 'Department', { id })) !== null) {
    departments.delete(id);
  }
}

const removals = (): number => outcomes.get('removeDepartment: data') ?? 0;

async function waitForRemovals(): Promise<void> {
  const before = removals();
  await waitFor('departments are removed', () => removals() > before + 5);
}

const rows = `
  local found = {employees = {}, departments = {}}
  for _, row in box.space.employees:pairs() do
      table.insert(found.employees, {tostring(row.id), row[5] ~= nil and tostring(row[5]) or box.NULL})
  end
  for _, row in box.space.departments:pairs() do table.insert(found.departments, tostring(row.id)) end
  return found
`;

test('no employee refers to a removed department, and no acknowledged write is lost, while leaders are killed', async () => {
  const stopping = new AbortController();
  const working = Promise.all([
    ...Array.from({ length: 8 }, () => repeatUntilAborted(stopping.signal, 0, employ)),
    ...Array.from({ length: departmentCount }, (_, index) =>
      repeatUntilAborted(stopping.signal, 0, () => reorganize(String(index + 1))),
    ),
  ]);
  for (let round = 0; round < 2; round += 1) {
    await waitForRemovals();
    const leader = await cluster().waitForLeader();
    await cluster().kill(leader);
    await cluster().waitForLeader({ not: leader });
    await waitForRemovals();
    await cluster().restart(leader);
    await waitFor(`${leader} replicates`, async () => {
      const { replication } = await cluster().status(leader);
      return replication.length === 2 && replication.every(({ upstream }) => upstream?.status === 'follow');
    });
  }
  stopping.abort();
  await working;

  expect([...outcomes.keys()].toSorted()).toEqual([
    'addDepartment: data',
    'addEmployee: DEPARTMENT_NOT_FOUND',
    'addEmployee: data',
    'removeDepartment: DEPARTMENT_IN_USE',
    'removeDepartment: data',
    'removeEmployee: data',
    'updateEmployee: DEPARTMENT_NOT_FOUND',
    'updateEmployee: data',
  ]);
  const expected = {
    employees: [...employees].toSorted(([a], [b]) => Number(a) - Number(b)),
    departments: [...departments].toSorted((a, b) => Number(a) - Number(b)),
  };
  const leader = await cluster().waitForLeader();
  expect(await cluster().evaluate(leader, rows)).toEqual(expected);
  const used = new Set([...employees.values()].filter((id) => id !== null));
  expect([...used].filter((id) => !departments.has(id))).toEqual([]);
});
