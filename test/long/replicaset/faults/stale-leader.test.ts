// @module-tag tarantool-2: there, our own code elects leaders and confirms writes.
import { afterEach, expect, test } from 'vitest';
import type { TarantoolNode } from '../../../../src/tarantool/node.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { useCluster } from '../../../support/cluster.js';
import { Load } from '../../../support/load/load.js';
import { type Seen, readSalary } from '../../../support/reads.js';
import { waitForReplication } from '../../../support/replication.js';
import { add, write, writeRequest } from '../../../support/writes.js';

const cluster = useCluster();
const connections: TarantoolNode[] = [];
afterEach(() => {
  for (const connection of connections.splice(0)) connection.stop();
});

/** Long enough that no read fails at its deadline. */
const farAheadMs = 100_000;

async function connect(name: string): Promise<TarantoolNode> {
  const connection = await cluster().connect(name);
  connections.push(connection);
  return connection;
}

const salaries = (seen: readonly Seen[]) => seen.flatMap((one) => ('salary' in one ? [one.salary] : []));

test.each([1, 2, 3, 4, 5])(
  'a leader that was frozen under load returns no stale reads after it resumes, run %i',
  async (time) => {
    const load = Load.start(cluster());
    await load.waitForProgress(100);
    const frozen = await cluster().waitForLeader();
    const id = 10_000_000 + time;
    await add(cluster(), frozen, [[id, `Register ${time}`, 'Worker', 1]]);
    const sockets = await Promise.all([1, 2, 3].map(() => connect(frozen)));
    const read = (socket: TarantoolNode, consistency: 'leader' | 'linearizable') =>
      readSalary(socket, id, { consistency, timeoutMs: farAheadMs });

    await cluster().freeze(frozen);
    const inSocket = sockets.flatMap((socket) =>
      Array.from({ length: 10 }, () => [read(socket, 'leader'), read(socket, 'linearizable')]).flat(),
    );
    const next = await cluster().waitForLeader({ not: frozen });
    const raise = writeRequest('update', { id, changes: { salary: 2 } });
    expect(await write(cluster(), next, raise)).toMatchObject({ status: 'ok' });

    cluster().thaw(frozen);
    const seen: Seen[] = await Promise.all(inSocket);
    // Until it learns of the new leader, it still reports itself as the leader. The reads are repeated until then.
    await waitFor(`${frozen} follows`, async () => {
      const asked = sockets.map((socket) => [read(socket, 'leader'), read(socket, 'linearizable')]);
      seen.push(...(await Promise.all(asked.flat())));
      return (await cluster().status(frozen)).leader === next;
    });
    await load.stop();
    await waitForReplication(cluster());

    expect(seen.length).toBeGreaterThanOrEqual(66);
    expect(salaries(seen).filter((salary) => salary !== 2)).toEqual([]);
    for (const name of cluster().names) {
      const anyOf = await readSalary(await connect(name), id, { consistency: 'any', timeoutMs: 5_000 });
      expect({ name, ...anyOf }).toEqual({ name, salary: 2 });
    }
  },
);

test('T4: only the leader serves leader and linearizable reads', async () => {
  const leader = await cluster().waitForLeader();
  await add(cluster(), leader, [[20_000_000, 'Ada', 'Worker', 1]]);
  await waitForReplication(cluster());
  for (const name of cluster().names) {
    const connection = await connect(name);
    for (const consistency of ['leader', 'linearizable', 'any'] as const) {
      const seen = await readSalary(connection, 20_000_000, { consistency, timeoutMs: 5_000 });
      const answers = name === leader || consistency === 'any';
      expect({ name, consistency, ...seen }).toEqual({
        name,
        consistency,
        ...(answers ? { salary: 1 } : { refused: 'READ_ONLY' }),
      });
    }
  }
});

test('a leader serves no linearizable read once its followers are frozen', async () => {
  await waitForReplication(cluster());
  const leader = await cluster().waitForLeader();
  const followers = cluster().names.filter((name) => name !== leader);
  await add(cluster(), leader, [[30_000_000, 'Ada', 'Worker', 1]]);
  const socket = await connect(leader);
  const read = () => readSalary(socket, 30_000_000, { consistency: 'linearizable', timeoutMs: farAheadMs });
  expect(await read()).toEqual({ salary: 1 });

  await Promise.all(followers.map((name) => cluster().freeze(name)));
  const seen = await Promise.all(Array.from({ length: 10 }, read));
  for (const name of followers) cluster().thaw(name);
  expect(salaries(seen)).toEqual([]);
  await cluster().waitForLeader();
});
