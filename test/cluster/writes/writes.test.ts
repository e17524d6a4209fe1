import { beforeEach, describe, expect, test } from 'vitest';
import { expiresIn } from '../../../tools/testkit/node-clock.js';
import { type TestCluster, useCluster } from '../../support/cluster.js';
import { readRows } from '../../support/reads.js';
import { employeesOn, waitForReplication } from '../../support/replication.js';
import { add, remove, write, writeRequest } from '../../support/writes.js';

const cluster = useCluster();
let leader: string;
beforeEach(async () => {
  leader = await cluster().waitForLeader();
});

const others = () => cluster().names.filter((name) => name !== leader);
const namesOf = async (on: TestCluster) => (await employeesOn(on, leader)).map(({ name }) => name);

describe('a write is applied once', () => {
  test('when it is repeated: each reply equals the first', async () => {
    const request = writeRequest('add', { rows: [[null, 'Once', 'Worker', 1]] });
    const first = await write(cluster(), leader, request);
    expect(first).toMatchObject({ status: 'ok', rows: [[expect.any(Number), 'Once', 'Worker', 1]] });
    await add(cluster(), leader, [[null, 'Other', 'Worker', 1]]);
    expect(await write(cluster(), leader, request)).toEqual(first);
    expect((await namesOf(cluster())).filter((name) => name === 'Once')).toHaveLength(1);
  });

  test('when it is sent many times at once', async () => {
    const request = writeRequest('add', { rows: [[null, 'At once', 'Worker', 1]] });
    const answers = await Promise.all(Array.from({ length: 10 }, () => write(cluster(), leader, request)));
    expect(new Set(answers.map((answer) => JSON.stringify(answer))).size).toBe(1);
    expect((await namesOf(cluster())).filter((name) => name === 'At once')).toHaveLength(1);
  });

  test('when an update or a removal is repeated: each reply equals the first', async () => {
    await add(cluster(), leader, [[501, 'Brief', 'Worker', 1]]);
    const update = writeRequest('update', { id: 501, changes: { salary: 2 } });
    const removal = writeRequest('remove', { id: 501 });
    for (const repetition of [1, 2]) {
      expect({ repetition, reply: await write(cluster(), leader, update) }).toEqual({
        repetition,
        reply: { status: 'ok', rows: [[501, 'Brief', 'Worker', 2]], applied_at: expect.any(Number) },
      });
    }
    for (const request of [removal, update, removal]) {
      expect(await write(cluster(), leader, request)).toMatchObject({
        status: 'ok',
        rows: [[501, 'Brief', 'Worker', 2]],
      });
    }
    expect(await readRows(cluster(), leader, [501])).toEqual([]);
  });

  test('when a rejected write is repeated: it is rejected again, even if the reason no longer exists', async () => {
    const row = [503, 'Second', 'Worker', 1] as const;
    await add(cluster(), leader, [[503, 'First', 'Worker', 1]]);
    const refused = writeRequest('add', { rows: [row] });
    const first = await write(cluster(), leader, refused);
    expect(first).toMatchObject({ status: 'rejected', code: 'EMPLOYEE_EXISTS' });
    await remove(cluster(), leader, 503);
    expect(await write(cluster(), leader, refused)).toEqual(first);
    const other = writeRequest('remove', { id: 1 }, { request_id: refused.request_id });
    expect(await write(cluster(), leader, other)).toEqual({
      status: 'rejected',
      code: 'IDEMPOTENCY_KEY_REUSED',
    });
    await add(cluster(), leader, [row]);
  });

  test('S38: when it is repeated on the next leader', async () => {
    const request = writeRequest('add', { rows: [[null, 'Handed on', 'Worker', 1]] });
    const first = await write(cluster(), leader, request);
    await cluster().kill(leader);
    await cluster().restart(leader);
    leader = await cluster().waitForLeader();
    expect(await write(cluster(), leader, { ...request, expires_at: expiresIn(10_000) })).toEqual(first);
    expect((await namesOf(cluster())).filter((name) => name === 'Handed on')).toHaveLength(1);
  });
});

