import * as fc from 'fast-check';
import { buildSchema, execute, getOperationAST, parse } from 'graphql';
import { assert, expect, test } from 'vitest';
import { executePlan } from '../../../../src/graphql/execution/execute-plan.js';
import { planOperation } from '../../../../src/graphql/execution/plan.js';

const schema = buildSchema(`
  type Query { echo(size: Int! = 3, id: ID, grid: [[Int!]], box: Box, one: One, color: Color = RED): String }
  input Box { size: Int!, color: Color = RED, boxes: [Box] }
  input One @oneOf { size: Int, color: Color }
  enum Color { RED GREEN }
`);
Object(schema.getQueryType()?.getFields()['echo']).resolve = (_source: unknown, args: object) =>
  JSON.stringify(Object.entries(args));

const { value } = fc.letrec<{ value: unknown }>((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    fc.constantFrom(
      null,
      1,
      1.5,
      '1',
      'GREEN',
      true,
      { size: 1 },
      { size: 1, other: 1 },
      { size: 1, color: null },
    ),
    fc.array(tie('value'), { maxLength: 2 }),
    fc.record(
      { size: fc.constant(2), color: fc.constant('GREEN'), boxes: tie('value') },
      { requiredKeys: [] },
    ),
  ),
}));

test.each([
  'query ($v: Int) { echo(size: $v) }',
  'query ($v: Int = 7) { echo(id: 1, size: $v) }',
  'query ($v: ID!) { echo(id: $v) }',
  'query ($v: Color) { echo(color: $v, box: {size: 1, color: $v}) }',
  'query ($v: [[Int!]]) { echo(grid: $v) }',
  'query ($v: Box) { echo(box: $v) other: echo(box: {size: 1, boxes: [$v]}) }',
  'query ($v: One) { echo(one: $v) }',
])('arguments and errors are those of graphql-js: %s', async (query) => {
  for (const name of ['v', '__proto__', 'toString']) {
    const document = parse(query.replaceAll('$v', `$${name}`));
    const plan = planOperation(schema, document, Object(getOperationAST(document)));
    assert(plan !== null);
    const samples = (await fc.sample(value, { numRuns: 60 })).map((given) => ({ [name]: given }));
    for (const variableValues of [{}, ...samples]) {
      expect(JSON.stringify(executePlan(plan, { contextValue: null, variableValues }))).toBe(
        JSON.stringify(execute({ schema, document, variableValues })),
      );
    }
  }
});
