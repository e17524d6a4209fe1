import { buildSchema, getOperationAST, parse } from 'graphql';
import { describe, expect, test } from 'vitest';
import { buildClusterFieldPermissions } from '../../../src/auth/field-permissions.js';
import {
  createMaxRequiredPermissions,
  createOperationAuthorizer,
} from '../../../src/graphql/authorization/operation-authorization.js';
import { buildPermissionTable } from '../../../src/graphql/authorization/permission-table.js';
import { buildGatewaySchema } from '../../../src/graphql/build-schema.js';
import { identityWith } from '../../support/fakes/identities.js';
import { declare, spaces } from '../../support/spaces.js';

const schema = buildGatewaySchema(spaces);
const validated = buildPermissionTable(schema, buildClusterFieldPermissions(spaces));
const maxRequiredPermissions = createMaxRequiredPermissions(schema, validated);
const authorize = createOperationAuthorizer(schema, validated);

function operationIn(text: string) {
  const document = parse(text);
  const operation = getOperationAST(document);
  if (operation == null) throw new Error('There is no operation');
  return { document, operation };
}

describe('the most permissions that an operation can need', () => {
  test.each<[string, readonly string[]]>([
    ['{ __typename __schema { types { name } } }', []],
    ['{ employee(id: 1) { salary } }', ['employees:read']],
    ['{ employees(first: 1) { totalCount } }', ['employees:read']],
    ['query ($n: Int) { employees(first: $n) { totalCount } }', ['employees:read']],
    ['{ employees(filter: { name: { eq: "a" } }) { totalCount } }', ['employees:read']],
    [
      'query ($f: EmployeeFilter!) { employees(filter: { or: [$f] }) { totalCount } }',
      ['employees:read', 'salaries:read'],
    ],
    [
      'query ($o: EmployeeOrder) { employees(orderBy: $o) { totalCount } }',
      ['employees:read', 'salaries:read'],
    ],
    ['{ topology @skip(if: true) { term } }', ['cluster:read']],
    ['{ ...A } fragment A on Query { ... { topology { term } } ...A }', ['cluster:read']],
    ['mutation { removeEmployee(input: { id: 1 }) { bookmark } }', ['employees:write', 'employees:read']],
    [
      'mutation { updateEmployee(input: { id: 1, expected: { salary: 1 } }) { bookmark } }',
      ['employees:write', 'employees:read', 'salaries:read'],
    ],
    ['subscription { topologyChanged { term } }', ['cluster:read']],
  ])('%s', (text, expected) => {
    const { document, operation } = operationIn(text);
    expect(maxRequiredPermissions(operation, document)).toEqual(new Set(expected));
  });
});

test('a filter in a variable needs the permission of a private field three spaces away', () => {
  const id = { name: 'id', type: 'unsigned' };
  const chain = declare({
    lines: { fields: [id, { name: 'order_id', type: 'unsigned', references: 'orders' }] },
    orders: { fields: [id, { name: 'customer_id', type: 'unsigned', references: 'customers' }] },
    customers: { fields: [id, { name: 'debt', type: 'unsigned', permission: 'debts:read' }] },
  });
  const chainSchema = buildGatewaySchema(chain);
  const permissions = buildPermissionTable(chainSchema, buildClusterFieldPermissions(chain));
  const asked = {
    ...operationIn('query ($f: LineFilter) { lines(filter: $f) { totalCount } }'),
    variables: { f: { order: { customer: { debt: { gt: 0 } } } } },
  };
  const identity = identityWith('lines:read', 'orders:read', 'customers:read');
  expect(createOperationAuthorizer(chainSchema, permissions)(asked, identity)).toMatchObject({
    extensions: { code: 'FORBIDDEN', permission: 'debts:read' },
  });
});

test('variables are read only if the identity lacks one of these permissions', () => {
  let reads = 0;
  const variables = {
    get n(): number {
      reads += 1;
      return 1;
    },
  };
  const asked = { ...operationIn('query ($n: Int) { employees(first: $n) { totalCount } }'), variables };
  expect(authorize(asked, identityWith('employees:read'))).toBeNull();
  expect(reads).toBe(0);
  expect(authorize(asked, identityWith('cluster:read'))).toMatchObject({ extensions: { code: 'FORBIDDEN' } });
  expect(reads).toBeGreaterThan(0);
});

