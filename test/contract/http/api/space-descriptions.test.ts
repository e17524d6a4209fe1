import { expect, test } from 'vitest';
import { UnauthenticatedError } from '../../../../src/auth/errors.js';
import { withPermissions } from '../../../support/fakes/identities.js';
import { spaces } from '../departments.js';
import { startGateway } from '../gateway-under-test.js';

/* /spaces.json, from which the pages make their tables, forms and examples. */

test('the spaces are described also where clients may not read the schema', async () => {
  await using gateway = await startGateway({ settings: { introspection: false } });
  const response = await fetch(`${gateway.url}/spaces.json`);
  expect(response.headers.get('cache-control')).toBe('no-store');
  expect(await response.json()).toMatchObject([
    {
      one: 'employee',
      many: 'employees',
      type: 'Employee',
      types: 'Employees',
      label: 'name',
      referrers: [],
      dependents: { removed: [], cleared: [] },
      fields: [
        { name: 'id', type: 'ID', order: 'ID', isRequired: false },
        { name: 'name', type: 'String', order: 'NAME', isRequired: true, min: 1, max: 200 },
        { name: 'position' },
        { name: 'salary', type: 'Int', order: 'SALARY', isReadable: true },
      ],
    },
  ]);
});

async function spacesFor(...permissions: readonly string[]): Promise<unknown> {
  await using gateway = await startGateway({ authenticator: withPermissions(...permissions) });
  return (await fetch(`${gateway.url}/spaces.json`)).json();
}

test('a client gets only the spaces and orders that it may read', async () => {
  expect(await spacesFor('cluster:read', 'employees:write')).toEqual([]);
  const [employees] = Object(await spacesFor('employees:read'));
  expect(employees.fields.at(-1)).toMatchObject({ name: 'salary', order: null, isReadable: false });
});

test('relations are described in both directions, except those that the client may not read', async () => {
  const authenticator = withPermissions('departments:read', 'employees:read');
  await using gateway = await startGateway({ spaces, authenticator });
  const [departments, employees] = Object(await (await fetch(`${gateway.url}/spaces.json`)).json());
  expect(employees.fields.slice(-2)).toMatchObject([
    { name: 'departmentId', relation: { name: 'department', many: 'departments', label: 'title' } },
    { name: 'mentorId', relation: null },
  ]);
  const readOnly = { canAddIn: { add: false, update: false }, canUpdate: false, canRemove: false };
  expect(departments.referrers).toEqual([
    { name: 'employees', many: 'employees', field: 'departmentId', ...readOnly },
  ]);
  expect(employees.referrers).toEqual([
    { name: 'departments', many: 'departments', field: 'headId', ...readOnly },
  ]);
});

const rejectToken = () => Promise.reject(new UnauthenticatedError('No token'));

test('a client without a valid token gets no description', async () => {
  await using gateway = await startGateway({ authenticator: { identify: rejectToken } });
  expect((await fetch(`${gateway.url}/spaces.json`)).status).toBe(401);
});

test('without a page, there is no description', async () => {
  await using gateway = await startGateway({ settings: { pages: [] } });
  expect((await fetch(`${gateway.url}/spaces.json`)).status).toBe(404);
});
