import { existsSync } from 'node:fs';
import { createServer } from 'node:net';
import { once } from 'node:events';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import type { TestCluster } from '../../../support/cluster.js';
import { countLogLines } from '../../../support/health.js';
import { reloadNodes, startClusterToGrow, startHeldNode } from '../../../support/joins.js';
import { Load } from '../../../support/load/load.js';
import { needs } from '../../../support/needs.js';
import { operate } from '../../../support/processes/commands.js';
import { expectNothingLost, waitForLinks } from '../../../support/replication.js';

/* A process dies in each state of replicaset/joins/learner.lua. */

const first = 'instance001';
const added = 'instance009';
const threeNodes = [first, 'instance002', 'instance003'];

const refuseNames = `box.space._cluster:before_replace(function(old)
    if old ~= nil then box.error(box.error.READONLY) end
end)`;

const holdRegistration = `box.space._cluster:before_replace(function()
    require('log').info('Asked to register')
    require('fiber').sleep(3600)
end)`;

async function prepare(names: readonly string[]): Promise<TestCluster> {
  const cluster = await startClusterToGrow(names);
  await waitForLinks(cluster);
  await cluster.addNodes([added]);
  await reloadNodes(cluster, names);
  return cluster;
}

async function waitForLine(cluster: TestCluster, line: string): Promise<void> {
  await waitFor(line, async () => (await countLogLines(cluster, line)) > 0, { timeoutMs: 30_000 });
}

/** The added node is a candidate with the data of its first copy, and no acknowledged write is lost. */
async function expectMember(cluster: TestCluster, uuid: string, load: Load): Promise<void> {
  await waitForLinks(cluster);
  await load.waitForProgress(20);
  await load.stop();
  await expectNothingLost(cluster, load.ledger);
  const state = 'return {box.info.uuid, box.cfg.instance_name, box.space._cluster:len()}';
  expect(await cluster.evaluate(added, state)).toEqual([uuid, added, cluster.names.length]);
  await waitFor('it can lead', () => cluster.evaluate(added, "return box.cfg.election_mode == 'candidate'"));
  const marker = join(cluster.dataDirectory(added), `${added}.joining`);
  await waitFor('the marker is removed', () => !existsSync(marker));
  expect(cluster.deaths).toEqual([]);
}

describe('A join continues', needs('Tarantool 3'), () => {
  test('after the death of a learner and of the only member, which writes alone meanwhile', async () => {
    const cluster = await prepare([first]);
    const load = Load.start(cluster, { writers: 2 });
    const { uuid, release } = await startHeldNode(cluster, added);
    await cluster.killAll();
    await cluster.restart(first);
    await load.waitForProgress(20);
    await release();
    await cluster.restart(added);
    await expectMember(cluster, uuid, load);
  });

  test('with the next leader, whom two of the three members elect', async () => {
    const cluster = await prepare(threeNodes);
    const load = Load.start(cluster, { writers: 2 });
    const { uuid, release } = await startHeldNode(cluster, added);
    const leader = await cluster.waitForLeader();
    await cluster.kill(leader);
    await load.waitForProgress(20);
    await release();
    await waitFor('it has joined', () => cluster.status(added), { timeoutMs: 30_000 });
    await cluster.restart(leader);
    await expectMember(cluster, uuid, load);
  });

  test('if the leader dies during the registration', async () => {
    const cluster = await prepare([first]);
    const { uuid, release } = await startHeldNode(cluster, added);
    await cluster.evaluate(first, holdRegistration);
    await release();
    await waitForLine(cluster, 'Asked to register');
    await cluster.kill(first);
    await waitForLine(cluster, 'Restarting to continue the join');
    await cluster.restart(first);
    await expectMember(cluster, uuid, Load.start(cluster, { writers: 2 }));
  });

  test.each([[[first]], [[first, added]]])(
    'without a name, as a voter, after the death of %j',
    async (dead) => {
      const cluster = await prepare([first]);
      const load = Load.start(cluster, { writers: 2 });
      const { uuid, release } = await startHeldNode(cluster, added);
      await cluster.evaluate(first, refuseNames);
      await release();
      await waitForLine(cluster, 'has not stored the name');
      await load.waitForProgress(20);
      await Promise.all(dead.map((name) => cluster.kill(name)));
      await cluster.restart(...dead);
      await expectMember(cluster, uuid, load);
    },
  );

  test('if only the log of the new node has its name', async () => {
    const cluster = await prepare([first]);
    const load = Load.start(cluster, { writers: 2 });
    const { uuid, release } = await startHeldNode(cluster, added, { JOIN_SKIPS_SNAPSHOT: 'true' });
    await release();
    await waitForLinks(cluster);
    await load.waitForProgress(20);
    await cluster.killAll();
    cluster.setEnvironment(added, {});
    await cluster.restart(first, added);
    await expectMember(cluster, uuid, load);
  });
});

test('a node whose port is taken exits before it counts for the quorum', needs('Tarantool 3'), async () => {
  const cluster = await startClusterToGrow([first]);
  await cluster.addNodes([added]);
  const port = cluster.definition.nodes.find(({ name }) => name === added)?.port;
  const server = createServer((socket) => socket.destroy()).listen(port, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  await cluster.restart(added);
  await cluster.process(added).exited;
  expect((await cluster.status(first)).membership?.quorum).toBe(1);
});

test('a node that has missed its registration names the remedy', needs('Tarantool 3'), async () => {
  const cluster = await prepare(threeNodes);
  const { uuid, release } = await startHeldNode(cluster, added);
  await cluster.kill(added);
  await cluster.evaluate(await cluster.waitForLeader(), 'box.space._cluster:insert({4, ...})', uuid);
  await release();
  const expectRefusal = async () => {
    await cluster.restart(added);
    await cluster.process(added).exited;
    expect(await cluster.process(added).lastLogLines()).toContain('employee-gateway expel 4');
  };
  await expectRefusal();
  await cluster.removeNodes([added]);
  expect(await operate(cluster, 'expel 4')).toContain('Expelled');
  await cluster.addNodes([added]);
  await reloadNodes(cluster, threeNodes);
  await expectRefusal();

  await cluster.wipe(added);
  await cluster.restart(added);
  await waitForLinks(cluster);
});

test('a leader with a long log file begins a new file for a learner', needs('Tarantool 3'), async () => {
  const cluster = await prepare([first]);
  const position = await cluster.evaluate(
    first,
    `box.schema.space.create('noise'):create_index('id')
     for _ = 1, 20 do box.space.noise:replace({1, require('digest').urandom(500000)}) end
     return box.info.signature`,
  );
  const { release } = await startHeldNode(cluster, added);
  const hasSnapshot = 'return table.remove(box.info.gc().checkpoints).signature >= ...';
  await waitFor('the leader has taken a snapshot', () => cluster.evaluate(first, hasSnapshot, position));
  await release();
  await waitForLinks(cluster);
});
