import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { Row } from '../../../support/fakes/fake-records.js';
import { recordsWith, spaces } from '../departments.js';
import { type GatewayUnderTest, startGateway } from '../gateway-under-test.js';

const departments: readonly Row[] = [
  [1, 'Research', 2],
  [2, 'Sales', null],
];
const employees: readonly Row[] = [
  [1, 'John Doe', 5000, null, 1, null],
  [2, 'Jane Smith', 4000, 'jane@example.com', 1, 1],
  [3, 'Ada Lovelace', 6000, null, null, 1],
];

let gateway: GatewayUnderTest;
beforeEach(async () => {
  gateway = await startGateway({ spaces, rows: recordsWith(departments, employees) });
});
afterEach(() => gateway.stop());

const idsOf = (name: string) => [...gateway.replicaSet.records.space(name).rows.keys()];
const callsOf = (): readonly string[] => gateway.replicaSet.calls.map(({ request }) => request.op);

test('equal reads of two spaces do not share a result', async () => {
  const { body } = await gateway.post(`{
    employees { totalCount nodes { id } }
    departments { totalCount nodes { id } }
    employee(id: 1) { name }
    department(id: 1) { title }
  }`);
  expect(body.data).toEqual({
    employees: { totalCount: 3, nodes: [{ id: '1' }, { id: '2' }, { id: '3' }] },
    departments: { totalCount: 2, nodes: [{ id: '1' }, { id: '2' }] },
    employee: { name: 'John Doe' },
    department: { title: 'Research' },
  });
});

describe('a reference is a relation', () => {
  test('from the row that has it, or null', async () => {
    const { body } = await gateway.post(
      '{ employees { nodes { departmentId department { title head { name } } mentor { name } } } }',
    );
    const research = { title: 'Research', head: { name: 'Jane Smith' } };
    expect(body).toEqual({
      data: {
        employees: {
          nodes: [
            { departmentId: '1', department: research, mentor: null },
            { departmentId: '1', department: research, mentor: { name: 'John Doe' } },
            { departmentId: null, department: null, mentor: { name: 'John Doe' } },
          ],
        },
      },
    });
  });

  test('to the rows that refer to a row, with all that a list has', async () => {
    const list = `(first: 1, orderBy: {field: SALARY, direction: DESC}, filter: {salary: {gte: 4000}})`;
    const { body } = await gateway.post(`{
      department(id: 1) { employees${list} { nodes { name } totalCount pageInfo { hasNextPage endCursor } } }
      employee(id: 1) { employees { nodes { name } } departments { totalCount } }
    }`);
    expect(body).toEqual({
      data: {
        department: {
          employees: {
            nodes: [{ name: 'John Doe' }],
            totalCount: 2,
            pageInfo: { hasNextPage: true, endCursor: expect.any(String) },
          },
        },
        employee: {
          employees: { nodes: [{ name: 'Jane Smith' }, { name: 'Ada Lovelace' }] },
          departments: { totalCount: 0 },
        },
      },
    });

    const { endCursor } = Object(body.data)['department'].employees.pageInfo;
    const next = list.replace('first: 1', `first: 1, after: "${endCursor}"`);
    const second = await gateway.post(
      `{ department(id: 1) { employees${next} { nodes { name } pageInfo { hasNextPage } } } }`,
    );
    expect(second.body.data).toEqual({
      department: { employees: { nodes: [{ name: 'Jane Smith' }], pageInfo: { hasNextPage: false } } },
    });
  });

  test('narrowed by a filter on the reference itself', async () => {
    const { body } = await gateway.post(`{
      department(id: 1) {
        same: employees(filter: {departmentId: {in: [1, 2]}}) { totalCount }
        other: employees(filter: {departmentId: {eq: 2}}) { totalCount nodes { id } }
        none: employees(filter: {departmentId: {isNull: true}}) { totalCount }
      }
    }`);
    expect(body.data).toEqual({
      department: { same: { totalCount: 2 }, other: { totalCount: 0, nodes: [] }, none: { totalCount: 0 } },
    });
  });

  test('that is null if the row has been removed since', async () => {
    gateway.replicaSet.records.space('departments').rows.delete(1);
    const { body } = await gateway.post('{ employee(id: 1) { departmentId department { title } } }');
    expect(body).toEqual({ data: { employee: { departmentId: '1', department: null } } });
  });
});

describe('relations of many rows', () => {
  const many = Array.from({ length: 200 }, (_, index) => index + 1);
  beforeEach(() => {
    gateway.replicaSet.records = recordsWith(
      many.map((id) => [id, `Department ${id}`, null]),
      many.map((id) => [id, `Employee ${id}`, id, null, 1 + (id % 20), null]),
    );
    // As nodes do with an index.
    gateway.replicaSet.records.examinedPerCall = Infinity;
  });

  test('share calls: 200 employees with their departments are two', async () => {
    const { body } = await gateway.post('{ employees(first: 200) { nodes { department { title } } } }');
    expect(Object(body.data)['employees'].nodes.slice(0, 2)).toEqual([
      { department: { title: 'Department 2' } },
      { department: { title: 'Department 3' } },
    ]);
    expect(callsOf()).toEqual(['read', 'read']);
    expect(gateway.replicaSet.calls[1]?.reads).toMatchObject([
      { kind: 'rows', space: 'departments', ids: { length: 20 } },
    ]);
  });

  test('share calls: 50 departments with their first 5 employees are two', async () => {
    const { body } = await gateway.post(
      '{ departments(first: 50) { nodes { employees(first: 5) { nodes { id } pageInfo { hasNextPage } } } } }',
    );
    const { nodes } = Object(body.data)['departments'];
    expect(nodes).toHaveLength(50);
    expect(nodes[0]).toEqual({
      employees: {
        nodes: ['20', '40', '60', '80', '100'].map((id) => ({ id })),
        pageInfo: { hasNextPage: true },
      },
    });
    expect(nodes[49]).toEqual({ employees: { nodes: [], pageInfo: { hasNextPage: false } } });
    expect(callsOf()).toEqual(['read', 'read']);
  });
});

