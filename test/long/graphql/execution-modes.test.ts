import { createHash } from 'node:crypto';
import type { ApolloServerPlugin } from '@apollo/server';
import { expect, onTestFinished, test } from 'vitest';
import { hostileOperations, type HostileOperation } from '../../support/attacks/hostile-operations.js';
import { withPermissions } from '../../support/fakes/identities.js';
import { ManualClock } from '../../support/fakes/manual-clock.js';
import { type GatewayUnderTest, startGateway } from '../../contract/http/gateway-under-test.js';

/* Direct execution, Apollo Server, and Apollo Server with a plugin give the same responses, byte for byte. */

/** The `accept` headers of clients, with their defaults. */
const acceptOfClients = {
  'Apollo Client 4': 'application/graphql-response+json,application/json;q=0.9',
  'urql 6':
    'application/graphql-response+json, application/graphql+json, application/json, text/event-stream, multipart/mixed',
  'graphql-request 7': 'application/graphql-response+json, application/json',
  GraphiQL: 'application/json, multipart/mixed',
  'GraphiQL without incremental delivery': 'application/graphql-response+json, application/json;q=0.9',
  'the console': 'application/graphql-response+json',
  fetch: '*/*',
  axios: 'application/json, text/plain, */*',
  'a browser tab': 'text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8',
  'a client that prefers application/json': 'application/json, application/graphql-response+json;q=0.5',
} as const;

const persisted = (sha256Hash: string) => ({ persistedQuery: { version: 1, sha256Hash } });
const known = 'query Known { __typename }';
const add = 'addEmployee(input: {id: 3, name: "A", position: "B", salary: 1}) { employee { id } }';
const many = (count: number, part: (index: number) => string) =>
  Array.from({ length: count }, (_, index) => part(index)).join(' ');

interface Case {
  readonly settings?: Parameters<typeof startGateway>[0];
  /** Sent one after the other. */
  readonly operations: readonly HostileOperation[];
}

const cases: Readonly<Record<string, Case>> = {
  results: {
    operations: [
      { query: '{ employees(first: 1) { nodes { id name } pageInfo { endCursor } totalCount } }' },
      { query: 'query ($id: ID!) { employee(id: $id) { salary } }', variables: { id: 2 } },
      { query: `mutation { ${add} }` },
      { query: `mutation { ${add} again: ${add} }` },
      { query: 'query A { __typename } query B { topology { term } }', operationName: 'B' },
      { query: '{ __schema { queryType { name } } }' },
      { query: '{ __typename }', variables: null, extensions: null, operationName: null },
    ],
  },
  'partial errors': {
    operations: [{ query: '{ employee(id: 1) { name } other: employee(id: "x") { name } }' }],
  },
  'invalid documents and variables': {
    operations: [
      { query: '{' },
      { query: '' },
      { query: '{ __typename }', variables: [] },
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
  'generated operations, valid and invalid': { operations: [...(await hostileOperations(100, 20_261_217))] },
  'the rate limit': {
    settings: { settings: { rateLimit: 1 }, clock: new ManualClock() },
    operations: [{ query: known }, { query: known }],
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

/** With this hook, graphql-js executes. */
const observer: ApolloServerPlugin = {
  requestDidStart: async () => ({ executionDidStart: async () => ({ willResolveField() {} }) }),
};

async function startAll(options: Case['settings'] = {}): Promise<readonly GatewayUnderTest[]> {
  const common = {
    rows: [[1, 'John Doe', 'Manager', 5000] as const, [2, 'Jane Smith', 'Developer', 4000] as const],
    ...options,
  };
  const gateways = await Promise.all([
    startGateway({ ...common, settings: { ...options.settings, directExecution: true } }),
    startGateway(common),
    startGateway({ ...common, plugins: [observer] }),
  ]);
  onTestFinished(async () => void (await Promise.all(gateways.map((gateway) => gateway.stop()))));
  return gateways;
}

interface Sent {
  readonly method?: 'GET' | 'POST';
  readonly accept?: string;
}

let requests = 0;

/** Resolves to the response that all have given. */
async function expectSame(
  gateways: readonly GatewayUnderTest[],
  operation: HostileOperation,
  { method = 'POST', accept = '*/*' }: Sent = {},
): Promise<string> {
  const search = new URLSearchParams();
  for (const [name, value] of method === 'GET' ? Object.entries(operation) : [])
    search.set(name, typeof value === 'string' ? value : JSON.stringify(value));
  const id = `request-${++requests}`;
  const request = {
    method,
    headers: { 'content-type': 'application/json', 'x-request-id': id, 'idempotency-key': id, accept },
    ...(method === 'POST' && { body: JSON.stringify(operation) }),
  };
  const [first, ...others] = await Promise.all(
    gateways.map(async ({ url }) => {
      const response = await fetch(`${url}/graphql?${String(search)}`, request);
      const headers = [...response.headers].filter(([name]) => name !== 'date');
      return { status: response.status, headers, text: await response.text() };
    }),
  );
  for (const other of others) expect(other, JSON.stringify(operation)).toEqual(first);
  return first?.text ?? '';
}

test.each(Object.entries(cases))('%s', async (_name, { settings, operations }) => {
  const gateways = await startAll(settings);
  for (const operation of operations) {
    await expectSame(gateways, operation);
    await expectSame(gateways, operation, { accept: acceptOfClients['Apollo Client 4'] });
    if (JSON.stringify(operation).length < 5_000) await expectSame(gateways, operation, { method: 'GET' });
  }
});

test('the media types that clients accept', async () => {
  const gateways = await startAll();
  const queries = ['{ employee(id: 1) { name } }', '{', 'query ($id: ID!) { employee(id: $id) { id } }', ''];
  for (const accept of Object.values(acceptOfClients)) {
    for (const query of queries)
      for (const method of ['POST', 'GET'] as const)
        await expectSame(gateways, { query }, { method, accept });
  }
});

test('internal errors are masked, and logged', async () => {
  const gateways = await startAll();
  for (const { replicaSet } of gateways) {
    replicaSet.beforeCall = () => {
      throw new Error('hunter2');
    };
  }
  const text = await expectSame(gateways, { query: '{ employee(id: 1) { id } topology { term } }' });
  expect(text).toContain('Internal server error');
  expect(text).not.toContain('hunter2');
  for (const gateway of gateways) expect(gateway.logged()).toContain('hunter2');
});
