import {
  assertObjectType,
  assertValidSchema,
  buildSchema,
  GraphQLSchema,
  printSchema,
  validateSchema,
} from 'graphql';
import { expect, test } from 'vitest';
import { findSchemaBreaks } from '../../../src/admin/release/breaks.js';
import { runAtOnce, runInSlices, type SlicedWork } from '../../../src/base/slices.js';
import { buildServedSchema } from '../../../src/graphql/served-schema.js';
import { forEachType, listBuiltTypes } from '../../../src/records/api/deferred-types.js';
import { SchemaDraft } from '../../../src/records/api/schema-draft.js';
import { parseDeclaration } from '../../../src/records/declaration/declaration.js';

const id = { name: 'id', type: 'unsigned' };
const salary = { name: 'salary', type: 'unsigned', permission: 'salaries:read' };
const declare = (...fields: object[]) =>
  parseDeclaration({ employees: { fields: [id, ...fields] }, notes: { fields: [id] } }).spaces;

const buildEmployees = () => runAtOnce(buildServedSchema({ spaces: declare(salary) }));
const listBuiltNames = (schema: GraphQLSchema) => listBuiltTypes(schema).map(({ name }) => name);

test('serving a schema does not build the inputs and aggregates of its spaces', () => {
  const { schema } = buildEmployees();
  assertValidSchema(schema);
  expect(listBuiltNames(schema)).toContain('Employee');
  expect(listBuiltNames(schema)).not.toContain('EmployeeFilter');
  expect(listBuiltNames(schema)).not.toContain('EmployeeSums');
});

test('a type that is built late has its permissions', () => {
  const { schema, permissions } = buildEmployees();
  expect(permissions.get('EmployeeFilter.salary')).toEqual(['salaries:read']);

  const sum = assertObjectType(schema.getType('EmployeeSums')).getFields()['salary'];
  const context = { identity: { permissions: new Set() }, deniedFields: { deny: () => 'denied' } };
  expect(Reflect.apply(sum?.resolve ?? String, null, [{}, {}, context, {}])).toBe('denied');
});

test('a type whose completion has failed is never served', () => {
  const { schema } = buildEmployees();
  runAtOnce(
    forEachType(schema, ({ name }) => {
      if (name === 'EmployeeSums') throw new Error('a defect');
    }),
  );
  const sums = assertObjectType(schema.getType('EmployeeSums'));
  expect(() => sums.getFields()).toThrow('a defect');
  expect(() => sums.getFields()).toThrow('a defect');
});

test('the schema is valid, and lists the same types in the same order as one that is built at once', () => {
  const { schema } = buildEmployees();
  const complete = new GraphQLSchema({ ...schema.toConfig(), assumeValid: false });
  expect(printSchema(schema)).toBe(printSchema(complete));
  expect(validateSchema(complete)).toEqual([]);
});

test('the types of a project are not deferred, so their mistakes are found at the start', () => {
  const draft = new SchemaDraft(buildSchema('type Query { id: ID }'));
  draft.add([{ typeDefs: 'input Custom { id: ID }', members: {} }]);
  expect(listBuiltNames(runAtOnce(draft.build()))).toContain('Custom');
});

test('a break in a deferred type is reported', () => {
  const optional = declare({ name: 'title', type: 'string', is_nullable: true });
  const required = declare({ name: 'title', type: 'string' });
  expect(runAtOnce(findSchemaBreaks(optional, required)).join()).toContain(
    'AddEmployeeInput.title changed type',
  );
  expect(runAtOnce(findSchemaBreaks(optional, optional))).toEqual([]);
});

test('sliced work lets the event loop turn', async () => {
  const state = { hasTurned: false };
  setImmediate(() => (state.hasTurned = true));
  function* workUntilTurn(): SlicedWork<string> {
    while (!state.hasTurned) yield;
    return 'done';
  }
  expect(await runInSlices(workUntilTurn())).toBe('done');
});
