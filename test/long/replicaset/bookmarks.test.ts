// @module-tag tarantool-2: both versions must pass these tests.
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { randomUUID } from 'node:crypto';
import { encodeBookmark } from '../../../src/records/query/bookmark.js';
import type { TarantoolNode } from '../../../src/tarantool/node.js';
import { expiresIn } from '../../../tools/testkit/node-clock.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { startGateway, type TestGateway } from '../../support/gateway.js';
import { type NodeReadOptions, readSalary } from '../../support/reads.js';
import { stopReplication, waitForReplication } from '../../support/replication.js';
import { write, writeRequest } from '../../support/writes.js';

const timeoutMs = 10_000;
const connections: TarantoolNode[] = [];
afterEach(() => {
  for (const connection of connections.splice(0)) connection.stop();
});

describe('a follower that does not replicate', () => {
  const cluster = useCluster();
  let leader: string;
  let follower: string;
  let gateway: TestGateway;
  let reconnect: () => Promise<unknown>;
  beforeEach(async () => {
    await waitForReplication(cluster());
    leader = await cluster().waitForLeader();
    follower = cluster().names.find((name) => name !== leader) ?? '';
    gateway = await startGateway(cluster());
    reconnect = await stopReplication(cluster(), follower);
  });
  afterEach(async () => {
    await reconnect();
    await gateway.stop();
  });

  async function add(name: string) {
    const request = writeRequest('add', { rows: [[null, name, 'Worker', 1]] });
    const reply = Object(await write(cluster(), leader, request));
    const bookmark = { request_id: request.request_id, applied_at: reply.applied_at };
    return { id: reply.rows[0][0], bookmark };
  }

  test('refuses a read with the bookmark of a missing write (BEHIND), and serves a read without a bookmark', async () => {
    const { id, bookmark } = await add('Behind');
    const connection = await cluster().connect(follower);
    connections.push(connection);
    const read = (options: Partial<NodeReadOptions> = {}) =>
      readSalary(connection, id, { consistency: 'any', timeoutMs, ...options });
    expect(await read({ bookmark })).toEqual({ refused: 'BEHIND' });
    expect(await read()).toEqual({ salary: null });
    // A bookmark with an unknown request id is also BEHIND: the write may not be replicated yet.
    const unknown = { request_id: randomUUID(), applied_at: Date.now() };
    expect(await read({ bookmark: unknown })).toEqual({ refused: 'BEHIND' });

    await reconnect();
    await waitFor('it has caught up', async () => 'salary' in (await read({ bookmark })));
    expect(await read({ bookmark })).toEqual({ salary: 1 });
  });

  test('serves a read that names it as soon as it has the write of the bookmark', async () => {
    const bookmark = await addThroughGateway('Named');
    const reading = gateway.ask(
      `query ($read: ReadOptions) { employees(read: $read, filter: { name: { eq: "Named" } }) { nodes { name } } }`,
      { read: { node: follower, bookmark } },
    );
    await reconnect();
    expect(await reading).toEqual({ employees: { nodes: [{ name: 'Named' }] } });
  });

  test('is skipped by a REPLICA read with a bookmark: another replica or the leader serves it', async () => {
    for (const [turn, others] of [[0, 'there'] as const, [1, 'frozen'] as const]) {
      const third = cluster().names.find((name) => name !== leader && name !== follower) ?? '';
      const name = `Passed over ${turn}`;
      const bookmark = await addThroughGateway(name);
      if (others === 'frozen') await cluster().freeze(third);
      for (let time = 0; time < 4; time += 1) {
        const data = await gateway.ask(
          `query ($read: ReadOptions) { employees(read: $read, filter: { name: { eq: "${name}" } }) { totalCount } }`,
          { read: { consistency: 'REPLICA', bookmark } },
        );
        expect(data).toEqual({ employees: { totalCount: 1 } });
      }
      cluster().thaw(third);
    }
  });

  test('does not delay the rejection of a bookmark from another cluster', async () => {
    await addThroughGateway('Before');
    for (const from of [{ consistency: 'REPLICA' }, { node: follower }, { node: leader }]) {
      const bookmark = encodeBookmark({ requestId: randomUUID(), appliedAt: Date.now() });
      const startedAt = performance.now();
      const reading = gateway.ask('query ($read: ReadOptions) { employees(read: $read) { totalCount } }', {
        read: { ...from, bookmark },
      });
      await expect(reading).rejects.toMatchObject({
        extensions: { code: 'BAD_USER_INPUT', field: 'read.bookmark' },
      });
      expect(performance.now() - startedAt).toBeLessThan(5_000);
    }
  });

  async function addThroughGateway(name: string): Promise<unknown> {
    const data = await gateway.ask(
      'mutation ($name: String!) { addEmployee(input: { name: $name, position: "P", salary: 1 }) { bookmark } }',
      { name },
    );
    return Object(data).addEmployee.bookmark;
  }
});

describe('a bookmark whose idempotency record has expired', () => {
  const cluster = useCluster({ adjust: withSettings({ idempotency_ttl: 1 }) });

  test('is accepted by every node without waiting', async () => {
    const leader = await cluster().waitForLeader();
    const deadline = expiresIn(1_000);
    const add = (name: string, until: number) =>
      write(
        cluster(),
        leader,
        writeRequest('add', { rows: [[null, name, 'Worker', 7]] }, { expires_at: until }),
      );
    const request = writeRequest('add', { rows: [[9_000, 'Old', 'Worker', 7]] }, { expires_at: deadline });
    const { applied_at } = Object(await write(cluster(), leader, request));
    const bookmark = { request_id: request.request_id, applied_at };
    const expectOnAll = async () => {
      for (const name of cluster().names) {
        const connection = await cluster().connect(name);
        connections.push(connection);
        const seen = await readSalary(connection, 9_000, { consistency: 'any', bookmark, timeoutMs });
        expect({ name, ...seen }).toEqual({ name, salary: 7 });
      }
    };
    await add('Newer', expiresIn(1_000));
    // The newest record is kept, because later ones must have a greater `applied_at`.
    await waitFor('only the newest record is left', async () => {
      const left = cluster().names.map((name) => cluster().evaluate(name, 'return box.space.requests:len()'));
      return (await Promise.all(left)).every((count) => count === 1);
    });
    await expectOnAll();
  });
});
