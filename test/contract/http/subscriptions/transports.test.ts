import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import type { HttpSettings } from '../../../../src/http/settings.js';
import { CancelledError } from '../../../../src/replicaset/errors.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { type GatewayUnderTest, startGateway } from '../gateway-under-test.js';
import { asLegacy, transports, type Operation, type Result } from '../transports.js';

/*
 * One table of operations, valid and invalid, with the same results over every transport.
 */

const code = (name: string, rest: object = {}) => ({
  extensions: expect.objectContaining({ code: name, ...rest }),
});

/** What is asked for; what every client gets, in part. */
const table: readonly (Operation & { readonly expected: object })[] = [
  { query: '{ employee(id: 1) { id name salary } }', expected: { data: { employee: { name: 'John Doe' } } } },
  {
    query: 'query ($id: ID!) { employee(id: $id) { name } }',
    variables: { id: 2 },
    expected: { data: { employee: null } },
  },
  {
    query: 'mutation { updateEmployee(input: {id: 1, salary: 1}) { employee { salary } } }',
    expected: { data: { updateEmployee: { employee: { salary: 1 } } } },
  },
  {
    query: 'query A { employee(id: 1) { id } } query B { topology { term } }',
    operationName: 'B',
    expected: { data: { topology: { term: 1 } } },
  },
  { query: '{ __schema { queryType { name } } }', expected: { data: { __schema: {} } } },
  // Rejected before execution.
  { query: '{', expected: { errors: [code('GRAPHQL_PARSE_FAILED')] } },
  { query: '{ nothing }', expected: { errors: [code('GRAPHQL_VALIDATION_FAILED')] } },
  {
    query: '{ one two topology { three } }',
    expected: { errors: [1, 2, 3].map(() => code('GRAPHQL_VALIDATION_FAILED')) },
  },
  {
    query: '{ employee(id: 1.5) { id } }',
    expected: { errors: [code('BAD_USER_INPUT', { field: 'id' })] },
  },
  { query: `{ ${'topology { term } '.repeat(2600)} }`, expected: { errors: [code('LIMIT_EXCEEDED')] } },
  {
    query: 'query A { __typename } query B { __typename }',
    expected: { errors: [code('OPERATION_RESOLUTION_FAILURE')] },
  },
  {
    query: 'query A { __typename }',
    operationName: 'C',
    expected: { errors: [code('OPERATION_RESOLUTION_FAILURE')] },
  },
  // Found during execution.
  {
    query: 'query ($id: ID!) { employee(id: $id) { id } }',
    variables: { id: 1.5 },
    expected: { errors: [code('BAD_USER_INPUT', { field: 'id' })] },
  },
  { query: 'query ($id: ID!) { employee(id: $id) { id } }', expected: { errors: [code('BAD_USER_INPUT')] } },
  {
    query: 'mutation ($input: AddEmployeeInput!) { addEmployee(input: $input) { employee { id } } }',
    variables: { input: { name: 'A', position: 'B', salary: 'many' } },
    expected: { errors: [code('BAD_USER_INPUT', { field: 'input.salary' })] },
  },
  {
    query: 'mutation { addEmployee(input: {name: " ", position: "B", salary: 1}) { employee { id } } }',
    expected: { data: { addEmployee: null }, errors: [code('BAD_USER_INPUT', { field: 'input.name' })] },
  },
  {
    query:
      'mutation { addEmployee(input: {id: 1, name: "A", position: "B", salary: 1}) { employee { id } } }',
    expected: { data: { addEmployee: null }, errors: [code('EMPLOYEE_EXISTS', { id: '1' })] },
  },
  {
    query: '{ good: employee(id: 1) { name } bad: employee(id: 0) { name } }',
    expected: { data: { good: { name: 'John Doe' }, bad: null }, errors: [code('BAD_USER_INPUT')] },
  },
  {
    query: '{ employee(id: 1, read: {node: "nowhere"}) { id } }',
    expected: { errors: [code('BAD_USER_INPUT', { field: 'read.node' })] },
  },
];

