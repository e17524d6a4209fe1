import { createHash } from 'node:crypto';
import { beforeAll, describe, expect, test } from 'vitest';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { useCluster } from '../../support/cluster.js';
import { add, write, writeRequest } from '../../support/writes.js';

/* During an upgrade, gateways of version 0.2 call functions that know only the space `employees`. */

const cluster = useCluster({ names: ['instance001'] });
let leader: string;

/** What version 0.2 has granted, which an upgraded cluster keeps. */
const grantOldFunctions = `
  for _, name in ipairs({'get', 'page', 'count', 'write', 'diagnosis'}) do
      box.schema.user.grant('gateway', 'execute', 'function', 'employees.' .. name)
  end
`;

beforeAll(async () => {
  leader = await cluster().waitForLeader();
  await waitForSchema(cluster());
  await cluster().evaluate(leader, grantOldFunctions);
  await add(cluster(), leader, [
    [10, 'Ada', 'Engineer', 10],
    [11, 'Bob', 'Engineer', 20],
    [12, 'Eve', 'Engineer', 30],
  ]);
});

/** Calls a function of version 0.2. */
const call = (name: string, request: unknown) => cluster().call(leader, `employees.${name}`, request);

/** A write as version 0.2 sends it: without a space, and with the changes beside the id. */
function oldRequest(operation: 'add' | 'update' | 'remove', operands: object) {
  const { space: _, ...request } = writeRequest(operation, operands);
  return request;
}

const engineers = { position: { eq: 'Engineer' } };
const page = { order: 'salary', descending: true, filter: engineers, after: null, before: null, limit: 2 };

test('reads get the replies of version 0.2', async () => {
  expect(await call('get', [11, 99])).toEqual({ status: 'ok', rows: [[11, 'Bob', 'Engineer', 20]] });
  expect(await call('count', { filter: engineers, after: null, is_continued: false })).toEqual({
    status: 'ok',
    count: 3,
    // With the ranks of an index, none.
    examined: expect.toBeOneOf([0, 3]),
  });
  const first = await call('page', { ...page, is_continued: false });
  expect(first).toMatchObject({
    status: 'ok',
    rows: [
      [12, 'Eve', 'Engineer', 30],
      [11, 'Bob', 'Engineer', 20],
    ],
    scanned_to: [20, 11],
  });
  const second = await call('page', { ...page, after: [20, 11], is_continued: false });
  expect(second).toMatchObject({ status: 'ok', rows: [[10, 'Ada', 'Engineer', 10]] });
  expect(second).not.toHaveProperty('scanned_to');
  expect(await call('diagnosis', null)).toMatchObject({ status: 'ok', user: 'gateway' });
});

test('rejected writes get the codes of version 0.2', async () => {
  const row = [10, 'Ada', 'Engineer', 10];
  const update = { id: 10, salary: 11, expected: { salary: 12 } };
  for (const [request, rejection] of [
    [oldRequest('add', { rows: [row] }), { code: 'EMPLOYEE_EXISTS', id: 10 }],
    [oldRequest('update', update), { code: 'EMPLOYEE_CHANGED', id: 10 }],
    [oldRequest('remove', { id: 99 }), { code: 'EMPLOYEE_NOT_FOUND', id: 99 }],
  ] as const) {
    expect(await call('write', request)).toMatchObject({ status: 'rejected', ...rejection });
  }
  const unknown = call('write', oldRequest('update', { id: 10, email: 'ada@example.org' }));
  await expect(unknown).rejects.toMatchObject({ code: 'UNSUPPORTED' });
});

const expected = { name: 'Bob', salary: 20 };

/** The same writes in both formats, and what version 0.2 hashes for the fingerprint of each. */
describe.each([
  {
    operation: 'add',
    old: { rows: [[null, 'New', 'Worker', 1]] },
    current: { rows: [[null, 'New', 'Worker', 1]] },
    parts: ['add', [[null, 'New', 'Worker', 1]], null, null, null, null, null, null, null],
  },
  {
    operation: 'update',
    old: { id: 11, position: 'Manager', expected },
    current: { id: 11, changes: { position: 'Manager' }, expected },
    parts: ['update', null, 11, null, 'Manager', null, 'Bob', null, 20],
  },
  {
    operation: 'remove',
    old: { id: 12 },
    current: { id: 12 },
    parts: ['remove', null, 12, null, null, null, null, null, null],
  },
] as const)('the idempotency record of $operation', ({ operation, old, current, parts }) => {
  test('has the fingerprint of version 0.2, and is found by a repetition in either format', async () => {
    const oldWrite = oldRequest(operation, old);
    const first = await call('write', oldWrite);
    expect(first).toMatchObject({ status: 'ok' });
    const { request_id: key } = oldWrite;
    expect(await write(cluster(), leader, writeRequest(operation, current, { request_id: key }))).toEqual(
      first,
    );
    const fingerprint = await cluster().evaluate(
      leader,
      'return box.space.requests:get(...).fingerprint',
      key,
    );
    expect(fingerprint).toBe(createHash('sha1').update(JSON.stringify(parts)).digest('base64'));
  });
});

test('a repetition in the old format finds the record of a write in the current one', async () => {
  const request = writeRequest('update', { id: 10, changes: { salary: 15 }, expected: { salary: 10 } });
  const first = await write(cluster(), leader, request);
  expect(first).toMatchObject({ status: 'ok', rows: [[10, 'Ada', 'Engineer', 15]] });
  const operands = { id: 10, salary: 15, expected: { salary: 10 } };
  const repetition = { ...oldRequest('update', operands), request_id: request.request_id };
  expect(await call('write', repetition)).toEqual(first);
  expect(await call('write', { ...repetition, arguments: { id: 10, salary: 15 } })).toEqual({
    status: 'rejected',
    code: 'IDEMPOTENCY_KEY_REUSED',
  });
});
