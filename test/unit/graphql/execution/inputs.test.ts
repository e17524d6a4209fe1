import { buildSchema, getOperationAST, parse } from 'graphql';
import { expect, test } from 'vitest';
import { planVariables, type InputValues } from '../../../../src/graphql/execution/inputs.js';

const schema = buildSchema('type Query { rows(name: String, ids: [ID!]): Int }');

function coerceTwice(text: string, given: InputValues) {
  const operation = getOperationAST(parse(text));
  if (operation == null) throw new Error('The document has no operation');
  const coerceVariables = planVariables(schema, operation);
  const coerce = () => coerceVariables(given, { hideSuggestions: false }).variableValues?.coerced;
  return { first: coerce(), second: coerce() };
}

test('the runs of a live query share its scalar variables', () => {
  const { first, second } = coerceTwice('query ($name: String) @live { rows(name: $name) }', { name: 'Ada' });

  expect(first).toEqual({ name: 'Ada' });
  expect(second).toBe(first);
});

test('a resolver that changes a list in the variables does not affect the next run', () => {
  const { first, second } = coerceTwice('query ($ids: [ID!]) @live { rows(ids: $ids) }', { ids: [1, 2] });

  expect(second).toEqual({ ids: ['1', '2'] });
  expect(second?.['ids']).not.toBe(first?.['ids']);
});
