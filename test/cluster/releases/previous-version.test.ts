import { beforeAll, describe, expect, test } from 'vitest';
import { describeTooOld } from '../../../src/tarantool/protocol-version.js';
import { useCluster } from '../../support/cluster.js';
import { readOnNode } from '../../support/reads.js';
import { add, write, writeRequest } from '../../support/writes.js';

/* The calls of version 0.10.0, as records/previous_version.lua translates them. Delete this file together with that one. */

const node = 'only';
const cluster = useCluster({ names: [node] });
const space = 'employees';
const onLeader = { consistency: 'leader' };
const rowCount = 12_000;
const firstId = 1_000;
const rowOf = (id: number) => [id, `Worker ${id}`, 'Worker', id % 7] as const;
const page = { space, order: 'id', descending: false, filter: {}, after: [firstId - 1], limit: 2 };
const rare = { name: { contains: 'absent' } };

const call = async (fn: string, request: unknown, options: object | null = onLeader, ...more: unknown[]) =>
  Object(await cluster().call(node, fn, request, options, cluster().definition.declaration.hash, ...more));

const countAtOnce = (filter: object) =>
  call('records.count', { space, filter }, { consistency: 'linearizable' });

beforeAll(async () => {
  const rows = Array.from({ length: rowCount }, (_, index) => rowOf(firstId + index));
  await add(cluster(), await cluster().waitForLeader(), rows);
});

describe('a read', () => {
  test('of rows by id has the rows that exist, with the digests of a batch', async () => {
    const ids = [firstId, 999, firstId + 1];
    const rows = [rowOf(firstId), rowOf(firstId + 1)];
    const { digests } = await readOnNode(cluster(), node, { kind: 'rows', space, ids }, { digests: true });
    expect(digests).toHaveLength(2);
    expect(await call('records.get', { space, ids })).toMatchObject({ rows });
    expect(await call('records.get', { space, ids }, { digests: true })).toMatchObject({ rows, digests });
  });

  test('of pages has a page for each, in a batch or not', async () => {
    const rows = [rowOf(firstId), rowOf(firstId + 1)];
    expect(await call('records.pages', [page])).toMatchObject({ pages: [{ rows }] });
    expect(await call('records.pages', [page], { digests: true })).toMatchObject({
      pages: [{ rows, digests: { length: 2 } }],
    });
    expect(await call('records.pages', [{ kind: 'page', ...page }])).toMatchObject({
      answers: [{ results: [rows] }],
    });
  });

  test('with merge has the order of the keys', async () => {
    const merge = [[[1], [4]], [[2]]];
    expect(await call('records.pages', [{ ...page, limit: 3, merge }])).toMatchObject({
      pages: [{ merged: [0, 2, 1] }],
    });
  });

  test('that is linearizable is complete or rejected', async () => {
    const some = { id: { gte: firstId, lt: firstId + 2_000 }, name: { contains: 'Worker' } };
    expect(await countAtOnce(some)).toMatchObject({ status: 'ok', count: 2_000 });
    expect(await countAtOnce(rare)).toMatchObject({
      status: 'rejected',
      code: 'TOO_MANY_EXAMINED',
      max: 10_000,
    });
  });

  test('beyond its budget is too expensive', async () => {
    const reply = await call('records.count', { space, filter: { $not: { $not: rare } }, budget: 0 });
    expect(reply).toMatchObject({ too_expensive: { space } });
  });

  test('of a snapshot, of changes and of text tests gets its reply', async () => {
    const snapshot = [{ kind: 'row', request: { space, ids: [firstId] } }];
    expect(await call('records.get', { snapshot })).toMatchObject({ answers: [{ rows: [rowOf(firstId)] }] });

    const read = (changes: object) => call('records.get', { space, changes }, null);
    const { start } = await read({});
    expect(await read({ from: start[0] - 1 })).toMatchObject({ entries: { length: 1 } });
    expect(await read({ history: { limit: 1 } })).toMatchObject({ entries: { length: 1 } });
    expect(await read({ tests: [['name', { eq: 'a' }, 'a']] })).toMatchObject({ matches: [true] });
  });
});

test('the retry of a write gets the stored outcome, in either form', async () => {
  const presets = { team: 'a hash' };
  const request = writeRequest('add', { rows: [[null, 'Once', 'Worker', 1]] });
  const { op: _op, expires_at: expiresAt, ...keys } = request;
  const send = (extras: object) =>
    call(
      'records.write',
      { ...keys, deadline: 0 },
      { expires_at: expiresAt },
      ['ann', 'addEmployee'],
      extras,
    );

  const outcome = await send({ presets });
  expect(outcome).toMatchObject({ status: 'ok', rows: [[expect.any(Number), 'Once', 'Worker', 1]] });
  const readAuthor = `local entry = box.space['records.changes']:select('${space}', {iterator = 'LE', limit = 1})[1]
    return {entry[8], entry[9]}`;
  expect(await cluster().evaluate(node, readAuthor)).toEqual(['ann', 'addEmployee']);
  const retry = { ...request, author: ['ann', 'addEmployee'], presets };
  expect(await write(cluster(), node, retry)).toEqual(outcome);
  expect(await send({ presets: { team: 'another hash' } })).toMatchObject({ code: 'IDEMPOTENCY_KEY_REUSED' });
});

test('failed keys, tasks, a comparison and the question of a peer get their replies', async () => {
  const failedKeys = { failed_keys: { add: ['a'], find: ['a', 'b'] } };
  expect(await cluster().call(node, 'records.write', failedKeys)).toMatchObject({ found: ['a'] });
  const request = { queue: 'find_log_end', arguments: { hash: null, space } };
  expect(await cluster().call(node, 'records.write', request, { expires_at: 0 })).toMatchObject({
    status: 'ok',
  });
  expect(await cluster().call(node, 'records.diagnosis', { compare: 'count' })).toHaveProperty(
    'result.spaces',
  );
  expect(await cluster().evaluate(node, `return replicaset.is_leader_down('other')`)).toMatchObject({
    is_down: false,
    clock: { wall_time: expect.any(Number) },
  });
});

test('a gateway that sends no hash and no author is refused as too old', async () => {
  const refusal = { code: 'NOT_AVAILABLE', message: describeTooOld('This gateway') };
  const { op: _op, ...request } = writeRequest('remove', { id: firstId });
  expect(await cluster().call(node, 'records.get', { space, ids: [1] })).toMatchObject(refusal);
  expect(await cluster().call(node, 'records.write', request)).toMatchObject(refusal);
});
