import { createHash } from 'node:crypto';
import type { ApolloServerPlugin } from '@apollo/server';
import { ApolloServerPluginCacheControl } from '@apollo/server/plugin/cacheControl';
import { GraphQLError } from 'graphql';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { withPermissions } from '../../support/fakes/identities.js';
import { type GatewayUnderTest, startGateway } from '../http/gateway-under-test.js';
import type { Operation } from '../http/transports.js';

/*
 * Plugins of Apollo Server get every operation over HTTP, and change nothing that a client receives.
 */

const calls: unknown[][] = [];

/** Records each hook with the values that its documentation promises. */
const recorder: ApolloServerPlugin = {
  async requestDidStart({ request }) {
    calls.push(['requestDidStart', request.query]);
    return {
      async didResolveSource({ source }) {
        calls.push(['didResolveSource', source]);
      },
      async parsingDidStart({ source }) {
        calls.push(['parsingDidStart', source]);
        return async (error) => void calls.push(['parsingDidEnd', error?.message]);
      },
      async validationDidStart({ document }) {
        calls.push(['validationDidStart', document.kind]);
        return async (errors) => void calls.push(['validationDidEnd', errors?.length]);
      },
      async didResolveOperation({ operationName, operation }) {
        calls.push(['didResolveOperation', operationName, operation?.operation]);
      },
      async executionDidStart() {
        calls.push(['executionDidStart']);
        return {
          willResolveField({ info }) {
            calls.push(['willResolveField', `${info.parentType.name}.${info.fieldName}`]);
          },
          async executionDidEnd(error) {
            calls.push(['executionDidEnd', error?.message]);
          },
        };
      },
      async didEncounterErrors({ errors }) {
        calls.push(['didEncounterErrors', errors.map(({ extensions }) => extensions['code'])]);
      },
      async willSendResponse({ response: { body } }) {
        calls.push(['willSendResponse', body.kind === 'single' && Object.keys(body.singleResult)]);
      },
    };
  },
};

const rows = [
  [1, 'John Doe', 'Manager', 5000],
  [2, 'Jane Smith', 'Developer', 4000],
] as const;

describe('the request life cycle', () => {
  let gateway: GatewayUnderTest;
  beforeAll(async () => {
    gateway = await startGateway({ rows: [...rows], plugins: [recorder] });
  });
  afterAll(() => gateway.stop());
  beforeEach(() => void calls.splice(0));

  test('is complete for each operation, also if it was sent before', async () => {
    const query = 'query Name { employee(id: 1) { name } }';
    const expected = [
      ['requestDidStart', query],
      ['didResolveSource', query],
      ['parsingDidStart', query],
      ['parsingDidEnd', undefined],
      ['validationDidStart', 'Document'],
      ['validationDidEnd', undefined],
      ['didResolveOperation', 'Name', 'query'],
      ['executionDidStart'],
      ['willResolveField', 'Query.employee'],
      ['willResolveField', 'Employee.name'],
      ['executionDidEnd', undefined],
      ['willSendResponse', ['data', 'errors']],
    ];
    await gateway.post(query);
    await gateway.post(query);
    expect(calls).toEqual([...expected, ...expected]);
  });

  test.each([
    ['a syntax error', '{', ['didResolveSource', 'parsingDidStart', 'parsingDidEnd'], 'GRAPHQL_PARSE_FAILED'],
    [
      'an unknown field',
      '{ nothing }',
      ['didResolveSource', 'parsingDidStart', 'parsingDidEnd', 'validationDidStart', 'validationDidEnd'],
      'GRAPHQL_VALIDATION_FAILED',
    ],
    ['too many tokens, which must not be parsed', `{ ${'a '.repeat(10_000)} }`, [], 'LIMIT_EXCEEDED'],
  ])('ends early for %s', async (_name, query, hooks, code) => {
    await gateway.post(query);
    expect(calls.map(([hook]) => hook)).toEqual([
      'requestDidStart',
      ...hooks,
      'didEncounterErrors',
      'willSendResponse',
    ]);
    expect(calls).toContainEqual(['requestDidStart', query]);
    expect(calls).toContainEqual(['didEncounterErrors', [code]]);
  });

  test('has the text of a persisted query', async () => {
    const query = 'query Persisted { __typename }';
    const sha256Hash = createHash('sha256').update(query).digest('hex');
    const extensions = { persistedQuery: { version: 1, sha256Hash } };
    await send(gateway, { query, extensions });
    calls.splice(0);
    await send(gateway, { query: '', extensions });
    expect(calls).toContainEqual(['parsingDidStart', query]);
  });
});

test('a plugin can refuse an operation, change a response, and be one of those that Apollo Server has', async () => {
  await using gateway = await startGateway({
    plugins: [
      ApolloServerPluginCacheControl({ defaultMaxAge: 5 }),
      {
        async requestDidStart() {
          return {
            async didResolveOperation({ operationName }) {
              if (operationName !== 'Forbidden') return;
              throw new GraphQLError('Not today', { extensions: { code: 'CLOSED', http: { status: 418 } } });
            },
            async willSendResponse({ response: { http } }) {
              http.headers.set('x-plugin', 'yes');
            },
          };
        },
      },
    ],
  });
  const served = await gateway.post('{ topology { term } }');
  expect(served.body).toEqual({ data: { topology: { term: 1 } } });
  expect(served.headers.get('cache-control')).toBe('max-age=5, public');
  expect(served.headers.get('x-plugin')).toBe('yes');
  const refused = await gateway.post('query Forbidden { __typename }');
  expect(refused.status).toBe(418);
  expect(refused.body).toEqual({ errors: [{ message: 'Not today', extensions: { code: 'CLOSED' } }] });
});

