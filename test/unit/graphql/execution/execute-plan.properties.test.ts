import * as fc from 'fast-check';
import {
  buildSchema,
  execute,
  getIntrospectionQuery,
  getOperationAST,
  parse,
  type DocumentNode,
  type ExecutionResult,
  type GraphQLSchema,
  type GraphQLFieldResolver,
} from 'graphql';
import { expect, test } from 'vitest';
import { executePlan } from '../../../../src/graphql/execution/execute-plan.js';
import type { OperationPlan } from '../../../../src/graphql/execution/plan.js';
import { createPlanner } from '../../../../src/graphql/execution/planner.js';

/*
 * Compares a plan with graphql-js for generated documents and results of fields: a value, a promise, null, an error that is
 * thrown, returned or rejected, or a value of a wrong type. If several fields of one object fail, the specification (6.4.4)
 * allows any of their errors.
 */

const schema = buildSchema(`
  type Query { node(id: ID, deep: Deep): Node mustNode: Node! nodes: [Node] allNodes: [Node!]! grid: [[Int!]]! name: String }
  type Mutation { node: Node mustNode: Node! count(of: [Int!]! = [1]): Int name: String }
  input Deep { name: String = "x" more: Deep }
  enum Colour { RED GREEN }
  type Node {
    id(of: ID, more: [Int!] = [1, 2]): ID! name: String count: Int! weight: Float colour: Colour! done: Boolean
    node: Node mustNode: Node! nodes: [Node!] tags: [String] grid: [[Int!]]!
  }
`);

const successes = ['value', 'value', 'later', 'function'] as const;
const failures = ['null', 'throw', 'error', 'wrong'] as const;
type Outcome = (typeof successes)[number] | (typeof failures)[number];
/** The result of each field, by its path. */
interface Fate {
  readonly at: (path: string) => Outcome;
  /**
   * Whether all values come now, later, or some now and some later. Nothing fails among the last: there graphql-js 16 can
   * leave a rejection of an item of a list unhandled.
   */
  readonly when: 'now' | 'later' | 'mixed';
}

/** Most fields succeed, or nested fields would never run. */
const fates: fc.Arbitrary<Fate> = fc
  .record({
    seed: fc.integer(),
    trouble: fc.constantFrom(2, 5, 20),
    when: fc.constantFrom('now', 'later', 'mixed'),
  })
  .map(({ seed, trouble, when }) => ({
    when,
    at(path) {
      const roll = hash(`${seed}${path}`);
      const fails = when !== 'mixed' && roll % 100 < trouble;
      return (fails ? failures : successes)[(roll >> 8) % 4] ?? 'value';
    },
  }));

function hash(text: string): number {
  let sum = 2166136261;
  for (const character of text) sum = Math.imul(sum ^ (character.codePointAt(0) ?? 0), 16777619);
  return (sum ^ (sum >>> 15)) >>> 1;
}

function outcomeOf(path: string, name: string, fate: Fate): unknown {
  const outcome = fate.at(path);
  const produce = () => valueOf(path, name, fate);
  const fail = () => {
    throw new Error(`${path} throws`);
  };
  const isLater = fate.when === 'later' || (fate.when === 'mixed' && outcome === 'later');
  const now = (value: () => unknown) => (isLater ? Promise.resolve().then(value) : value());
  switch (outcome) {
    case 'value':
    case 'later':
      return now(produce);
    case 'function':
      return (args: object) => (name === 'id' ? JSON.stringify(args) : now(produce));
    case 'null':
      return now(() => null);
    case 'throw':
      return isLater ? now(fail) : fail;
    case 'error':
      return now(() => new Error(`${path} is an error`));
    case 'wrong':
      return now(() => ({ valueOf: () => `${path} is of a wrong type` }));
    default:
      throw new Error('No such outcome');
  }
}

function valueOf(path: string, name: string, fate: Fate): unknown {
  const length = hash(path) % 3;
  const list = (item: (path: string) => unknown) =>
    Array.from({ length }, (_, index) => item(`${path}[${index}]`));
  switch (name) {
    case 'id':
    case 'name':
      return path;
    case 'count':
      return path.length;
    case 'weight':
      return path.length / 2;
    case 'colour':
      return 'RED';
    case 'done':
      return true;
    case 'tags':
      return list((item) => outcomeOf(item, 'name', fate)).filter((tag) => typeof tag !== 'function');
    case 'grid':
      return list((item) => outcomeOf(item, 'row', fate)).filter((row) => typeof row !== 'function');
    case 'row':
      return list((item) => outcomeOf(item, 'count', fate)).filter((cell) => typeof cell !== 'function');
    case 'nodes':
    case 'allNodes':
      return list((item) => outcomeOf(item, 'node', fate)).filter((node) => typeof node !== 'function');
    default:
      return source(path, fate);
  }
}