test('a request id that is reused for a different request is rejected, and nothing is written', async () => {
  const request = writeRequest('add', { rows: [[601, 'Mine', 'Worker', 1]] });
  await write(cluster(), leader, request);
  for (const other of [
    { ...request, arguments: { rows: [[601, 'Mine', 'Worker', 2]] } },
    { ...request, arguments: { rows: [[null, 'Mine', 'Worker', 1]] } },
    writeRequest('update', { id: 601, changes: { salary: 9 } }, { request_id: request.request_id }),
    writeRequest('remove', { id: 601 }, { request_id: request.request_id }),
  ]) {
    const reply = await write(cluster(), leader, other);
    expect(reply).toEqual({ status: 'rejected', code: 'IDEMPOTENCY_KEY_REUSED' });
  }
  expect(await readRows(cluster(), leader, [601])).toEqual([[601, 'Mine', 'Worker', 1]]);
});

test('a request id with an owner is rejected for other users and without a user', async () => {
  const request = writeRequest('add', { rows: [[602, 'Hers', 'Worker', 1]] }, { repeatable_by: 'ada' });
  const first = await write(cluster(), leader, request);
  expect(await write(cluster(), leader, request)).toEqual(first);
  const { repeatable_by: _, ...withoutOwner } = request;
  for (const other of [withoutOwner, { ...request, repeatable_by: 'bob' }]) {
    const reply = await write(cluster(), leader, other);
    expect(reply).toEqual({ status: 'rejected', code: 'IDEMPOTENCY_KEY_REUSED' });
  }
  await remove(cluster(), leader, 602);
});

test('`applied_at`, the order of bookmarks, rises across a failover to a node with a slower clock', async () => {
  const appliedAt = async (): Promise<number> => {
    const rows = [[null, 'In order', 'Worker', 1]];
    const request = writeRequest('add', { rows }, { expires_at: expiresIn(310_000) });
    return Object(await write(cluster(), leader, request)).applied_at;
  };
  await cluster().evaluate(
    leader,
    `local clock = require('replicaset.trusted_clock')
     local now = clock.now
     clock.now = function() return now() + 300 end`,
  );
  const before = await appliedAt();
  expect(before).toBeGreaterThan(Date.now());
  await cluster().kill(leader);
  await cluster().restart(leader);
  leader = await cluster().waitForLeader();
  expect(await appliedAt()).toBeGreaterThan(before);
});