let gateway: GatewayUnderTest;
beforeEach(async () => {
  gateway = await startGateway({ rows: [[1, 'John Doe', 'Manager', 5000]] });
});
afterEach(() => gateway.stop());

interface Results {
  /** What all are measured by. */
  readonly http: readonly Result[];
  /** By the name of the transport. */
  readonly others: Readonly<Record<string, readonly Result[]>>;
}

/**
 * Returns a function that runs an operation over every transport. Each transport has its own gateway, so that none finds the
 * document in a cache, or the rows changed by another.
 */
function useGateways(settings: Partial<HttpSettings>): (operation: Operation) => Promise<Results> {
  let gateways: readonly (readonly [(typeof transports)[number], GatewayUnderTest])[] = [];
  beforeAll(async () => {
    gateways = await Promise.all(
      transports.map(
        async (kind) =>
          [kind, await startGateway({ rows: [[1, 'John Doe', 'Manager', 5000]], settings })] as const,
      ),
    );
  });
  afterAll(() => Promise.all(gateways.map(([, own]) => own.stop())));
  return async ({ query, variables, operationName }) => {
    const results: Record<string, readonly Result[]> = {};
    for (const [{ name, open }, own] of gateways) {
      const transport = open(own);
      results[name] = await transport.run({
        query,
        ...(variables && { variables }),
        ...(operationName !== undefined && { operationName }),
      });
      transport.dispose();
    }
    const { http = [], ...others } = results;
    return { http, others };
  };
}

const resultsOf = useGateways({});
const resultsWithoutIntrospection = useGateways({ introspection: false });

test.each(table)('every transport has the same result: $query $operationName $variables', async (row) => {
  const { http, others } = await resultsOf(row);
  expect(http).toMatchObject([row.expected]);
  expect(others).toEqual({ socket: http, legacy: asLegacy(http), streams: http });
});

test.each(transports)(
  'over $name: an internal error reaches the log and not the client',
  async ({ open }) => {
    gateway.replicaSet.beforeCall = () => {
      throw new Error('connect ECONNREFUSED gateway:hunter2@10.0.0.7');
    };
    const transport = open(gateway);
    const [result] = await transport.run({ query: '{ employee(id: 1) { id } }' });
    expect(result).toEqual({
      data: { employee: null },
      errors: [
        {
          message: 'Internal server error',
          locations: [{ line: 1, column: 3 }],
          path: ['employee'],
          extensions: { code: 'INTERNAL_SERVER_ERROR', requestId: expect.any(String) },
        },
      ],
    });
    const [requestId = 'no id'] = /"requestId":"[^"]+"/.exec(JSON.stringify(result)) ?? [];
    expect(gateway.logged()).toContain('hunter2');
    expect(gateway.logged()).toContain(requestId);
    transport.dispose();
  },
);

test('no schema is shown on any transport where introspection is off', async () => {
  const query = '{ __schema { queryType { name } } }';
  const { http, others } = await resultsWithoutIntrospection({ query });
  const refused = code('GRAPHQL_VALIDATION_FAILED');
  expect(http).toMatchObject([{ errors: [refused, refused] }]);
  expect(others).toEqual({ socket: http, legacy: asLegacy(http), streams: http });
});

test('no error suggests names of the schema where introspection is off', async () => {
  const misspelt: readonly Operation[] = [
    { query: '{ employe(id: 1) { id } }' },
    { query: '{ employees(filter: { nam: { eq: "a" } }) { totalCount } }' },
    {
      query: 'query ($order: EmployeeOrder) { employees(orderBy: $order) { totalCount } }',
      variables: { order: { field: 'SALERY' } },
    },
    {
      query: 'query ($filter: EmployeeFilter) { employees(filter: $filter) { totalCount } }',
      variables: { filter: { nam: { eq: 'a' } } },
    },
  ];
  for (const operation of misspelt) {
    const { http: open } = await resultsOf(operation);
    expect(JSON.stringify(open)).toContain('Did you mean');
    const { http, others } = await resultsWithoutIntrospection(operation);
    expect(JSON.stringify(http)).toContain('errors');
    expect(JSON.stringify(http)).not.toMatch(/Did you mean|SALARY|employees|\bname\b/);
    expect(others).toEqual({ socket: http, legacy: asLegacy(http), streams: http });
  }
});

