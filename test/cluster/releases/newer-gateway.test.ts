import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { systemClock } from '../../../src/base/clock.js';
import { NodeOutdatedError } from '../../../src/replicaset/errors.js';
import type { OpenReplicaSet } from '../../../src/replicaset/open-replica-set.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { useCluster } from '../../support/cluster.js';
import { readRows } from '../../support/reads.js';
import { openTestReplicaSet } from '../../support/replica-set.js';
import { waitForReplication } from '../../support/replication.js';
import { add, write, writeRequest } from '../../support/writes.js';

/* Requests of a newer gateway version. Nodes must reject unknown fields, not ignore them. */

const cluster = useCluster();
let leader: string;
let replicaSet: OpenReplicaSet;
const ada = [100, 'Ada', 'Engineer', 10] as const;

beforeAll(async () => {
  leader = await cluster().waitForLeader();
  await add(cluster(), leader, [ada]);
  replicaSet = openTestReplicaSet(cluster(), { maxWaitingRequests: 10 });
  replicaSet.start();
});
afterAll(() => replicaSet.stop());

const unsupported = { code: 'UNSUPPORTED', outcome: 'not-applied' };
const employees = { space: 'employees' };
const page = { ...employees, order: 'id', descending: false, after: null, limit: 1, filter: {} };
const one = { ...employees, ids: [100] };
const changeOfEmail = {
  ...employees,
  operation: 'update',
  arguments: { id: 100, changes: { email: 'ada@example.org' } },
};

describe('a node rejects unknown fields', () => {
  test.each<[what: string, request: object]>([
    ['a column', writeRequest('add', { rows: [[101, 'Bob', 'Engineer', 1, 'bob@example.org']] })],
    [
      'a column of one row among others',
      writeRequest('add', {
        rows: [
          [101, 'Bob', 'Engineer', 1],
          [102, 'Eve', 'Engineer', 1, null],
        ],
      }),
    ],
    [
      'a field to be changed',
      writeRequest('update', { id: 100, changes: { salary: 11, email: 'ada@example.org' } }),
    ],
    [
      'a field that is expected',
      writeRequest('update', { id: 100, changes: { salary: 11 }, expected: { email: 'ada@example.org' } }),
    ],
    ['an argument of another operation', writeRequest('remove', { id: 100, changes: { salary: 11 } })],
    ['a key of the request', { ...writeRequest('remove', { id: 100 }), only_if: 'retired' }],
    ['an operation', { ...writeRequest('remove', { id: 100 }), operation: 'retire' }],
    ['a space', { ...writeRequest('remove', { id: 100 }), space: 'offices' }],
    [
      'a field in one write of a batch',
      { ...writeRequest('remove', { id: 100 }), operation: 'batch', arguments: { writes: [changeOfEmail] } },
    ],
  ])('in a write: %s', async (_, request) => {
    await expect(cluster().call(leader, 'records.write', request)).rejects.toMatchObject(unsupported);
    expect(await readRows(cluster(), leader, [100, 101, 102])).toEqual([ada]);
  });

  test.each<[what: string, fn: string, request: unknown, options?: object]>([
    ['a key of a page', 'records.pages', [{ ...page, distinct: true }]],
    ['an order', 'records.pages', [{ ...page, order: 'email' }]],
    ['a field in a filter', 'records.pages', [{ ...page, filter: { email: { eq: 'x' } } }]],
    ['a test in a filter', 'records.pages', [{ ...page, filter: { name: { ends_with: 'x' } } }]],
    ['a test that another field has', 'records.pages', [{ ...page, filter: { salary: { contains: 1 } } }]],
    ['a key of a count', 'records.count', { ...employees, filter: {}, distinct: true }],
    ['a field in the filter of a count', 'records.count', { ...employees, filter: { email: { eq: 'x' } } }],
    ['a key of a read by id', 'records.get', { ...one, fields: ['name'] }],
    ['a space', 'records.get', { ...one, space: 'offices' }],
    ['an option', 'records.get', one, { consistency: 'any', at: 7 }],
    [
      'an option of a bookmark',
      'records.get',
      one,
      { bookmark: { request_id: 'x', applied_at: 1, term: 7 } },
    ],
    ['a consistency', 'records.get', one, { consistency: 'snapshot' }],
  ])('in a read: %s', async (_, fn, request, options = {}) => {
    await expect(cluster().call(leader, fn, request, options)).rejects.toMatchObject(unsupported);
  });
});