/** An object that has every property. */
const source = (path: string, fate: Fate): object =>
  new Proxy(
    {},
    {
      get: (_, name) =>
        typeof name !== 'string' || name === 'then' ? undefined : outcomeOf(`${path}.${name}`, name, fate),
    },
  );

const rootResolver: GraphQLFieldResolver<unknown, Fate> = (_source, args, fate, { fieldName, path }) => {
  const outcome = outcomeOf(String(path.key), fieldName, fate);
  return typeof outcome === 'function' ? outcome(args) : outcome;
};
for (const type of [schema.getQueryType(), schema.getMutationType()]) {
  for (const field of Object.values(type?.getFields() ?? {})) field.resolve = rootResolver;
}

// The same key always means the same field with the same arguments, as validation demands.
const leaf = fc.constantFrom(
  'id',
  'own: id(of: $id)',
  'more: id(of: "x", more: [3])',
  'name',
  'title: name',
  'count',
  'weight',
  'colour',
  'done',
  'tags',
  'grid',
  '__typename',
);

const condition = fc.oneof(
  { weight: 3, arbitrary: fc.constant('') },
  {
    weight: 1,
    arbitrary: fc.constantFrom(
      '@skip(if: $a)',
      '@include(if: $a)',
      '@skip(if: $b) @include(if: $a)',
      '@skip(if: true)',
      '@include(if: true)',
    ),
  },
);
const joined = (...parts: readonly fc.Arbitrary<string>[]) =>
  fc.tuple(...parts).map((texts) => texts.join(' '));

function selectionOf(depth: number): fc.Arbitrary<string> {
  const leaves = fc.array(joined(leaf, condition), { minLength: 1, maxLength: 3 });
  if (depth === 0) return leaves.map((fields) => `{ ${fields.join(' ')} }`);
  const inner = selectionOf(depth - 1);
  const nested = joined(
    fc.constantFrom('node', 'other: node', 'mustNode', 'nodes', 'others: nodes'),
    condition,
    inner,
  );
  const fragment = fc.oneof(
    joined(fc.constantFrom('... on Node', '...'), condition, inner),
    joined(fc.constant('...Common'), condition),
  );
  return fc
    .tuple(leaves, fc.array(fc.oneof(nested, nested, fragment), { maxLength: 2 }))
    .map((fields) => `{ ${fields.flat().join(' ')} }`);
}

const roots = (objects: readonly string[], plain: readonly string[]): fc.Arbitrary<string> => {
  const object = joined(fc.constantFrom(...objects), condition, selectionOf(2));
  const field = fc.oneof(
    { weight: 4, arbitrary: object },
    { weight: 1, arbitrary: fc.constantFrom(...plain) },
  );
  return fc.array(field, { minLength: 1, maxLength: 3 }).map((fields) => fields.join(' '));
};

const query = roots(
  ['node(id: $id)', 'deep: node(deep: { more: { name: "y" } })', 'mustNode', 'nodes', 'allNodes'],
  ['grid', 'name', 'title: name'],
);
const mutation = roots(['node', 'other: node', 'mustNode'], ['count', 'two: count(of: [2])', 'name']);
const common = 'fragment Common on Node { name node { id ... on Node { count } } }';
const declared = '($id: ID = "1", $a: Boolean = true, $b: Boolean = false)';
const documents = fc
  .oneof(
    query.map((fields) => `query ${declared} { ${fields} } ${common}`),
    mutation.map((fields) => `mutation ${declared} { ${fields} } ${common}`),
  )
  .map((text) => parse(text));

const variableValues = fc.constantFrom<Record<string, unknown>>(
  {},
  { id: 'abc', a: false },
  { id: 7, a: true, b: true },
  { id: null, a: false, b: true },
  { id: {} },
);

/** The nulls in the data, with the error of a nullable field. For other nulls, any of several errors is correct. */
function nullsOf({ data, errors = [] }: ExecutionResult): ReadonlySet<string> {
  return new Set(
    errors.map((error) => {
      let place: unknown = data;
      let depth = 0;
      for (const { path = [] } = error; depth < path.length && place != null; depth++) {
        place = Object(place)[path[depth] ?? ''];
      }
      const isRightThere = depth === (error.path?.length ?? 0);
      return isRightThere ? JSON.stringify(error) : JSON.stringify(error.path?.slice(0, depth));
    }),
  );
}

type Variables = Record<string, unknown>;

/** Returns the function that finds the plan of a document for the variables of a request. */
function planFinder(of: GraphQLSchema, document: DocumentNode) {
  const operation = getOperationAST(document);
  if (operation == null) throw new Error('The document has no operation');
  const findPlan = createPlanner(of);
  return (variables: Variables = {}) => findPlan({ document, operation, variables });
}

function planned(of: GraphQLSchema, document: DocumentNode, variables: Variables = {}): OperationPlan {
  const findPlan = planFinder(of, document);
  // The plan for the defaults must not serve other values.
  findPlan();
  const plan = findPlan(variables);
  if (plan === null) throw new Error('The document has no plan');
  return plan;
}