test.each(transports)(
  'over $name: a waiting request is cancelled when its client disconnects',
  async ({ open }) => {
    gateway.replicaSet.beforeCall = ({ signal }) =>
      new Promise((_, reject) => {
        signal?.addEventListener('abort', () => reject(new CancelledError('The client has disconnected')));
      });
    const transport = open(gateway);
    const { leave } = transport.listen({ query: '{ employee(id: 1) { id } }' });
    await waitFor('the call waits', () => gateway.replicaSet.calls.length === 1);
    expect(gateway.replicaSet.calls[0]?.signal?.aborted).toBe(false);
    leave();
    await waitFor('the call is cancelled', () => gateway.replicaSet.calls[0]?.signal?.aborted === true);
    transport.dispose();
  },
);

describe.each(transports.filter(({ name }) => name !== 'http'))('over $name: a subscription', ({ open }) => {
  const query = 'subscription { leadershipChanged { kind term leader { name } } }';

  test('yields the current state, then every change in order, and leaves no listener', async () => {
    const transport = open(gateway);
    const { results, leave } = transport.listen({ query });
    await waitFor('the first event arrives', () => results.length === 1);
    gateway.replicaSet.loseLeader();
    await waitFor('the second event arrives', () => results.length === 2);
    gateway.replicaSet.elect('instance002');
    await waitFor('the third event arrives', () => results.length === 3);
    expect(results).toEqual([
      { data: { leadershipChanged: { kind: 'CURRENT', term: 1, leader: { name: 'instance001' } } } },
      { data: { leadershipChanged: { kind: 'LOST', term: 1, leader: null } } },
      { data: { leadershipChanged: { kind: 'ELECTED', term: 2, leader: { name: 'instance002' } } } },
    ]);
    leave();
    await waitFor('all subscriptions have ended', () => gateway.replicaSet.listenerCount === 0);
    transport.dispose();
  });

  test('masks an internal error', async () => {
    Object.defineProperty(gateway.replicaSet, 'view', {
      get() {
        throw new Error('hunter2');
      },
    });
    const transport = open(gateway);
    const results = await transport.run({ query });
    expect(results).toMatchObject([
      { errors: [{ message: 'Internal server error', extensions: { code: 'INTERNAL_SERVER_ERROR' } }] },
    ]);
    expect(gateway.logged()).toContain('hunter2');
    transport.dispose();
  });

  test('does not delay the stop of the gateway', async () => {
    await using stopping = await startGateway({ settings: { stopTimeoutMs: 60_000 } });
    const transport = open(stopping);
    const { results } = transport.listen({ query });
    await waitFor('the first event arrives', () => results.length === 1);
    await stopping.stop();
    expect(stopping.replicaSet.listenerCount).toBe(0);
    transport.dispose();
  });
});

test.each<[Operation, string]>([
  [{ query: '{ leader }' }, 'Write: topology { leader {'],
  [{ query: 'select * from employees' }, 'For example: query { employees {'],
  [
    { query: '{ employees(orderBy: salary) { totalCount } }' },
    'Write: employees(orderBy: { field: SALARY })',
  ],
  [
    {
      query: 'query ($f: EmployeeFilter) { employees(filter: $f) { totalCount } }',
      variables: { f: { name: 'Ann' } },
    },
    'Write: "f": {"name":{"eq":"Ann"}}',
  ],
])('the error for %j shows the form to write once, unless introspection is off', async (operation, hint) => {
  const introductions = /Write:|For example:/g;
  const { http, others } = await resultsOf(operation);
  expect(http).toMatchObject([{ errors: [{ message: expect.stringContaining(hint) }] }]);
  expect(JSON.stringify(http).match(introductions)).toHaveLength(1);
  expect(others).toEqual({ socket: http, legacy: asLegacy(http), streams: http });
  expect(JSON.stringify(await resultsWithoutIntrospection(operation)).match(introductions)).toBeNull();
});
