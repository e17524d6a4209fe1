import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { systemClock } from '../../../src/base/clock.js';
import { NodeOutdatedError } from '../../../src/replicaset/errors.js';
import type { OpenReplicaSet } from '../../../src/replicaset/open-replica-set.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { useCluster } from '../../support/cluster.js';
import { type NodeRead, readOnNode, readRows } from '../../support/reads.js';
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
const page: NodeRead = {
  kind: 'page',
  ...employees,
  order: 'id',
  descending: false,
  after: null,
  limit: 1,
  filter: {},
};
const one: NodeRead = { kind: 'rows', ...employees, ids: [100] };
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

  test.each<[what: string, read: NodeRead, options?: object]>([
    ['a key of a page', { ...page, distinct: true }],
    ['an order', { ...page, order: 'email' }],
    ['a field in a filter', { ...page, filter: { email: { eq: 'x' } } }],
    ['a test in a filter', { ...page, filter: { name: { ends_with: 'x' } } }],
    ['a test that another field has', { ...page, filter: { salary: { contains: 1 } } }],
    ['a key of a count', { kind: 'count', ...employees, filter: {}, distinct: true }],
    ['a field in the filter of a count', { kind: 'count', ...employees, filter: { email: { eq: 'x' } } }],
    ['a key of a read by id', { ...one, fields: ['name'] }],
    ['a space', { ...one, space: 'offices' }],
    ['an option', one, { consistency: 'any', at: 7 }],
    ['an option of a bookmark', one, { bookmark: { request_id: 'x', applied_at: 1, term: 7 } }],
    ['a consistency', one, { consistency: 'snapshot' }],
  ])('in a read: %s', async (_, read, options = {}) => {
    await expect(readOnNode(cluster(), leader, read, options)).rejects.toMatchObject(unsupported);
  });
});

test('a write that an older leader does not support fails immediately, not at its deadline', async () => {
  const request = writeRequest('update', { id: 100, changes: { email: 'ada@example.org' } });
  const startedAt = systemClock.now();
  const written = replicaSet.write(request, { deadlineAt: startedAt + 60_000 });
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
const readOn = (name: string) =>
  replicaSet.read(
    { op: 'read', reads: [one] },
    { target: { kind: 'node', name }, deadlineAt: systemClock.now() + 30_000 },
  );
const grant = (fn: string) =>
  cluster().evaluate(leader, "box.schema.user.grant('gateway', 'execute', 'function', ...)", fn);
// On Tarantool 3, box.schema.user.revoke leaves the grants of config.yaml.
const deleteGrant = `local user, func = box.space._user.index.name:get('gateway'), box.space._func.index.name:get(...)
    box.space._priv:delete({user.id, 'function', func.id})`;
const revoke = (fn: string) => cluster().evaluate(leader, deleteGrant, fn);

describe('a function that cannot be called', () => {
  test('is outdated if the node lacks it', async () => {
    await cluster().evaluate(leader, "rawset(_G, 'kept_pages', records.pages) records.pages = nil");
    await expect(readOn(leader)).rejects.toMatchObject({ name: 'NodeOutdatedError', node: leader });
    await cluster().evaluate(leader, 'records.pages = kept_pages');
  });

  test('is outdated if the leader has made its grants, also for a transfer', async () => {
    await revoke('replicaset.transfer_leadership');
    expect(await cluster().status(leader)).toMatchObject({ awaitsGrants: false });
    const transfer = replicaSet.transferLeadership(follower(), { deadlineAt: systemClock.now() + 30_000 });
    await expect(transfer).rejects.toThrow(NodeOutdatedError);
    await grant('replicaset.transfer_leadership');
  });

  test('is waited for if the node has yet to replicate the grant', async () => {
    await revoke('records.pages');
    await add(cluster(), leader, [[200, 'After', 'the revocation', 1]]);
    await waitForReplication(cluster());
    let calls = 0;
    const unsubscribe = replicaSet.onCall(() => (calls += 1));
    const read = readOn(follower());
    await Promise.race([read, waitFor('the call is retried', () => calls > 15)]);
    unsubscribe();
    await grant('records.pages');
    expect(await read).toMatchObject({ status: 'ok' });
  });
});