test('the result of a plan equals that of graphql-js', async () => {
  let failed = 0;
  await fc.assert(
    fc.property(documents, variableValues, fates, async (document, variables, fate) => {
      const plan = planned(schema, document, variables);
      const input = { contextValue: fate, variableValues: variables };
      const expected = await execute({ schema, document, ...input });
      const actual = await executePlan(plan, input);
      expect(JSON.stringify(actual.data)).toBe(JSON.stringify(expected.data));
      expect(nullsOf(actual)).toEqual(nullsOf(expected));
      if (expected.errors !== undefined) failed += 1;
    }),
    { numRuns: 200 },
  );
  expect(failed).toBeGreaterThan(20);
});

const named = buildSchema('directive @other(if: Boolean) on FIELD type Query { name: String }');
const skipping = 'query ($no: Boolean = true) { name @skip(if: $no) }';

test.each([
  ['another directive', '{ name @other(if: true) }', {}],
  ['a condition that is null', skipping, { no: null }],
  ['a condition that is no boolean', skipping, { no: 'true' }],
  ['a condition that is missing', 'query ($valueOf: Boolean!) { name @skip(if: $valueOf) }', {}],
  ['the response key __proto__', '{ __proto__: name }', {}],
])('graphql-js executes %s', (_, text, variables) => {
  expect(planFinder(named, parse(text))(variables)).toBeNull();
});

test('an operation keeps the plans for eight combinations of its conditions', () => {
  const names = ['a', 'b', 'c', 'd'];
  const definitions = names.map((name) => `$${name}: Boolean!`).join(' ');
  const fields = names.map((name) => `${name}: name @skip(if: $${name})`).join(' ');
  const findPlan = planFinder(named, parse(`query (${definitions}) { ${fields} }`));
  const combinations = Array.from({ length: 16 }, (_, bits) =>
    Object.fromEntries(names.map((name, index) => [name, (bits & (1 << index)) !== 0])),
  );

  const plans = combinations.map((variables) => findPlan(variables));
  expect(new Set(plans.slice(0, 8)).size).toBe(8);
  expect(plans.indexOf(null)).toBe(8);
  for (const [index, variables] of combinations.entries()) expect(findPlan(variables)).toBe(plans[index]);
  expect(new Set(plans.slice(8))).toEqual(new Set([null]));
});

test('a plan reads the schema as graphql-js does', async () => {
  const document = parse(getIntrospectionQuery({ oneOf: true, inputValueDeprecation: true }));
  const input = { contextValue: null, variableValues: null };
  const actual = await executePlan(planned(schema, document), input);
  expect(JSON.stringify(actual)).toBe(JSON.stringify(await execute({ schema, document })));
});

test('fields of a mutation run one after the other', async () => {
  const steps: string[] = [];
  const counting = buildSchema('type Query { name: String } type Mutation { step(name: String): String }');
  const step = counting.getMutationType()?.getFields()['step'];
  if (step === undefined) throw new Error('No such field');
  step.resolve = async (_source, { name }) => {
    steps.push(`${name} begins`);
    await Promise.resolve();
    steps.push(`${name} ends`);
  };
  const document = parse('mutation { a: step(name: "a") b: step(name: "b") }');
  const plan = planned(counting, document);
  expect(await executePlan(plan, { contextValue: null, variableValues: null })).toEqual({
    data: { a: null, b: null },
  });
  expect(steps).toEqual(['a begins', 'a ends', 'b begins', 'b ends']);
});

function executeOn(node: object, selection: string) {
  const plain = buildSchema(
    'type Query { node: Node } type Node { name: String id: ID! count: Int! ids: [ID!] }',
  );
  const plan = planned(plain, parse(`{ node { ${selection} } }`));
  return executePlan(plan, { contextValue: null, variableValues: null, rootValue: { node } });
}

const failLater = () => Promise.reject(new Error('later'));
const never = () => new Promise(() => {});

test('an object that fails at once waits for the resolvers that it has started', async () => {
  expect(await executeOn({ name: failLater, id: failLater }, 'name id count')).toMatchObject({
    data: { node: null },
    errors: [{ path: ['node', 'name'] }, { path: ['node', 'count'] }],
  });
});

test('an object that fails later has one error, and waits for no other field', async () => {
  expect(await executeOn({ name: never, id: failLater, count: failLater }, 'name id count')).toMatchObject({
    data: { node: null },
    errors: [{ path: ['node', 'id'] }],
  });
});

test('a list that fails at once leaves no rejection unhandled', async () => {
  expect(await executeOn({ ids: () => [failLater(), null] }, 'ids')).toMatchObject({
    data: { node: { ids: null } },
    errors: [{ path: ['node', 'ids', 1] }],
  });
});
