import {
  assertObjectType,
  assertValidSchema,
  buildSchema,
  getOperationAST,
  GraphQLSchema,
  isObjectType,
  parse,
  printSchema,
  validate,
  validateSchema,
} from 'graphql';
import { getMetadataStorage } from 'type-graphql';
import { assert, expect, test } from 'vitest';
import { findSchemaBreaks } from '../../../src/admin/release/breaks.js';
import { runAtOnce, runInSlices, type SlicedWork } from '../../../src/base/slices.js';
import { createOperationAuthorizer } from '../../../src/graphql/authorization/operation-authorization.js';
import { buildPermissionTable } from '../../../src/graphql/authorization/permission-table.js';
import { buildServedSchema } from '../../../src/graphql/served-schema.js';
import { forEachType, listBuiltTypes } from '../../../src/records/api/deferred-types.js';
import { SchemaDraft } from '../../../src/records/api/schema-draft.js';
import { parseDeclaration } from '../../../src/records/declaration/declaration.js';
import { identityWith } from '../../support/fakes/identities.js';

const id = { name: 'id', type: 'unsigned' };
const salary = { name: 'salary', type: 'unsigned', permission: 'salaries:read' };
const declare = (...fields: object[]) =>
  parseDeclaration({ employees: { fields: [id, ...fields] }, notes: { fields: [id] } }).spaces;

const buildEmployees = () => runAtOnce(buildServedSchema({ spaces: declare(salary) }));
const listBuiltNames = (schema: GraphQLSchema) => listBuiltTypes(schema).map(({ name }) => name);
const listBuiltFieldNames = (schema: GraphQLSchema, typeName: string) =>
  listBuiltTypes(schema)
    .filter(isObjectType)
    .filter(({ name }) => name === typeName)
    .flatMap((part) => Object.keys(part.getFields()));

test('serving a schema builds no type or root field of its spaces', () => {
  const { schema } = buildEmployees();
  assertValidSchema(schema);
  expect(listBuiltNames(schema).filter((name) => /Employee/.test(name))).toEqual([]);
  expect(listBuiltFieldNames(schema, 'Mutation')).toEqual(['transferLeadership']);
});

test('validating a request builds only the types and root fields that it uses', () => {
  const { schema } = buildEmployees();
  const request = 'mutation ($input: AddEmployeeInput!) { addEmployee(input: $input) { employee { id } } }';

  expect(validate(schema, parse(request))).toEqual([]);

  const builtNames = listBuiltNames(schema).filter((name) => /Employee|Note/.test(name));
  expect(builtNames).toEqual(['AddEmployeePayload', 'Employee']);
  expect(listBuiltFieldNames(schema, 'Mutation')).toEqual(['transferLeadership', 'addEmployee']);
});

test('a root field that is built late has its permissions', () => {
  const { permissions } = buildEmployees();
  expect(permissions.get('Mutation.removeEmployees')).toEqual(['employees:write', 'employees:read']);
});

test('a root field that is built late without permissions is not public', () => {
  const secret = { typeName: 'Query', names: ['secret'], generate: () => ({ definitions: 'secret: ID' }) };
  const draft = new SchemaDraft(buildSchema('type Query'));
  runAtOnce(draft.addFeatures(declare(), [() => [[secret]]]));
  const permissions = buildPermissionTable(runAtOnce(draft.build()), {});

  expect(() => permissions.get('Query.secret')).toThrow('Query.secret has no permission');
});

test('a new schema releases the row types of the former one', () => {
  buildEmployees();
  const typeCount = getMetadataStorage().objectTypes.length;
  buildEmployees();
  expect(getMetadataStorage().objectTypes).toHaveLength(typeCount);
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

test('a removed field is reported for its rows, inputs and filters', () => {
  const before = declare({ name: 'title', type: 'string' });
  const after = declare({ name: 'note', type: 'string', is_nullable: true });
  const breaks = runAtOnce(findSchemaBreaks(before, after));
  for (const type of ['Employee', 'AddEmployeeInput', 'UpdateEmployeeInput', 'EmployeeFilter'])
    expect(breaks).toContain(`Field ${type}.title was removed.`);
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

test('a filter that can reach hundreds of spaces is checked by its value, without building their inputs', () => {
  const chain = Array.from({ length: 150 }, (_, index) => {
    const reference = {
      name: 'source_id',
      type: 'unsigned',
      references: `part${Math.max(0, index - 1)}_items`,
    };
    return [`part${index}_items`, { fields: [id, salary, reference] }];
  });
  const { spaces } = parseDeclaration(Object.fromEntries(chain));
  const { schema, permissions } = runAtOnce(buildServedSchema({ spaces }));
  const document = parse('query ($filter: Part0ItemFilter) { part0Items(filter: $filter) { totalCount } }');
  const operation = getOperationAST(document);
  assert(operation);
  const identity = identityWith(...spaces.map(({ name }) => `${name}:read`));
  const authorize = (filter: object) =>
    createOperationAuthorizer(schema, permissions)({ document, operation, variables: { filter } }, identity);

  expect(authorize({ id: { eq: '1' } })).toBeNull();
  expect(authorize({ salary: { eq: 1 } })?.message).toContain('salaries:read');
  expect(listBuiltNames(schema)).not.toContain('Part149ItemFilter');
});

test('a permission is checked in a space that a filter reaches through a hundred others', () => {
  const chain = Array.from({ length: 120 }, (_, index) => {
    const reference = { name: 'source_id', type: 'unsigned', references: `part${index + 1}_items` };
    return [`part${index}_items`, { fields: [id, index < 119 ? reference : salary] }];
  });
  const { spaces } = parseDeclaration(Object.fromEntries(chain));
  const { schema, permissions } = runAtOnce(buildServedSchema({ spaces }));
  const document = parse('query ($filter: Part0ItemFilter) { part0Items(filter: $filter) { totalCount } }');
  const operation = getOperationAST(document);
  assert(operation);
  let filter: object = { salary: { eq: 1 } };
  for (let depth = 0; depth < 119; depth += 1) filter = { source: filter };
  const identity = identityWith(...spaces.map(({ name }) => `${name}:read`));

  const authorize = createOperationAuthorizer(schema, permissions);

  expect(authorize({ document, operation, variables: { filter } }, identity)?.message).toContain(
    'salaries:read',
  );
});
