import { createHash } from 'node:crypto';
import { EventEmitter, once } from 'node:events';
import { HeaderMap, type GraphQLRequestListener, type GraphQLResponse } from '@apollo/server';
import { ApolloServerPluginCacheControl } from '@apollo/server/plugin/cacheControl';
import { GraphQLError, type FormattedExecutionResult } from 'graphql';
import { describe, expect, onTestFinished, test } from 'vitest';
import type { Authenticator } from '../../../src/auth/identity.js';
import type { Plugin } from '../../../src/graphql/plugins.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { identityWith } from '../../support/fakes/identities.js';
import { ManualClock } from '../../support/fakes/manual-clock.js';
import { permissions, spaces } from '../../support/spaces.js';
import { startGateway, type GatewayUnderTest } from '../http/gateway-under-test.js';
import { openAcknowledged } from '../http/raw-socket.js';
import { transports, type Operation, type Result, type Shown, type Transport } from '../http/transports.js';

/* A plugin sees each operation on each transport, once, and can refuse it. */

type Listener = GraphQLRequestListener<object>;
type Sent = Pick<Transport, 'run' | 'dispose'>;

/** Sends operations to /graphql by `fetch`, and reads a response that ends by itself. */
const overFetch =
  (method: 'GET' | 'POST', accept: string) =>
  ({ url }: GatewayUnderTest, shown: Shown = {}): Sent => ({
    async run(operation) {
      const headers = { accept, 'content-type': 'application/json', ...shown };
      const response = await (method === 'GET'
        ? fetch(`${url}/graphql?query=${encodeURIComponent(operation.query)}`, { headers })
        : fetch(`${url}/graphql`, { method: 'POST', headers, body: JSON.stringify(operation) }));
      const results = (await response.text()).match(/\{.*\}/g) ?? [];
      return results.map((json): Result => JSON.parse(json));
    },
    dispose() {},
  });

const add = (id: number) =>
  `addEmployee(input: { id: ${id}, name: "A", position: "B", salary: 1 }) { employee { id } }`;
const operations = {
  query: '{ employee(id: 1) { name } }',
  introspection: '{ __schema { queryType { name } } }',
  mutation: `mutation { ${add(2)} }`,
  transaction: `mutation @transaction { ${add(3)} }`,
  subscription: 'subscription { leadershipChanged { kind } }',
  changes: 'subscription { employeeChanged { id } }',
  'query @live': 'query @live { employee(id: 1) { name } }',
  'subscription { live }': 'subscription { live { employee(id: 1) { name } } }',
};
type Kind = keyof typeof operations;

const reads: readonly Kind[] = ['query', 'introspection'];
const writes: readonly Kind[] = ['mutation', 'transaction'];
const streams: readonly Kind[] = ['subscription', 'changes', 'query @live', 'subscription { live }'];

const streamingTransports = transports.filter(({ name }) => name !== 'http');
const ways = [
  ...transports.map(({ name, open }) => ({
    name,
    open,
    kinds: [...reads, ...writes, ...(name === 'http' ? [] : streams)],
  })),
  { name: 'GET', open: overFetch('GET', 'application/json'), kinds: reads },
  {
    name: 'POST for events',
    open: overFetch('POST', 'text/event-stream'),
    kinds: [...reads, ...writes, ...streams],
  },
  { name: 'GET for events', open: overFetch('GET', 'text/event-stream'), kinds: [...reads, ...streams] },
];

async function start(plugins: readonly Plugin[], options: Parameters<typeof startGateway>[0] = {}) {
  const rows = [[1, 'Ann', 'Clerk', 1]];
  // No hook that a test holds must meet the deadline.
  const settings = { requestTimeoutMs: 600_000, ...options.settings };
  const gateway = await startGateway({ rows, clock: new ManualClock(), ...options, settings, plugins });
  onTestFinished(() => gateway.stop());
  return gateway;
}

function keep<T extends Sent>(client: T): T {
  onTestFinished(() => client.dispose());
  return client;
}

const withHooks = (hooks: Listener): Plugin => ({ requestDidStart: async () => hooks });
const respondWith = (singleResult: FormattedExecutionResult): GraphQLResponse => ({
  http: { headers: new HeaderMap() },
  body: { kind: 'single', singleResult },
});
const replaceWith =
  (result: FormattedExecutionResult): NonNullable<Listener['willSendResponse']> =>
  async ({ response }) => {
    response.body = respondWith(result).body;
  };
