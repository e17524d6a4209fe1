import {
  getIntrospectionQuery,
  isListType,
  isNonNullType,
  isObjectType,
  Kind,
  parse,
  type OperationDefinitionNode,
} from 'graphql';
import { describe, expect, test } from 'vitest';
import { buildGatewaySchema } from '../../../../src/graphql/build-schema.js';
import { createCostEstimator } from '../../../../src/graphql/limits/cost.js';
import { collectFieldCosts } from '../../../../src/graphql/limits/field-costs.js';
import { defaultLimits } from '../../../../src/graphql/limits/limits.js';
import { declare } from '../../../support/spaces.js';

const id = { name: 'id', type: 'unsigned' };
const spaces = declare({
  departments: { fields: [id, { name: 'title', type: 'string' }] },
  employees: {
    fields: [
      id,
      { name: 'name', type: 'string' },
      { name: 'department_id', type: 'unsigned', references: 'departments' },
    ],
  },
});
const schema = buildGatewaySchema(spaces);
const measure = createCostEstimator(schema);

function costOf(text: string, variables: Record<string, unknown> | null = null): number {
  const document = parse(text);
  const operation = document.definitions.find(
    (definition): definition is OperationDefinitionNode => definition.kind === Kind.OPERATION_DEFINITION,
  );
  if (operation === undefined) throw new Error('There is no operation');
  return measure({ document, operation, variables });
}

describe('the cost of an operation', () => {
  test.each<[number, string]>([
    [2, '{ employee(id: 1) { id } }'],
    [4, '{ a: employee(id: 1) { id } b: employee(id: 2) { id } }'],
    // Fields with the same response key are merged.
    [3, '{ employee(id: 1) { id } employee(id: 1) { id name ...F ...F } } fragment F on Employee { name }'],
    // A call to the cluster, the page, 20 employees with one value each.
    [10 + 1 + 20 * 2, '{ employees { nodes { id } } }'],
    [10 + 1 + 3 * 2, '{ employees(first: 3) { nodes { id } } }'],
    [10 + 1 + 3 * 2, '{ employees(last: 3) { nodes { id } } }'],
    [10 + 1 + 20 * 2, '{ employees(first: null) { nodes { id } } }'],
    [10 + 1 + 3 * 3 + 3 * 2, '{ employees(first: 3) { edges { node { id } } nodes { id } } }'],
    [
      10 + 1 + 3 * 2,
      '{ employees(first: 3) { ...P } } fragment P on EmployeeConnection { ... { nodes { id } } }',
    ],
    [10 + 1 + 50 + 1, '{ employees { totalCount } }'],
    // Without `by` there is one group.
    [10 + 1 + 50 + 2, '{ employees { groups { count } } }'],
    [10 + 1 + 50 + 2_000 * 2, '{ employees { groups(by: [NAME]) { count } } }'],
    // Each list of a relation is a page of its own; a single row is a value.
    [
      10 + 1 + 2 * (1 + 10 + 1 + 3 * (1 + 1 + 1)),
      '{ departments(first: 2) { nodes { employees(first: 3) { nodes { department { id } } } } } }',
    ],
    // The resolver rejects this size.
    [10 + 1 + 200 * 2, '{ employees(first: 1000000000) { nodes { id } } }'],
    [10 + 1 + 200 * 2, '{ employees(first: -1) { nodes { id } } }'],
    [1 + 7 * (1 + 1 + 6 * 2), '{ topology { nodes { name replication { peer } } } }'],
    [1_000 * 2, '{ leadershipHistory(last: 1000) { term } }'],
    [20 * 2, '{ leadershipHistory { term } }'],
    [2, 'subscription { leadershipChanged { term } }'],
    [10 + 2 + 1, 'mutation { removeEmployee(input: {id: 1}) { employee { id } } }'],
    [1, '{ __typename }'],
  ])('is %i: %s', (cost, text) => {
    expect(costOf(text)).toBe(cost);
  });

  test.each<[number, string, Record<string, unknown> | null]>([
    [10 + 1 + 3 * 2, '($n: Int)', { n: 3 }],
    [10 + 1 + 20 * 2, '($n: Int)', {}],
    [10 + 1 + 20 * 2, '($n: Int)', { n: null }],
    [10 + 1 + 5 * 2, '($n: Int = 5)', null],
    [10 + 1 + 5 * 2, '($n: Int = 5)', { other: 3 }],
    [10 + 1 + 20 * 2, '($n: Int = 5)', { n: null }],
    [10 + 1 + 3 * 2, '($n: Int = 5)', { n: 3 }],
    // Coercion rejects this value.
    [10 + 1 + 200 * 2, '($n: Int)', { n: 'many' }],
    [10 + 1 + 200 * 2, '($n: Int)', { n: 1e9 }],
  ])('is %i if a variable has the size of the page: %s %j', (cost, definition, variables) => {
    expect(costOf(`query ${definition} { employees(first: $n) { nodes { id } } }`, variables)).toBe(cost);
  });

  test('of the introspection query is below the limit', () => {
    expect(costOf(getIntrospectionQuery())).toBeLessThan(defaultLimits.cost);
  });

  test('is an integer for introspection, whose lists have average sizes', () => {
    const cost = costOf('{ __schema { types { fields { args { name } } } } }');
    expect(Number.isInteger(cost)).toBe(true);
    expect(cost).toBeGreaterThan(Object.keys(schema.getTypeMap()).length);
  });
});

test('every list in the schema has a size', () => {
  const costs = collectFieldCosts(schema);
  const sized = new Set<string>();
  const lists: string[] = [];
  for (const type of Object.values(schema.getTypeMap()).filter(isObjectType)) {
    for (const field of Object.values(type.getFields())) {
      const fieldType = isNonNullType(field.type) ? field.type.ofType : field.type;
      const coordinate = `${type.name}.${field.name}`;
      const cost = costs.get(coordinate);
      if (isListType(fieldType)) lists.push(coordinate);
      if (cost?.items !== undefined) sized.add(coordinate);
      const valueType = isNonNullType(field.type) ? field.type.ofType : field.type;
      for (const name of Object.keys(cost?.nestedListSizes ?? {})) sized.add(`${String(valueType)}.${name}`);
    }
  }
  expect([...sized].toSorted()).toEqual(lists.toSorted());
});

const list = (filter: string) => `{ employees(filter: ${filter}) { totalCount } }`;

test('nested filters cost the same in literals, variables and defaults, and count for each list', () => {
  const plain = costOf(list('{ name: { eq: "a" } }'));
  const costs = [
    costOf(list('{ or: { department: {} } }')),
    costOf(`query ($f: EmployeeFilter) ${list('$f')}`, { f: { not: { department: {} } } }),
    costOf(`query ($f: EmployeeFilter = { department: {} }) ${list('{ and: [$f] }')}`),
  ];
  expect(costs).toEqual([plain + 22, plain + 22, plain + 22]);
  const inTen = (filter: string) => costOf(`{ departments(first: 10) { nodes ${list(filter)} } }`);
  expect(inTen('{ department: {} }') - inTen('{}')).toBe(210);
});