describe('relations are read', () => {
  test('in the mode of their root field', async () => {
    await gateway.post(`{
      a: employee(id: 1, read: {consistency: REPLICA}) { department { employees { totalCount } } }
      b: departments(read: {node: "instance003"}) { nodes { head { id } } }
      c: employee(id: 1) { department { id } }
    }`);
    const kinds = gateway.replicaSet.calls.flatMap(({ reads, target }) =>
      reads.map(({ kind }) => `${kind} ${target.kind}`),
    );
    expect(kinds.toSorted()).toEqual([
      'count replica',
      'page node',
      'rows leader',
      'rows leader',
      'rows node',
      'rows replica',
      'rows replica',
    ]);
  });

  test('in the same call as their parent, if they need only its id', async () => {
    const { body } = await gateway.post('{ department(id: 1) { employees { totalCount } } }');
    expect(body).toMatchObject({
      data: { department: { employees: { totalCount: 2 } } },
    });
    expect(callsOf()).toEqual(['read']);
  });

  test('with their errors only if their parent exists', async () => {
    const list = '{ employees(first: 0) { totalCount } }';
    const { body } = await gateway.post(
      `{ found: department(id: 1) ${list} missing: department(id: 999) ${list} }`,
    );
    expect(body).toMatchObject({
      data: { found: { employees: null }, missing: null },
      errors: [{ path: ['found', 'employees'] }],
    });
  });

  test('on the leader after a mutation', async () => {
    const { body } = await gateway.post(
      'mutation { updateEmployee(input: {id: 3, departmentId: 2}) { employee { department { employees { nodes { name } } } } } }',
    );
    expect(body.data).toEqual({
      updateEmployee: { employee: { department: { employees: { nodes: [{ name: 'Ada Lovelace' }] } } } },
    });
    expect(gateway.replicaSet.calls.every(({ target }) => target.kind === 'leader')).toBe(true);
  });
});

describe('a write', () => {
  test.each([
    [
      'refers to nothing',
      'addEmployee(input: {name: "A", salary: 1, departmentId: 9}) { bookmark }',
      { code: 'DEPARTMENT_NOT_FOUND', field: 'input.departmentId', id: '9' },
    ],
    [
      'refers to nothing, as one of several',
      'addEmployees(input: {employees: [{name: "A", salary: 1}, {name: "B", salary: 1, mentorId: 9}]}) { bookmark }',
      { code: 'EMPLOYEE_NOT_FOUND', field: 'input.employees[1].mentorId', id: '9' },
    ],
    [
      'has a value that another row has',
      'updateEmployee(input: {id: 1, email: "jane@example.com"}) { bookmark }',
      { code: 'EMPLOYEE_EXISTS', field: 'input.email', id: '2' },
    ],
    [
      'removes what others refer to',
      'removeDepartment(input: {id: 1}) { bookmark }',
      { code: 'DEPARTMENT_IN_USE', field: 'input.id', id: '1' },
    ],
    [
      'expects a value where there is none',
      'updateEmployee(input: {id: 1, name: "A", expected: {email: "a"}}) { bookmark }',
      { code: 'EMPLOYEE_CHANGED', field: 'input.expected', id: '1' },
    ],
    [
      'expects no value where there is one',
      'updateEmployee(input: {id: 2, name: "A", expected: {email: null}}) { bookmark }',
      { code: 'EMPLOYEE_CHANGED', field: 'input.expected', id: '2' },
    ],
  ])('is rejected if it %s', async (_reason, mutation, extensions) => {
    const { body } = await gateway.post(`mutation { ${mutation} }`);
    expect(body.errors).toMatchObject([{ extensions }]);
    expect(idsOf('employees')).toEqual([1, 2, 3]);
    expect(idsOf('departments')).toEqual([1, 2]);
    expect(gateway.replicaSet.employees.rows.get(1)).toEqual(employees[0]);
  });

  test('can remove a value that is nullable, and no other', async () => {
    const { body } = await gateway.post(`mutation {
      a: updateEmployee(input: {id: 2, email: null, departmentId: null, expected: {email: "jane@example.com"}}) {
        employee { email departmentId }
      }
      b: updateEmployee(input: {id: 2, name: null}) { bookmark }
    }`);
    expect(body).toMatchObject({
      data: { a: { employee: { email: null, departmentId: null } }, b: null },
      errors: [{ path: ['b'], extensions: { code: 'BAD_USER_INPUT', field: 'input.name' } }],
    });
  });
});