const failureWith = (code: string) => [{ errors: [{ extensions: { code } }] }];

const closed = { message: 'Not today', extensions: { code: 'CLOSED' } };
const refuse = () => Promise.reject(new GraphQLError(closed.message, { extensions: closed.extensions }));
const fail = () => Promise.reject(new Error('hunter2'));
const forbid = () => {
  throw new GraphQLError('No', { extensions: { code: 'FORBIDDEN' } });
};
const masked = 'INTERNAL_SERVER_ERROR';

/** Each hook that can stop an operation before it has an effect, with the code that the client gets. */
const refusals: readonly (readonly [hook: string, code: string, plugin: Plugin])[] = [
  ['requestDidStart', masked, { requestDidStart: fail }],
  ['didResolveSource', masked, withHooks({ didResolveSource: fail })],
  ['parsingDidStart', masked, withHooks({ parsingDidStart: fail })],
  ['validationDidStart', masked, withHooks({ validationDidStart: fail })],
  ['didResolveOperation', 'CLOSED', withHooks({ didResolveOperation: refuse })],
  ['didResolveOperation, by a defect', masked, withHooks({ didResolveOperation: fail })],
  [
    'responseForOperation',
    'CLOSED',
    withHooks({ responseForOperation: async () => respondWith({ errors: [closed] }) }),
  ],
  ['executionDidStart', masked, withHooks({ executionDidStart: fail })],
];

/** Returns a plugin that lists the hooks that run for every operation. */
function createRecorder(calls: string[]): Plugin {
  const record = (hook: string) => async () => void calls.push(hook);
  return {
    async requestDidStart() {
      calls.push('requestDidStart');
      return {
        didResolveSource: record('didResolveSource'),
        didResolveOperation: record('didResolveOperation'),
        async responseForOperation() {
          calls.push('responseForOperation');
          return null;
        },
        async executionDidStart() {
          calls.push('executionDidStart');
          return { executionDidEnd: record('executionDidEnd') };
        },
        willSendResponse: record('willSendResponse'),
      };
    },
  };
}

const lifeCycle = [
  'requestDidStart',
  'didResolveSource',
  'didResolveOperation',
  'responseForOperation',
  'executionDidStart',
  'executionDidEnd',
  'willSendResponse',
];

describe.each(ways)('over $name', ({ open, kinds }) => {
  test.each(refusals)('%s refuses each kind of operation', async (_, code, plugin) => {
    const gateway = await start([plugin]);
    const client = keep(open(gateway));
    for (const kind of kinds) {
      const results = await client.run({ query: operations[kind] });
      expect(results, kind).toMatchObject(failureWith(code));
      expect(JSON.stringify(results)).not.toContain('hunter2');
    }
    expect(gateway.replicaSet.calls).toEqual([]);
  });

  test('each hook runs once for a query or a mutation', async () => {
    const calls: string[] = [];
    const client = keep(open(await start([createRecorder(calls)])));
    for (const kind of kinds.filter((each) => !streams.includes(each))) {
      const results = await client.run({ query: operations[kind] });
      // The simulated nodes get a transaction, but cannot apply it.
      const errors = kind === 'transaction' ? expect.anything() : undefined;
      expect(results, kind).toEqual([{ data: expect.anything(), errors }]);
      expect(calls.splice(0), kind).toEqual(lifeCycle);
    }
  });

  test('willSendResponse replaces the response to each kind of operation', async () => {
    const client = keep(
      open(await start([withHooks({ willSendResponse: replaceWith({ errors: [closed] }) })])),
    );
    for (const kind of kinds)
      expect(await client.run({ query: operations[kind] }), kind).toMatchObject(failureWith('CLOSED'));
  });

  test('willResolveField refuses a field of a query or a mutation', async () => {
    const gateway = await start([
      withHooks({ executionDidStart: async () => ({ willResolveField: forbid }) }),
    ]);
    const client = keep(open(gateway));
    for (const kind of kinds.filter((each) => each === 'query' || writes.includes(each)))
      expect(await client.run({ query: operations[kind] }), kind).toMatchObject(failureWith('FORBIDDEN'));
    expect(gateway.replicaSet.calls).toEqual([]);
  });

  test('a plugin gets the caller and the headers', async () => {
    const seen: unknown[] = [];
    const authenticator: Authenticator = {
      identify: ({ authorization }) => ({ ...identityWith(...permissions), subject: String(authorization) }),
    };
    const plugin: Plugin = {
      async requestDidStart({ request: { http }, contextValue: { caller } }) {
        seen.push(caller.subject, http?.headers.get('authorization'), http?.headers.has('host'));
      },
    };
    await keep(open(await start([plugin], { authenticator }), { authorization: 'ann' })).run({
      query: operations.query,
    });
    expect(seen).toEqual(['ann', 'ann', true]);
  });
});