test('a write that an older leader does not support fails immediately, not at its deadline', async () => {
  const request = writeRequest('update', { id: 100, changes: { email: 'ada@example.org' } });
  const startedAt = systemClock.now();
  const written = replicaSet.write('records.write', [request], { deadlineAt: startedAt + 60_000 });
  await expect(written).rejects.toThrow(NodeOutdatedError);
  await expect(written).rejects.toMatchObject({ node: leader });
  expect(systemClock.now() - startedAt).toBeLessThan(10_000);
});

test('an idempotency key covers every field of its request', async () => {
  const key = randomUUID();
  const expected = { name: 'Ada', position: 'Engineer', salary: 10 };
  const all = { id: 100, changes: expected, expected };
  const send = (operands: object, changes: object = {}) =>
    write(cluster(), leader, writeRequest('update', operands, { request_id: key, ...changes }));
  expect(await send(all)).toMatchObject({ status: 'ok' });
  const others = [
    { ...all, id: 1 },
    ...[{ name: 'Bob' }, { position: 'Manager' }, { salary: 11 }].flatMap((other) => [
      { ...all, changes: { ...expected, ...other } },
      { ...all, expected: { ...expected, ...other } },
    ]),
  ];
  for (const other of others) expect(await send(other)).toMatchObject({ code: 'IDEMPOTENCY_KEY_REUSED' });
  expect(await send(all, { repeatable_by: 'ada' })).toMatchObject({ code: 'IDEMPOTENCY_KEY_REUSED' });
  expect(await send(all)).toMatchObject({ status: 'ok' });
});

const follower = () => cluster().names.find((name) => name !== leader) ?? '';
const readOn = (name: string, fn: string) =>
  replicaSet.read(fn, [one], { target: { kind: 'node', name }, deadlineAt: systemClock.now() + 30_000 });
const grant = (fn: string) =>
  cluster().evaluate(leader, "box.schema.user.grant('gateway', 'execute', 'function', ...)", fn);
// On Tarantool 3, box.schema.user.revoke leaves the grants of config.yaml.
const deleteGrant = `local user, func = box.space._user.index.name:get('gateway'), box.space._func.index.name:get(...)
    box.space._priv:delete({user.id, 'function', func.id})`;
const revoke = (fn: string) => cluster().evaluate(leader, deleteGrant, fn);

describe('a function that cannot be called', () => {
  test.each([
    ['the node lacks it', 'records.search'],
    ['config.yaml does not grant it', 'replicaset.is_leader_down'],
  ])('is outdated if %s', async (_, fn) => {
    await waitForReplication(cluster());
    for (const node of [leader, follower()])
      await expect(readOn(node, fn)).rejects.toMatchObject({ name: 'NodeOutdatedError', node });
  });

  test('is outdated if the leader has made its grants, also for a transfer', async () => {
    await revoke('replicaset.transfer_leadership');
    expect(await cluster().status(leader)).toMatchObject({ awaitsGrants: false });
    const transfer = replicaSet.transferLeadership(follower(), { deadlineAt: systemClock.now() + 30_000 });
    await expect(transfer).rejects.toThrow(NodeOutdatedError);
    await grant('replicaset.transfer_leadership');
  });

  test('is waited for if the node has yet to replicate the grant', async () => {
    await revoke('records.get');
    await add(cluster(), leader, [[200, 'After', 'the revocation', 1]]);
    await waitForReplication(cluster());
    let calls = 0;
    const unsubscribe = replicaSet.onCall(() => (calls += 1));
    const read = readOn(follower(), 'records.get');
    await Promise.race([read, waitFor('the call is retried', () => calls > 15)]);
    unsubscribe();
    await grant('records.get');
    expect(await read).toMatchObject({ status: 'ok' });
  });
});
