import { setTimeout as delay } from 'node:timers/promises';
import { ApolloServerPluginCacheControl } from '@apollo/server/plugin/cacheControl';
import { expect, test } from 'vitest';
import { ClusterUnavailableError } from '../../../src/replicaset/errors.js';
import { startGateway } from '../http/gateway-under-test.js';
import { overSocket } from '../http/transports.js';

const rows = [[1, 'Ann', 'Worker', 1]];

test('a linearizable read, and a read with a bookmark, forbid caching', async () => {
  await using gateway = await startGateway({
    rows,
    plugins: [ApolloServerPluginCacheControl({ defaultMaxAge: 60 })],
  });
  const readPolicy = async (query: string, variables?: object) => {
    const { headers, body } = await gateway.post(query, variables);
    expect(body.errors).toBeUndefined();
    return headers.get('cache-control');
  };
  const { body } = await gateway.post(
    'mutation { updateEmployee(input: { id: 1, name: "Bo" }) { bookmark } }',
  );
  const { bookmark } = Object(body.data)['updateEmployee'];
  const query =
    'query ($read: ReadOptions) { ...F } fragment F on Query { employee(id: 1, read: $read) { name } }';
  const withDefault =
    'query ($c: Consistency = LINEARIZABLE) { employees(read: { consistency: $c }) { totalCount } }';

  expect(await readPolicy(query, { read: { consistency: 'REPLICA' } })).toContain('max-age=60');
  expect(await readPolicy(query, { read: { consistency: 'LINEARIZABLE' } })).toBe('no-store');
  expect(await readPolicy(query, { read: { bookmark } })).toBe('no-store');
  expect(await readPolicy(withDefault)).toBe('no-store');
});

test.each([
  { query: '{ employee(id: 1) { nmae } }' },
  { query: '{ leader }' },
  {
    query: 'query ($read: ReadOptions) { employee(id: 1, read: $read) { name } }',
    variables: { read: { nod: 'a' } },
  },
])('with a plugin, only a public schema gets suggestions for $query', async (operation) => {
  const ask = async (settings: { introspection: boolean }) => {
    await using gateway = await startGateway({ plugins: [{}], settings });
    const socket = overSocket(gateway);
    const results = [
      (await gateway.post(operation.query, operation.variables)).body,
      await socket.run(operation),
    ];
    socket.dispose();
    return results.map((result) => /Did you mean|Write:/.test(JSON.stringify(result)));
  };
  expect(await ask({ introspection: true })).toEqual([true, true]);
  expect(await ask({ introspection: false })).toEqual([false, false]);
});

test('a call that gets the last moments of an operation names the deadline of the operation', async () => {
  let now = 0;
  const clock = { now: () => now, date: () => new Date() };
  await using gateway = await startGateway({ rows, clock, settings: { requestTimeoutMs: 10_000 } });
  gateway.replicaSet.beforeCall = () => {
    now = 10_000;
    const timeout = { summary: 'No reply within 70 ms', waitedMs: 70, hasExpiredWithLeader: true };
    throw new ClusterUnavailableError({ ...timeout, term: 1, lastLeader: 'instance001' });
  };
  const { body } = await gateway.post('{ employee(id: 1) { name } }');
  expect(body.errors).toMatchObject([
    {
      message: expect.stringContaining(
        'The deadline of 10000 ms (REQUEST_TIMEOUT_MS) has passed: the operation spent 9930 ms in its other steps, 70 ms in this call to the cluster',
      ),
      extensions: { code: 'CLUSTER_UNAVAILABLE', retryable: true },
    },
  ]);
});

test('a slow execution is not blamed on the plugins', async () => {
  let now = 0;
  const clock = { now: () => now, date: () => new Date() };
  await using gateway = await startGateway({
    rows,
    clock,
    plugins: [{}],
    settings: { requestTimeoutMs: 10 },
  });
  const finished = new AbortController();
  gateway.replicaSet.beforeCall = async () => {
    now = 1_010;
    await delay(60_000, undefined, { signal: finished.signal }).catch(() => {});
  };
  const { body } = await gateway.post('{ employee(id: 1) { name } }');
  finished.abort();
  expect(body.errors?.[0]?.message).toContain(
    'has passed: the operation spent 0 ms in plugins, 1010 ms in its execution',
  );
});