async function readFirst(client: Transport, operation: Operation): Promise<Result> {
  const { results, leave } = client.listen(operation);
  const first = await waitFor('a result', () => results[0]);
  leave();
  return first;
}

describe.each(streamingTransports)('over $name', ({ open }) => {
  test('no hook runs for an event, or after a release', async () => {
    const calls: string[] = [];
    const plugins = [createRecorder(calls)];
    const gateway = await start(plugins);
    const { results } = keep(open(gateway)).listen({ query: operations.subscription });
    await waitFor('the first event', () => results.length === 1);
    await gateway.server.api.replace({ spaces, plugins }, async () => {});
    gateway.replicaSet.loseLeader();
    await waitFor('the second event', () => results.length === 2);
    expect(results[1]).toEqual({ data: { leadershipChanged: { kind: 'LOST' } } });
    expect(calls).toEqual(lifeCycle);
  });

  test('a cache that stores every response does not answer a live query', async () => {
    const cache = new Map<string | undefined, GraphQLResponse>();
    const policies: unknown[] = [];
    const plugin = withHooks({
      responseForOperation: async ({ source }) => cache.get(source) ?? null,
      async willSendResponse({ source, response, overallCachePolicy }) {
        cache.set(source, response);
        policies.push(overallCachePolicy.policyIfCacheable());
      },
    });
    const gateway = await start([ApolloServerPluginCacheControl({ defaultMaxAge: 60 }), plugin]);
    const operation = { query: operations['query @live'] };
    expect(await readFirst(keep(open(gateway)), operation)).toEqual({ data: { employee: { name: 'Ann' } } });
    gateway.replicaSet.employees.rows.set(1, [1, 'Bob', 'Clerk', 1]);
    const { results } = keep(open(gateway)).listen(operation);
    await waitFor('the new name', () => JSON.stringify(results).includes('Bob'));
    expect(policies).toEqual([null, null]);
  });

  test("Apollo's response cache has no entry for a live query, whatever its key", async () => {
    const entries: unknown[] = [];
    const plugin = withHooks({
      async didResolveOperation({ cache }) {
        entries.push(await cache.get('fqc:any'));
        await cache.set('fqc:any', 'response');
      },
    });
    const client = keep(open(await start([plugin])));
    await client.run({ query: operations.query });
    await client.run({ query: operations.query });
    await readFirst(client, { query: operations['query @live'] });
    expect(entries).toEqual([undefined, 'response', undefined]);
  });

  test('data from a plugin answers a query, but ends a subscription with an error', async () => {
    const answer = { data: { employee: null } };
    const gateway = await start([withHooks({ responseForOperation: async () => respondWith(answer) })]);
    const client = keep(open(gateway));
    expect(await client.run({ query: operations.query })).toEqual([answer]);
    for (const kind of streams)
      expect(await client.run({ query: operations[kind] })).toMatchObject(failureWith(masked));
    expect(gateway.logged()).toContain('must return null or errors');
  });

  test('a refusal holds although another hook removes its error', async () => {
    const gateway = await start([
      withHooks({ didResolveOperation: refuse, willSendResponse: replaceWith({}) }),
    ]);
    expect(await keep(open(gateway)).run({ query: operations.subscription })).toEqual([{}]);
  });

  test('a live query runs as a plugin has changed it', async () => {
    const plugin: Plugin = {
      async requestDidStart({ request }) {
        request.variables = { id: 1 };
      },
    };
    const operation = {
      query: 'query ($id: ID!) @live { employee(id: $id) { name } }',
      variables: { id: 9 },
    };
    expect(await readFirst(keep(open(await start([plugin]))), operation)).toEqual({
      data: { employee: { name: 'Ann' } },
    });
  });

  test('a plugin changes neither the errors of the gateway nor their form', async () => {
    const [plain, withPlugin] = [keep(open(await start([]))), keep(open(await start([{}])))];
    for (const query of [
      '{',
      '{ nothing }',
      'query ($id: ID!) { employee(id: $id) { name } }',
      'query ($id: ID!) @live { employee(id: $id) { name } }',
      'subscription { employeeChanged(after: "x") { id } }',
    ])
      expect(await withPlugin.run({ query })).toEqual(await plain.run({ query }));
  });
});

