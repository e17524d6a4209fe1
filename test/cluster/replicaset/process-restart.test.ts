import { once } from 'node:events';
import { readdir, readFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { expect, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { useCluster } from '../../support/cluster.js';
import { Load } from '../../support/load/load.js';
import { needs } from '../../support/needs.js';
import { expectNothingLost, waitForReplication } from '../../support/replication.js';

const cluster = useCluster();

/* The cause, a race within Tarantool, occurs about once in 30 freezes of a loaded leader, so the test calls the recovery itself. */
const startRestart = `
  local restart = require('replicaset.replication_recovery').restart
  require('fiber').new(restart, 'started by a test')
`;
const openManyFiles = `
  for _ = 1, 1100 do require('fio').open('/dev/null') end
`;

// Tarantool 2.6 has no such queue.
test(
  'a node restarts in place to recover its synchronous queue, once in a term',
  needs('Tarantool 3'),
  async () => {
    const leader = await cluster().waitForLeader();
    await waitForReplication(cluster());
    const [follower = ''] = cluster().names.filter((name) => name !== leader);
    const load = Load.start(cluster());
    await load.waitForProgress(100);

    await cluster().evaluate(follower, openManyFiles);
    const node = cluster().definition.nodes.find(({ name }) => name === follower);
    const client = connect(node?.port ?? 0, node?.host);
    await once(client, 'data');
    const { bootId } = await cluster().status(follower);
    await cluster().evaluate(follower, startRestart);
    // Its descriptor has a high number, and the new program must not keep it open.
    await once(client, 'close');
    await waitFor('it has restarted', async () => (await cluster().status(follower)).bootId !== bootId);
    expect(cluster().process(follower).hasExited()).toBe(false);
    await load.waitForProgress(100);
    await waitFor('it follows', async () => (await cluster().status(follower)).leader === leader);

    const again = (await cluster().status(follower)).bootId;
    await cluster().evaluate(
      follower,
      "require('replicaset.replication_recovery').restart('started by a test')",
    );
    expect((await cluster().status(follower)).bootId).toBe(again);
    await load.stop();
    await expectNothingLost(cluster(), load.ledger);
  },
);

/** Resolves to the directory of the leader in /proc. */
async function findProcessDirectory(): Promise<string> {
  const { pid } = cluster().process(await cluster().waitForLeader());
  return `/proc/${pid}`;
}

test(
  'Tarantool has the error texts that decide how a failure is recovered',
  needs('Tarantool 3'),
  async () => {
    const texts = [
      // replicaset/replication_recovery.lua
      'Split-Brain',
      'already processed range',
      // src/admin/backup/archive/replica-health.ts
      'Failed to write to disk',
      // src/tarantool/errors.ts
      'fiber slice is exceeded',
    ];
    const executable = await readFile(`${await findProcessDirectory()}/exe`);
    expect(texts.filter((text) => !executable.includes(text))).toEqual([]);
  },
);

test('Tarantool has the thread whose work is not blamed on the disk', needs('Tarantool 3'), async () => {
  const threads = `${await findProcessDirectory()}/task`;
  // An idle thread can end meanwhile.
  const readName = (id: string) => readFile(`${threads}/${id}/comm`, 'utf8').catch(() => '');
  const names = await Promise.all((await readdir(threads)).map(readName));
  expect(names).toContain('wal\n');
});
