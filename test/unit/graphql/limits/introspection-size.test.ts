import { getIntrospectionQuery, getOperationAST, parse } from 'graphql';
import { describe, expect, test } from 'vitest';
import { buildGatewaySchema } from '../../../../src/graphql/build-schema.js';
import { createPlanner } from '../../../../src/graphql/execution/plan.js';
import { createCostEstimator } from '../../../../src/graphql/limits/cost.js';
import { createIntrospectionMeter } from '../../../../src/graphql/limits/introspection-size.js';
import { declare } from '../../../support/spaces.js';

/** Types that lead to each other many times over. */
const spaces = declare({
  employees: {
    fields: [
      { name: 'id', type: 'unsigned' },
      ...['manager', 'deputy', 'mentor', 'buddy', 'assistant', 'partner'].map((name) => ({
        name: `${name}_id`,
        type: 'unsigned',
        references: 'employees',
        is_nullable: true,
      })),
    ],
  },
});
const schema = buildGatewaySchema(spaces, []);
const measure = createIntrospectionMeter(schema, {
  plan: createPlanner(schema),
  estimateCost: createCostEstimator(schema),
  alwaysAllowedSize: 0,
});

function sizeOf(text: string): ReturnType<typeof measure> {
  const document = parse(text);
  const operation = getOperationAST(document);
  if (operation == null) throw new Error('There is no operation');
  return measure({ document, operation });
}

describe('the size of an introspection', () => {
  test.each([
    // The first name, an object, its type, and the name of that.
    [4, '{ __typename __schema { queryType { name } } }'],
    [1, '{ __type(name: "Nothing") { name } }'],
    [1 + 2 * 2, '{ __type(name: "OrderDirection") { enumValues { name } } }'],
  ])('is exact: %i for %s', (size, text) => {
    expect(sizeOf(text)?.size).toBe(size);
  });

  test('is less than half of what is allowed if a tool reads all of it', () => {
    const { size, max } = sizeOf(getIntrospectionQuery()) ?? { size: 0, max: 0 };
    expect(size).toBeGreaterThan(1_000);
    expect(size).toBeLessThanOrEqual(max / 2);
  });

  test.each([
    ['types in types', `{ __schema { types ${'{ fields { type '.repeat(6)} { name } ${'} }'.repeat(6)} } }`],
    [
      'the schema many times',
      `{ ${Array.from({ length: 200 }, (_, n) => `a${n}: __schema { types { fields { type { name } } } }`).join(' ')} }`,
    ],
  ])('is more than what is allowed for %s', (_, text) => {
    const { size, max } = sizeOf(text) ?? { size: 0, max: 0 };
    expect(size).toBeGreaterThan(max);
  });

  test.each([
    '{ employee(id: 1) { id } }',
    '{ __typename }',
    '{ __schema { queryType { name } } employee(id: 1) { id } }',
    '{ ...__schema } fragment __schema on Query { employee(id: 1) { id } }',
    'query ($name: String!) { __type(name: $name) { name } }',
  ])('is not measured for %s', (text) => {
    expect(sizeOf(text)).toBeNull();
  });
});
