// @module-tag tarantool-2: there, our own code elects leaders and confirms writes.
import { expect, test } from 'vitest';
import { systemClock } from '../../../../src/base/clock.js';
import { NodeError } from '../../../../src/tarantool/errors.js';
import type { TarantoolNode } from '../../../../src/tarantool/node.js';
import { expiresIn } from '../../../../tools/testkit/node-clock.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { useCluster } from '../../../support/cluster.js';
import { Load } from '../../../support/load/load.js';
import { employeesOn, expectNothingLost } from '../../../support/replication.js';
import { writeRequest } from '../../../support/writes.js';

const cluster = useCluster();

/** Long enough that no request fails at its deadline: only the election may prevent the writes. */
const farAheadMs = 100_000;

interface Outcome {
  readonly name: string;
  readonly told: 'acknowledged' | 'not-applied' | 'unknown';
}

/** Sends writes to a node, which can be frozen. Resolves to their results. */
async function send(connection: TarantoolNode, names: readonly string[]): Promise<readonly Outcome[]> {
  return Promise.all(
    names.map(async (name): Promise<Outcome> => {
      const deadline = { expires_at: expiresIn(farAheadMs) };
      const request = writeRequest('add', { rows: [[null, name, 'Ghost', 1]] }, deadline);
      try {
        await connection.call('records.write', [request], systemClock.now() + farAheadMs);
        return { name, told: 'acknowledged' };
      } catch (error) {
        if (!(error instanceof NodeError)) throw error;
        return { name, told: error.outcome };
      }
    }),
  );
}

test.each([1, 2, 3])(
  'a leader that was frozen under load resumes as a follower and acknowledges no write, run %i',
  async (time) => {
    const load = Load.start(cluster());
    await load.waitForProgress(100);
    const frozen = await cluster().waitForLeader();
    const { term } = await cluster().status(frozen);
    const connections = await Promise.all([1, 2, 3].map(() => cluster().connect(frozen)));

    await cluster().freeze(frozen);
    const outcomes = connections.map((connection, index) =>
      send(
        connection,
        Array.from({ length: 10 }, (_, count) => `ghost ${time}.${index}.${count}`),
      ),
    );
    const next = await cluster().waitForLeader({ not: frozen });
    expect((await cluster().status(next)).term).toBeGreaterThan(term);
    await load.waitForProgress(100);
    cluster().thaw(frozen);

    await waitFor(`${frozen} follows`, async () => {
      const { role, leader, writable } = await cluster().status(frozen);
      return role === 'follower' && leader === next && !writable;
    });
    await load.waitForProgress(100);
    await load.stop();
    const ghosts = (await Promise.all(outcomes)).flat();
    for (const connection of connections) connection.stop();

    await expectNothingLost(cluster(), load.ledger);
    expect(ghosts).toHaveLength(30);
    expect(ghosts.filter(({ told }) => told === 'acknowledged')).toEqual([]);
    // None of these writes was on a majority, so none may exist.
    expect((await employeesOn(cluster(), frozen)).filter(({ position }) => position === 'Ghost')).toEqual([]);
  },
);