test.each(transports.filter(({ name }) => name !== 'legacy'))(
  'over $name, a plugin refuses a trusted document by its text',
  async ({ open }) => {
    const sha256Hash = createHash('sha256').update(operations.mutation).digest('hex');
    const trustedManifest = { mode: 'enforce', texts: new Map([[sha256Hash, operations.mutation]]) } as const;
    const plugin = withHooks({
      didResolveOperation: async ({ source }) => (source === operations.mutation ? refuse() : undefined),
    });
    const client = keep(open(await start([plugin], { settings: { trustedManifest } })));
    const extensions = { persistedQuery: { version: 1, sha256Hash } };
    expect(await client.run({ query: '', extensions })).toMatchObject(failureWith('CLOSED'));
  },
);

test('an EventSource gets its subscription, and a mutation by GET its status', async () => {
  const { url } = await start([{}]);
  const get = (query: string) =>
    fetch(`${url}/graphql/stream?query=${encodeURIComponent(query)}`, {
      headers: { accept: 'text/event-stream' },
    });
  const refused = await get(operations.mutation);
  expect([refused.status, refused.headers.get('allow')]).toEqual([405, 'POST']);

  let text = '';
  for await (const chunk of (await get(operations.subscription)).body ?? []) {
    text += Buffer.from(chunk).toString();
    if (text.includes('}}}')) break;
  }
  expect(text).toContain('CURRENT');
});

/** Starts a gateway whose plugin holds each operation with the name `Slow` until `release` is called. */
async function startHolding() {
  const events = new EventEmitter();
  const released = Promise.withResolvers<void>();
  const plugin = withHooks({
    async didResolveOperation({ operationName }) {
      events.emit(`saw ${operationName}`);
      if (operationName === 'Slow') await released.promise;
    },
    willSendResponse: async ({ operationName }) => void events.emit(`ended ${operationName}`),
  });
  const open = new Set<object>();
  const observer = {
    received: (operation: object) => open.add(operation),
    completed: (operation: object) => open.delete(operation),
  };
  const gateway = await start([plugin], { observer });
  return { gateway, open, release: released.resolve, when: (event: string) => once(events, event) };
}

const subscribe = (id: string, query: string) => ({ id, type: 'subscribe', payload: { query } });