describe('a write is not applied', () => {
  test('without a deadline', async () => {
    const request = { ...writeRequest('add', { rows: [[701, 'Late', 'Worker', 1]] }), expires_at: null };
    await expect(cluster().call(leader, 'records.write', request)).rejects.toMatchObject({
      code: 'UNSUPPORTED',
      outcome: 'not-applied',
    });
    expect(await readRows(cluster(), leader, [701])).toEqual([]);
  });

  test("past its deadline by the node's monotonic clock, whatever the wall clock shows", async () => {
    const now = Number(await cluster().evaluate(leader, `return require('clock').monotonic()`));
    const request = writeRequest('add', { rows: [[701, 'Late', 'Worker', 1]] });
    await expect(
      cluster().call(leader, 'records.write', { ...request, expires_at: now - 0.001 }),
    ).rejects.toMatchObject({ code: 'DEADLINE_PASSED', outcome: 'not-applied' });
    expect(await readRows(cluster(), leader, [701])).toEqual([]);
  });

  test('on a follower', async () => {
    for (const follower of others()) {
      const request = writeRequest('add', { rows: [[702, 'Astray', 'Worker', 1]] });
      await expect(write(cluster(), follower, request)).rejects.toMatchObject({
        code: 'READ_ONLY',
        outcome: 'not-applied',
      });
    }
    expect(await readRows(cluster(), leader, [702])).toEqual([]);
  });

  test('when one of its ids is taken: none of the rows is added', async () => {
    const rows = [
      [703, 'New', 'Worker', 1],
      [1, 'John Doe again', 'Worker', 1],
    ];
    const reply = await write(cluster(), leader, writeRequest('add', { rows }));
    expect(reply).toMatchObject({ status: 'rejected', code: 'EMPLOYEE_EXISTS', id: 1 });
    expect(await readRows(cluster(), leader, [703])).toEqual([]);
  });

  test('while another write adds the same employee id', async () => {
    const attempts = Array.from({ length: 10 }, (_, index) =>
      write(
        cluster(),
        leader,
        writeRequest('add', { rows: [[704, `Candidate ${index}`, 'Worker', 1]] }),
      ).then(
        ({ status }) => status,
        ({ code, outcome }) => `${code} ${outcome}`,
      ),
    );
    const told = await Promise.all(attempts);
    // The first write is not confirmed yet, so the others get a retryable error.
    expect(told.filter((status) => status === 'ok')).toHaveLength(1);
    for (const status of told) expect(status).toBeOneOf(['ok', 'rejected', 'TRY_AGAIN not-applied']);
  });

  test.each<[what: string, operation: 'add' | 'update' | 'remove', operands: object]>([
    ['no rows', 'add', { rows: [] }],
    ['more than 100', 'add', { rows: Array.from({ length: 101 }, () => [null, 'One of many', 'Worker', 1]) }],
    ['rows that are not a list', 'add', { rows: 'all' }],
    ['no arguments', 'add', {}],
    ['an id of 0', 'add', { rows: [[0, 'Invalid', 'Worker', 1]] }],
    ['a fractional id', 'add', { rows: [[1.5, 'Invalid', 'Worker', 1]] }],
    ['an id beyond 2^53', 'update', { id: 2 ** 53, changes: { salary: 1 } }],
    ['an id that is a string', 'remove', { id: '1' }],
    ['an empty name', 'update', { id: 1, changes: { name: '' } }],
    ['a name of 201 characters', 'update', { id: 1, changes: { name: 'x'.repeat(201) } }],
    ['a name of 1 MB', 'add', { rows: [[null, 'x'.repeat(1_000_000), 'Worker', 1]] }],
    ['a name that is not UTF-8', 'update', { id: 1, changes: { name: Buffer.from([0xff, 0xfe]) } }],
    ['a position that is a list', 'update', { id: 1, changes: { position: ['Manager'] } }],
    ['a salary below 0', 'update', { id: 1, changes: { salary: -1 } }],
    ['a salary beyond 2^31', 'update', { id: 1, changes: { salary: 2 ** 31 } }],
    ['a fractional salary', 'update', { id: 1, changes: { salary: 0.5 } }],
  ])('with invalid arguments: %s', async (_, operation, operands) => {
    // The gateway has checked them, by its own declaration.
    await expect(write(cluster(), leader, writeRequest(operation, operands))).rejects.toMatchObject({
      code: 'UNSUPPORTED',
      outcome: 'not-applied',
    });
    expect(await readRows(cluster(), leader, [1])).toEqual([[1, 'John Doe', 'Manager', 5000]]);
  });

  test('with an invalid request id', async () => {
    for (const key of ['', 'x'.repeat(129)]) {
      const request = writeRequest('remove', { id: 1 }, { request_id: key });
      await expect(write(cluster(), leader, request)).rejects.toMatchObject({ code: 'NODE_FAILURE' });
    }
  });

  test('when the employee does not match `expected`', async () => {
    await add(cluster(), leader, [[706, 'Ada', 'Engineer', 10]]);
    const raise = { id: 706, changes: { salary: 12 } };
    for (const expected of [{ salary: 11 }, { name: 'Ada', position: 'Manager' }, { name: '' }]) {
      const reply = await write(cluster(), leader, writeRequest('update', { ...raise, expected }));
      expect(reply).toMatchObject({ status: 'rejected', code: 'EMPLOYEE_CHANGED', id: 706 });
    }
    const expected = { name: 'Ada', position: 'Engineer', salary: 10 };
    const request = writeRequest('update', { ...raise, expected });
    expect(await write(cluster(), leader, request)).toMatchObject({ rows: [[706, 'Ada', 'Engineer', 12]] });
    const other = writeRequest('update', raise, { request_id: request.request_id });
    expect(await write(cluster(), leader, other)).toMatchObject({ code: 'IDEMPOTENCY_KEY_REUSED' });
  });

  test('when one write of its batch is rejected: no row is changed', async () => {
    const rows = [707, 708, 709].map((id) => [id, 'In a batch', 'Worker', 1] as const);
    await add(cluster(), leader, rows);
    const writes = rows.map(([id]) => ({
      space: 'employees',
      operation: 'update',
      arguments: { id, changes: { salary: 2 }, expected: { salary: id === 708 ? 0 : 1 } },
    }));
    const batch = { ...writeRequest('update', { writes }), operation: 'batch', space: undefined };
    const reply = await cluster().call(leader, 'records.write', batch);
    expect(reply).toMatchObject({ status: 'rejected', code: 'EMPLOYEE_CHANGED', id: 708, place: 1 });
    expect(await readRows(cluster(), leader, [707, 708, 709])).toEqual(rows);
  });

  test('when the employee does not exist', async () => {
    for (const request of [
      writeRequest('update', { id: 705, changes: { salary: 1 } }),
      writeRequest('remove', { id: 705 }),
    ]) {
      const reply = await write(cluster(), leader, request);
      expect(reply).toMatchObject({ status: 'rejected', code: 'EMPLOYEE_NOT_FOUND', id: 705 });
    }
  });
});