const persisted = (sha256Hash: string) => ({ persistedQuery: { version: 1, sha256Hash } });
const known = 'query Known { __typename }';
const add = 'addEmployee(input: {id: 3, name: "A", position: "B", salary: 1}) { employee { id } }';
const many = (count: number, part: (index: number) => string) =>
  Array.from({ length: count }, (_, index) => part(index)).join(' ');

interface Case {
  readonly settings?: Parameters<typeof startGateway>[0];
  /** Sent one after the other. */
  readonly operations: readonly Partial<Operation>[];
}

const cases: Readonly<Record<string, Case>> = {
  results: {
    operations: [
      { query: '{ employees(first: 1) { nodes { id name } pageInfo { endCursor } totalCount } }' },
      { query: 'query ($id: ID!) { employee(id: $id) { salary } }', variables: { id: 2 } },
      { query: `mutation { ${add} }` },
      { query: `mutation { ${add} again: ${add} }` },
    ],
  },
  'partial errors': {
    operations: [{ query: '{ employee(id: 1) { name } other: employee(id: "x") { name } }' }],
  },
  'invalid documents and variables': {
    operations: [
      { query: '{' },
      { query: '' },
      {},
      { query: '{ nothing topolgy { term } }' },
      { query: `{ ${many(20, (n) => `f${n}`)} }` },
      { query: 'query ($id: ID!) { employee(id: $id) { id } }' },
      { query: 'query ($n: Int) { employees(first: $n) { totalCount } }', variables: { n: 'x' } },
      { query: 'query A { __typename } query B { __typename }' },
      { query: 'query A { __typename }', operationName: 'B' },
      { query: 'subscription { leadershipChanged { term } }' },
      { query: `mutation { ${add} }`, extensions: { idempotencyKey: 7 } },
    ],
  },
  'limits of documents': {
    operations: [
      { query: `{ ${many(2_500, () => 'topology { term }')} }` },
      { query: `{ ${'topology { '.repeat(15)} term ${'}'.repeat(15)} }` },
      { query: `{ ${many(60, (n) => `p${n}: employees(first: 200) { nodes { id } }`)} }` },
    ],
  },
  'persisted queries': {
    operations: [
      { extensions: persisted('unknown') },
      { query: known, extensions: persisted('wrong') },
      { query: known, extensions: persisted(createHash('sha256').update(known).digest('hex')) },
      { extensions: persisted(createHash('sha256').update(known).digest('hex')) },
    ],
  },
  'trusted documents': {
    settings: { settings: { trustedManifest: { mode: 'enforce', texts: new Map([['id', known]]) } } },
    operations: [{ query: known }, { query: '{ __typename }' }, { extensions: persisted('id') }],
  },
  authorization: {
    settings: { authenticator: withPermissions('employees:read') },
    operations: [
      { query: '{ employees { nodes { name salary } } }' },
      { query: '{ employees(orderBy: {field: SALARY}) { totalCount } }' },
      { query: '{ topology { term } }' },
      { query: `mutation { ${add} }` },
    ],
  },
  'a schema that is not public': {
    settings: { settings: { introspection: false } },
    operations: [{ query: '{ __schema { queryType { name } } }' }, { query: '{ topolgy { term } }' }],
  },
};

async function send({ url }: GatewayUnderTest, operation: Partial<Operation>, accept = '*/*') {
  const response = await fetch(`${url}/graphql`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', 'x-request-id': 'same', accept },
    body: JSON.stringify({ operationName: null, ...operation }),
  });
  const { status, headers } = response;
  const kept = ['content-type', 'allow', 'retry-after'].map((name) => headers.get(name));
  return { status, headers: kept, text: await response.text() };
}

describe('with and without plugins, the bytes are the same', () => {
  test.each(Object.entries(cases))('%s', async (_name, { settings, operations }) => {
    await using plain = await startGateway({ rows: [...rows], ...settings });
    await using plugged = await startGateway({ rows: [...rows], ...settings, plugins: [recorder] });
    for (const operation of operations) {
      expect(await send(plugged, operation)).toEqual(await send(plain, operation));
      const accept = 'application/graphql-response+json';
      expect(await send(plugged, operation, accept)).toEqual(await send(plain, operation, accept));
    }
  });

  test('internal errors are masked', async () => {
    await using plain = await startGateway();
    await using plugged = await startGateway({ plugins: [recorder] });
    for (const { replicaSet } of [plain, plugged]) {
      replicaSet.beforeCall = () => {
        throw new Error('hunter2');
      };
    }
    const query = '{ employee(id: 1) { id } topology { term } }';
    const masked = await send(plugged, { query });
    expect(masked).toEqual(await send(plain, { query }));
    expect(masked.text).toContain('Internal server error');
    expect(plugged.logged()).toContain('hunter2');
  });

  test('the rate limit holds', async () => {
    await using gateway = await startGateway({ settings: { rateLimit: 1 }, plugins: [recorder] });
    expect((await send(gateway, { query: known })).status).toBe(200);
    const refused = await send(gateway, { query: known });
    expect([refused.status, refused.headers[2]]).toEqual([429, '1']);
    expect(refused.text).toContain('RATE_LIMITED');
  });
});