describe('a slow hook', () => {
  const slowMutation = `mutation Slow { ${add(2)} }`;
  const slowSubscription = 'subscription Slow { leadershipChanged { kind } }';

  test.concurrent.for(transports)(
    'meets the deadline over $name, and its mutation never starts',
    async ({ open }, context) => {
      const released = Promise.withResolvers<void>();
      const ended = Promise.withResolvers<void>();
      const plugin = withHooks({
        didResolveOperation: () => released.promise,
        willSendResponse: async () => ended.resolve(),
      });
      const settings = { requestTimeoutMs: 1 };
      await using gateway = await startGateway({ plugins: [plugin], settings, clock: new ManualClock() });
      const client = open(gateway);
      const results = await client.run({ query: slowMutation });
      client.dispose();
      released.resolve();
      await ended.promise;
      context.expect(results).toMatchObject(failureWith('DEADLINE_EXCEEDED'));
      context.expect(gateway.replicaSet.calls).toEqual([]);
    },
  );

  describe.each(streamingTransports)('over $name', ({ open: connect }) => {
    test.each([slowMutation, slowSubscription])(
      'leaves nothing behind if the client cancels %s',
      async (query) => {
        const { gateway, open, release, when } = await startHolding();
        const client = keep(connect(gateway));
        const seen = when('saw Slow');
        const { leave } = client.listen({ query });
        await seen;
        leave();
        await waitFor('the gateway has noticed', () => open.size === 0);

        const ended = when('ended Slow');
        release();
        await ended;
        await gateway.post('{ __typename }');
        expect([gateway.replicaSet.calls, gateway.replicaSet.listenerCount]).toEqual([[], 0]);
      },
    );
  });

  test('leaves nothing behind if the socket closes', async () => {
    const { gateway, open, release, when } = await startHolding();
    const socket = await openAcknowledged(gateway.socketUrl);
    const seen = when('saw Next');
    socket.send(subscribe('1', slowSubscription));
    socket.send(subscribe('2', `mutation Next { ${add(3)} }`));
    await seen;
    socket.close();
    await waitFor('the gateway has noticed', () => open.size === 0);

    const ended = when('ended Slow');
    release();
    await ended;
    await gateway.post('{ __typename }');
    expect([gateway.replicaSet.calls, gateway.replicaSet.listenerCount]).toEqual([[], 0]);
  });

  test('does not let a later mutation of its socket start first', async () => {
    const { gateway, release, when } = await startHolding();
    const socket = await openAcknowledged(gateway.socketUrl);
    const seen = when('saw Next');
    socket.send(subscribe('1', slowMutation));
    socket.send(subscribe('2', `mutation Next { ${add(3)} }`));
    await seen;
    await gateway.post('{ __typename }');
    expect(gateway.replicaSet.writes).toEqual([]);

    release();
    await waitFor('both rows', () => gateway.replicaSet.employees.rows.size === 3);
    expect([...gateway.replicaSet.employees.rows.keys()]).toEqual([1, 2, 3]);
  });

  test('delays no other query, and nothing after its operation is cancelled', async () => {
    const { gateway, release, when } = await startHolding();
    const socket = await openAcknowledged(gateway.socketUrl);
    socket.send(subscribe('1', 'query Slow { __typename }'));
    socket.send(subscribe('2', '{ __typename }'));
    expect([await socket.next(), await socket.next()]).toMatchObject([
      { id: '2', type: 'next' },
      { type: 'complete' },
    ]);

    socket.send({ id: '1', type: 'complete' });
    socket.send(subscribe('3', operations.mutation));
    expect([await socket.next(), await socket.next()]).toMatchObject([
      { id: '3', type: 'next' },
      { type: 'complete' },
    ]);

    // The late end of the cancelled operation does not concern a new operation with its id.
    socket.send(subscribe('1', operations.subscription));
    await socket.next();
    const ended = when('ended Slow');
    release();
    await ended;
    gateway.replicaSet.loseLeader();
    expect(await socket.next()).toMatchObject({
      id: '1',
      payload: { data: { leadershipChanged: { kind: 'LOST' } } },
    });
  });

  test('of a subscription does not keep the gateway from stopping', async () => {
    const { gateway, release, when } = await startHolding();
    const socket = await openAcknowledged(gateway.socketUrl);
    const seen = when('saw Slow');
    socket.send(subscribe('1', slowSubscription));
    await seen;
    const stopped = gateway.stop();
    release();
    expect(await socket.closed).toMatchObject({ code: 1001 });
    await stopped;
  });
});

describe.each([
  {
    path: `/export/employees.csv?columns=name&filter=${encodeURIComponent('{"name":{"eq":"Ann"}}')}`,
    init: {},
    query: /^query Export\(.*\) \{ employees\(.*\) \{ nodes \{ __typename name \} \} \}$/,
    variables: { filter: { name: { eq: 'Ann' } }, orderBy: null },
  },
  {
    // The simulated nodes cannot write an import.
    path: '/import/employees.csv?dry-run',
    init: {
      method: 'POST',
      headers: { 'content-type': 'text/csv' },
      body: 'name,position,salary\nBob,Clerk,1\n',
    },
    query: /^mutation Import\(\$input: AddEmployeeInput!\) \{ addEmployee\(input: \$input\)/,
    variables: {},
  },
])('$path', ({ path, init, query, variables }) => {
  test('shows the operation to which it amounts, once', async () => {
    const seen: unknown[] = [];
    const plugin = withHooks({
      didResolveOperation: async ({ source, request }) => void seen.push(source, request.variables),
    });
    const response = await fetch((await start([plugin])).url + path, init);
    expect([response.status, await response.text()]).toEqual([200, expect.stringMatching(/Ann|checked/)]);
    expect(seen).toEqual([expect.stringMatching(query), variables]);
  });

  const changeVariables = withHooks({
    didResolveOperation: async ({ request }) => void Object.assign(request.variables ?? {}, { filter: {} }),
  });
  test.each([
    ...refusals.filter(([hook]) => hook !== 'executionDidStart'),
    ['a change of its variables', 'FORBIDDEN', changeVariables] as const,
  ])('is refused by %s', async (_, code, plugin) => {
    const gateway = await start([plugin]);
    const response = await fetch(gateway.url + path, init);
    expect([response.ok, [await response.json()]]).toMatchObject([false, failureWith(code)]);
    expect(gateway.replicaSet.calls).toEqual([]);
  });
});