test('an identity without all permissions can send values that need none of them', () => {
  const ordered = operationIn('query ($o: EmployeeOrder) { employees(orderBy: $o) { totalCount } }');
  const reader = identityWith('employees:read');
  expect(authorize({ ...ordered, variables: { o: { field: 'NAME' } } }, reader)).toBeNull();
  expect(authorize({ ...ordered, variables: { o: { field: 'SALARY' } } }, reader)).toMatchObject({
    extensions: { code: 'FORBIDDEN', coordinate: 'EmployeeOrderField.SALARY', permission: 'salaries:read' },
  });
});

describe('a permission is needed through every path', () => {
  const id = { name: 'id', type: 'unsigned' };
  const related = declare({
    teams: { fields: [id, { name: 'fund', type: 'unsigned', index: true, permission: 'funds:read' }] },
    users: {
      fields: [id, { name: 'team_id', type: 'unsigned', references: 'teams', permission: 'links:read' }],
    },
  });
  const all = ['teams:read', 'users:read', 'funds:read', 'links:read'];
  const relatedSchema = buildGatewaySchema(related);
  const check = createOperationAuthorizer(
    relatedSchema,
    buildPermissionTable(relatedSchema, buildClusterFieldPermissions(related)),
  );

  test.each([
    ['teams:read', '{ users(filter: {team: {}}) { totalCount } }'],
    ['links:read', '{ users(filter: {not: {team: {}}}) { totalCount } }'],
    ['users:read', '{ teams(filter: {or: {users: {}}}) { totalCount } }'],
    ['links:read', '{ teams(filter: {users: {}}) { totalCount } }'],
    ['funds:read', 'query ($f: TeamFilter) { users(filter: {and: [{}, {team: $f}]}) { totalCount } }'],
    ['funds:read', 'query ($d: UserFilter = {team: {fund: {ne: 1}}}) { users(filter: $d) { totalCount } }'],
    [
      'funds:read',
      'query ($f: TeamFilter) { a: teams(filter: $f) @skip(if: true) { totalCount } teams(filter: $f) { totalCount } }',
    ],
    ['funds:read', '{ teams(orderBy: {field: ID, thenBy: {field: FUND}}) { totalCount } }'],
    ['funds:read', 'subscription ($f: TeamFilter) { teamChanged(filter: $f) { id } }'],
  ])('%s for %s', (permission, text) => {
    const asked = { ...operationIn(text), variables: { f: { or: [{ not: { fund: { gt: 1 } } }] } } };
    expect(check(asked, identityWith(...all))).toBeNull();
    expect(check(asked, identityWith(...all.filter((one) => one !== permission)))).toMatchObject({
      extensions: { permission },
    });
  });
});

describe('an input that the client does not write out needs its permission', () => {
  const inputSchema = buildSchema(`
    enum Column { NAME SALARY }
    input Order { column: Column = SALARY, isReversed: Boolean }
    input Search { column: Column, valueOf: String }
    type Query { byArgument(column: Column = SALARY): Int, byField(order: Order): Int, search(input: Search): Int }`);
  const check = createOperationAuthorizer(inputSchema, new Map([['Column.SALARY', ['salaries:read']]]));

  test.each([
    ['the default of an argument', '{ byArgument }', {}],
    ['the default of an input field', '{ byField(order: { isReversed: true }) }', {}],
    ['a default inside a variable', 'query ($v: Order) { byField(order: $v) }', { v: {} }],
    [
      'a variable without its field valueOf',
      'query ($v: Search) { search(input: $v) }',
      { v: { column: 'SALARY' } },
    ],
  ])('%s', (_name, text, variables) => {
    const asked = { ...operationIn(text), variables };
    expect(check(asked, identityWith('salaries:read'))).toBeNull();
    expect(check(asked, identityWith())).toMatchObject({ extensions: { permission: 'salaries:read' } });
  });
});
