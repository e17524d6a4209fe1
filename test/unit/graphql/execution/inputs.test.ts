import { buildSchema, getOperationAST, getVariableValues, parse } from 'graphql';
import { expect, test } from 'vitest';
import { planVariables, type InputValues } from '../../../../src/graphql/execution/inputs.js';

const schema = buildSchema(
  'input Page { size: Int = 20 } type Query { rows(name: String, ids: [ID!], page: Page): Int }',
);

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

test('variables have the defaults and the sources that graphql-js gives them', () => {
  const text =
    'query ($name: String = "Ada", $ids: [ID!], $page: Page) { rows(name: $name, ids: $ids, page: $page) }';
  const operation = getOperationAST(parse(text));
  if (operation == null) throw new Error('The document has no operation');
  const given = { ids: 1, page: {} };
  const planned = planVariables(schema, operation)(given, { hideSuggestions: false }).variableValues;

  expect(planned?.coerced).toEqual({ name: 'Ada', ids: ['1'], page: { size: 20 } });
  const expected = getVariableValues(schema, operation.variableDefinitions ?? [], given).variableValues;
  expect(planned?.sources).toEqual(expected?.sources);
});

test('an omitted variable named valueOf has no value', () => {
  const { first } = coerceTwice('query ($valueOf: String) { rows(name: $valueOf) }', {});
  expect(first).toEqual({});
  expect(first?.['valueOf']).toBeUndefined();
});
