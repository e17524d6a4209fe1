import { afterEach, describe, expect, test } from 'vitest';
import { listAllPermissions } from '../../../../src/auth/field-permissions.js';
import type { Authenticator } from '../../../../src/auth/identity.js';
import { identityWith } from '../../../support/fakes/identities.js';
import { recordsWith, spaces } from '../departments.js';
import { type GatewayUnderTest, startGateway } from '../gateway-under-test.js';

/* The private fields of a declaration, and the spaces that a client may not read, at every place where a response could depend on them. */

let gateway: GatewayUnderTest;
afterEach(() => gateway.stop());

async function startWithout(...missing: readonly string[]): Promise<void> {
  const given = listAllPermissions(spaces).filter((permission) => !missing.includes(permission));
  await startFor({ identify: () => identityWith(...given) });
}

async function startFor(authenticator: Authenticator): Promise<void> {
  const rows = recordsWith(
    [[1, 'Research', null]],
    [
      [1, 'John Doe', 5000, null, 1, null],
      [2, 'Jane Smith', 4000, 'jane@example.com', 1, 1],
    ],
  );
  gateway = await startGateway({ spaces, rows, authenticator });
}

const expectedEmail = (email: string) =>
  `mutation { updateEmployee(input: {id: 1, name: "A", expected: {email: ${email}}}) { bookmark } }`;
const addWithMentor = (id: number | null) =>
  `mutation { addEmployee(input: {id: 9, name: "A", salary: 1, departmentId: 1, mentorId: ${id}, idempotencyKey: "key"}) { bookmark } }`;
const listsOfDepartment = (list: string) => `{ departments { nodes { employees${list} { totalCount } } } }`;

test.each([
  ['emails:read', 'EmployeeFilter.email', '{ employees(filter: {email: {isNull: true}}) { totalCount } }'],
  ['emails:read', 'EmployeeOrderField.EMAIL', '{ employees(orderBy: {field: EMAIL}) { nodes { id } } }'],
  ['salaries:read', 'EmployeeFilter.salary', listsOfDepartment('(filter: {salary: {gt: 1}})')],
  ['salaries:read', 'EmployeeOrderField.SALARY', listsOfDepartment('(orderBy: {field: SALARY})')],
  ['emails:read', 'ExpectedEmployeeInput.email', expectedEmail('"jane@example.com"')],
  ['emails:read', 'ExpectedEmployeeInput.email: null', expectedEmail('null')],
  // Whether another employee has it.
  [
    'emails:read',
    'AddEmployeeInput.email',
    'mutation { addEmployee(input: {name: "A", salary: 1, email: "jane@example.com"}) { bookmark } }',
  ],
  [
    'emails:read',
    'NewEmployeeInput.email',
    'mutation { addEmployees(input: {employees: [{name: "A", salary: 1}, {name: "B", salary: 1, email: "jane@example.com"}]}) { bookmark } }',
  ],
  [
    'emails:read',
    'UpdateEmployeeInput.email',
    'mutation { updateEmployee(input: {id: 1, email: "jane@example.com"}) { bookmark } }',
  ],
  [
    'emails:read',
    'UpdateEmployeesItem.email',
    'mutation { updateEmployees(input: {employees: {id: 1, email: "a"}}) { bookmark } }',
  ],
  [
    'emails:read',
    'ExpectedEmployeeInput.email',
    'mutation { removeEmployees(input: {employees: {id: 1, expected: {email: "a"}}}) { bookmark } }',
  ],
  // Whether it is the mentor of another.
  [
    'mentors:read',
    'Mutation.removeEmployees',
    'mutation { removeEmployees(input: {employees: {id: 1}}) { bookmark } }',
  ],
  ['mentors:read', 'Mutation.removeEmployee', 'mutation { removeEmployee(input: {id: 1}) { bookmark } }'],
])('without %s, an operation with %s is rejected', async (permission, coordinate, query) => {
  await startWithout(permission);
  const { status, body } = await gateway.post(query);
  expect(status).toBe(403);
  expect(body).toMatchObject({ errors: [{ extensions: { code: 'FORBIDDEN', coordinate, permission } }] });
  expect(gateway.replicaSet.calls).toEqual([]);
});

test.each([
  ['filter.email', '{ employees(filter: {email: null}) { totalCount } }'],
  [
    'input.expected.salary',
    'mutation { updateEmployee(input: {id: 1, name: "A", expected: {salary: null}}) { bookmark } }',
  ],
])('a null in %s is refused as invalid, and reaches no node', async (field, query) => {
  await startWithout('emails:read', 'salaries:read');
  const { body } = await gateway.post(query);
  expect(body.errors).toMatchObject([{ extensions: { code: 'BAD_USER_INPUT', field } }]);
  expect(gateway.replicaSet.calls).toEqual([]);
});

describe('a relation is null, with an error,', () => {
  test.each([
    ['departments:read', 'Employee.department', '{ employee(id: 1) { department { title } } }'],
    ['employees:read', 'Department.employees', '{ department(id: 1) { employees { totalCount } } }'],
    ['mentors:read', 'Employee.mentor', '{ employee(id: 1) { mentor { name } } }'],
    ['mentors:read', 'Employee.employees', '{ employee(id: 1) { employees { totalCount } } }'],
    ['mentors:read', 'Employee.mentorId', '{ employee(id: 1) { mentorId } }'],
  ])('without %s: %s', async (permission, coordinate, query) => {
    await startWithout(permission);
    const { status, body } = await gateway.post(query);
    const [, field = ''] = coordinate.split('.');
    const root = query.includes('department(id') ? 'department' : 'employee';
    expect(status).toBe(200);
    expect(body).toMatchObject({
      data: { [root]: { [field]: null } },
      errors: [{ path: [root, field], extensions: { code: 'FORBIDDEN', coordinate, permission } }],
    });
    expect(gateway.replicaSet.calls).toHaveLength(1);
  });
});

test('a private value cannot be found out by repeating the mutation of another client', async () => {
  await startFor({
    identify: ({ authorization }) =>
      authorization === 'admin'
        ? { ...identityWith(...listAllPermissions(spaces)), subject: 'admin' }
        : identityWith('employees:write', 'emails:read', 'salaries:read'),
  });
  const first = await gateway.post(addWithMentor(1), {}, { authorization: 'admin' });
  expect(first.body.errors).toBeUndefined();
  for (const mentorId of [1, 2, null]) {
    const code = mentorId === null ? 'IDEMPOTENCY_KEY_REUSED' : 'FORBIDDEN';
    const { body } = await gateway.post(addWithMentor(mentorId));
    expect(body).toMatchObject({ errors: [{ extensions: { code } }] });
  }
});
