import { assertObjectType, executeSync, getIntrospectionQuery, getOperationAST, parse } from 'graphql';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { getQueueLength } from '../../../src/base/queues.js';
import { runAtOnce } from '../../../src/base/slices.js';
import { buildGatewaySchema } from '../../../src/graphql/build-schema.js';
import { planOperation, type OperationPlan } from '../../../src/graphql/execution/plan.js';
import { buildIntrospectionData } from '../../../src/graphql/introspection/build-response.js';
import {
  Introspector,
  isIntrospection,
  serializeIntrospection,
} from '../../../src/graphql/introspection/introspector.js';
import type { WaitLimits } from '../../../src/replicaset/wait-list.js';
import { declare } from '../../support/spaces.js';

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
const schema = buildGatewaySchema(spaces);
const createIntrospector = () => new Introspector(schema, { alwaysAllowedSize: 0, sharesResponses: true });
const introspector = createIntrospector();

function plan(text: string): OperationPlan {
  const document = parse(text);
  const operation = getOperationAST(document);
  const planned = operation == null ? null : planOperation(schema, document, operation);
  if (planned === null) throw new Error('There is no plan');
  return planned;
}

const sizeOf = (text: string): number => runAtOnce(buildIntrospectionData(plan(text), Infinity)).size;
const execute = (text: string) => introspector.execute(plan(text), () => {});

/** Returns the number of resolved fields with which a selection on the types of all fields of an employee is built. */
function countVisits(selection: string): number {
  const planned = plan(`{ __type(name: "Employee") { fields { type { ${selection} } } } }`);
  let visits = 1;
  while (runAtOnce(buildIntrospectionData(planned, visits)).size === Infinity) visits += 1;
  return visits;
}

describe('an introspection', () => {
  const query = getIntrospectionQuery({ inputValueDeprecation: true, specifiedByUrl: true, oneOf: true });

  test('has the text of graphql-js, which is serialized once', async () => {
    const serialize = async () => {
      const { data = null } = await execute(query);
      return serializeIntrospection({ data });
    };
    const text = await serialize();
    expect(String(text)).toBe(`${JSON.stringify(executeSync({ schema, document: parse(query) }))}\n`);
    expect(await serialize()).toBe(text);
  });

  test('builds a type such as `ID!` once, however many fields have it', () => {
    const fields = Object.values(assertObjectType(schema.getType('Employee')).getFields());
    const typeNames = new Set(fields.map(({ type }) => String(type)));
    expect(countVisits('kind name') - countVisits('kind')).toBe(typeNames.size);
  });

  test('lets other work run before it ends', async () => {
    // With this clock, each step uses up a slice.
    let now = 0;
    const clock = vi.spyOn(performance, 'now').mockImplementation(() => (now += 100));
    onTestFinished(() => clock.mockRestore());
    const events: string[] = [];
    setImmediate(() => events.push('other work'));
    await createIntrospector().execute(plan(query), () => events.push('end'));
    expect(events).toEqual(['other work', 'end']);
  });

  test('is refused while too many others wait', async () => {
    const queries = Array.from({ length: 1_001 }, (_, n) => `{ a${n}: __type(name: "Query") { name } }`);
    const results = await Promise.all(queries.map(execute));
    expect(results.flatMap(({ errors = [] }) => errors)).toMatchObject([
      { extensions: { code: 'OVERLOADED' } },
    ]);
  });
});

const wholeSchema = (name: string) =>
  plan(getIntrospectionQuery({ descriptions: false }).replace('IntrospectionQuery', name));
const smallQuery = plan('{ __type(name: "Query") { name } }');

/** Returns a function that sends a request to a new introspector, and the names of the answered requests. Each step uses up a slice. */
function startSlowIntrospector() {
  let now = 0;
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => (now += 100));
  onTestFinished(() => clock.mockRestore());
  const slow = createIntrospector();
  const answered: string[] = [];
  const send = (name: string, planned: OperationPlan, limits: Partial<WaitLimits> = {}) =>
    slow.execute(planned, () => answered.push(name), { deadlineAt: Infinity, signal: null, ...limits });
  return { send, answered };
}

describe('the queue of introspections', () => {
  test('forgets the clients that have left, but not a client that shares their query', async () => {
    const { send, answered } = startSlowIntrospector();
    const leaving = new AbortController();
    const requests = ['A', 'B', 'C'].map((name) => send(name, wholeSchema(name), { signal: leaving.signal }));
    requests.push(send('also B', wholeSchema('B')), send('small', smallQuery));
    leaving.abort();

    await Promise.all(requests);
    expect(answered).toEqual(['also B', 'small']);
    expect(getQueueLength('introspection')).toBe(0);
  });

  test('refuses a request at its deadline, unless its response is being built', async () => {
    const { send, answered } = startSlowIntrospector();
    const limits = { deadlineAt: 0 };
    const building = send('first', wholeSchema('A'), limits);

    const { errors } = await send('small', smallQuery, limits);
    expect(errors).toMatchObject([{ extensions: { code: 'OVERLOADED', queue: 'introspection' } }]);
    expect(answered).toEqual([]);
    await building;
    expect(answered).toEqual(['first']);
  });
});

describe('the size of an introspection', () => {
  test.each([
    // The first name, an object, its type, and the name of that.
    [4, '{ __typename __schema { queryType { name } } }'],
    [1, '{ __type(name: "Nothing") { name } }'],
    [1 + 2 * 2, '{ __type(name: "OrderDirection") { enumValues { name } } }'],
  ])('is exact: %i for %s', (size, text) => {
    expect(sizeOf(text)).toBe(size);
  });

  test('is less than half of what is allowed if a tool reads all of it', async () => {
    const { errors } = await execute(
      `{ __schema { types ${'{ fields { type '.repeat(6)} { name } ${'} }'.repeat(6)} } }`,
    );
    const size = sizeOf(getIntrospectionQuery());
    expect(size).toBeGreaterThan(1_000);
    expect(errors?.[0]?.extensions['max']).toBeGreaterThanOrEqual(2 * size);
  });

  test.each([
    ['types in types', `{ __schema { types ${'{ fields { type '.repeat(6)} { name } ${'} }'.repeat(6)} } }`],
    [
      'the schema many times',
      `{ ${Array.from({ length: 200 }, (_, n) => `a${n}: __schema { types { fields { type { name } } } }`).join(' ')} }`,
    ],
  ])('is more than what is allowed for %s', async (_, text) => {
    expect(await execute(text)).toMatchObject({ errors: [{ extensions: { limit: 'cost' } }] });
  });

  test.each([
    '{ employee(id: 1) { id } }',
    '{ __typename }',
    '{ __schema { queryType { name } } employee(id: 1) { id } }',
    '{ ...__schema } fragment __schema on Query { employee(id: 1) { id } }',
    'query ($name: String!) { __type(name: $name) { name } }',
  ])('is not measured for %s', (text) => {
    expect(isIntrospection(plan(text))).toBe(false);
  });
});
