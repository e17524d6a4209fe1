// @module-tag tarantool-2: there, our own code elects leaders and confirms writes.
import { afterEach, expect, test } from 'vitest';
import { systemClock } from '../../../../src/base/clock.js';
import type { TarantoolNode } from '../../../../src/tarantool/node.js';
import { expiresIn } from '../../../../tools/testkit/node-clock.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { useCluster } from '../../../support/cluster.js';
import { readOnNode, type Seen, readSalary } from '../../../support/reads.js';
import { waitForReplication } from '../../../support/replication.js';
import { add, writeRequest } from '../../../support/writes.js';

const cluster = useCluster();
let connection: TarantoolNode | null = null;
afterEach(() => connection?.stop());

const farAheadMs = 30_000;

test.each(['frozen', 'killed'] as const)(
  'a leader whose followers are %s returns no row that is not on a majority',
  async (end) => {
    await waitForReplication(cluster());
    const leader = await cluster().waitForLeader();
    const followers = cluster().names.filter((name) => name !== leader);
    const id = end === 'frozen' ? 1_000 : 1_001;
    await add(cluster(), leader, [[id, 'Confirmed', 'Worker', 1]]);
    connection = await cluster().connect(leader);
    const socket = connection;
    const read = (consistency: 'leader' | 'linearizable') =>
      readSalary(socket, id, { consistency, timeoutMs: farAheadMs });

    await Promise.all(
      followers.map((name) => (end === 'frozen' ? cluster().freeze(name) : cluster().kill(name))),
    );
    // Sent together, so that reads arrive before and after the row is in the log.
    const deadline = { expires_at: expiresIn(farAheadMs) };
    const pending = writeRequest('update', { id, changes: { salary: 2 } }, deadline);
    const told = socket.call('records.write', [pending], systemClock.now() + farAheadMs).then(
      ({ status }) => status,
      () => 'refused',
    );
    const seen: Seen[] = await Promise.all(
      Array.from({ length: 20 }, () => [read('leader'), read('linearizable')]).flat(),
    );
    await waitFor(`${leader} steps down`, async () => {
      seen.push(...(await Promise.all([read('leader'), read('linearizable')])));
      const { writable } = await cluster().status(leader);
      return !writable;
    });
    expect(seen.filter((one) => !('refused' in one) && one.salary !== 1)).toEqual([]);

    if (end === 'frozen') for (const name of followers) cluster().thaw(name);
    else await cluster().restart(...followers);
    const next = await cluster().waitForLeader();
    const answer = await told;
    const now = await readOnNode(
      cluster(),
      next,
      { kind: 'rows', space: 'employees', ids: [id] },
      { consistency: 'linearizable' },
    );
    // Without an acknowledgement both are possible, because the row was in one log.
    expect(now.rows[0][3]).toBeOneOf(answer === 'ok' ? [2] : [1, 2]);
  },
);

test('a leader whose followers are frozen counts only rows that are on a majority', async () => {
  await waitForReplication(cluster());
  const leader = await cluster().waitForLeader();
  const followers = cluster().names.filter((name) => name !== leader);
  await add(cluster(), leader, [
    [2_000, 'Confirmed', 'Worker', 1],
    [2_001, 'Confirmed', 'Worker', 1],
  ]);
  connection = await cluster().connect(leader);
  const socket = connection;
  const count = async (filter: object): Promise<number | 'refused'> => {
    const request = {
      op: 'read',
      reads: [{ kind: 'count', space: 'employees', filter }],
      consistency: 'leader',
    };
    return socket.call('records.pages', [request], systemClock.now() + farAheadMs).then(
      (reply) => Number(Object(reply).answers[0].results[0]),
      () => 'refused',
    );
  };
  const workers = { position: { eq: 'Worker' } };
  const [all, some] = [await count({}), await count(workers)];

  await Promise.all(followers.map((name) => cluster().freeze(name)));
  const deadline = { expires_at: expiresIn(farAheadMs) };
  const told = [
    writeRequest('remove', { id: 2_000 }, deadline),
    writeRequest('add', { rows: [2_002, 2_003, 2_004].map((id) => [id, 'New', 'Worker', 1]) }, deadline),
  ].map((request) =>
    socket.call('records.write', [request], systemClock.now() + farAheadMs).then(
      () => 'answered',
      () => 'refused',
    ),
  );
  const seen = { all: new Set<unknown>(), some: new Set<unknown>() };
  await waitFor(`${leader} steps down`, async () => {
    seen.all.add(await count({}));
    seen.some.add(await count(workers));
    const { writable } = await cluster().status(leader);
    return !writable;
  });
  for (const name of followers) cluster().thaw(name);
  await Promise.all(told);
  seen.all.delete('refused');
  seen.some.delete('refused');
  expect([...seen.all].filter((one) => one !== all)).toEqual([]);
  expect([...seen.some].filter((one) => one !== some)).toEqual([]);
});
