import { describe, expect, onTestFinished, test } from 'vitest';
import { pollLoadingNode } from '../../../../src/tarantool/loading-node.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { useCluster } from '../../../support/cluster.js';
import { countLogLines } from '../../../support/health.js';
import { reloadNodes, startClusterToGrow, startHeldNode } from '../../../support/joins.js';
import { Load } from '../../../support/load/load.js';
import { Writers } from '../../../support/load/writers.js';
import { needs } from '../../../support/needs.js';
import { GatewayProcess } from '../../../support/processes/gateway-process.js';
import { expectNothingLost, waitForLinks, waitForReplication } from '../../../support/replication.js';

const restartLine = 'Restarting to join again';

const createSpace = "box.schema.space.create('visits', {is_sync = true}):create_index('id')";

/** A follower then confirms one row at a time, so the rows behind a registration are still unconfirmed when that commits. */
const confirmSlowly = "box.space.visits:on_replace(function() require('fiber').sleep(0.1) end)";

/** Keeps five synchronous writes in flight. */
const startForeignWriters = `
  local fiber = require('fiber')
  rawset(_G, 'is_writing', true)
  for id = 1, 5 do
      fiber.create(function()
          while is_writing do
              box.space.visits:replace({id, fiber.time()})
          end
      end)
  end`;

describe('A node without data', needs('Tarantool 3'), () => {
  const cluster = useCluster();

  async function replaceFollower(): Promise<{ leader: string; follower: string }> {
    const leader = await cluster().waitForLeader();
    const follower = cluster().names.find((name) => name !== leader) ?? '';
    await cluster().kill(follower);
    await cluster().wipe(follower);
    await cluster().restart(follower);
    return { leader, follower };
  }

  test('joins at its first attempt while clients write, and has the rows of the leader', async () => {
    const load = Load.start(cluster(), { writers: 32 });
    for (let round = 0; round < 3; round += 1) {
      await load.waitForProgress(200);
      await replaceFollower();
      await waitForLinks(cluster());
      expect(await countLogLines(cluster(), restartLine)).toBe(0);
    }
    await load.stop();
    await expectNothingLost(cluster(), load.ledger);
  });

  test('joins at its next start if the leader is replaced before it is registered', async () => {
    const leader = await cluster().waitForLeader();
    // What a leader answers to the registration if it has been deposed during the copy.
    await cluster().evaluate(
      leader,
      `local function refuse()
           box.space._cluster:before_replace(nil, refuse)
           box.error({code = box.error.READONLY, reason = "Can't modify data on a read-only instance"})
       end
       box.space._cluster:before_replace(refuse)`,
    );
    const { follower } = await replaceFollower();
    await waitFor('the node exits', () => cluster().process(follower).hasExited());

    await cluster().repeatInterruptedJoin(follower);
    await waitForReplication(cluster());
    expect(cluster().deaths).toEqual([]);
  });

  test('starts over if other programs disturb its join, which the leader reports', async () => {
    const writer = await cluster().waitForLeader();
    await cluster().evaluate(writer, createSpace);
    for (const name of cluster().names.filter((each) => each !== writer)) {
      await waitFor(`${name} has the space`, () =>
        cluster().evaluate(name, 'return box.space.visits ~= nil'),
      );
      await cluster().evaluate(name, confirmSlowly);
    }
    await cluster().evaluate(writer, startForeignWriters);
    const { leader, follower } = await replaceFollower();
    const hasStartedOver = async () => (await countLogLines(cluster(), restartLine)) > 0;
    await waitFor('the node starts over', hasStartedOver, { timeoutMs: 30_000 });
    expect((await cluster().status(leader)).disturbedJoins).toEqual([
      { node: follower, attempts: expect.any(Number) },
    ]);

    await cluster().evaluate(leader, 'is_writing = false');
    await waitForReplication(cluster());
    expect((await cluster().status(leader)).disturbedJoins).toBeUndefined();
    expect(cluster().deaths).toEqual([]);
  });
});

describe('An additional node', needs('Tarantool 3'), () => {
  test('counts for the quorum only when it can confirm: no write fails from one node to three', async () => {
    const cluster = await startClusterToGrow(['instance001']);
    const gateway = await GatewayProcess.start(cluster.definition.path);
    onTestFinished(async () => {
      await gateway.end('SIGKILL');
    });
    const writers = new Writers('While it grows', [gateway.url]);
    onTestFinished(() => writers.stop());

    const added = ['instance002', 'instance003'];
    await cluster.addNodes(added);
    await reloadNodes(cluster, ['instance001']);
    const held = await Promise.all(added.map((name) => startHeldNode(cluster, name)));
    expect((await cluster.status('instance001')).membership?.quorum).toBe(1);
    for (const { name, port } of cluster.definition.nodes.slice(1))
      await waitFor(`${name} shows its progress`, () => pollLoadingNode({ host: '127.0.0.1', port }));
    await writers.waitForProgress();

    await Promise.all(held.map(({ release }) => release()));
    await waitForLinks(cluster);
    await writers.waitForProgress();
    await writers.stop();
    await waitForReplication(cluster);
    await writers.expectAllThere(['instance001'], gateway.url);
    expect((await cluster.status('instance003')).membership?.quorum).toBe(2);
    expect(await countLogLines(cluster, restartLine)).toBe(0);
  });
});
