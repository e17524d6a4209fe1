import { buildSchema, isEnumType, isInputObjectType, isObjectType } from 'graphql';
import { expect, test } from 'vitest';
import { buildClusterFieldPermissions } from '../../../src/auth/field-permissions.js';
import { buildPermissionTable } from '../../../src/graphql/authorization/permission-table.js';
import { buildGatewaySchema } from '../../../src/graphql/build-schema.js';
import { declare } from '../../support/spaces.js';

const small = buildSchema('type Query { one: Int two: Int } enum Color { RED } input Mix { color: Color }');
const read = ['employees:read'];
const complete = { 'Query.one': read, 'Query.two': read };

test('a root field without a permission is an error', () => {
  expect(() => buildPermissionTable(small, { 'Query.one': read })).toThrow('Query.two has no permission');
});

test.each(['Query.three', 'Nothing.one', 'Query', 'Color.BLUE', 'Mix.colour', 'Int.one'])(
  'an unknown coordinate is an error: %s',
  (coordinate) => {
    expect(() => buildPermissionTable(small, { ...complete, [coordinate]: read })).toThrow(
      `${coordinate} is not in the schema`,
    );
  },
);

test('a permission can belong to a field, an input field or an enum value', () => {
  expect(() =>
    buildPermissionTable(small, { ...complete, 'Color.RED': read, 'Mix.color': read }),
  ).not.toThrow();
});

test('a field with a permission is protected wherever its value can be seen or given', () => {
  const spaces = declare({
    employees: {
      fields: [
        { name: 'id', type: 'unsigned' },
        { name: 'salary', type: 'unsigned', index: true, permission: 'private:read' },
        { name: 'salary_code', type: 'string', unique: true, permission: 'private:read' },
        { name: 'salary_payer_id', type: 'unsigned', references: 'employees', permission: 'private:read' },
      ],
    },
  });
  const schema = buildGatewaySchema(spaces);
  const required = buildPermissionTable(schema, buildClusterFieldPermissions(spaces));
  const coordinates = Object.values(schema.getTypeMap()).flatMap((type) => {
    if (isEnumType(type)) return type.getValues().map(({ name }) => `${type.name}.${name}`);
    if (!isObjectType(type) && !isInputObjectType(type)) return [];
    return Object.keys(type.getFields()).map((name) => `${type.name}.${name}`);
  });
  const unprotected = coordinates.filter(
    (coordinate) => /salary/i.test(coordinate) && !required.get(coordinate)?.includes('private:read'),
  );
  // The field that takes new children is protected, so no client reaches their type without the permission.
  expect(required.get('AddEmployeeInput.employees')).toContain('private:read');
  expect(unprotected).toEqual(['NewEmployeeOfSalaryPayerInput.id']);
  // The list of the rows that refer to a row.
  expect(required.get('Employee.employees')).toEqual(['employees:read', 'private:read']);
});