/** Adds employees without ids. Resolves to the generated ids. */
async function numbered(count = 1): Promise<readonly number[]> {
  const rows = Array.from({ length: count }, () => [null, 'Numbered', 'Worker', 1]);
  const reply = await write(cluster(), leader, writeRequest('add', { rows }));
  return Object(reply).rows.map(([id]: readonly number[]) => id);
}

describe('the id of an employee', () => {
  test('is generated in the order of the request and skips ids that clients have chosen', async () => {
    const [id = 0] = await numbered();
    expect(await numbered(3)).toEqual([id + 1, id + 2, id + 3]);
    await add(cluster(), leader, [
      [id + 4, 'Chosen', 'Worker', 1],
      [id + 6, 'Chosen', 'Worker', 1],
    ]);
    expect(await numbered(2)).toEqual([id + 5, id + 7]);
    // A long range of chosen ids is skipped without trying each one.
    const chosen = Array.from(
      { length: 300 },
      (_, index) => [id + 8 + index, 'Chosen', 'Worker', 1] as const,
    );
    await add(cluster(), leader, chosen);
    const [next = 0] = await numbered();
    expect(next).toBeGreaterThan(id + 307);
    expect(await numbered(2)).toEqual([next + 1, next + 2]);
  });

  test('is not generated again by the next leader', async () => {
    const [before = 0] = await numbered();
    await cluster().kill(leader);
    await cluster().restart(leader);
    leader = await cluster().waitForLeader();
    const [after = 0] = await numbered();
    expect(after).toBeGreaterThan(before);
  });

  test('can be 2^53 - 1, and the cluster still generates unused ids', async () => {
    const [before = 0] = await numbered();
    const row = [Number.MAX_SAFE_INTEGER, 'Last', 'Worker', 2 ** 31 - 1] as const;
    await add(cluster(), leader, [row]);
    expect(await readRows(cluster(), leader, [row[0]])).toEqual([row]);
    expect(await numbered()).toEqual([before + 1]);
    await waitForReplication(cluster());
    for (const name of cluster().names) {
      expect((await employeesOn(cluster(), name)).at(-1)).toMatchObject({ id: Number.MAX_SAFE_INTEGER });
    }
    await remove(cluster(), leader, row[0]);
  });
});

test('the error that Tarantool itself raises on a follower is READ_ONLY, not an invalid reply', async () => {
  const elected = await cluster().waitForLeader();
  const other = cluster().names.find((name) => name !== elected) ?? '';
  await expect(cluster().evaluate(other, 'box.space.employees:delete(1)')).rejects.toMatchObject({
    code: 'READ_ONLY',
  });
});
