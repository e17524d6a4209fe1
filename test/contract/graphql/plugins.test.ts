import { createHash } from 'node:crypto';
import type { ApolloServerPlugin, GraphQLRequestListener } from '@apollo/server';
import { ApolloServerPluginCacheControl } from '@apollo/server/plugin/cacheControl';
import { GraphQLError } from 'graphql';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { withPermissions } from '../../support/fakes/identities.js';
import { ManualClock } from '../../support/fakes/manual-clock.js';
import { type GatewayUnderTest, startGateway } from '../http/gateway-under-test.js';

/* The hooks of plugins over plain HTTP. plugin-transports.test.ts compares the transports. */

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

  test('is complete for each operation, but a document is parsed and validated once', async () => {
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
    expect(calls).toEqual([...expected, ...expected.toSpliced(2, 4)]);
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

  const send = (body: object) =>
    fetch(`${gateway.url}/graphql`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(body),
    });

  test('has the text of a persisted query', async () => {
    const query = 'query Persisted { __typename }';
    const sha256Hash = createHash('sha256').update(query).digest('hex');
    const extensions = { persistedQuery: { version: 1, sha256Hash } };
    await send({ query, extensions });
    calls.splice(0);
    await send({ extensions });
    expect(calls).toContainEqual(['didResolveSource', query]);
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
  expect(served.headers.get('vary')).toBe('authorization');
  expect(served.headers.get('x-plugin')).toBe('yes');
  const refused = await gateway.post('query Forbidden { __typename }');
  expect(refused.status).toBe(418);
  expect(refused.body).toEqual({ errors: [{ message: 'Not today', extensions: { code: 'CLOSED' } }] });
});

const withHooks = (hooks: GraphQLRequestListener<object>) => [{ requestDidStart: async () => hooks }];
const add = 'mutation { addEmployee(input: {id: 3, name: "A", position: "B", salary: 1}) { bookmark } }';

test('a plugin sees the caller and the HTTP request', async () => {
  const seen: unknown[] = [];
  await using gateway = await startGateway({
    authenticator: withPermissions('cluster:read'),
    plugins: [
      {
        async requestDidStart({ request: { http }, contextValue: { caller, cacheKey } }) {
          seen.push(caller.subject, caller.has('cluster:read'), caller.has('cluster:manage'), cacheKey);
          seen.push(http?.method, http?.headers.get('X-Client'));
        },
      },
    ],
  });
  await gateway.post('{ __typename }', {}, { 'x-client': 'shop' });
  const key = expect.stringMatching(/someone.*cluster:read/);
  expect(seen).toEqual(['someone', true, false, key, 'POST', 'shop']);
});

test('a request that a plugin has changed is checked again', async () => {
  await using gateway = await startGateway({
    rows: [...rows],
    authenticator: withPermissions('employees:read'),
    plugins: [
      {
        async requestDidStart({ request }) {
          if (request.query === '{ __typename }') request.query = '{ topology { term } }';
          else request.variables = { id: 2 };
        },
      },
    ],
  });
  const { status, body } = await gateway.post('{ __typename }');
  expect([status, body.errors?.[0]?.extensions['permission']]).toEqual([403, 'cluster:read']);
  const changed = await gateway.post('query ($id: ID!) { employee(id: $id) { name } }', { id: 1 });
  expect(changed.body).toEqual({ data: { employee: { name: 'Jane Smith' } } });
});

test('a document that a plugin refuses while it is parsed is refused each time', async () => {
  await using gateway = await startGateway({
    plugins: withHooks({ parsingDidStart: () => Promise.reject(new Error('hunter2')) }),
  });
  for (const { status, body } of [
    await gateway.post('{ __typename }'),
    await gateway.post('{ __typename }'),
  ]) {
    expect([status, body.errors?.[0]?.message]).toEqual([500, 'Internal server error']);
  }
  expect(gateway.logged()).toMatch(/hunter2[^"]+plugins\.test\.ts/);
});

test.each([
  ['fails', 'INTERNAL_SERVER_ERROR', () => Promise.reject(new Error('hunter2'))],
  ['never ends', 'DEADLINE_EXCEEDED', () => new Promise<void>(() => {})],
])('if a hook after a mutation %s, the error says that it was applied', async (_, code, willSendResponse) => {
  const settings = { requestTimeoutMs: 500 };
  const clock = new ManualClock();
  await using gateway = await startGateway({ settings, clock, plugins: withHooks({ willSendResponse }) });
  expect((await gateway.post(add)).body.errors).toMatchObject([{ extensions: { code, applied: true } }]);
});

test('the gateway does not start if a plugin cannot, or with direct execution', async () => {
  const plugins = [{ serverWillStart: () => Promise.reject(new Error('no key')) }];
  await expect(startGateway({ plugins })).rejects.toThrow(/Cannot start the plugins.*no key/s);
  await expect(startGateway({ plugins, settings: { directExecution: true } })).rejects.toThrow(
    /DIRECT_EXECUTION is on/,
  );
});
